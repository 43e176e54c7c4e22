import { isInitProgressing } from '../../api/cluster/init-from.ts';
import { blockingStall, type Condition } from '../../api/condition.ts';
import { isTrue } from '../../kube/conditions.ts';
import { LOGIN_REASONS, withoutCommands } from '../../model/backup-login.ts';
import type { Member } from '../../model/members.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { adviceOnCopies } from './advice-on-copies.ts';
import { adviceOnPredecessor, adviceOnRetention, adviceOnSealKey, stalledByKey } from './advice-on-data.ts';
import { adviceOnEmptyStart, adviceOnInit, adviceOnUnchecked, pendingInit } from './advice-on-init.ts';
import { adviceOnMembers } from './advice-on-members.ts';
import { adviceOnListing, adviceOnLoss, withLostStore } from './bucket.ts';
import { commandsFor, keepOldVolumes, loginCommandsFor, rehearsalCommandsFor } from './commands-by-reason.ts';
import { adviceOnGrowth, adviceOnRotation } from './hints.ts';
import { adviceOnRestores } from './restores.ts';
import { adviceOnStaleness } from './staleness.ts';
import { adviceSubject, GRACE_PERIOD, type Advice, type Subject } from './subject.ts';

/** What needs attention, the most urgent first. */
export function adviceFor(state: ClusterState, members: readonly Member[]): Advice[] {
  const { cluster, now } = state;
  const { status } = cluster;
  const subject = adviceSubject(state);
  const conditions = new Map(status?.conditions?.map((condition) => [condition.type, condition]));
  const init = pendingInit(state);
  if (init !== undefined)
    return [
      ...adviceOnStaleness(state, subject),
      ...adviceBeforeData(init, conditions, subject, { members, now }),
    ];
  const sealKey = adviceOnSealKey(state, members, subject);
  // External servers are no members, and the user may not be allowed to list pods.
  const hasLeader =
    members.length === 0 ? isTrue(status?.conditions, 'Ready') : members.some(({ active }) => active);
  const facts = { members, now, lacksKey: sealKey.length > 0 };
  return [
    ...adviceOnStaleness(state, subject),
    ...sealKey,
    // The advice on the seal key already covers that stall.
    ...(stalledByKey(state) === undefined ? adviceOnCluster(conditions, subject, facts) : []),
    ...adviceOnRotation(state, subject),
    ...adviceOnGrowth(state, subject),
    // Before any advice to back up: the cluster may be empty by mistake.
    ...adviceOnPredecessor(state, conditions.get('PredecessorBackups'), subject),
    ...adviceOnEmptyStart(state, subject),
    ...adviceOnUnchecked(state, subject),
    ...adviceOnRetention(state, conditions.get('RetentionHeld'), subject),
    ...adviceOnListing(cluster, subject),
    ...adviceOnBackups(conditions, subject, hasLeader).map((advice) =>
      withLostStore(advice, cluster, subject),
    ),
    ...adviceOnLoss(cluster, subject),
    ...adviceOnRehearsals(conditions, subject),
    ...adviceOnCopies(cluster, subject),
    ...adviceOn(conditions.get('CertificatesValid'), 'False', subject),
    ...adviceOn(conditions.get('SelfInitApplied'), 'False', subject),
    ...adviceOnRestores(state, subject),
  ];
}

/** What decides the advice on members. */
interface MemberFacts {
  readonly members: readonly Member[];
  readonly now: Date;
  /** Whether the seal key is gone or wrong. */
  readonly lacksKey: boolean;
}

/** Until `spec.initFrom` has restored the data, members are not ready and no backup is made. */
function adviceBeforeData(
  init: Condition,
  conditions: ReadonlyMap<string, Condition>,
  subject: Subject,
  { members, now }: Omit<MemberFacts, 'lacksKey'>,
): Advice[] {
  const stalled = conditions.get('Stalled');
  const cannotStart = members.filter(({ problem }) => problem !== undefined);
  return [
    ...(isInitProgressing(init) ? [] : [adviceOnInit(init, subject)]),
    ...(stalled?.reason === 'InitBlocked' ? [] : adviceOn(stalled, 'True', subject)),
    ...adviceOnMembers(cannotStart, subject, now),
  ];
}

/** Reasons of `Stalled` with which a member may have the last copy of the data or, for `NeedsAttention`, of the seal key. */
const DATA_AT_RISK: ReadonlySet<string | undefined> = new Set([
  'QuorumLost',
  'LastCopy',
  'OldVolume',
  'OtherData',
  'DataMissing',
  'NeedsAttention',
]);

function adviceOnCluster(
  conditions: ReadonlyMap<string, Condition>,
  subject: Subject,
  { members, now, lacksKey }: MemberFacts,
): Advice[] {
  const condition = blockingStall([...conditions.values()]);
  const stalled = adviceOnStall(condition, members, subject);
  // Advice on members restarts or deletes them.
  if (lacksKey || DATA_AT_RISK.has(condition?.reason)) return stalled;
  const onMembers = adviceOnMembers(members, subject, now);
  if (condition?.reason === 'MemberStuck' && stalled.length === 1 && onMembers.length === 1) {
    // Both describe the same member.
    const commands = [...onMembers, ...stalled].flatMap((advice) => advice.commands);
    return [{ says: condition.message, commands }];
  }
  const advice = [...stalled, ...onMembers];
  // These conditions only follow from the problems above, if there are any.
  return advice.length > 0
    ? advice
    : ['Ready', 'OperatorAccess'].flatMap((type) =>
        adviceOn(afterGracePeriod(conditions.get(type), now), 'False', subject),
      );
}

/** Of two kinds of data, only a person knows which is right. */
function adviceOnStall(stall: Condition | undefined, members: readonly Member[], subject: Subject): Advice[] {
  const advice = adviceOn(stall, 'True', subject);
  const others = members
    .map(({ pod }) => pod)
    .filter((pod) => !subject.oldVolumes.some(({ member }) => member === pod));
  if (stall?.reason !== 'OtherData' || others.length === 0) return advice;
  return advice.map(({ says, commands }) => ({
    says: `${says}. The first command continues with the data of the stopped members, the second with the data that is served now. Both keep all disks.`,
    commands: [keepOldVolumes(subject, others), ...commands],
  }));
}

function afterGracePeriod(condition: Condition | undefined, now: Date): Condition | undefined {
  const age = now.getTime() - Date.parse(condition?.lastTransitionTime ?? '');
  return age > GRACE_PERIOD ? condition : undefined;
}

function adviceOn(condition: Condition | undefined, bad: Condition['status'], subject: Subject): Advice[] {
  if (condition?.status !== bad) return [];
  const { type, reason, message } = condition;
  if (type === 'BackupReady' && LOGIN_REASONS.includes(reason)) return [adviceOnLogin(condition, subject)];
  return [{ says: message, commands: commandsFor(reason, subject) }];
}

/** The commands are built here, and never taken from the message, which may quote a server. */
function adviceOnLogin({ reason, message }: Condition, subject: Subject): Advice {
  const says = withoutCommands(message);
  // Older operators do not report the audience, so only the commands in their message are right.
  if (says !== message && subject.loginAudience === undefined) return { says: message, commands: [] };
  const commands = loginCommandsFor(reason, subject);
  if (subject.spec.external !== undefined) return { says, commands };
  const login = subject.kubectl(`openbao login ${subject.names.cluster}`);
  const where = `Run these commands in the shell of \`${login}\`; if no administrator can log in, add --emergency`;
  return { says: `${says.replace(/[.:]$/, '')}. ${where}`, commands };
}

/** @param canBackUp whether there is a leader: a first backup without one would only fail */
function adviceOnBackups(
  conditions: ReadonlyMap<string, Condition>,
  subject: Subject,
  canBackUp: boolean,
): Advice[] {
  if (subject.spec.backup === undefined) return [];
  const readiness = adviceOn(conditions.get('BackupReady'), 'False', subject);
  // What keeps backups from being made is also why the last one failed.
  if (readiness.length > 0) return readiness;
  const health = conditions.get('BackupHealthy');
  if (health?.reason === 'SealKeyMissing') return [];
  if (health?.reason !== 'NoBackupYet') return adviceOn(health, 'False', subject);
  // The advice on a predecessor has both choices.
  const isUndecided = isTrue([...conditions.values()], 'PredecessorBackups');
  return canBackUp && !isUndecided ? adviceOn(health, health.status, subject) : [];
}

function adviceOnRehearsals(conditions: ReadonlyMap<string, Condition>, subject: Subject): Advice[] {
  const restorable = conditions.get('BackupRestorable');
  if (restorable?.status !== 'False' || restorable.reason === 'SealKeyMissing') return [];
  // Without a backup there is nothing to rehearse.
  if (conditions.get('BackupHealthy')?.reason === 'BackupMissing') return [];
  const commands = rehearsalCommandsFor(restorable.reason, subject);
  return [{ says: `Backups may not be restorable: ${restorable.message}`, commands }];
}

import type { Condition } from '../../api/condition.ts';
import type { OpenBaoRestore } from '../../api/restore.ts';
import { partsOf } from '../../model/backup/login.ts';
import type { Member } from '../../model/members.ts';
import { namesOf } from '../../model/names.ts';
import { isTrue } from '../../kube/conditions.ts';
import type { Stored } from '../../kube/object.ts';
import { kubectlCommand } from '../connection/access.ts';
import { adviceOnPredecessor, adviceOnRetention, adviceOnSealKey, isStalledByKey } from './advice-on-data.ts';
import { commandsFor, rehearsalCommandsFor, type Advice, type Subject } from './commands-by-reason.ts';
import { shownSpecOf, type ClusterState } from '../state/cluster-state.ts';

/** What needs attention, the most urgent first. */
export function adviceFor(
  scene: ClusterState,
  members: readonly Member[],
  restore: Stored<OpenBaoRestore> | undefined,
): Advice[] {
  const { cluster, typed, now } = scene;
  const { status } = cluster;
  const subject: Subject = {
    names: namesOf(cluster),
    spec: shownSpecOf(cluster),
    message: '',
    kubectl: (command) => kubectlCommand({ typed }, command),
  };
  const conditions = new Map(status?.conditions?.map((condition) => [condition.type, condition]));
  const sealKey = adviceOnSealKey(scene, members, subject);
  // Servers that others run are no members, and the user may not be allowed to list pods.
  const hasLeader =
    members.length === 0 ? isTrue(status?.conditions, 'Ready') : members.some(({ active }) => active);
  return [
    ...silence(scene, subject),
    ...sealKey,
    ...adviceOnCluster(conditions, subject, { members, now, lacksKey: sealKey.length > 0 }),
    // Before any advice to back up: the cluster may be empty by mistake.
    ...adviceOnPredecessor(scene, conditions.get('PredecessorBackups'), subject),
    ...adviceOnRetention(scene, conditions.get('RetentionHeld'), subject),
    ...adviceOnBackups(conditions, subject, hasLeader),
    ...adviceOnRehearsals(conditions, subject),
    ...adviceOn(conditions.get('CertificatesValid'), 'False', subject),
    ...adviceOnRestore(restore, subject),
  ];
}

/** What decides the advice on members. */
interface MemberFacts {
  readonly members: readonly Member[];
  readonly now: Date;
  /** Whether the seal key is gone or wrong. */
  readonly lacksKey: boolean;
}

/** Reasons of `Stalled` with which a member or its volume may hold the last copy of the data. */
const DATA_AT_RISK: ReadonlySet<string | undefined> = new Set(['QuorumLost', 'LastCopy', 'DataMissing']);

function adviceOnCluster(
  conditions: ReadonlyMap<string, Condition>,
  subject: Subject,
  { members, now, lacksKey }: MemberFacts,
): Advice[] {
  const condition = conditions.get('Stalled');
  const stalled = adviceOn(condition, 'True', subject);
  if (condition !== undefined && isStalledByKey(condition, subject.names.unsealKey)) return [];
  // Advice on members restarts or deletes them.
  if (lacksKey || DATA_AT_RISK.has(condition?.reason)) return stalled;
  const advice = joined([...stalled, ...adviceOnMembers(members, subject, now)]);
  // These only follow from the above, if there is any.
  return advice.length > 0
    ? advice
    : ['Ready', 'OperatorAccess'].flatMap((type) =>
        adviceOn(lasting(conditions.get(type), now), 'False', subject),
      );
}

/** The first one may tell of a member what the others do: then their commands are enough. */
function joined([first, ...others]: readonly Advice[]): Advice[] {
  if (first === undefined) return [];
  const isSaid = ({ says }: Advice): boolean => first.says.includes(says.split(/[\s:]/)[0] ?? '');
  const commands = others.filter(isSaid).flatMap((advice) => advice.commands);
  return [
    { says: first.says, commands: [...commands, ...first.commands] },
    ...others.filter((advice) => !isSaid(advice)),
  ];
}

/** Milliseconds in which members start, unseal themselves and lead, and the operator looks at a change: what is younger passes. */
const PATIENCE = 60_000;

/** Where the operator has not looked at the cluster: then nothing of its status is worth much. */
function silence({ cluster: { metadata, status }, now }: ClusterState, { kubectl }: Subject): Advice[] {
  const isSeen = status?.observedGeneration !== undefined && status.observedGeneration !== -1;
  if (isSeen || now.getTime() - Date.parse(metadata.creationTimestamp) < PATIENCE) return [];
  return [
    {
      says: 'The operator has not looked at this cluster yet: it does not run, or serves other namespaces.',
      commands: [kubectl('openbao logs --from=operator')],
    },
  ];
}

/** A condition that has not just become what it is. */
function lasting(condition: Condition | undefined, now: Date): Condition | undefined {
  const age = now.getTime() - Date.parse(condition?.lastTransitionTime ?? '');
  return age > PATIENCE ? condition : undefined;
}

/** Conditions and reasons whose message ends with commands that the operator has built. Other messages may quote a server. */
const WITH_COMMANDS: ReadonlySet<string> = new Set(
  ['LoginRefused', 'PolicyMissing', 'RoleMissing', 'AudienceMismatch', 'SubjectMismatch'].map(
    (reason) => `BackupReady ${reason}`,
  ),
);

function adviceOn(condition: Condition | undefined, bad: Condition['status'], subject: Subject): Advice[] {
  if (condition?.status !== bad) return [];
  const { type, reason, message } = condition;
  const { description: says, commands } = partsOf(message);
  const given = { says, commands };
  if (WITH_COMMANDS.has(`${type} ${reason}`) && given.commands.length > 0) return [given];
  return [{ says: message, commands: commandsFor(reason, { ...subject, message }) }];
}

function adviceOnMembers(members: readonly Member[], subject: Subject, now: Date): Advice[] {
  const unwell = members.filter(
    ({ ready, leaving, since, problem: trouble }) =>
      !ready && !leaving && (trouble !== undefined || now.getTime() - since.getTime() > PATIENCE),
  );
  // An empty member reports itself as sealed too, but a restart does not help it.
  const sealed = unwell.filter(
    ({ sealed: isSealed, empty, problem: trouble }) => isSealed === true && !empty && trouble === undefined,
  );
  return [
    ...(sealed.length === 0 ? [] : [adviceOnSealed(sealed.map(({ pod }) => pod).join(' '), subject)]),
    ...unwell
      .filter((member) => !sealed.includes(member))
      .map((member) => adviceOnMember(member, members, subject)),
  ];
}

function adviceOnMember(
  { pod, problem: trouble = 'is not ready' }: Member,
  members: readonly Member[],
  { kubectl }: Subject,
): Advice {
  const says = `${pod}: ${trouble}`;
  if (!trouble.startsWith('CrashLoopBackOff')) return { says, commands: [kubectl(`describe pod ${pod}`)] };
  const commands = [kubectl(`logs ${pod} --previous`)];
  const isCorrupt =
    /(vault|raft)\.db|bolt/i.test(trouble) && !/permission denied|no space left|timeout/i.test(trouble);
  if (!isCorrupt) return { says, commands };
  const hasQuorum =
    2 * members.filter(({ ready }) => ready).length > members.length && members.some(({ active }) => active);
  const fix = hasQuorum
    ? 'The other members have the data: replace its volume as the manual shows under "One member is lost"'
    : 'Keep its volume: no majority of members confirms that the data is safe elsewhere';
  return { says: `${says}. Its database may be corrupt. ${fix}`, commands };
}

function adviceOnSealed(pods: string, { kubectl, names, spec }: Subject): Advice {
  const restart = kubectl(`delete pod ${pods}`);
  if (spec.unseal.type !== 'static') {
    const says = `${pods}: sealed. Members unseal themselves when they start, if the service of the seal responds.`;
    return { says, commands: [restart] };
  }
  return {
    says: `${pods}: sealed. Members unseal themselves when they start, if the Secret ${names.unsealKey} is there.`,
    commands: [`${kubectl(`get secret ${names.unsealKey}`)} && ${restart}`],
  };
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
  return canBackUp ? adviceOn(health, health.status, subject) : [];
}

function adviceOnRehearsals(conditions: ReadonlyMap<string, Condition>, subject: Subject): Advice[] {
  const restorable = conditions.get('BackupRestorable');
  if (restorable?.status !== 'False' || restorable.reason === 'SealKeyMissing') return [];
  // Without a backup there is nothing to rehearse.
  if (conditions.get('BackupHealthy')?.reason === 'BackupMissing') return [];
  const commands = rehearsalCommandsFor(restorable.reason, subject);
  return [{ says: `Backups may not be restorable: ${restorable.message}`, commands }];
}

function adviceOnRestore(restore: Stored<OpenBaoRestore> | undefined, { kubectl }: Subject): Advice[] {
  const { phase, message = '' } = restore?.status ?? {};
  if (restore === undefined || (phase !== 'Failed' && phase !== 'Unknown')) return [];
  const { name } = restore.metadata;
  const outcome = phase === 'Failed' ? 'failed, and the data is as before' : 'may not have succeeded';
  return [
    {
      says: `The restore ${name} ${outcome}: ${message}`,
      commands: [kubectl(`describe openbaorestore ${name}`)],
    },
  ];
}

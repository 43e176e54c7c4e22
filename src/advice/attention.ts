/** All advice on a cluster: what needs attention, and what is only worth a hint. */
import { isInitProgressing } from '../api/cluster/init-from.ts';
import { blockingStall, type Condition, reportsOutage } from '../api/condition.ts';
import type { ConditionType, Reason } from '../api/reasons.ts';
import { retentionWarnings } from '../api/retention.ts';
import { EMERGENCY_LOGIN } from '../model/emergency-login.ts';
import { isFinal } from '../seal-keys/rotation.ts';
import { action } from './actions.ts';
import type { Advice } from './advice.ts';
import { adviceOnCondition } from './by-reason.ts';
import {
  adviceOnCopies,
  adviceOnListing,
  adviceOnLoss,
  adviceOnPredecessor,
  adviceOnRehearsals,
  adviceOnRetention,
  adviceOnRuns,
  hintOnEarlierHolds,
  hintOnToken,
  withLostStore,
} from './on-backups.ts';
import { adviceOnBackupAhead, hintOnNotCompared } from './on-disks.ts';
import { adviceOnEmptyServers, hintOnUnprovenKeys } from './on-external.ts';
import { adviceOnImages } from './on-images.ts';
import {
  adviceOnEmptyStart,
  adviceOnInit,
  adviceOnUnchecked,
  hintOnInitFrom,
  hintOnKeptDisks,
  hintOnUnchecked,
  pendingInit,
} from './on-init.ts';
import { adviceOnMembers } from './on-members.ts';
import { adviceOnFailedCopy, adviceOnRestores, hintOnRefusal, hintOnRestore } from './on-restores.ts';
import {
  adviceOnRotation,
  adviceOnSealKey,
  adviceOnUnsavedKey,
  hintOnEarlierSealKeys,
  stalledBySealKey,
  unfinishedRotation,
} from './on-seal-keys.ts';
import { adviceOnUnusedDisks, hintOnUnusedDisks } from './on-unused-disks.ts';
import { adviceOnVersion, hintOnOtherTag } from './on-upgrades.ts';
import { conditionOf, GRACE_PERIOD_MS, makesNoBackup, millisecondsSince, type Subject } from './subject.ts';

/** What needs attention, the most urgent first. */
export function attentionFor(subject: Subject): Advice[] {
  const init = pendingInit(subject);
  const images = adviceOnImages(subject.names.cluster, subject.status.pinnedImages).map((advice) => ({
    ...advice,
    says: `${advice.says}:`,
  }));
  if (init !== undefined) return [...images, ...adviceOnUnusedDisks(subject), ...adviceBeforeData(init, subject)];
  // All else that is wrong follows from that.
  const empty = adviceOnEmptyServers(subject);
  if (empty.length > 0) return [...images, ...empty];
  const sealKey = adviceOnSealKey(subject);
  const advice = [
    ...sealKey,
    // No stall may hide an outage.
    ...(reportsOutage(subject.status) ? adviceIfLasting('Ready', subject) : []),
    // Before all choices that give up data.
    ...adviceOnUnusedDisks(subject),
    // The advice on the seal key already covers that stall.
    ...(stalledBySealKey(subject) === undefined ? adviceOnCluster(subject, sealKey.length > 0) : []),
    ...images,
    ...rotationIf('overdue', subject),
    ...growthIf('overdue', subject),
    // Before any advice to restore: that restore may be the one that waits.
    ...adviceOnRestores(subject),
    // Before any advice to back up: the cluster may be empty by mistake.
    ...adviceOnPredecessor(subject),
    ...adviceOnEmptyStart(subject),
    ...adviceOnUnchecked(subject),
    ...adviceOnRetention(subject),
    ...adviceOnListing(subject),
    ...adviceOnRuns(subject).map((advice) => withLostStore(advice, subject)),
    ...adviceOnLoss(subject),
    ...adviceOnRehearsals(subject),
    ...adviceOnCopies(subject),
    ...adviceOnCondition(conditionOf(subject, 'CertificatesValid', 'False'), subject),
    ...adviceOnCondition(conditionOf(subject, 'SelfInitApplied', 'False'), subject),
    ...adviceOnFailedCopy(subject),
    ...(sealKey.length === 0 ? adviceOnUnsavedKey(subject) : []),
  ];
  return makesNoBackup(subject) ? advice.map(withoutBackUp) : advice;
}

/** The advice that rests on pods and Secrets as the plugin has just read them, and not on the operator's status. */
export function observedAdvice(subject: Subject): Advice[] {
  return [...(typeof subject.sealKeys === 'object' ? adviceOnSealKey(subject) : []), ...adviceOnMembers(subject)];
}

function withoutBackUp(advice: Advice): Advice {
  return { ...advice, actions: advice.actions.filter((each) => each.action !== 'backUp') };
}

/**
 * What may be intended, or passes by itself. It leaves a cluster healthy.
 * @param needsAttention whether other advice explains why the cluster is not ready
 */
export function hintsFor(subject: Subject, needsAttention: boolean): Advice[] {
  const init = pendingInit(subject);
  const ready = conditionOf(subject, 'Ready');
  const isUnchecked = ready?.status === 'Unknown' && subject.spec.external === undefined;
  const unready = !needsAttention && !init && (ready?.status === 'False' || isUnchecked) ? ready : undefined;
  return [
    ...(unready ? [{ says: unready.message, actions: [] }] : []),
    ...(init && isInitProgressing(init) ? adviceOnInit(init, subject) : []),
    ...hintOnKeptDisks(subject),
    ...hintOnUnusedDisks(subject),
    ...hintOnUnchecked(subject),
    ...hintOnNotCompared(subject),
    ...hintOnRestore(subject),
    ...hintOnRefusal(subject),
    ...rotationIf('in time', subject),
    ...growthIf('in time', subject),
    ...hintOnEarlierSealKeys(subject),
    ...hintOnEarlierHolds(subject),
    ...hintOnToken(subject),
    ...hintOnUnprovenKeys(subject),
    ...hintOnOtherTag(subject),
    ...hintOnPause(subject),
    ...hintOnSchedule(subject),
    ...retentionWarnings(subject.spec.backup).map((says) => ({ says, actions: [] })),
    ...hintOnLogin(subject),
    ...hintOnInitFrom(subject),
  ];
}

/**
 * Advice for a cluster whose data `spec.initFrom` has not restored yet. Until then, members are not ready and no backup
 * is made.
 */
function adviceBeforeData(init: Condition<'Initialized'>, subject: Subject): Advice[] {
  const stalled = conditionOf(subject, 'Stalled', 'True');
  const cannotStart = subject.members.filter(({ problem }) => problem !== undefined);
  return [
    ...(isInitProgressing(init) ? [] : adviceOnInit(init, subject)),
    ...(stalled?.reason === 'InitBlocked' ? [] : adviceOnCondition(stalled, subject)),
    ...adviceOnMembers({ ...subject, members: cannotStart }),
  ];
}

/**
 * Reasons of `Stalled` with which a member may have the last copy of the data or, for `NeedsAttention`, of the seal
 * key.
 */
const DATA_AT_RISK: ReadonlySet<Reason<'Stalled'> | undefined> = new Set([
  'QuorumLost',
  'LastCopy',
  'OldVolume',
  'OtherData',
  'BackupAhead',
  'DataMissing',
  'RollingBack',
  'NeedsAttention',
]);

function adviceOnCluster(subject: Subject, lacksSealKey: boolean): Advice[] {
  const stall = blockingStall(subject.status.conditions);
  const onStall = adviceOnVersion(stall, subject) ?? adviceOnStall(stall, subject);
  // Advice on members restarts or deletes them.
  if (lacksSealKey || DATA_AT_RISK.has(stall?.reason)) return onStall;
  const onMembers = adviceOnMembers(subject);
  if (stall?.reason === 'MemberStuck' && onMembers.length === 1) {
    // Both describe the same member.
    return [{ says: stall.message, actions: [...onMembers, ...onStall].flatMap(({ actions }) => actions) }];
  }
  // These conditions only follow from the problems above or from an outage, if there are any.
  if (onStall.length + onMembers.length > 0 || reportsOutage(subject.status)) return [...onStall, ...onMembers];
  return (['Ready', 'OperatorAccess'] as const).flatMap((type) => adviceIfLasting(type, subject));
}

function adviceIfLasting(type: ConditionType, subject: Subject): Advice[] {
  const condition = conditionOf(subject, type, 'False');
  return millisecondsSince(condition?.lastTransitionTime, subject) > GRACE_PERIOD_MS
    ? adviceOnCondition(condition, subject)
    : [];
}

/** Advice on a stall. If members have two kinds of data, it offers both, since only a person knows which is right. */
function adviceOnStall(stall: Condition<'Stalled'> | undefined, subject: Subject): Advice[] {
  if (stall?.reason === 'BackupAhead') return adviceOnBackupAhead(stall.message, subject);
  if (isForCertificate(stall, subject)) return [];
  const advice = adviceOnCondition(stall, subject);
  const stopped = subject.status.oldVolumes?.map(({ member }) => member) ?? [];
  const serving = subject.members.map(({ pod }) => pod).filter((pod) => !stopped.includes(pod));
  if (stall?.reason !== 'OtherData' || serving.length === 0) return advice;
  return advice.map(({ says, actions }) => ({
    says: `${says}. Both commands keep all disks. To continue with the data of the stopped members:`,
    alternative: 'Or, to continue with the data that is served now:',
    actions: [action('replaceVolumes', { pods: serving }), ...actions],
  }));
}

/**
 * Whether a refused certificate is the cause of a stall. Its own condition says the same, and also what members do
 * meanwhile.
 */
function isForCertificate(stall: Condition<'Stalled'> | undefined, subject: Subject): boolean {
  if (stall?.reason !== 'NeedsAttention') return false;
  const [cause = stall.message] = stall.message.split(' (config)');
  return conditionOf(subject, 'CertificatesValid', 'False')?.message.includes(cause) === true;
}

/** Milliseconds after which a rotation or the expansion of a volume needs attention. Each takes a few minutes. */
const OVERDUE_MS = 15 * 60_000;

type Pace = 'in time' | 'overdue';

function rotationIf(wanted: Pace, subject: Subject): Advice[] {
  const rotation = unfinishedRotation(subject);
  if (rotation === undefined) return [];
  const pace =
    !isFinal(rotation.phase) && millisecondsSince(rotation.started, subject) > OVERDUE_MS ? 'overdue' : 'in time';
  return pace === wanted ? [adviceOnRotation(rotation, subject)] : [];
}

function growthIf(wanted: Pace, subject: Subject): Advice[] {
  const growth = subject.status.conditions?.find(({ reason }) => reason === 'VolumeGrowing');
  const pace = millisecondsSince(growth?.lastTransitionTime, subject) > OVERDUE_MS ? 'overdue' : 'in time';
  return pace === wanted ? adviceOnCondition(growth, subject) : [];
}

function hintOnPause({ spec, names: { cluster } }: Subject): Advice[] {
  if (spec.paused !== true) return [];
  const says = 'The cluster is paused: changes, restores and a rotation of the seal key wait. To resume:';
  return [{ says, actions: [action('patchSpec', { cluster, spec: { paused: false } })] }];
}

function hintOnSchedule({ spec, names: { cluster } }: Subject): Advice[] {
  if (spec.backup?.suspend !== true) return [];
  const resume = action('patchSpec', { cluster, spec: { backup: { suspend: false } } });
  return [{ says: 'Backups are suspended. To resume them:', actions: [resume] }];
}

/** Milliseconds for which a cluster counts as just rebuilt. */
const REBUILT_MS = 24 * 3_600_000;

function hintOnLogin(subject: Subject): Advice[] {
  const { cluster, names, status, lacksAdminSecret } = subject;
  const login = conditionOf(subject, EMERGENCY_LOGIN);
  if (login?.reason === 'SwitchedOff') return [];
  // The message has the command.
  if (login !== undefined && (login.status === 'False' || login.reason === 'NotSwitchedOff'))
    return [{ says: `Emergency login: ${login.message}`, actions: [] }];
  // The manual advises deleting the Secret after the first login. It is missed only before that, or when it was lost
  // with its cluster.
  const isRebuilt =
    conditionOf(subject, 'Initialized')?.reason === 'Restored' &&
    millisecondsSince(cluster.metadata.creationTimestamp, subject) < REBUILT_MS;
  if (lacksAdminSecret !== true || !(status.awaitsFirstLogin === true || isRebuilt)) return [];
  const says = `The Secret ${names.admin} does not exist. If no administrator can log in:`;
  return [{ says, actions: [action('logIn', { cluster: names.cluster, emergency: true })] }];
}

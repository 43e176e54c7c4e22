import type { ClusterStatus } from '../../../api/cluster/status.ts';
import type { Finding } from '../../../api/condition.ts';
import type { Reason } from '../../../api/reasons.ts';
import { isSameRelease, versionOf } from '../../../model/image-version.ts';
import type { Member } from '../../../model/members.ts';
import { STEP_TIMEOUT_MS } from '../../model/rollout.ts';
import type { Wait } from '../choose-member.ts';

/** `status.upgrade` of a cluster. */
export type UpgradeStatus = NonNullable<ClusterStatus['upgrade']>;

/** The condition for whether all members run the desired image. */
export const UPGRADED = 'Upgraded';

/**
 * What is done in a phase:
 * - `replace`: members keep their image, and are replaced for other changes
 * - `stay`: no member is touched
 * - `pause`: nor does a backup begin, since the pre-upgrade backup comes next
 * - `snapshot`: the same, and that backup is made now
 * - `join`: new members join the old ones, and get what they need to take over
 */
export type PhaseAction = 'replace' | 'stay' | 'pause' | 'snapshot' | 'join';

/** One row of {@link PHASES}. */
interface Row {
  readonly reason: Reason<'Upgraded'>;
  /** `status.upgrade.phase`. */
  readonly phase: UpgradeStatus['phase'];
  readonly does: PhaseAction;
  /**
   * What leads to the next phase: a correction of the spec, without which the cluster is `Stalled`; a change in
   * Kubernetes, which is watched; or one in OpenBao, which is polled.
   */
  readonly until: 'spec' | 'Kubernetes' | 'OpenBao';
  /** Whether its event is a warning. Every phase that ends only with a change of the spec has one. */
  readonly warns?: true;
  readonly description: (...facts: string[]) => string;
}

const as = (message: string): string => message;

const SEE_MOUNTS = 'See the manual under "LDAP, Kerberos and RADIUS"';

/**
 * The phases in which an upgrade can wait, in order. When none applies, a rolling upgrade replaces one member after the
 * other.
 */
const PHASES = {
  // Either strategy: what the spec asks for is not possible.
  sealNeedsPlugin: {
    reason: 'SealNeedsPlugin',
    phase: 'Waiting',
    does: 'replace',
    until: 'spec',
    description: as,
  },
  downgrade: {
    ...{ reason: 'Downgrade', phase: 'Waiting', does: 'replace', until: 'spec' },
    description: (version: string, next: string) =>
      `spec.version: the data was written by OpenBao ${version}, and ${next} may not be able to read it. ` +
      `Set ${version} or later. ` +
      'To go back, restore the pre-upgrade backup into a new cluster',
  },
  // Blue/green, before new members come.
  noHeartbeats: {
    ...{ reason: 'BlueGreenImpossible', phase: 'Waiting', does: 'replace', until: 'spec' },
    description: (version: string, next: string, until: string) =>
      `spec.upgrade.strategy: new members with OpenBao ${next} would never become voters, ` +
      `because ${version} and ${next} do not ` +
      `receive each other's heartbeats. Set it to RollingUpdate, or spec.version to ${until} or later`,
  },
  noAccess: {
    ...{ reason: 'LoginRefused', phase: 'Waiting', does: 'replace', until: 'Kubernetes' },
    description: (why: string) => `spec.upgrade.strategy: BlueGreen needs the operator's login to OpenBao: ${why}`,
  },
  foreignVolume: {
    ...{ reason: 'ForeignData', phase: 'Waiting', does: 'replace', until: 'spec' },
    description: (volume: string) =>
      `${volume} is a volume of another cluster, and a new member would use it. ` +
      'Delete it if you no longer need its data, or set ' +
      'spec.upgrade.strategy to RollingUpdate',
  },
  // Either strategy, before any member is changed.
  noLeader: {
    ...{ reason: 'NoLeader', phase: 'Waiting', does: 'replace', until: 'Kubernetes', warns: true },
    description: () =>
      'the cluster has no leader, so the pre-upgrade backup cannot be made. Fix that first, or set ' +
      'spec.upgrade.preUpgradeSnapshot to false',
  },
  membersMissing: {
    ...{ reason: 'MembersMissing', phase: 'Waiting', does: 'replace', until: 'Kubernetes' },
    description: (ready: string, which: string) => `waiting for all members to be ready (${ready})${which}`,
  },
  mountsNeedPlugins: {
    ...{ reason: 'MountsNeedPlugins', phase: 'Waiting', does: 'replace', until: 'spec' },
    description: (version: string, mounts: string) =>
      `spec.version: OpenBao ${version} no longer includes the types of these mounts, which would stop working: ` +
      `${mounts}. Move each ` +
      `to its plugin or disable it, or stay with 2.6. ${SEE_MOUNTS}`,
  },
  mountsUnreadable: {
    ...{ reason: 'MountsNotChecked', phase: 'Waiting', does: 'replace', until: 'spec' },
    description: (version: string, places: string, annotation: string) =>
      `${mayEndMounts(version)}, and the operator may not read ${places}. ` +
      'Look for such mounts yourself, then annotate the cluster ' +
      `with ${annotation}. ${SEE_MOUNTS}`,
  },
  mountsNotRead: {
    ...{ reason: 'MountsNotChecked', phase: 'Waiting', does: 'replace', until: 'OpenBao', warns: true },
    description: (version: string, why: string, annotation: string) =>
      `${mayEndMounts(version)}, and the operator cannot look for them: ${why}. Retrying. ` +
      'To upgrade without this check, annotate ' +
      `the cluster with ${annotation}. ${SEE_MOUNTS}`,
  },
  rotation: {
    ...{ reason: 'SealKeyRotating', phase: 'Waiting', does: 'replace', until: 'Kubernetes' },
    description: () => 'waiting for the rotation of the seal key to end',
  },
  otherBackup: {
    ...{ reason: 'BackupRunning', phase: 'Waiting', does: 'pause', until: 'Kubernetes' },
    description: (backup: string) => `waiting for the backup ${backup} to finish`,
  },
  snapshotDue: {
    reason: 'Snapshot',
    phase: 'Snapshot',
    does: 'snapshot',
    until: 'Kubernetes',
    description: making,
  },
  snapshotRuns: {
    reason: 'Snapshot',
    phase: 'Snapshot',
    does: 'pause',
    until: 'Kubernetes',
    description: making,
  },
  snapshotFailed: {
    ...{ reason: 'SnapshotFailed', phase: 'Snapshot', does: 'stay', until: 'Kubernetes', warns: true },
    description: failed,
  },
  snapshotRetried: {
    ...{ reason: 'SnapshotFailed', phase: 'Snapshot', does: 'snapshot', until: 'Kubernetes', warns: true },
    description: failed,
  },
  // Blue/green, while there are two sets of members.
  joining: { reason: 'Joining', phase: 'Members', does: 'join', until: 'OpenBao', description: as },
  verifying: {
    ...{ reason: 'Verifying', phase: 'Members', does: 'join', until: 'OpenBao' },
    description: (job: string) => `the Job ${job} is checking the new members`,
  },
  awaitingPromotion: {
    ...{ reason: 'AwaitingPromotion', phase: 'Members', does: 'join', until: 'Kubernetes' },
    description: () =>
      'the new members are ready. Set spec.upgrade.blueGreen.autoPromote to true to let them take over',
  },
  takingOver: { reason: 'TakingOver', phase: 'Members', does: 'join', until: 'OpenBao', description: as },
  removingOld: {
    ...{ reason: 'Replacing', phase: 'Members', does: 'stay', until: 'OpenBao' },
    description: (set: string, step: string) => `removing the members of ${set}: ${step}`,
  },
  otherSet: {
    ...{ reason: 'Replacing', phase: 'Members', does: 'stay', until: 'OpenBao' },
    description: () => 'waiting until the other set of members is removed',
  },
  // Blue/green, after new members were abandoned. Only a change of the spec starts another attempt.
  givenUp: {
    ...{ reason: 'RolledBack', phase: 'RolledBack', does: 'replace', until: 'spec' },
    description: (why: string) =>
      `upgrade rolled back: ${why}. The previous members are still serving. ` +
      'Fix the cause, then change the spec to retry',
  },
  rolledBack: { reason: 'RolledBack', phase: 'RolledBack', does: 'replace', until: 'spec', description: as },
} as const satisfies Readonly<Record<string, Row>>;

function mayEndMounts(version: string): string {
  return `spec.version: mounts of LDAP, Kerberos and RADIUS need plugins in OpenBao ${version}`;
}

function making(): string {
  return 'making and verifying the pre-upgrade backup. Members are replaced after that';
}

function failed(why: string): string {
  return `the pre-upgrade backup failed, so no member has been replaced: ${why}. Retrying`;
}

type Name = keyof typeof PHASES;

/** The current phase of an upgrade. */
export interface CurrentPhase extends Omit<Row, 'description'> {
  readonly name: Name;
  readonly message: string;
}

/** A phase of an upgrade, with the facts that its message needs. */
export function phase<N extends Name>(name: N, ...facts: Parameters<(typeof PHASES)[N]['description']>): CurrentPhase {
  const { description, ...row }: Row = PHASES[name];
  return { ...row, name, message: description(...facts) };
}

/** Reasons whose events are warnings. */
const WARNINGS: ReadonlySet<Reason<'Upgraded'>> = new Set([
  'MemberStuck',
  'HandOverFailed',
  ...Object.values<Row>(PHASES)
    .filter(({ until, warns }) => warns ?? until === 'spec')
    .map(({ reason }) => reason),
]);

/** Whether the event of a phase is a warning. */
export function isWarning(reason: Reason<'Upgraded'>): boolean {
  return WARNINGS.has(reason);
}

/** What the description of an upgrade is made from. */
export interface UpgradeFacts {
  readonly wanted: string;
  readonly members: readonly Member[];
  readonly replicas: number;
  /** Why members do not get the new image yet. */
  readonly phase: CurrentPhase | undefined;
  /** What the next member waits for. */
  readonly wait: Wait | undefined;
  /** Whether it has waited for longer than any step takes. */
  readonly isStuck: boolean;
  /** Key of the snapshot that was made for it. */
  readonly snapshot: string | undefined;
  readonly before: Pick<ClusterStatus, 'version' | 'upgrade'>;
  readonly generation: number;
  readonly now: Date;
}

/** The description of an upgrade: conditions, and `status.upgrade`. */
export interface UpgradeProgress {
  readonly findings: readonly Finding[];
  /** Undefined if there never was one, or it was reverted. */
  readonly status: UpgradeStatus | undefined;
}

/** Describes how far an upgrade is, and what it waits for. */
export function describeUpgrade(facts: UpgradeFacts): UpgradeProgress {
  const { wanted, members, replicas, before } = facts;
  if (facts.phase !== undefined) return describePhase(facts, facts.phase);
  const isOn = isUnfinished(before.upgrade);
  const renewed = members.filter((member) => member.ready && isSameRelease(member.image, wanted)).length;
  const isBehind = members.some((member) => !isSameRelease(member.image, wanted));
  if (isBehind || (isOn && renewed < replicas)) {
    return { findings: replacing(facts, renewed), status: statusOf(facts, 'Members') };
  }
  const message = `all members run ${nameOf(wanted)}`;
  const status = isOn ? finished(statusOf(facts, 'Complete'), facts.now) : before.upgrade;
  const finding: Finding = { type: UPGRADED, status: 'True', reason: 'UpToDate', message };
  return {
    findings: [finding, ...stalledFindings(facts, 'not all members have the current configuration')],
    status,
  };
}

function describePhase(facts: UpgradeFacts, { name, reason, message, until, ...row }: CurrentPhase): UpgradeProgress {
  const upgraded: Finding<'Upgraded'> = { type: UPGRADED, status: 'False', reason, message };
  const findings: Finding[] = [
    upgraded,
    until === 'spec'
      ? { ...upgraded, type: 'Stalled', status: 'True' }
      : { ...upgraded, type: 'Reconciling', status: 'True' },
  ];
  if (name === 'givenUp') {
    const failure = { message, generation: facts.generation };
    return { findings, status: { ...statusOf(facts, row.phase), failure } };
  }
  const status = name === 'rolledBack' ? facts.before.upgrade : statusOf(facts, row.phase);
  return { findings: [...findings, ...stalledFindings(facts, message)], status };
}

function replacing(facts: UpgradeFacts, renewed: number): Finding[] {
  const { wanted, members, replicas, wait, now } = facts;
  const state = `${renewed} of ${replicas} members run ${nameOf(wanted)}`;
  const isLate = ({ image, ready, since }: Member): boolean =>
    isSameRelease(image, wanted) && !ready && now.getTime() - since.getTime() > STEP_TIMEOUT_MS;
  const late = members.find(isLate);
  const stuck = late ?? members.find(({ ready, problem }) => !ready && problem !== undefined);
  if (stuck === undefined) {
    const [stalled] = stalledFindings(facts, state);
    if (stalled !== undefined) return [{ ...stalled, type: UPGRADED, status: 'False' }, stalled];
    const message = wait === undefined ? state : `${state}; ${wait.reason}`;
    return [{ type: UPGRADED, status: 'False', reason: 'Replacing', message }];
  }
  const why = `${stuck.pod} is not becoming ready: ${stuck.problem ?? 'see its log'}`;
  const message = `${why}. The upgrade is on hold (${state}). Fix the problem${rollback(facts)}`;
  const finding: Finding = { type: UPGRADED, status: 'False', reason: 'MemberStuck', message };
  return late === undefined ? [finding] : [finding, { ...finding, type: 'Stalled', status: 'True' }];
}

/** Reports a wait that does not end by itself, with the fix. */
function stalledFindings(
  facts: UpgradeFacts,
  state: string,
): (Finding<'Stalled'> & Pick<Finding<'Upgraded'>, 'reason'>)[] {
  const { wait, isStuck } = facts;
  if (wait?.stalls !== undefined) {
    const message = `${wait.reason}. ${wait.fix ?? ''}`;
    return [{ type: 'Stalled', status: 'True', reason: wait.stalls, message }];
  }
  if (wait?.fix === undefined || !isStuck) return [];
  const message = `${wait.reason}. No other member is replaced until then (${state}). ${wait.fix}${rollback(facts)}`;
  return [{ type: 'Stalled', status: 'True', reason: 'MemberStuck', message }];
}

/** A rollback is possible as long as the old version leads. */
function rollback({ wanted, members, before }: UpgradeFacts): string {
  const leader = members.find(({ active }) => active);
  const old = versionOf(leader?.image ?? '') ?? before.version;
  return old === undefined || old === versionOf(wanted) ? '' : `, or set spec.version back to ${old}`;
}

/** Whether there is an upgrade that has not ended. */
export function isUnfinished(upgrade: UpgradeStatus | undefined): upgrade is UpgradeStatus {
  return upgrade !== undefined && upgrade.finished === undefined;
}

function statusOf(facts: UpgradeFacts, current: UpgradeStatus['phase']): UpgradeStatus {
  const { wanted, members, snapshot, before } = facts;
  const to = nameOf(wanted);
  const last = isUnfinished(before.upgrade) ? before.upgrade : undefined;
  const key = snapshot ?? last?.snapshot;
  return {
    ...begun(facts, to),
    ...(last?.to === to && { started: last.started, ...(last.from !== undefined && { from: last.from }) }),
    phase: current,
    ...(key !== undefined && { snapshot: key }),
    members: members.map(({ pod, version, ready }) => ({
      name: pod,
      ready,
      ...(version !== undefined && { version }),
    })),
  };
}

function begun({ members, before, now }: UpgradeFacts, to: string): Pick<UpgradeStatus, 'from' | 'to' | 'started'> {
  const from = members.find(({ active }) => active)?.version ?? before.version;
  return { ...(from !== undefined && { from }), to, started: now.toISOString() };
}

/** An upgrade that was reverted is dropped. */
function finished(status: UpgradeStatus, now: Date): UpgradeStatus | undefined {
  const { from, to, phase: last, snapshot, started } = status;
  if (from === to) return undefined;
  return {
    phase: last,
    to,
    started,
    finished: now.toISOString(),
    ...(from !== undefined && { from }),
    ...(snapshot !== undefined && { snapshot }),
  };
}

/** The version of an image, or its whole name where that has none. */
function nameOf(image: string): string {
  return versionOf(image) ?? image;
}

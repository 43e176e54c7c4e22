import type { ClusterStatus } from '../../../api/cluster/status.ts';
import type { Reason } from '../../../api/reasons.ts';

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
 * - `rehearse`: no member is touched, and the rehearsal of that backup starts now
 * - `join`: new members join the old ones, and get what they need to take over
 */
export type PhaseAction = 'replace' | 'stay' | 'pause' | 'snapshot' | 'rehearse' | 'join';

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
  downgrade: { reason: 'Downgrade', phase: 'Waiting', does: 'replace', until: 'spec', description: as },
  // Blue/green, before new members come.
  noHeartbeats: {
    reason: 'BlueGreenImpossible',
    phase: 'Waiting',
    does: 'replace',
    until: 'spec',
    description: (version: string, next: string, until: string) =>
      `spec.upgrade.strategy: new members with OpenBao ${next} would never become voters, ` +
      `because ${version} and ${next} do not ` +
      `receive each other's heartbeats. Set it to RollingUpdate, or spec.version to ${until} or later`,
  },
  noAccess: {
    reason: 'LoginRefused',
    phase: 'Waiting',
    does: 'replace',
    until: 'Kubernetes',
    description: (why: string) => `spec.upgrade.strategy: BlueGreen needs the operator's login to OpenBao: ${why}`,
  },
  foreignVolume: {
    reason: 'ForeignData',
    phase: 'Waiting',
    does: 'replace',
    until: 'spec',
    description: (volume: string) =>
      `${volume} is a volume of another cluster, and a new member would use it. ` +
      'Delete it if you no longer need its data, or set ' +
      'spec.upgrade.strategy to RollingUpdate',
  },
  // Either strategy, before any member is changed.
  noLeader: {
    reason: 'NoLeader',
    phase: 'Waiting',
    does: 'replace',
    until: 'Kubernetes',
    warns: true,
    description: () =>
      'the cluster has no leader, so the pre-upgrade backup cannot be made. Fix that first, or set ' +
      'spec.upgrade.preUpgradeSnapshot to false, and remove spec.upgrade.rehearse',
  },
  membersMissing: {
    reason: 'MembersMissing',
    phase: 'Waiting',
    does: 'replace',
    until: 'Kubernetes',
    description: (ready: string, which: string) => `waiting for all members to be ready (${ready})${which}`,
  },
  mountsNeedPlugins: {
    reason: 'MountsNeedPlugins',
    phase: 'Waiting',
    does: 'replace',
    until: 'spec',
    description: (version: string, mounts: string) =>
      `spec.version: OpenBao ${version} no longer includes the types of these mounts, which would stop working: ` +
      `${mounts}. Move each ` +
      `to its plugin or disable it, or stay with 2.6. ${SEE_MOUNTS}`,
  },
  mountsUnreadable: {
    reason: 'MountsNotChecked',
    phase: 'Waiting',
    does: 'replace',
    until: 'spec',
    description: (version: string, places: string, annotation: string) =>
      `${mayEndMounts(version)}, and the operator may not read ${places}. ` +
      'Set spec.upgrade.rehearse, so that a rehearsal checks them. ' +
      'Or look for such mounts yourself, then annotate the cluster ' +
      `with ${annotation}. ${SEE_MOUNTS}`,
  },
  mountsNotRead: {
    reason: 'MountsNotChecked',
    phase: 'Waiting',
    does: 'replace',
    until: 'OpenBao',
    warns: true,
    description: (version: string, why: string, annotation: string) =>
      `${mayEndMounts(version)}, and the operator cannot look for them: ${why}. Retrying. ` +
      'To upgrade without this check, annotate ' +
      `the cluster with ${annotation}. ${SEE_MOUNTS}`,
  },
  rotation: {
    reason: 'SealKeyRotating',
    phase: 'Waiting',
    does: 'replace',
    until: 'Kubernetes',
    description: () => 'waiting for the rotation of the seal key to end',
  },
  otherBackup: {
    reason: 'BackupRunning',
    phase: 'Waiting',
    does: 'pause',
    until: 'Kubernetes',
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
    reason: 'SnapshotFailed',
    phase: 'Snapshot',
    does: 'stay',
    until: 'Kubernetes',
    warns: true,
    description: failed,
  },
  snapshotRetried: {
    reason: 'SnapshotFailed',
    phase: 'Snapshot',
    does: 'snapshot',
    until: 'Kubernetes',
    warns: true,
    description: failed,
  },
  rehearsalDue: {
    reason: 'Rehearsing',
    phase: 'Waiting',
    does: 'rehearse',
    until: 'Kubernetes',
    description: rehearsing,
  },
  rehearsalRuns: { reason: 'Rehearsing', phase: 'Waiting', does: 'stay', until: 'Kubernetes', description: rehearsing },
  rehearsalStuck: {
    reason: 'NotRehearsed',
    phase: 'Waiting',
    does: 'replace',
    until: 'spec',
    description: (job: string, why: string) => `the upgrade waits for the Job ${job}, which cannot start: ${why}`,
  },
  rehearsalFailed: {
    reason: 'NotRehearsed',
    phase: 'Waiting',
    does: 'replace',
    until: 'spec',
    description: (why: string, backUp: string) =>
      `the upgrade waits, because its rehearsal has failed: ${why}. A backup starts another try: ${backUp}`,
  },
  answersDiffer: { reason: 'AnswersDiffer', phase: 'Waiting', does: 'replace', until: 'spec', description: as },
  // Blue/green, while there are two sets of members.
  joining: { reason: 'Joining', phase: 'Members', does: 'join', until: 'OpenBao', description: as },
  verifying: {
    reason: 'Verifying',
    phase: 'Members',
    does: 'join',
    until: 'OpenBao',
    description: (job: string) => `the Job ${job} is checking the new members`,
  },
  awaitingPromotion: {
    reason: 'AwaitingPromotion',
    phase: 'Members',
    does: 'join',
    until: 'Kubernetes',
    description: () =>
      'the new members are ready. Set spec.upgrade.blueGreen.autoPromote to true to let them take over',
  },
  takingOver: { reason: 'TakingOver', phase: 'Members', does: 'join', until: 'OpenBao', description: as },
  removingOld: {
    reason: 'Replacing',
    phase: 'Members',
    does: 'stay',
    until: 'OpenBao',
    description: (set: string, step: string) => `removing the members of ${set}: ${step}`,
  },
  otherSet: {
    reason: 'Replacing',
    phase: 'Members',
    does: 'stay',
    until: 'OpenBao',
    description: () => 'waiting until the other set of members is removed',
  },
  // Blue/green, after new members were abandoned. Only a change of the spec starts another attempt.
  givenUp: {
    reason: 'RolledBack',
    phase: 'RolledBack',
    does: 'replace',
    until: 'spec',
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

function rehearsing(): string {
  return 'opening the pre-upgrade backup with both versions. Members are replaced if their answers agree';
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
  'VersionMismatch',
  ...Object.values<Row>(PHASES)
    .filter(({ until, warns }) => warns ?? until === 'spec')
    .map(({ reason }) => reason),
]);

/** Whether the event of a phase is a warning. */
export function isWarning(reason: Reason<'Upgraded'>): boolean {
  return WARNINGS.has(reason);
}

import { type Advice, wordAdvice, type WordedAdvice } from '../../advice/advice.ts';
import { attentionFor, hintsFor, observedAdvice } from '../../advice/attention.ts';
import { recentRestores } from '../../advice/on-restores.ts';
import { adviceSubject } from '../../advice/subject.ts';
import type { ClusterStatus } from '../../api/cluster/status.ts';
import { blockingStall } from '../../api/condition.ts';
import type { OpenBaoRestore, RestoreStatus } from '../../api/restore.ts';
import { sentence } from '../../base/failure.ts';
import { failedRuns } from '../../health/history.ts';
import { lastOpenedWithKeys } from '../../health/opened-with-keys.ts';
import { isTrue } from '../../kube/conditions.ts';
import type { Stored } from '../../kube/object.ts';
import type { Member } from '../../model/members.ts';
import { type ShownSpec, shownSpecOf } from '../../model/shown-spec.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { operatorMismatch } from '../state/operator.ts';
import { adviceOnStaleness, type Staleness, stalenessOf } from './staleness.ts';

/** The summary of a cluster that `status` prints, also as JSON. Times are as in the API. */
export interface Overview {
  readonly namespace: string;
  readonly name: string;
  readonly state: State;
  readonly version: string | undefined;
  readonly leader: string | undefined;
  readonly wanted: number;
  readonly members: readonly ShownMember[];
  /** Type of the seal; `external` for external servers. */
  readonly seal: string;
  /** External servers, in place of members. */
  readonly servers?: {
    readonly addresses: readonly string[];
    /** How many of them are unsealed, such as 3/3; undefined while the operator does not reach them. */
    readonly unsealed: string | undefined;
  };
  /** When the server certificate or its CA expires. */
  readonly certificateExpiry: string | undefined;
  readonly backups: Backups | undefined;
  readonly upgrade: ClusterStatus['upgrade'];
  /** The restore that is running, or has ended within a day. */
  readonly restore: ShownRestore | undefined;
  readonly attention: readonly WordedAdvice[];
  /** Commands for what may be intended, or passes by itself. */
  readonly hints: readonly WordedAdvice[];
  /** Kinds that the user may not list. */
  readonly unseen: readonly string[];
  readonly unchecked: readonly Unchecked[];
  /** Why the operator's status may not describe the present. */
  readonly stale: Staleness | undefined;
}

/** What is shown of a restore. */
interface ShownRestore extends Pick<RestoreStatus, 'phase' | 'phaseTime' | 'key' | 'message'> {
  readonly name: string;
  /** The message without the backups to choose from, if it has those. */
  readonly cause?: string;
}

/** The overall state. `not ready yet` needs no action: the cluster is starting, recovering, or was just changed. */
export type State = 'healthy' | 'not ready yet' | 'needs attention';

/** What is shown of a member. */
export interface ShownMember extends Pick<
  Member,
  'pod' | 'ready' | 'active' | 'sealed' | 'version' | 'waitingReason' | 'leaving' | 'node' | 'nodeLost'
> {
  /** Undefined until OpenBao has labelled the pod. An uninitialized member also reports `sealed`. */
  readonly initialized: boolean | undefined;
  /** Why the pod cannot start. */
  readonly trouble: string | undefined;
}

/** What the user's permissions did not allow to check. */
export type Unchecked = 'operator' | 'sealKey';

type BackupStatus = NonNullable<ClusterStatus['backup']>;

/** What is shown of backups. */
export interface Backups extends Pick<
  BackupStatus,
  | 'nextRun'
  | 'dueSince'
  | 'count'
  | 'bytes'
  | 'target'
  | 'earlierTargets'
  | 'unusable'
  | 'lastLoss'
  | 'keptLosses'
  | 'copies'
  | 'openedWithKeys'
  | 'sealKeys'
  | 'moreSealKeys'
> {
  readonly latest: BackupStatus['lastSuccess'];
  /** The last run, if it failed. */
  readonly failure: BackupStatus['lastFailure'];
  readonly schedule: string | undefined;
  readonly suspended: boolean;
  /** Set if a stored backup is ahead of kept disks. */
  readonly isAhead?: true;
  /** Undefined for external servers without `spec.backup.rehearsal`. */
  readonly rehearsal: BackupStatus['rehearsal'];
}

/** Summarizes a cluster, with what needs attention. */
export function overviewOf(state: ClusterState): Overview {
  const { cluster, unseen, typed } = state;
  const { name, namespace } = cluster.metadata;
  const subject = adviceSubject(state);
  const { spec, status, members } = subject;
  const restore = recentRestores(state).at(-1);
  const attention = attentionIn(state);
  const stale = stalenessOf(state);
  const servers = serversOf(state, members);
  const isReady = stale === undefined && isTrue(status.conditions, 'Ready') && !lacksLeader(servers, unseen);
  return {
    namespace,
    name,
    state: attention.length > 0 ? 'needs attention' : isReady ? 'healthy' : 'not ready yet',
    version: status.version,
    ...servers,
    certificateExpiry: status.certificateExpiry,
    backups: spec.backup && {
      // Right after a rehearsal, the operator has not copied it into the status yet.
      ...backupsOf(spec.backup, { ...status.backup, openedWithKeys: lastOpenedWithKeys(cluster) }),
      ...(status.diskCheck?.result === 'BackupAhead' && { isAhead: true }),
    },
    upgrade: status.upgrade,
    restore: restore && restoreOf(restore),
    attention: attention.map((advice) => wordAdvice(advice, typed)),
    hints: hintsFor(subject, attention.length > 0).map((hint) => wordAdvice(hint, typed)),
    unseen,
    unchecked: uncheckedIn(state),
    stale,
  };
}

/** What needs attention, the most urgent first: a stale status comes before all that it says. */
export function attentionIn(state: ClusterState): Advice[] {
  const subject = adviceSubject(state);
  const onStaleness = adviceOnStaleness(state);
  const all = [...adviceOnOperatorVersion(state), ...attentionFor(subject)];
  if (onStaleness.length === 0) return all;
  const observed = new Set(observedAdvice(subject).map(({ says }) => says));
  return [
    ...onStaleness,
    ...all.map((advice): Advice => (observed.has(advice.says) ? advice : { ...advice, isStale: true })),
  ];
}

function adviceOnOperatorVersion({ cluster }: ClusterState): Advice[] {
  const failure = operatorMismatch(cluster);
  // The advice on the condition Stalled has that cause.
  const isShown = blockingStall(cluster.status?.conditions)?.reason === 'OtherCrds';
  return failure === undefined || isShown ? [] : [{ says: sentence(failure), actions: [] }];
}

/** Whether the pods show that no member leads. They show a restart before the condition `Ready` does. */
function lacksLeader({ leader, servers }: Pick<Overview, 'leader' | 'servers'>, unseen: readonly string[]): boolean {
  return leader === undefined && servers === undefined && !unseen.includes('pods');
}

/** The checks that the user lacks the permissions for. */
export function uncheckedIn({ operator, sealKeys }: ClusterState): Unchecked[] {
  return [
    ...(operator.state === 'unknown' ? (['operator'] as const) : []),
    ...(sealKeys === 'forbidden' ? (['sealKey'] as const) : []),
  ];
}

/** The servers of a cluster: its members, or the external ones. */
function serversOf(
  { cluster, pods }: ClusterState,
  members: readonly Member[],
): Pick<Overview, 'leader' | 'wanted' | 'members' | 'seal' | 'servers'> {
  const { replicas, unseal, external } = shownSpecOf(cluster);
  if (external === undefined) {
    const leader = members.find(({ active }) => active)?.pod;
    return {
      leader,
      wanted: replicas,
      members: members.map((member) => shownMember(member, pods)),
      seal: unseal.type,
    };
  }
  const { leader, members: unsealed } = cluster.status ?? {};
  const servers = { addresses: external.addresses ?? [], unsealed };
  return { leader, wanted: 0, members: [], seal: 'external', servers };
}

function shownMember(member: Member, pods: ClusterState['pods']): ShownMember {
  const { pod, ready, active, sealed, version, problem, waitingReason, leaving, node, nodeLost } = member;
  const label = pods.find(({ metadata }) => metadata.name === pod)?.metadata.labels?.['openbao-initialized'];
  const initialized = label === undefined ? undefined : label === 'true';
  return {
    pod,
    ready,
    active,
    sealed,
    initialized,
    version,
    trouble: problem,
    waitingReason,
    leaving,
    node,
    nodeLost,
  };
}

function backupsOf(spec: NonNullable<ShownSpec['backup']>, status: BackupStatus): Backups {
  const { lastSuccess, lastFailure, nextRun, dueSince, count, bytes, target, unusable, lastLoss } = status;
  return {
    latest: lastSuccess,
    failure: failedRuns(status).count > 0 ? lastFailure : undefined,
    schedule: spec.schedule,
    suspended: spec.suspend === true,
    rehearsal: spec.rehearsal && (status.rehearsal ?? {}),
    nextRun,
    dueSince,
    count,
    bytes,
    target,
    unusable,
    lastLoss,
    keptLosses: status.keptLosses,
    openedWithKeys: status.openedWithKeys,
    ...(status.copies && { copies: status.copies }),
    earlierTargets: status.earlierTargets,
    sealKeys: status.sealKeys,
    moreSealKeys: status.moreSealKeys,
  };
}

function restoreOf({ metadata: { name }, status = {} }: Stored<OpenBaoRestore>): Overview['restore'] {
  const { phase, phaseTime, key, message, refusal } = status;
  return { name, phase, phaseTime, key, message, ...(refusal && { cause: refusal.cause }) };
}

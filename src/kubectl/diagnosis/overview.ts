import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { ClusterStatus } from '../../api/cluster/status.ts';
import type { OpenBaoRestore, RestoreStatus } from '../../api/restore.ts';
import { failedRuns } from '../../model/backup/history.ts';
import { observeMembers, type Member } from '../../model/members.ts';
import { memberSets, namesOf } from '../../model/names.ts';
import { hasEnded } from '../../model/restores.ts';
import { isTrue } from '../../kube/conditions.ts';
import type { Stored } from '../../kube/object.ts';
import { adviceFor } from './advice.ts';
import type { Advice } from './commands-by-reason.ts';
import { shownSpecOf, type ClusterState, type ShownSpec } from '../state/cluster-state.ts';

/** A cluster in short: what `status` prints, and `--output json` has. Times are as in the API. */
export interface Overview {
  readonly namespace: string;
  readonly name: string;
  readonly state: State;
  readonly version: string | undefined;
  readonly leader: string | undefined;
  readonly wanted: number;
  readonly members: readonly ShownMember[];
  /** Type of the seal; `external` for servers that others run. */
  readonly seal: string;
  /** Servers that others run, in place of members. */
  readonly servers?: {
    readonly addresses: readonly string[];
    /** How many of them are unsealed, such as 3/3; undefined while the operator does not reach them. */
    readonly unsealed: string | undefined;
  };
  /** When the server certificate or its CA expires. */
  readonly certificateExpiry: string | undefined;
  readonly backups: Backups | undefined;
  readonly upgrade: ClusterStatus['upgrade'];
  /** The restore that is under way, or has ended within a day. */
  readonly restore:
    (Pick<RestoreStatus, 'phase' | 'phaseTime' | 'key' | 'message'> & { readonly name: string }) | undefined;
  readonly attention: readonly Advice[];
  readonly unseen: readonly string[];
}

/** How a cluster is, in a word or two. One that is `not ready yet` starts, or gets ready again by itself. */
export type State = 'healthy' | 'not ready yet' | 'needs attention';

/** What is shown of a member. */
export type ShownMember = Pick<Member, 'pod' | 'ready' | 'active' | 'sealed' | 'version'> & {
  readonly trouble: Member['problem'];
};

type BackupStatus = NonNullable<ClusterStatus['backup']>;

/** What is shown of backups. */
export interface Backups extends Pick<
  BackupStatus,
  'nextRun' | 'dueSince' | 'count' | 'bytes' | 'target' | 'unusable' | 'lastLoss'
> {
  readonly latest: BackupStatus['lastSuccess'];
  /** The last run, if it failed. */
  readonly failure: BackupStatus['lastFailure'];
  readonly schedule: string | undefined;
  readonly suspended: boolean;
  /** Undefined where none are wanted. */
  readonly rehearsal: BackupStatus['rehearsal'];
}

/** A cluster in short, with what needs attention. */
export function overviewOf(scene: ClusterState): Overview {
  const { cluster, pods, now, unseen } = scene;
  const { name, namespace } = cluster.metadata;
  const { status = {} } = cluster;
  const { backup, external } = shownSpecOf(cluster);
  const sets = external === undefined ? memberSets(name) : [];
  const members = sets.flatMap((set) =>
    observeMembers(namesOf(cluster, set), pods, { updateRevision: undefined, now }),
  );
  const restore = latestRestore(scene);
  const attention = adviceFor(scene, members, restore);
  return {
    namespace,
    name,
    state:
      attention.length > 0
        ? 'needs attention'
        : isTrue(cluster.status?.conditions, 'Ready')
          ? 'healthy'
          : 'not ready yet',
    version: status.version,
    ...serversOf(cluster, members),
    certificateExpiry: status.certificateExpiry,
    backups: backup && backupsOf(backup, status.backup ?? {}),
    upgrade: status.upgrade,
    restore: restore && restoreOf(restore),
    attention,
    unseen,
  };
}

/** The servers of a cluster: its members, or those that others run. */
function serversOf(
  cluster: Stored<OpenBaoCluster>,
  members: readonly Member[],
): Pick<Overview, 'leader' | 'wanted' | 'members' | 'seal' | 'servers'> {
  const { replicas, unseal, external } = shownSpecOf(cluster);
  if (external === undefined) {
    const leader = members.find(({ active }) => active)?.pod;
    return { leader, wanted: replicas, members: members.map(shownMember), seal: unseal.type };
  }
  const { leader, members: unsealed } = cluster.status ?? {};
  const servers = { addresses: external.addresses ?? [], unsealed };
  return { leader, wanted: 0, members: [], seal: 'external', servers };
}

function shownMember({ pod, ready, active, sealed, version, problem: trouble }: Member): ShownMember {
  return { pod, ready, active, sealed, version, trouble };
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
  };
}

/** Milliseconds for which a restore that has ended is told of. */
const NEWS = 24 * 3_600_000;

/** The restore that is under way, or has ended a short time ago. */
function latestRestore({ cluster, restores, now }: ClusterState): Stored<OpenBaoRestore> | undefined {
  return restores
    .filter(({ spec }) => spec?.cluster === cluster.metadata.name)
    .filter((restore) => {
      const { completionTime = restore.metadata.creationTimestamp } = restore.status ?? {};
      return !hasEnded(restore) || now.getTime() - Date.parse(completionTime) < NEWS;
    })
    .toSorted((a, b) => a.metadata.creationTimestamp.localeCompare(b.metadata.creationTimestamp))
    .at(-1);
}

function restoreOf({ metadata: { name }, status = {} }: Stored<OpenBaoRestore>): Overview['restore'] {
  const { phase, phaseTime, key, message } = status;
  return { name, phase, phaseTime, key, message };
}

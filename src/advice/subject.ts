import { awaitsDiskChoice } from '../api/cluster/disk-check.ts';
import type { OpenBaoCluster } from '../api/cluster/resource.ts';
import type { ClusterStatus } from '../api/cluster/status.ts';
import { type Condition, findCondition } from '../api/condition.ts';
import type { ConditionType } from '../api/reasons.ts';
import type { OpenBaoRestore } from '../api/restore.ts';
import type { Pod } from '../kube/kinds.ts';
import type { Stored } from '../kube/object.ts';
import { type Disks } from '../model/disks.ts';
import { type Member, observeMembers } from '../model/members.ts';
import { type ClusterNames, memberSets, namesOf } from '../model/names.ts';
import { type ShownSpec, shownSpecOf } from '../model/shown-spec.ts';
import type { SealKeys } from '../seal-keys/keys.ts';

/**
 * Milliseconds for members to start and unseal, and for the operator to process a change. Younger problems are not
 * reported.
 */
export const GRACE_PERIOD_MS = 60_000;

/** A cluster and its related objects, as far as the user may read them. */
export interface ObservedCluster {
  readonly cluster: Stored<OpenBaoCluster>;
  readonly pods: readonly Stored<Pod>[];
  readonly restores: readonly Stored<OpenBaoRestore>[];
  /** The keys in the Secret of a static seal; undefined with another seal, and before initialization. */
  readonly sealKeys?: SealKeys | 'forbidden' | undefined;
  /** Whether the manifest has no logins, and the Secret of the first administrator does not exist. */
  readonly lacksAdminSecret?: boolean | undefined;
  /** The disks of the cluster; undefined if no advice depends on them. */
  readonly disks?: Disks | 'forbidden' | undefined;
  /** Kinds that the user may not list. */
  readonly unseen: readonly string[];
  readonly now: Date;
}

/** The cluster that advice is about. */
export interface Subject extends ObservedCluster {
  readonly names: ClusterNames;
  readonly spec: ShownSpec;
  readonly status: ClusterStatus;
  /** Empty for external servers, and if the user may not list pods. */
  readonly members: readonly Member[];
}

/** The {@link Subject} of a cluster. */
export function adviceSubject(observed: ObservedCluster): Subject {
  const { cluster, pods, now } = observed;
  const spec = shownSpecOf(cluster);
  const sets = spec.external === undefined ? memberSets(cluster.metadata.name) : [];
  const members = sets.flatMap((set) =>
    observeMembers(namesOf(cluster, set), pods, { updateRevision: undefined, now }),
  );
  return { ...observed, names: namesOf(cluster), spec, status: cluster.status ?? {}, members };
}

/** The condition of a type; with `wanted`, only if it has that status. */
export function conditionOf<Type extends ConditionType>(
  { cluster }: Pick<ObservedCluster, 'cluster'>,
  type: Type,
  wanted?: Condition['status'],
): Condition<Type> | undefined {
  const found = findCondition(cluster.status?.conditions, type);
  return wanted === undefined || found?.status === wanted ? found : undefined;
}

/** Milliseconds since a time of the API; NaN without one. */
export function millisecondsSince(time: string | undefined, { now }: Pick<ObservedCluster, 'now'>): number {
  return now.getTime() - Date.parse(time ?? '');
}

/** Whether a stall keeps backups from being made until a person has decided about the data. */
export function makesNoBackup({ cluster }: Pick<ObservedCluster, 'cluster'>): boolean {
  const reason = conditionOf({ cluster }, 'Stalled', 'True')?.reason;
  return reason === 'QuorumLost' || reason === 'DataMissing' || awaitsDiskChoice(cluster.status?.diskCheck);
}

import { API_VERSION, type OpenBaoCluster } from '../api/cluster/resource.ts';
import type { OpenBaoRestore, RestoreStatus } from '../api/restore.ts';
import { parseObjectKey } from '../archive/keys.ts';
import { backupName } from '../history/acceptance.ts';
import type { Kind, Stored } from '../kube/object.ts';
import type { ClusterPlace } from './names.ts';

/** How OpenBaoRestores are found in the API. */
export const OpenBaoRestores: Kind<OpenBaoRestore> = {
  apiVersion: API_VERSION,
  kind: 'OpenBaoRestore',
  plural: 'openbaorestores',
  namespaced: true,
};

/** How far a restore is. */
export type RestorePhase = NonNullable<RestoreStatus['phase']>;

/** Phases in which nothing else may happen to the cluster. */
const ACTIVE: ReadonlySet<RestorePhase> = new Set(['Preparing', 'Restoring', 'Settling']);
/** The final phases. */
const ENDS = ['Completed', 'Failed', 'Unknown'] as const satisfies readonly RestorePhase[];

/** Whether a restore ends with this phase. */
export function isEnd(phase: RestorePhase): phase is (typeof ENDS)[number] {
  return ENDS.some((end) => end === phase);
}

/** Whether a restore has ended, successfully or not. */
export function hasEnded({ status }: Pick<OpenBaoRestore, 'status'>): boolean {
  return status?.phase !== undefined && isEnd(status.phase);
}

/** Whether the data may have been replaced already. */
export function hasBegun({ status }: Pick<OpenBaoRestore, 'status'>): boolean {
  return status?.phase === 'Restoring' || status?.phase === 'Settling';
}

/**
 * Annotation of a restore: the UID of the only cluster whose data it may replace. It is absent until that cluster
 * exists.
 */
export const CLUSTER_UID = 'openbao.org/cluster-uid';

/**
 * Annotation of a restore: its `source.key` was shown as the latest backup, and is restored only if it still is that,
 * without a doubt.
 */
export const AS_LATEST = 'openbao.org/as-latest';

/**
 * Annotation of a restore: like {@link AS_LATEST}, for the latest backup before the time in its value. The CRD allows
 * no `source.before` beside a key.
 */
export const AS_LATEST_BEFORE = 'openbao.org/as-latest-before';

/** The name of the cluster of a restore. A partial one may have it in `spec.partial.cluster` instead. */
export function clusterNameIn({ spec }: Pick<OpenBaoRestore, 'spec'>): string {
  return spec?.cluster ?? spec?.partial?.cluster ?? '';
}

/** Whether a restore replaces all data of the cluster with this name. */
export function isWholeRestoreInto(cluster: string, { spec }: Pick<OpenBaoRestore, 'spec'>): boolean {
  return spec?.cluster === cluster && spec.partial === undefined;
}

/** Whether a restore only makes a plan. */
export function isPlanOnly({ spec }: Pick<OpenBaoRestore, 'spec'>): boolean {
  return spec?.partial?.dryRun === true;
}

/** Whether a restore is for a cluster, and not for an earlier one with its name. */
export function isRestoreOf(cluster: Stored<OpenBaoCluster>, restore: Stored<OpenBaoRestore>): boolean {
  const { name, uid } = cluster.metadata;
  return clusterNameIn(restore) === name && (restore.metadata.annotations?.[CLUSTER_UID] ?? uid) === uid;
}

/** Whether a cluster exists, is not being deleted, and is the one that a restore is for. */
export function isLiveClusterOf(
  cluster: Stored<OpenBaoCluster> | undefined,
  restore: Stored<OpenBaoRestore>,
): cluster is Stored<OpenBaoCluster> {
  return cluster !== undefined && cluster.metadata.deletionTimestamp === undefined && isRestoreOf(cluster, restore);
}

/** Annotation of the restore that `spec.initFrom` creates: a digest of what it depends on. */
export const INIT_INPUTS = 'openbao.org/init-inputs';

/** Name of the restore that `spec.initFrom` creates. */
export function initRestoreName(cluster: string): string {
  return `${cluster}-init`;
}

/** Whether a restore gives a new cluster its first data. It only ever replaces a placeholder. */
export function isInitRestore({ metadata }: Pick<OpenBaoRestore, 'metadata'>): boolean {
  return metadata.annotations?.[INIT_INPUTS] !== undefined;
}

/**
 * What a restore waits for that has found the cluster unfit for the audit devices of its backup: a change of the spec,
 * or members that run it. It is `Pending` again then, so that members can be replaced.
 */
export function auditWaitIn({ status }: Pick<OpenBaoRestore, 'status'>): 'spec' | 'members' | undefined {
  if (status?.phase !== 'Pending' || (status.audit?.devices ?? []).length === 0) return undefined;
  return status.waitingForUser === true ? 'spec' : 'members';
}

/** Lists the OpenBaoRestores of a namespace. */
interface RestoreSource {
  readonly restores: { list(namespace: string): Stored<OpenBaoRestore>[] };
}

/** Restores of a cluster that have not ended, the oldest first. */
export function restoresOf(
  { restores }: RestoreSource,
  { namespace, cluster }: ClusterPlace,
): Stored<OpenBaoRestore>[] {
  const age = ({ metadata }: Stored<OpenBaoRestore>): string => `${metadata.creationTimestamp} ${metadata.name}`;
  return restores
    .list(namespace)
    .filter((restore) => clusterNameIn(restore) === cluster && !hasEnded(restore))
    .sort((a, b) => (age(a) < age(b) ? -1 : 1));
}

/**
 * The last whole restore into a cluster, if it came after a backup and was of another one: that backup has the data
 * that it discarded. A store has no record of a restore from a copy or from another bucket.
 * @param before later restores do not count
 */
export function restoreAfter(
  key: string,
  restores: readonly Stored<OpenBaoRestore>[],
  { cluster, before }: { readonly cluster: string; readonly before?: string | undefined },
): Stored<OpenBaoRestore> | undefined {
  const timeOf = ({ status }: OpenBaoRestore): number => Date.parse(status?.startTime ?? '');
  const from = parseObjectKey(key)?.time.getTime() ?? Infinity;
  const until = before === undefined ? Infinity : Date.parse(before);
  const last = restores
    .filter((restore) => isWholeRestoreInto(cluster, restore) && restore.status?.phase !== 'Failed')
    .filter((restore) => from < timeOf(restore) && timeOf(restore) < until)
    .sort((a, b) => timeOf(a) - timeOf(b))
    .at(-1);
  return backupName(last?.status?.key ?? key) === backupName(key) ? undefined : last;
}

/**
 * Whether the data of a cluster is being replaced, or about to be: its members and backups have to stay as they are.
 */
export function isBeingRestored(operator: RestoreSource, names: ClusterPlace): boolean {
  return restoresOf(operator, names).some(({ status }) => ACTIVE.has(status?.phase ?? 'Pending'));
}

/** What a Job of a restore is for; also the suffix of its name. */
export type JobPurpose = 'check' | 'audit' | 'isolation' | 'plan' | 'snapshot' | 'restore' | 'closing';

/** Name of one of the Jobs of a restore. */
export function restoreJobName(restore: Stored<OpenBaoRestore>, purpose: JobPurpose): string {
  return `${restore.metadata.name}-${purpose}`;
}

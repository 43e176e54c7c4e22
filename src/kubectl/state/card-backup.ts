import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { ClusterStatus } from '../../api/cluster/status.ts';
import type { ReportedDoubt } from '../../api/report.ts';
import type { OpenBaoRestore } from '../../api/restore.ts';
import { parseObjectKey } from '../../archive/keys.ts';
import { type BackupMade, type BackupStatus, hasSeveralPredecessors, isOfCluster } from '../../health/history.ts';
import { isOfOtherCluster } from '../../health/history.ts';
import { backupName } from '../../history/acceptance.ts';
import type { Stored } from '../../kube/object.ts';
import { restoreAfter } from '../../model/restores.ts';

/** The backup on a card, and what speaks against it. */
export interface CardBackup {
  readonly made: BackupMade;
  readonly doubt?: ReportedDoubt | undefined;
}

/**
 * The latest backup by the executor's verdict, or the one that was restored after it if the status describes that one.
 */
export function backupForCard(
  cluster: Stored<OpenBaoCluster>,
  restores: readonly Stored<OpenBaoRestore>[],
): CardBackup | undefined {
  const { backup: { verdict, lastSuccess, recent = [] } = {}, initFrom } = cluster.status ?? {};
  const known = [lastSuccess, ...recent].filter((made) => made !== undefined);
  const latest = known.find(({ key, kind }) => (verdict ? key === verdict.latest : kind !== 'pre-restore'));
  if (latest === undefined) return undefined;
  const doubt = restoredSince(latest, cluster, restores) ?? verdict?.doubt;
  const restored =
    doubt?.reason === 'Restored'
      ? known.find(({ key }) => backupName(key) === backupName(doubt.alternative ?? ''))
      : undefined;
  return restored ? { made: withSealKeys(restored, initFrom) } : { made: withSealKeys(latest, initFrom), doubt };
}

/**
 * The doubt if another backup was restored after the latest. The operator's own restores count at once: the verdict has
 * them only from the next listing on, and never one from a copy.
 */
function restoredSince(
  latest: BackupMade,
  { metadata, status }: Stored<OpenBaoCluster>,
  restores: readonly Stored<OpenBaoRestore>[],
): ReportedDoubt | undefined {
  const first = Date.parse(latest.time) < Date.parse(metadata.creationTimestamp) ? status?.initFrom?.backup : undefined;
  const alternative =
    restoreAfter(latest.key, restores, { cluster: metadata.name })?.status?.key ?? first ?? latest.key;
  return backupName(alternative) === backupName(latest.key) ? undefined : { reason: 'Restored', alternative };
}

/**
 * Adds the seal keys from the status of `initFrom` to the backup that it names. A listing has the seal keys of the
 * latest backup only.
 */
function withSealKeys(made: BackupMade, initFrom: ClusterStatus['initFrom']): BackupMade {
  if (made.sealKeyId !== undefined || made.key !== initFrom?.backup) return made;
  const [sealKeyId, rootSealKeyId] = initFrom.sealKeyIds ?? [];
  return { ...made, sealKeyId, rootSealKeyId };
}

/**
 * Whether a backup may be of a cluster that was recreated empty. Until a person has decided, only a single predecessor
 * is not.
 */
export function mayBeOfEmptyCluster(status: BackupStatus, key: string): boolean {
  const { predecessor } = status;
  if (predecessor === undefined) return false;
  const { clusterId } = parseObjectKey(predecessor.backup) ?? {};
  return hasSeveralPredecessors(status) || (key !== predecessor.backup && !isOfCluster(key, clusterId));
}

/** Whether a backup has other data than a cluster that has started from `spec.initFrom`. */
export function wasPassedOver(status: ClusterStatus | undefined, key: string): boolean {
  return status?.initFrom?.backup !== undefined && isOfOtherCluster(key, status.clusterId);
}

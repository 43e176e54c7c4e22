import { action } from '../../advice/actions.ts';
import { wordAdvice, type WordedAdvice } from '../../advice/advice.ts';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { ReportedResult } from '../../api/report.ts';
import { isMissingFrom } from '../../health/losses.ts';
import type { Stored } from '../../kube/object.ts';
import type { ClusterState } from '../state/cluster-state.ts';

type Cluster = Pick<Stored<OpenBaoCluster>, 'metadata' | 'status'>;

/** Name of the latest backup of the status, if a listing shows that it is gone. */
export function missingBackup({ status }: Cluster, report: ReportedResult): string | undefined {
  const { lastSuccess, unusable } = status?.backup ?? {};
  const { newest = '' } = report.inventory ?? {};
  const latest = [unusable?.reason === 'BackupMissing' ? unusable.backup : undefined, lastSuccess?.key];
  // Retention may have deleted it after a newer backup that the status does not have yet.
  return latest.findLast((key) => key !== undefined && newest <= key && isMissingFrom(report, key));
}

/** Whether a listing contradicts the status, so that the operator has to list the bucket again. */
export function contradictsStatus(cluster: Cluster, report: ReportedResult): boolean {
  const { count, lastSuccess } = cluster.status?.backup ?? {};
  if (lastSuccess !== undefined && missingBackup(cluster, report) === lastSuccess.key) return true;
  const found = report.failure?.code === 'bucket-missing' ? 0 : report.inventory?.count;
  return count !== undefined && found !== undefined && found !== count;
}

/** Advice on a missing backup that the status still counts as the latest. */
export function adviceOnBucket(
  cluster: Cluster,
  report: ReportedResult,
  { typed }: Pick<ClusterState, 'typed'>,
): WordedAdvice[] {
  const { lastSuccess, count = 0 } = cluster.status?.backup ?? {};
  if (lastSuccess === undefined || missingBackup(cluster, report) !== lastSuccess.key) return [];
  const says =
    `The latest backup, ${lastSuccess.key}, is not in the bucket, ` +
    `which has ${report.inventory?.count ?? 0} of ${count}. Back up now, and find out who deleted it.`;
  return [wordAdvice({ says, actions: [action('backUp', { cluster: cluster.metadata.name })] }, typed)];
}

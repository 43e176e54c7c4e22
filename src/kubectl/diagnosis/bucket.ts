import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { ReportedResult } from '../../api/report.ts';
import { withoutStop } from '../../base/failure.ts';
import type { FailureCode } from '../../base/failure.ts';
import { shellWord } from '../../base/shell.ts';
import type { Stored } from '../../kube/object.ts';
import type { BackupStatus } from '../../health/history.ts';
import { BACKUPS_INTACT } from '../../health/intact.ts';
import { withoutCommands } from '../../model/backup-login.ts';
import { isMissingFrom, LIST_BACKUPS } from '../../health/losses.ts';
import type { Advice, Subject } from './subject.ts';

type Cluster = Pick<Stored<OpenBaoCluster>, 'metadata' | 'status'>;

/** Key of the latest backup of the status, if a listing shows that it is gone. */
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
  { kubectl }: Pick<Subject, 'kubectl'>,
): Advice[] {
  const { lastSuccess, count = 0 } = cluster.status?.backup ?? {};
  if (lastSuccess === undefined || missingBackup(cluster, report) !== lastSuccess.key) return [];
  const says = `The latest backup, ${lastSuccess.key}, is not in the bucket, which has ${report.inventory?.count ?? 0} of ${count}. Back up now, and find out who deleted it.`;
  return [{ says, commands: [kubectl(`openbao backup ${cluster.metadata.name} --wait`)] }];
}

/** Advice on backups that have recently vanished or were overwritten. */
export function adviceOnLoss(
  { metadata, status = {} }: Cluster,
  { kubectl }: Pick<Subject, 'kubectl'>,
): Advice[] {
  const condition = status.conditions?.find((one) => one.type === BACKUPS_INTACT && one.status === 'False');
  if (condition === undefined) return [];
  const backup = status.backup ?? {};
  const { name } = metadata;
  const time = backup.lastLoss?.asOf;
  const asOf = time === undefined ? '' : ` --as-of=${shellWord(time)}`;
  const commands = [
    ...(hasBackupSinceLoss(backup) ? [] : [`openbao backup ${name} --wait`]),
    `openbao list ${name}${asOf}`,
  ];
  // A restore is not among the commands: it would discard the newer data of a cluster that serves.
  const message = withoutCommands(condition.message);
  const says = asOf === '' ? message : `${message.replace(/:$/, '')} with restore${asOf}`;
  return [{ says, commands: commands.map(kubectl) }];
}

function hasBackupSinceLoss({ lastSuccess, lastLoss }: BackupStatus): boolean {
  return Date.parse(lastSuccess?.time ?? '') > Date.parse(lastLoss?.time ?? '');
}

function isStoreLost({ targetFailure, lastFailure, consecutiveFailures = 0 }: BackupStatus): boolean {
  return STORE_LOST.has((targetFailure ?? (consecutiveFailures > 0 ? lastFailure : undefined))?.code);
}

/** Failures after which a store may not come back. */
const STORE_LOST: ReadonlySet<string | undefined> = new Set<FailureCode>([
  'store-unreachable',
  'bucket-missing',
]);

/** Adds to the advice on failing backups what to do if the store is gone for good. */
export function withLostStore(
  advice: Advice,
  { status }: Cluster,
  { kubectl, names, spec }: Subject,
): Advice {
  if (!isStoreLost(status?.backup ?? {})) return advice;
  const copies = (spec.backup?.copies ?? []).map(({ name }) => `--copy=${shellWord(name)}`);
  const restore =
    copies.length === 0 ? '' : ` Only if the data is lost too, use restore ${copies.join(' or ')}.`;
  return {
    says: `${withoutStop(advice.says)}. If the store is gone for good, give spec.backup.target another bucket.${restore}`,
    commands: [...advice.commands, ...copies.map((copy) => kubectl(`openbao list ${names.cluster} ${copy}`))],
  };
}

/** Advice for the time between a listing that `doctor` has requested and its result in the status. */
export function adviceOnListing(cluster: Cluster, { kubectl, spec }: Subject): Advice[] {
  if (spec.backup === undefined || !isListingPending(cluster)) return [];
  const says =
    'The bucket has other backups than this status shows. The operator has not listed it again yet.';
  return [{ says, commands: [kubectl(`openbao doctor ${cluster.metadata.name}`)] }];
}

function isListingPending({ metadata, status }: Cluster): boolean {
  const requested = Date.parse(metadata.annotations?.[LIST_BACKUPS] ?? '');
  const { listedTime, count, targetFailure } = status?.backup ?? {};
  // Without a count, the status claims nothing about the bucket. A listing that has failed is reported by BackupReady.
  if (count === undefined || targetFailure !== undefined || Number.isNaN(requested)) return false;
  return listedTime === undefined || Date.parse(listedTime) < requested;
}

import type { BackupSpec } from '../../../api/cluster/backup.ts';
import { sentence } from '../../../base/failure.ts';
import {
  ACCEPTED,
  afterInventory,
  afterRun,
  hasBackup,
  uncountedOutcomes,
  statusFor,
  withEarlierBackup,
  withoutSettled,
  type BackupStatus,
} from '../../../model/backup/history.ts';
import { afterListing, vanishedInListing, vanishedInRun } from '../../../model/backup/losses.ts';
import { isOverlapped, outcomesOf, type Run } from '../../model/backup-runs.ts';
import { timesOf } from '../../../model/backup/schedule.ts';
import { targetUrl } from '../../../model/backup/target.ts';
import type { ClusterContext } from '../../model/context.ts';
import type { Outcome } from '../../../model/backup/job-outcome.ts';
import { failedAtServer } from './login.ts';
import { reportVanished } from './losses.ts';

/** The Jobs that the history of backups comes from. */
interface Jobs {
  readonly runs: readonly Run[];
  readonly inventories: readonly Run[];
}

/** The status with all backups and listings that have ended since it was written. Records their events. */
export function updateHistory(ctx: ClusterContext, backup: BackupSpec, jobs: Jobs): BackupStatus {
  const { status: before = {}, metadata } = ctx.cluster;
  const target = targetUrl(backup.target);
  const known = statusFor(before.backup ?? {}, target);
  const [listings, ends] = [outcomesOf(jobs.inventories), outcomesOf(jobs.runs)];
  let status = known;
  // Runs come first: a listing that one of them overlaps is out of date, and any other is newer.
  for (const outcome of uncountedOutcomes(known, ends)) {
    const loss = reportVanished(ctx, status, vanishedInRun(status, outcome));
    status = { ...afterRun(status, outcome, target), ...loss };
    reportRun(ctx, outcome, status);
  }
  for (const outcome of uncountedOutcomes(known, listings))
    status = addListing(ctx, status, { ...jobs, outcome, target });
  status = withEarlierBackup(status, before.clusterId);
  status = withoutSettled(status, before.clusterId, metadata.annotations?.[ACCEPTED]);
  reportPredecessor(ctx, known, status);
  const times = timesOf(backup, status, ctx.operator.now());
  // A Job that is gone cannot be seen, and counted, again.
  const countedJobs = [...listings, ...ends].map(({ uid }) => uid).sort();
  return { ...status, nextRun: times.nextRun, dueSince: times.dueSince, countedJobs };
}

function addListing(
  ctx: ClusterContext,
  before: BackupStatus,
  { runs, inventories, outcome, target }: Jobs & { readonly outcome: Outcome; readonly target: string },
): BackupStatus {
  const { uid } = ctx.cluster.metadata;
  const isAtServer = failedAtServer(outcome);
  // A check that failed at the server has still tried the store.
  if (isAtServer && outcome.report?.inventory === undefined) return before;
  const seen = isAtServer ? { ...outcome, failure: undefined } : outcome;
  if (inventories.some((run) => run.outcome === outcome && isOverlapped(run, runs, before)))
    return afterInventory(before, seen, target, uid);
  const after = afterListing(before, seen, target, uid);
  return { ...after, ...reportVanished(ctx, before, vanishedInListing(before, after)) };
}

function reportRun(
  { operator, cluster }: ClusterContext,
  outcome: Outcome,
  { retentionHeld }: BackupStatus,
): void {
  const { job, report, failure } = outcome;
  const action = 'Backup';
  if (hasBackup(outcome)) {
    const note = `${job}: created verified backup ${report?.backup?.key ?? ''}`.trimEnd();
    operator.events.record(cluster, { type: 'Normal', reason: 'BackupSucceeded', action, note });
  }
  if (failure !== undefined) {
    const note = `${job}: ${sentence(failure)}`;
    operator.events.record(cluster, { type: 'Warning', reason: 'BackupFailed', action, note });
  }
  if (retentionHeld !== undefined && retentionHeld.backup === report?.backup?.key) {
    const note = `${job}: retention is held: ${retentionHeld.message}`;
    operator.events.record(cluster, { type: 'Warning', reason: 'RetentionHeld', action, note });
  }
}

function reportPredecessor(
  { operator, cluster }: ClusterContext,
  before: BackupStatus,
  { predecessor }: BackupStatus,
): void {
  if (predecessor === undefined || before.predecessor !== undefined) return;
  const note =
    `the bucket has ${predecessor.count} backup(s) of an earlier cluster with this name and other data, the latest is ` +
    `${predecessor.backup}. Restore it or accept the present data: see the condition PredecessorBackups`;
  operator.events.record(cluster, { type: 'Warning', reason: 'PredecessorFound', action: 'Backup', note });
}

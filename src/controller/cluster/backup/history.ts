import { sentence } from '../../../base/failure.ts';
import { withoutAcceptedHolds } from '../../../health/earlier-targets.ts';
import {
  afterInventory,
  afterRun,
  type BackupStatus,
  isOfCluster,
  type LiveServers,
  statusFor,
  uncountedOutcomes,
  withEarlierBackup,
  withListedPredecessor,
  withoutSettled,
  withOwnSuccess,
  withReplacedServers,
} from '../../../health/history.ts';
import { assessLoss, type BucketSighting } from '../../../health/intact.ts';
import { executorIn } from '../../../health/job-failure.ts';
import type { JobOutcome } from '../../../health/job-outcome.ts';
import {
  afterListing,
  foundNoBackup,
  vanishedInListing,
  vanishedInRun,
  withMissingStart,
} from '../../../health/losses.ts';
import { timesOf } from '../../../health/schedule.ts';
import { targetUrl } from '../../../health/target.ts';
import { hasLimit, parseLimits } from '../../../history/retention-limits.ts';
import type { EventDetails } from '../../../kube/events.ts';
import { isRestoreOf } from '../../../model/restores.ts';
import { ACCEPTED } from '../../../printed/kubectl.ts';
import { isOverlapped, outcomesOf, type Run } from '../../model/backup-runs.ts';
import type { ReadContext } from '../../model/context.ts';
import { initCondition, ownFolder } from '../init/state.ts';
import { lossEvents, predecessorEvents, runEvents } from './events.ts';
import { failedAtServer, tokenFields } from './login.ts';
import { backupInForce, executorInput } from './objects.ts';
import type { ObservedBackups } from './observe.ts';

/** The next `status.backup`, and the events to record once it is stored. */
export interface BackupStatusUpdate {
  readonly status: BackupStatus;
  readonly events: readonly EventDetails[];
}

/** The stored history plus all backups and listings that have ended since it was written. */
export function updateHistory(ctx: ReadContext, observed: ObservedBackups): BackupStatusUpdate {
  const { status: stored = {} } = ctx.cluster;
  const target = targetUrl(observed.spec.target);
  const before = statusFor(stored.backup ?? {}, target);
  const listings = outcomesOf(observed.inventories);
  const backups = outcomesOf(observed.backups);
  let history: BackupStatusUpdate = { status: before, events: [] };
  // Backups come first: a listing that overlaps one is out of date, and any other listing is newer.
  for (const outcome of uncountedOutcomes(before, backups)) history = addBackup(ctx, history, outcome, observed);
  for (const outcome of uncountedOutcomes(before, listings)) history = addListing(ctx, history, outcome, observed);
  const status = withLiveData(ctx, withMissingStart(history.status, ownFirstBackup(ctx)));
  const { nextRun, dueSince } = timesOf(backupInForce(ctx, observed.spec), status, ctx.operator.now());
  // The restore may have looked for another key or in another bucket, so only a listing can decide.
  const misses = outcomesOf(observed.restores).filter(foundNoBackup);
  const hasMissed = uncountedOutcomes(before, misses).length > 0;
  // A listing shows the version of another executor before a backup or a restore needs it.
  const executorImage = executorInput(ctx, observed.spec).image;
  const listedTime =
    hasMissed || (before.executorImage ?? executorImage) !== executorImage ? undefined : status.listedTime;
  const executorProblem = executorProblemOf(before, [...observed.inventories, ...observed.backups], executorImage);
  // Jobs that are gone cannot be counted again, so their UIDs are dropped.
  const countedJobs = [...listings, ...backups, ...misses].map(({ uid }) => uid).sort();
  return {
    status: { ...status, nextRun, dueSince, listedTime, executorImage, executorProblem, countedJobs },
    events: [...history.events, ...predecessorEvents(before, status)],
  };
}

/** Holds the known backups against the data that the servers have now, and against what a person has accepted. */
function withLiveData(ctx: ReadContext, listed: BackupStatus): BackupStatus {
  const accepted = ctx.cluster.metadata.annotations?.[ACCEPTED];
  const live = liveServers(ctx);
  const { clusterId, restored } = live;
  const own = withEarlierBackup(listed, clusterId);
  // Data that a restore has brought is no successor, although the folder has no backup of it yet.
  const known = restored.some((key) => isOfCluster(key, clusterId)) ? own : withListedPredecessor(own, clusterId);
  const open = withoutAcceptedHolds(withoutSettled(known, clusterId, accepted), accepted);
  return withOwnSuccess(ctx.spec.external ? withReplacedServers(open, { ...live, accepted }) : open, clusterId);
}

/** Why the executor `image` does not work with the operator, according to the last of its runs that shows it. */
function executorProblemOf(before: BackupStatus, runs: readonly Run[], image: string): string | undefined {
  const ofImage = outcomesOf(runs.filter(({ job }) => executorIn(job)?.image === image));
  const last = uncountedOutcomes(before, ofImage).findLast(
    ({ report, failure }) => report !== undefined || failure?.code === 'other-version',
  );
  if (last === undefined) return before.executorImage === image ? before.executorProblem : undefined;
  return last.failure?.code === 'other-version' ? sentence(last.failure) : undefined;
}

/** What is known about the data of the servers, with the backups that restores have sent to them. */
function liveServers({ operator, cluster, names }: ReadContext): Omit<LiveServers, 'accepted'> {
  const restored = operator.restores
    .list(names.namespace)
    .filter((restore) => isRestoreOf(cluster, restore) && restore.status?.startTime !== undefined)
    .flatMap(({ status }) => status?.key ?? []);
  return { clusterId: cluster.status?.clusterId, isEmpty: cluster.status?.external?.isEmpty === true, restored };
}

/** The backup that the cluster has started with, if that was in its own folder. */
function ownFirstBackup(ctx: ReadContext): string | undefined {
  const { backup, location } = ctx.cluster.status?.initFrom ?? {};
  if (backup === undefined || initCondition(ctx)?.reason !== 'Restored') return undefined;
  return location === ownFolder(ctx) ? backup : undefined;
}

/** The history with a new status, and with the backups that are gone or changed although retention did not do it. */
export function withLoss(
  { operator }: ReadContext,
  { status: before, events }: BackupStatusUpdate,
  after: BackupStatus,
  seen: Partial<BucketSighting> = {},
): BackupStatusUpdate {
  const loss = assessLoss(before, { missing: vanishedInListing(before, after), ...seen }, operator.now());
  return { status: { ...after, ...loss.fields }, events: [...events, ...lossEvents(before, loss)] };
}

/** What a Job has found, unless it used an earlier target. */
function sightingOf({ report, target, ended }: JobOutcome, spec: ObservedBackups['spec']): Partial<BucketSighting> {
  const inventory = target === targetUrl(spec.target) ? report?.inventory : undefined;
  return { inventory, ended, hasRetention: hasLimit(parseLimits(spec.retention)) };
}

function addBackup(
  ctx: ReadContext,
  before: BackupStatusUpdate,
  outcome: JobOutcome,
  { spec, backups }: ObservedBackups,
): BackupStatusUpdate {
  const after = {
    ...afterRun(before.status, outcome, targetUrl(spec.target)),
    ...tokenFields(outcome),
  };
  const others = backups.filter((run) => run.outcome !== outcome);
  const { status, events } = withLoss(ctx, before, after, {
    ...sightingOf(outcome, spec),
    missing: vanishedInRun(before.status, outcome),
    isAlone: !backups.some(
      (run) => run.outcome === outcome && isOverlapped(run, others, before.status, ctx.operator.now()),
    ),
  });
  return { status, events: [...events, ...runEvents(outcome, status, ctx.names)] };
}

function addListing(
  ctx: ReadContext,
  before: BackupStatusUpdate,
  outcome: JobOutcome,
  { spec, backups, inventories }: ObservedBackups,
): BackupStatusUpdate {
  const target = targetUrl(spec.target);
  const origin = ctx.cluster.metadata.uid;
  const isAtServer = failedAtServer(outcome);
  // A check that failed at the server may still have listed the bucket.
  if (isAtServer && outcome.report?.inventory === undefined) return before;
  const listing = isAtServer ? { ...outcome, failure: undefined } : outcome;
  return inventories.some(
    (run) => run.outcome === outcome && isOverlapped(run, backups, before.status, ctx.operator.now()),
  )
    ? { ...before, status: afterInventory(before.status, listing, target, origin) }
    : withLoss(ctx, before, afterListing(before.status, listing, target, origin), {
        ...sightingOf(listing, spec),
        isAlone: true,
      });
}

import { sentence } from '../../../base/failure.ts';
import { latestAuditOf } from '../../../health/backup-audit.ts';
import { type BackupStatus, hasBackup, uncountedOutcomes } from '../../../health/history.ts';
import type { JobOutcome } from '../../../health/job-outcome.ts';
import { afterFindings } from '../../../health/losses.ts';
import { lastOpenedWithKeys } from '../../../health/opened-with-keys.ts';
import { afterRehearsal, rehearsalInWords, type RehearsalStatus } from '../../../health/rehearsals.ts';
import { timesOf } from '../../../health/schedule.ts';
import type { EventDetails } from '../../../kube/events.ts';
import { digestOf, type SealKeys } from '../../../seal-keys/keys.ts';
import { isActive, isOverlapped, isRunning, outcomesOf, type Run, waitsForRoom } from '../../model/backup-runs.ts';
import type { ReadContext } from '../../model/context.ts';
import type { Mode } from '../mode.ts';
import { type BackupStatusUpdate, withLoss } from './history.ts';
import { scheduleInForce } from './objects.ts';
import type { ObservedBackups } from './observe.ts';
import { outdatedSteps, outlivedSteps } from './stale-jobs.ts';
import { type BackupChange, cleanUpSteps, isSuspendedByOperator, resumeSteps } from './steps.ts';

/** The history plus all rehearsals that have ended since the status was written. */
export function addRehearsals(
  ctx: ReadContext,
  observed: ObservedBackups,
  update: BackupStatusUpdate,
  sealKeys: SealKeys,
): BackupStatusUpdate {
  const { spec, backups, rehearsals } = observed;
  const before = { ...update, status: { ...update.status, openedWithKeys: lastOpenedWithKeys(ctx.cluster) } };
  if (spec.rehearsal === undefined)
    return { ...before, status: { ...before.status, rehearsal: undefined, audit: undefined } };
  const stored = ctx.cluster.status?.backup ?? {};
  const newBackups = uncountedOutcomes(stored, outcomesOf(backups)).filter(hasBackup);
  const outcomes = outcomesOf(rehearsals);
  let history: BackupStatusUpdate = { ...before, status: withNewBackups(before.status, newBackups.length) };
  const newRehearsals = uncountedOutcomes(stored, outcomes);
  for (const outcome of newRehearsals) {
    const { status } = history;
    const isCurrent = rehearsals.some(
      (run) => run.outcome === outcome && !isOverlapped(run, backups, status, ctx.operator.now()),
    );
    const rehearsal = afterRehearsal(status, outcome, sealKeys);
    const after = withLoss(ctx, history, { ...afterFindings(status, outcome, isCurrent), rehearsal });
    history = { ...after, events: [...after.events, eventOf(outcome, rehearsal)] };
  }
  const { status, events } = history;
  const countedJobs = [...(status.countedJobs ?? []), ...outcomes.map(({ uid }) => uid)].sort();
  const audit = latestAuditOf(status, [...newBackups, ...newRehearsals], ctx.cluster.status?.served);
  return {
    status: { ...status, rehearsal: withTimes(ctx, observed, status.rehearsal), audit, countedJobs },
    events,
  };
}

function withNewBackups(status: BackupStatus, count: number): BackupStatus {
  const { backupsSince = 0 } = status.rehearsal ?? {};
  return { ...status, rehearsal: { ...status.rehearsal, backupsSince: backupsSince + count } };
}

function withTimes(
  ctx: ReadContext,
  { spec }: ObservedBackups,
  { nextRun, dueSince, ...rest }: RehearsalStatus = {},
): RehearsalStatus {
  const wanted = { schedule: spec.rehearsal?.schedule, timeZone: spec.timeZone };
  const schedule = { ...scheduleInForce(ctx, 'rehearsal', wanted), suspend: ctx.spec.paused };
  const lastSuccess = rest.time === undefined ? undefined : { time: rest.time };
  return { ...rest, ...timesOf(schedule, { nextRun, dueSince, lastSuccess }, ctx.operator.now()) };
}

function eventOf({ job }: JobOutcome, status: RehearsalStatus): EventDetails {
  const { lastFailure: failure } = status;
  const action = 'Rehearse';
  return failure === undefined
    ? {
        type: 'Normal',
        reason: 'RehearsalSucceeded',
        action,
        note: `${job}: ${rehearsalInWords(status) || 'completed'}`,
      }
    : { type: 'Warning', reason: 'RehearsalFailed', action, note: `${job}: ${sentence(failure)}` };
}

/** Decides which rehearsals to end, suspend, resume and start. */
export function planRehearsals(
  ctx: ReadContext,
  observed: ObservedBackups,
  status: BackupStatus,
  mode: Mode,
): BackupChange[] {
  if (observed.spec.rehearsal === undefined) return [];
  const steps: BackupChange[] = [
    ...cleanUpSteps(ctx, observed.rehearsals),
    ...outdatedSteps(ctx, 'rehearsal', observed.rehearsals),
    ...outlivedSteps(ctx, observed.rehearsals, status.rehearsal?.lastFailure ? undefined : status.rehearsal?.time),
    // Every later rehearsal and `recover` would wait for a pod on a lost node. Deleting it is safe even if it still
    // runs: it writes only to its own volume.
    ...observed.lostPods.map((pod) => ({ action: 'forceDeletePod', pod }) as const),
    ...turnSteps(ctx, observed),
  ];
  if (ctx.spec.paused) return [{ action: 'suspendRehearsalCronJob' }, ...steps];
  const key = mode.name === 'restoring' ? undefined : dueBackup(observed, status);
  // One name per backup, so a reconcile that has not seen the Job yet cannot start a second one.
  return key === undefined
    ? steps
    : [...steps, { action: 'startRun', from: 'rehearsal', name: `${ctx.names.rehearsal}-${digestOf(key)}` }];
}

/**
 * Lets one rehearsal run at a time, and none while a backup has no room beside it. One that runs is stopped only for a
 * backup. An anti-affinity would need no operator, but platforms such as GKE Autopilot refuse pods that require one.
 */
function turnSteps({ operator }: ReadContext, observed: ObservedBackups): BackupChange[] {
  const { backups, rehearsals } = observed;
  const suspend = ({ job }: Run): BackupChange => ({ action: 'suspendJob', job });
  const active = rehearsals.filter(isActive);
  if (backups.some((run) => waitsForRoom(run, operator.now()))) return active.map(suspend);
  const next = nextRehearsal(observed);
  return [
    ...active.filter((run) => run !== next && !isRunning(run)).map(suspend),
    ...(next === undefined || backups.some(isActive) ? [] : resumeSteps([next.job])),
  ];
}

/**
 * The rehearsal that may start: the oldest that has begun to, or else the oldest that waits. None while a pod opens a
 * backup.
 */
function nextRehearsal({ rehearsals, hasOtherSandbox }: ObservedBackups): Run | undefined {
  if (hasOtherSandbox || rehearsals.some(isRunning)) return undefined;
  const order = ({ job: { metadata } }: Run): string => `${metadata.creationTimestamp} ${metadata.name}`;
  const open = rehearsals
    .filter(({ outcome }) => outcome === undefined)
    .toSorted((a, b) => order(a).localeCompare(order(b)));
  const active = open.filter(isActive);
  return (
    active.find(({ pod }) => pod?.spec?.nodeName !== undefined) ??
    active[0] ??
    open.find(({ job }) => isSuspendedByOperator(job))
  );
}

/** Key of the latest backup, if `afterBackups` is reached and all earlier rehearsals have ended. */
function dueBackup(
  { spec, rehearsals }: ObservedBackups,
  { rehearsal, lastSuccess, copies }: BackupStatus,
): string | undefined {
  // A rehearsal from a copy waits until that has the backup.
  if (copies?.some(({ name, dueSince }) => name === spec.rehearsal?.copy && dueSince !== undefined)) return undefined;
  const isReached = (rehearsal?.backupsSince ?? 0) >= (spec.rehearsal?.afterBackups ?? Infinity);
  return isReached && rehearsals.every(({ outcome }) => outcome !== undefined) ? lastSuccess?.key : undefined;
}

/** Milliseconds for which a rehearsal may yield to a backup that cannot start, before that is reported. */
const YIELD_GRACE_MS = 2 * 60_000;

/** Why a rehearsal has not started, or does not resume. */
export function stuckRehearsal({ backups, rehearsals, stuck }: ObservedBackups, now: Date): string | undefined {
  if (stuck.rehearsal !== undefined || rehearsals.some(isRunning)) return stuck.rehearsal;
  const suspended = rehearsals.find(({ job, outcome }) => outcome === undefined && job.spec?.suspend === true);
  const isLong = backups.some(
    (run) => isActive(run) && now.getTime() - Date.parse(run.job.status?.startTime ?? '') > YIELD_GRACE_MS,
  );
  if (suspended === undefined || stuck.backup === undefined || !isLong) return undefined;
  return `Job ${suspended.job.metadata.name} is suspended to make room for a backup. ${stuck.backup}`;
}

import type { BackupSpec } from '../../../api/cluster/backup.ts';
import type { RehearsalSpec } from '../../../api/cluster/rehearsal.ts';
import { sentence } from '../../../base/failure.ts';
import { controllerReference } from '../../../kube/apply.ts';
import type { Finding } from '../../../kube/conditions.ts';
import { isRefusal } from '../../../kube/failure.ts';
import { CronJob, Job } from '../../../kube/kinds.ts';
import { SUSPENDED_BY_OPERATOR } from '../../manifests/backup-cron-job.ts';
import type { ExecutorInput } from '../../manifests/executor-pod.ts';
import type { RehearsalInput } from '../../manifests/rehearsal-cron-job.ts';
import { hasBackup, uncountedOutcomes, type BackupStatus } from '../../../model/backup/history.ts';
import { afterFindings, vanishedInListing } from '../../../model/backup/losses.ts';
import {
  isOverlapped,
  isRunning,
  isActive,
  outcomesOf,
  readStuck,
  runsOf,
  waitsForRoom,
  type Run,
} from '../../model/backup-runs.ts';
import { timesOf } from '../../../model/backup/schedule.ts';
import type { ClusterContext } from '../../model/context.ts';
import type { Outcome } from '../../../model/backup/job-outcome.ts';
import { afterRehearsal, restorableFinding, summaryOf } from '../../../model/backup/rehearsals.ts';
import { type SealKeys, digestOf } from '../../../model/seal-keys.ts';
import { imageIn } from '../../../model/server-pod.ts';
import { imageOf, wantedImage } from '../../model/settings.ts';
import { deleteLostRehearsalPods } from '../lost-rehearsals.ts';
import { deleteLostJobs, endSidecars } from '../write-jobs.ts';
import { reportVanished } from './losses.ts';
import { attempt, type Refusal } from './refusals.ts';
import { resumeJobs } from './resume.ts';

const RESTORABLE = 'BackupRestorable';

/** What the CronJob of rehearsals is made of, where there is to be one. */
export function rehearsalInput(ctx: ClusterContext, input: ExecutorInput): RehearsalInput | undefined {
  const { rehearsal } = input.backup;
  if (rehearsal === undefined) return undefined;
  const { lastSuccess, recent = [] } = ctx.cluster.status?.backup ?? {};
  const { bytes } = lastSuccess ?? recent[0] ?? {};
  return { ...input, rehearsal, server: serverImage(ctx, rehearsal), bytes };
}

/** Image of the OpenBao, or Vault, whose data is in the backups. */
function serverImage({ operator, cluster, sets, spec }: ClusterContext, { image }: RehearsalSpec): string {
  const { settings } = operator;
  if (image !== undefined) return image;
  if (spec.external === undefined) return imageIn(sets.active) ?? wantedImage(spec, settings);
  const { product, version = settings.openbaoVersion } = cluster.status ?? {};
  // A tag cannot contain build metadata, such as +hsm.
  const tag = version.replace(/\+.*/s, '');
  const { vaultImage = 'hashicorp/vault' } = settings;
  return product === 'vault' ? `${vaultImage}:${tag}` : imageOf(tag, settings);
}

/** What is known of the backups when rehearsals are reconciled. */
interface Known {
  readonly status: BackupStatus;
  /** The runs that make backups. */
  readonly runs: readonly Run[];
  /** Why one of them has not started. */
  readonly stuck: string | undefined;
  readonly sealKeys: SealKeys;
  readonly refused: Refusal[];
}

/** The state of the rehearsals of a cluster after they were reconciled. */
interface Rehearsals {
  readonly status: BackupStatus;
  readonly findings: readonly Finding[];
  /** Whether one has started, or should have: no event tells that it cannot. */
  readonly isRunning: boolean;
}

/** Counts rehearsals that have ended, starts one that is due, and says whether the backups can be restored. */
export async function reconcileRehearsals(
  ctx: ClusterContext,
  backup: BackupSpec,
  known: Known,
): Promise<Rehearsals> {
  const { rehearsal } = backup;
  const condition = ctx.cluster.status?.conditions?.find(({ type }) => type === RESTORABLE);
  if (rehearsal === undefined) {
    const message = 'no restore is rehearsed: spec.backup.rehearsal is not set';
    const unwanted: Finding = { type: RESTORABLE, status: 'Unknown', reason: 'NotWanted', message };
    return {
      status: { ...known.status, rehearsal: undefined },
      isRunning: false,
      findings: condition === undefined ? [] : [unwanted],
    };
  }
  const rehearsals = runsOf(ctx, 'rehearsal');
  await endSidecars(ctx, rehearsals);
  await deleteLostJobs(ctx, rehearsals);
  await deleteLostRehearsalPods(ctx);
  const status = statusAfter(ctx, backup, rehearsal, { ...known, rehearsals });
  await attempt(known.refused, () => giveWay(ctx, known.runs, rehearsals), RESTORABLE);
  if (isDue(ctx, rehearsal, status, rehearsals))
    await attempt(known.refused, () => start(ctx, status), RESTORABLE);
  const now = ctx.operator.now();
  const finding = restorableFinding(backup, rehearsal, status, {
    // Another one may wait for it.
    stuck: rehearsals.some(isRunning)
      ? undefined
      : ((await readStuck(ctx, rehearsals)) ?? waitingFor(known, rehearsals, now)),
    isPaused: ctx.spec.paused,
    sealKeys: known.sealKeys,
    now,
  });
  return { status, isRunning: rehearsals.some(isActive), findings: [finding] };
}

/** Milliseconds for which a rehearsal may give way to a backup that cannot start, before that is reported. */
const GIVE_WAY_GRACE = 2 * 60_000;

/** Why a rehearsal that gave way does not resume. */
function waitingFor({ runs, stuck }: Known, rehearsals: readonly Run[], now: Date): string | undefined {
  const held = rehearsals.find(({ job, outcome }) => outcome === undefined && job.spec?.suspend === true);
  const isLong = runs.some(
    (run) => isActive(run) && now.getTime() - Date.parse(run.job.status?.startTime ?? '') > GIVE_WAY_GRACE,
  );
  if (held === undefined || stuck === undefined || !isLong) return undefined;
  return `Job ${held.job.metadata.name} is suspended to make room for a backup. ${stuck}`;
}

/** The status with all rehearsals that have ended since it was written. Records their events. */
function statusAfter(
  ctx: ClusterContext,
  backup: BackupSpec,
  rehearsal: RehearsalSpec,
  { status, runs, rehearsals, sealKeys }: Known & { readonly rehearsals: readonly Run[] },
): BackupStatus {
  const before = ctx.cluster.status?.backup ?? {};
  const made = uncountedOutcomes(before, outcomesOf(runs)).filter(hasBackup).length;
  const ends = outcomesOf(rehearsals);
  const { backupsSince = 0 } = status.rehearsal ?? {};
  let after: BackupStatus = {
    ...status,
    rehearsal: { ...status.rehearsal, backupsSince: backupsSince + made },
  };
  for (const outcome of uncountedOutcomes(before, ends)) {
    const isCurrent = rehearsals.some((run) => run.outcome === outcome && !isOverlapped(run, runs, after));
    const corrected = afterFindings(after, outcome, isCurrent);
    const loss = reportVanished(ctx, after, vanishedInListing(after, corrected));
    after = { ...corrected, ...loss, rehearsal: afterRehearsal(after, outcome, sealKeys) };
    report(ctx, after, outcome);
  }
  const { nextRun, dueSince, time, ...rest } = after.rehearsal ?? {};
  const plan = { schedule: rehearsal.schedule, timeZone: backup.timeZone, suspend: ctx.spec.paused };
  const last = { nextRun, dueSince, lastSuccess: time === undefined ? undefined : { time } };
  const times = timesOf(plan, last, ctx.operator.now());
  const countedJobs = [...(status.countedJobs ?? []), ...ends.map(({ uid }) => uid)].sort();
  return { ...after, rehearsal: { ...rest, ...(time !== undefined && { time }), ...times }, countedJobs };
}

function report({ operator, cluster }: ClusterContext, status: BackupStatus, outcome: Outcome): void {
  const { job, failure } = outcome;
  const action = 'Rehearse';
  if (failure === undefined) {
    const note = `${job}: ${summaryOf(status.rehearsal) || 'completed'}`;
    operator.events.record(cluster, { type: 'Normal', reason: 'RehearsalSucceeded', action, note });
  } else {
    const note = `${job}: ${sentence(failure)}`;
    operator.events.record(cluster, { type: 'Warning', reason: 'RehearsalFailed', action, note });
  }
}

/** Suspends rehearsals while a backup finds no room beside them, and resumes them when no backup runs. */
async function giveWay(
  ctx: ClusterContext,
  backups: readonly Run[],
  rehearsals: readonly Run[],
): Promise<void> {
  const { operator, signal } = ctx;
  if (!backups.some(isActive))
    await resumeJobs(
      ctx,
      rehearsals.map(({ job }) => job),
    );
  if (!backups.some((run) => waitsForRoom(run, operator.now()))) return;
  for (const { job } of rehearsals.filter(isActive)) {
    const held = { metadata: { annotations: { [SUSPENDED_BY_OPERATOR]: 'true' } }, spec: { suspend: true } };
    await operator.client.patch(Job, job.metadata, held, signal);
  }
}

/** Whether so many backups have been made that the next rehearsal is due, and none is there that has not ended. */
function isDue(
  { spec }: ClusterContext,
  { afterBackups = Infinity }: RehearsalSpec,
  { rehearsal, lastSuccess }: BackupStatus,
  rehearsals: readonly Run[],
): boolean {
  const isEnough = lastSuccess !== undefined && (rehearsal?.backupsSince ?? 0) >= afterBackups;
  return isEnough && !spec.paused && rehearsals.every(({ outcome }) => outcome !== undefined);
}

/** Starts a rehearsal, as `kubectl create job --from` does. */
async function start(
  { operator, names, signal }: ClusterContext,
  { lastSuccess }: BackupStatus,
): Promise<void> {
  const { namespace, rehearsal } = names;
  const cronJob = await operator.client.get(CronJob, { namespace, name: rehearsal }, signal);
  if (cronJob === undefined) return;
  const { metadata, spec } = cronJob.spec.jobTemplate;
  const job = {
    metadata: {
      ...metadata,
      // The same for one backup: we may have created it a moment ago, and not have seen it yet.
      name: `${rehearsal}-${digestOf(lastSuccess?.key ?? '')}`,
      namespace,
      // Blocking would need a right on cronjobs/finalizers under OwnerReferencesPermissionEnforcement.
      ownerReferences: [{ ...controllerReference(cronJob), blockOwnerDeletion: false }],
    },
    spec,
  };
  try {
    await operator.client.create(Job, job, signal);
  } catch (error) {
    if (!isRefusal(error, 'AlreadyExists')) throw error;
  }
}

/** Keeps the CronJob of a paused cluster from starting rehearsals. When the cluster is reconciled again, it gets its schedule back. */
export async function suspendRehearsals({ operator, names, spec, signal }: ClusterContext): Promise<void> {
  if (!spec.paused || spec.backup?.rehearsal === undefined) return;
  const ref = { namespace: names.namespace, name: names.rehearsal };
  const cronJob = await operator.client.get(CronJob, ref, signal);
  if (cronJob?.spec.suspend === false)
    await operator.client.patch(CronJob, ref, { spec: { suspend: true } }, signal);
}

/** The backup and the rehearsal that end a rotation. */
import { command } from '../../../advice/actions.ts';
import { sentence, withoutStop } from '../../../base/failure.ts';
import { CronJob } from '../../../kube/kinds.ts';
import type { BackupMade } from '../../../health/history.ts';
import { jobFromCronJob } from '../../../model/job-from-cron-job.ts';
import type { Outcome } from '../../../health/job-outcome.ts';
import type { Rotation } from '../../../seal-keys/rotation.ts';
import { digestOf } from '../../../seal-keys/keys.ts';
import { readStuck, runsOf, type Run } from '../../model/backup-runs.ts';
import type { ClusterContext, ReadContext } from '../../model/context.ts';
import { readMarks } from '../../model/seal-marks.ts';
import { createJob } from '../write-jobs.ts';

/** The result of one step of a rotation. */
export interface Step {
  /** Undefined while it waits. */
  readonly next?: Rotation['phase'];
  /** What it waits for, or the result of the whole rotation. */
  readonly message?: string | undefined;
  readonly rehearsal?: Rotation['rehearsal'];
  /** Milliseconds after which to try again, if that is known. */
  readonly requeueAfter?: number;
}

/** A cluster whose backups are suspended may share the location of another. */
function makesBackups({ spec: { backup } }: ReadContext): boolean {
  return backup !== undefined && !backup.suspend;
}

/**
 * Starts one backup of the re-encrypted data. Any later one does as well.
 * @returns what to wait for; undefined once it shows the new key. Without backups, or with an executor that does not read the root key,
 *   OpenBao's own confirmation has to do
 */
export async function backUp(ctx: ClusterContext, rotation: Rotation): Promise<string | undefined> {
  if (!makesBackups(ctx)) return undefined;
  const { cluster, names } = ctx;
  // A restore moves the marks.
  const since = laterOf(rotation.since, readMarks(ctx).since);
  const last = cluster.status?.backup?.lastSuccess;
  // Kubernetes rounds times down to seconds.
  if (last !== undefined && Date.parse(last.time) + 1_000 > Date.parse(since))
    return whyOldKeyStays(last, rotation);
  const name = `${names.cluster}-rotation-${digestOf(since)}`;
  const run = await ensureRun(ctx, 'backup', { cronJob: names.backup, name });
  const failure = run?.outcome?.failure;
  if (failure === undefined) return waitFor(ctx, run, name);
  const cause = withoutStop(sentence(failure));
  return `waiting for a backup. Job ${name} failed: ${cause}. Once that is fixed: ${command('backUp', { wait: false })}`;
}

const laterOf = (time: string, other = time): string => (other > time ? other : time);

function whyOldKeyStays({ key, sealKeyId, rootSealKeyId }: BackupMade, { to }: Rotation): string | undefined {
  const other = [rootSealKeyId, sealKeyId].find((id) => id !== undefined && id !== to);
  return other && `${key} still needs the key ${other}`;
}

/** Name of the copy that rehearsals read, while it lacks the latest backup. */
function laggingCopy({ cluster, spec }: ReadContext): string | undefined {
  const copy = cluster.status?.backup?.copies?.find(({ name }) => name === spec.backup?.rehearsal?.copy);
  return copy?.dueSince && copy.name;
}

/** Rehearses the latest backup, also in a cluster without scheduled rehearsals. */
export async function rehearse(ctx: ClusterContext, { to, since, started }: Rotation): Promise<Step> {
  const { names, spec } = ctx;
  const done = `the data needs only the key ${to}`;
  if (!makesBackups(ctx))
    return {
      next: 'Completed',
      message: `${done}. No backup has verified that: spec.backup is missing or suspended`,
    };
  const copy = laggingCopy(ctx);
  if (copy !== undefined) return { message: `waiting for the backup to reach the copy ${copy}` };
  const name = `${names.cluster}-rehearsal-${digestOf(since)}`;
  const cronJob = spec.backup?.rehearsal === undefined ? names.reader : names.rehearsal;
  const run = await ensureRun(ctx, 'rehearsal', { cronJob, name });
  if (run?.outcome === undefined) return { message: await waitFor(ctx, run, name) };
  return resultOf(run.outcome, { done, started });
}

function resultOf(
  { job, failure, report }: Outcome,
  { done, started }: Readonly<Record<'done' | 'started', string>>,
): Step {
  const rehearsal = report?.rehearsal;
  const why = failure ? sentence(failure) : whyNotConclusive(rehearsal, started);
  return why === undefined
    ? {
        next: 'Completed',
        message: `${done}, and ${rehearsal?.key ?? ''} was rehearsed with it`,
        rehearsal: rehearsal && { time: rehearsal.finished, level: rehearsal.level },
      }
    : { next: 'Failed', message: `${done}, but Job ${job} could not rehearse a backup with it: ${why}` };
}

type Rehearsal = NonNullable<Outcome['report']>['rehearsal'];

function whyNotConclusive(rehearsal: Rehearsal, started: string): string | undefined {
  if (rehearsal === undefined) return 'its report was lost';
  const { key, made, level, rootSealKeyId, why = '' } = rehearsal;
  if (Date.parse(made) < Date.parse(started) || rootSealKeyId !== undefined)
    return `it found only the earlier backup ${key}`;
  return level < 3 ? `the sandbox stayed sealed. ${why}` : undefined;
}

/** The run of that name; undefined if it is only being created. */
async function ensureRun(
  ctx: ClusterContext,
  component: 'backup' | 'rehearsal',
  { cronJob, name }: { readonly cronJob: string; readonly name: string },
): Promise<Run | undefined> {
  const { operator, names, signal } = ctx;
  const run = runsOf(ctx, component).find(({ job }) => job.metadata.name === name);
  if (run !== undefined) return run;
  const template = await operator.client.get(CronJob, { namespace: names.namespace, name: cronJob }, signal);
  if (template !== undefined) await createJob(ctx, jobFromCronJob(template, name, false));
  return undefined;
}

async function waitFor(ctx: ReadContext, run: Run | undefined, name: string): Promise<string> {
  return (run && (await readStuck(ctx, [run]))) ?? `waiting for Job ${name}`;
}

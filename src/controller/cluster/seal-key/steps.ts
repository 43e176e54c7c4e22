/** The phases of a rotation. Each step is idempotent, and the state is written after it. */
import * as z from 'zod';
import { command } from '../../../advice/actions.ts';
import { Failure, sentence, withoutStop } from '../../../base/failure.ts';
import type { BackupMade } from '../../../health/history.ts';
import type { JobOutcome } from '../../../health/job-outcome.ts';
import { CronJob } from '../../../kube/kinds.ts';
import { jobFromCronJob } from '../../../model/job-from-cron-job.ts';
import { digestOf } from '../../../seal-keys/keys.ts';
import { type Rotation, suspendsBackups } from '../../../seal-keys/rotation.ts';
import { isPastAndAfter, outcomesOf, readingJob, readStuck, type Run, runsOf } from '../../model/backup-runs.ts';
import type { ClusterContext, ReadContext } from '../../model/context.ts';
import { readMarks, rootKeyEvidence } from '../../model/seal-marks.ts';
import { readSealKey } from '../../model/secrets.ts';
import { lagOf } from '../choose-member.ts';
import { createJob } from '../write-jobs.ts';
import { writeMarks } from './mark.ts';
import { type RotationSituation, whyUnsteady } from './state.ts';

/**
 * Milliseconds after which OpenBao has deleted `core/upgrade/`: two minutes, and a margin for clocks. That entry has
 * the new encryption key under the old one, so a backup with it gives away all later data to the holder of the old key.
 */
export const SETTLE_TIME_MS = 130_000;
/** Milliseconds for which one phase may suspend backups. */
const SUSPEND_TIMEOUT_MS = 10 * 60_000;

/** The result of one step of a rotation. */
export interface RotationStepResult {
  /** The next phase. Undefined while the step waits. */
  readonly next?: Rotation['phase'];
  /** What the step waits for, or the result of the whole rotation. */
  readonly message?: string | undefined;
  readonly rehearsal?: Rotation['rehearsal'];
  /** Milliseconds after which to try again, if that is known. */
  readonly requeueAfter?: number;
}

type Phase = (ctx: ClusterContext, situation: RotationSituation, rotation: Rotation) => Promise<RotationStepResult>;

const STEPS: Readonly<Partial<Record<Rotation['phase'], Phase>>> = {
  AwaitingRestore: () => Promise.resolve({ next: 'AddingKey' }),
  AddingKey: closeOldLogin,
  Reencrypting: reencrypt,
  Settling: settle,
  Verifying: verify,
  RemovingKey: async (ctx, situation) => {
    const message = await whyUnsteady(ctx, situation);
    return message === undefined ? { next: 'Rehearsing' } : { message };
  },
  Rehearsing: (ctx, _, rotation) => rehearse(ctx, rotation),
};

/** Performs the step of the current phase. A failure of OpenBao is a reason to wait. */
export async function takeRotationStep(
  ctx: ClusterContext,
  situation: RotationSituation,
  rotation: Rotation,
): Promise<RotationStepResult> {
  const step = (await STEPS[rotation.phase]?.(ctx, situation, rotation).catch(asWait)) ?? {};
  // Backups resume in between, so a rotation that is stuck does not stop them.
  const isOverdue = ctx.operator.now().getTime() - Date.parse(rotation.since) > SUSPEND_TIMEOUT_MS;
  return step.next === undefined && suspendsBackups(rotation) && isOverdue ? { next: 'AddingKey' } : step;
}

/** Why the operator cannot get the permissions for a rotation. */
export function whyNotPermitted({ openbao }: ClusterContext): Promise<string | undefined> {
  return openbao.withRotationSession(() => Promise.resolve(undefined)).catch((error: unknown) => asWait(error).message);
}

function asWait(error: unknown): RotationStepResult {
  if (!(error instanceof Failure) || /^(kubernetes|interrupted|internal)/.test(error.code)) throw error;
  return { message: sentence(error) };
}

async function closeOldLogin(ctx: ClusterContext, situation: RotationSituation): Promise<RotationStepResult> {
  const message = (await whyUnsteady(ctx, situation)) ?? (await whyNotPermitted(ctx));
  const key = await readSealKey(ctx);
  if (message !== undefined || key === undefined) return { message };
  await ctx.openbao.renewRecoveryLogin(key);
  return { next: 'Reencrypting' };
}

/**
 * Rotates the encryption key and the root key. It does not wait for members: if OpenBao was interrupted between its two
 * writes, no member can unseal until this step is repeated.
 */
async function reencrypt(
  ctx: ClusterContext,
  _: RotationSituation,
  { from, to }: Rotation,
): Promise<RotationStepResult> {
  const backup = readingJob(ctx);
  if (backup !== undefined) return { message: `waiting for the backup ${backup} to finish` };
  // From now on the data may need either key, whatever earlier backups show.
  const markBoth = () => writeMarks(ctx, { keys: [from, to], since: ctx.operator.now().toISOString() });
  const marks = readMarks(ctx);
  if (!marks.keys.includes(to) || rootKeyEvidence(ctx, marks) !== undefined) await markBoth();
  await ctx.openbao.withRotationSession(async (send) => {
    // In this order: OpenBao also stores the root key under the encryption key, and every old backup has the old one.
    await send('POST', 'sys/rotate/keyring');
    await send('POST', 'sys/rotate/root');
  });
  await markBoth();
  return { next: 'Settling' };
}

const leaderSchema = z.object({ active_time: z.string().optional() });

async function settle(ctx: ClusterContext, _: RotationSituation, { since }: Rotation): Promise<RotationStepResult> {
  const { operator, openbao } = ctx;
  const message =
    'backups wait two minutes, until OpenBao has deleted the link from the old encryption key to the new one';
  const left = (time: string): number => Date.parse(time) + SETTLE_TIME_MS - operator.now().getTime();
  if (left(since) > 0) return { message, requeueAfter: left(since) };
  // A new leader starts the two minutes again.
  const { active_time: elected = since } = leaderSchema.parse(
    await openbao.withSession((send) => send('GET', 'sys/leader')),
  );
  if (left(elected) > 0) return { message, requeueAfter: left(elected) };
  return { next: mayHaveBackedUp(ctx, since) ? 'Reencrypting' : 'Verifying' };
}

/**
 * Whether a backup may have been made since a time. Backups resume in a paused or stalled cluster, and when the
 * operator stops. The stored status lacks the Jobs that have ended since the last reconcile, and a failed one may have
 * uploaded its snapshot.
 */
function mayHaveBackedUp(ctx: ClusterContext, since: string): boolean {
  const ends = outcomesOf(runsOf(ctx, 'backup')).map(({ ended }) => ended.getTime());
  const { lastSuccess, lastAttemptTime } = ctx.cluster.status?.backup ?? {};
  const counted = [lastSuccess?.time, lastAttemptTime].map((time = '') => Date.parse(time));
  const isSince = (time: number): boolean => isPastAndAfter(time, Date.parse(since), ctx.operator.now());
  return readingJob(ctx) !== undefined || [...counted, ...ends].some(isSince);
}

/**
 * The step of the phase `Verifying`. Members lose the old key only if a backup shows that the data does not need it,
 * and all of them have that data.
 */
async function verify(
  ctx: ClusterContext,
  situation: RotationSituation,
  rotation: Rotation,
): Promise<RotationStepResult> {
  const unsteady = await whyUnsteady(ctx, situation);
  const message = unsteady ?? (await awaitBackup(ctx, rotation));
  if (message !== undefined) return { message };
  const [lagging] = (await ctx.openbao.findLagging(situation.members.map(({ pod }) => pod))).values();
  if (lagging !== undefined) return { message: `waiting for all members: ${lagOf(lagging)}`, requeueAfter: 2_000 };
  await writeMarks(ctx, { ...readMarks(ctx), keys: [rotation.to] });
  return { next: 'RemovingKey' };
}

/**
 * Whether a cluster has backups that are not suspended. A cluster whose backups are suspended may share the location of
 * another.
 */
function makesBackups({ spec: { backup } }: ReadContext): boolean {
  return backup !== undefined && !backup.suspend;
}

/**
 * Starts one backup of the re-encrypted data. Any later backup counts too.
 * @returns what to wait for; undefined once a backup shows the new seal key. Without backups, or with an executor that
 * does not read the root key, OpenBao's own confirmation has to do
 */
async function awaitBackup(ctx: ClusterContext, rotation: Rotation): Promise<string | undefined> {
  if (!makesBackups(ctx)) return undefined;
  const { cluster, names, operator } = ctx;
  // A restore moves the marks.
  const since = laterOf(rotation.since, readMarks(ctx).since);
  const last = cluster.status?.backup?.lastSuccess;
  // Kubernetes rounds times down to seconds.
  if (last !== undefined && isPastAndAfter(Date.parse(last.time), Date.parse(since) - 1_000, operator.now()))
    return whyOldKeyStays(last, rotation);
  const name = `${names.cluster}-rotation-${digestOf(since)}`;
  const run = await ensureRun(ctx, 'backup', { cronJob: names.backup, name });
  // This Job was created after the re-encryption, whatever date its clock has given the backup.
  return last !== undefined && hasMade(run, last) ? whyOldKeyStays(last, rotation) : waitForBackup(ctx, run, name);
}

const hasMade = (run: Run | undefined, { key }: BackupMade): boolean => run?.outcome?.report?.backup?.key === key;

async function waitForBackup(ctx: ReadContext, run: Run | undefined, name: string): Promise<string> {
  const failure = run?.outcome?.failure;
  if (failure === undefined) return waitFor(ctx, run, name);
  const cause = withoutStop(sentence(failure));
  const backUp = command('backUp', { cluster: ctx.names.cluster, wait: false }, ctx.names.namespace);
  return `waiting for a backup. Job ${name} failed: ${cause}. Once that is fixed: ${backUp}`;
}

const laterOf = (time: string, other = time): string => (other > time ? other : time);

function whyOldKeyStays({ key, sealKeyId, rootSealKeyId }: BackupMade, { to }: Rotation): string | undefined {
  const other = [rootSealKeyId, sealKeyId].find((id) => id !== undefined && id !== to);
  return other && `${key} still needs the seal key ${other}`;
}

/** Name of the copy that rehearsals read, while it lacks the latest backup. */
function laggingCopy({ cluster, spec }: ReadContext): string | undefined {
  const copy = cluster.status?.backup?.copies?.find(({ name }) => name === spec.backup?.rehearsal?.copy);
  return copy?.dueSince && copy.name;
}

/** Rehearses the latest backup, also in a cluster without scheduled rehearsals. */
async function rehearse(ctx: ClusterContext, { to, since, started }: Rotation): Promise<RotationStepResult> {
  const { names } = ctx;
  const done = `the data needs only the seal key ${to}`;
  if (!makesBackups(ctx))
    return {
      next: 'Completed',
      message: `${done}. No backup has verified that: spec.backup is missing or suspended`,
    };
  const copy = laggingCopy(ctx);
  if (copy !== undefined) return { message: `waiting for the backup to reach the copy ${copy}` };
  const name = `${names.cluster}-rehearsal-${digestOf(since)}`;
  const run = await ensureRun(ctx, 'rehearsal', { cronJob: names.rehearsal, name });
  if (run?.outcome === undefined) return { message: await waitFor(ctx, run, name) };
  return resultOf(run.outcome, { done, started });
}

function resultOf(
  { job, failure, report }: JobOutcome,
  { done, started }: Readonly<Record<'done' | 'started', string>>,
): RotationStepResult {
  const rehearsal = report?.rehearsal;
  // A mount or a policy that does not work is found only after the seal key has opened the backup.
  const why = failure && rehearsal?.faults === undefined ? sentence(failure) : whyNotConclusive(rehearsal, started);
  return why === undefined
    ? {
        next: 'Completed',
        message: `${done}, and ${rehearsal?.key ?? ''} was rehearsed with it`,
        rehearsal: rehearsal && { time: rehearsal.finished, level: rehearsal.level },
      }
    : { next: 'Failed', message: `${done}, but Job ${job} could not rehearse a backup with it: ${why}` };
}

type Rehearsal = NonNullable<JobOutcome['report']>['rehearsal'];

function whyNotConclusive(rehearsal: Rehearsal, started: string): string | undefined {
  if (rehearsal === undefined) return 'its report was lost';
  const { key, made, level, rootSealKeyId, faults, why = '' } = rehearsal;
  if (Date.parse(made) < Date.parse(started) || rootSealKeyId !== undefined)
    return `it found only the earlier backup ${key}`;
  return level < 3 && faults === undefined ? `the sandbox stayed sealed. ${why}` : undefined;
}

/** The Job with that name, which is created from the CronJob if it is missing; undefined until it exists. */
async function ensureRun(
  ctx: ClusterContext,
  component: 'backup' | 'rehearsal',
  { cronJob, name }: { readonly cronJob: string; readonly name: string },
): Promise<Run | undefined> {
  const { operator, names, signal } = ctx;
  const run = runsOf(ctx, component).find(({ job }) => job.metadata.name === name);
  if (run !== undefined) return run;
  const template = await operator.client.get(CronJob, { namespace: names.namespace, name: cronJob }, signal);
  if (template !== undefined) await createJob(ctx, jobFromCronJob(template, name, { isManual: false }));
  return undefined;
}

async function waitFor(ctx: ReadContext, run: Run | undefined, name: string): Promise<string> {
  return (run && (await readStuck(ctx, [run]))) ?? `waiting for Job ${name}`;
}

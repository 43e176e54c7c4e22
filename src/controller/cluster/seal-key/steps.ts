/** The phases of a rotation. Each step is idempotent, and the state is written after it. */
import * as z from 'zod';
import { Failure, sentence } from '../../../base/failure.ts';
import { suspendsBackups, type Rotation } from '../../../seal-keys/rotation.ts';
import { outcomesOf, readingJob, runsOf } from '../../model/backup-runs.ts';
import type { ClusterContext } from '../../model/context.ts';
import { readMarks, rootKeyEvidence } from '../../model/seal-marks.ts';
import { readSealKey } from '../../model/secrets.ts';
import { lagOf } from '../choose-member.ts';
import { writeMarks } from './mark.ts';
import { backUp, rehearse, type Step } from './runs.ts';
import { whyUnsteady, type Situation } from './situation.ts';

/**
 * Milliseconds after which OpenBao has deleted `core/upgrade/`: two minutes, and a margin for clocks. That entry has the new encryption
 * key under the old one, so a backup with it gives away all later data to the holder of the old key.
 */
export const SETTLE_TIME = 130_000;
/** Milliseconds for which one phase may suspend backups. */
const SUSPEND_TIMEOUT = 10 * 60_000;

type Phase = (ctx: ClusterContext, situation: Situation, rotation: Rotation) => Promise<Step>;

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
export async function takeStep(ctx: ClusterContext, situation: Situation, rotation: Rotation): Promise<Step> {
  const step = (await STEPS[rotation.phase]?.(ctx, situation, rotation).catch(asWait)) ?? {};
  // Backups resume in between, so a rotation that is stuck does not stop them.
  const isOverdue = ctx.operator.now().getTime() - Date.parse(rotation.since) > SUSPEND_TIMEOUT;
  return step.next === undefined && suspendsBackups(rotation) && isOverdue ? { next: 'AddingKey' } : step;
}

/** Why the operator cannot get the permissions for a rotation. */
export function whyNotPermitted({ openbao }: ClusterContext): Promise<string | undefined> {
  return openbao
    .withRotationSession(() => Promise.resolve(undefined))
    .catch((error: unknown) => asWait(error).message);
}

function asWait(error: unknown): Step {
  if (!(error instanceof Failure) || /^(kubernetes|interrupted|internal)/.test(error.code)) throw error;
  return { message: sentence(error) };
}

async function closeOldLogin(ctx: ClusterContext, situation: Situation): Promise<Step> {
  const message = (await whyUnsteady(ctx, situation)) ?? (await whyNotPermitted(ctx));
  const key = await readSealKey(ctx);
  if (message !== undefined || key === undefined) return { message };
  await ctx.openbao.renewRecoveryLogin(key);
  return { next: 'Reencrypting' };
}

/** It does not wait for members: if OpenBao was interrupted between its two writes, none can unseal until this is repeated. */
async function reencrypt(ctx: ClusterContext, _: Situation, { from, to }: Rotation): Promise<Step> {
  const backup = readingJob(ctx);
  if (backup !== undefined) return { message: `waiting for the backup ${backup} to finish` };
  // From now on the data may need either key, whatever earlier backups show.
  const markBoth = () => writeMarks(ctx, { keys: [from, to], since: ctx.operator.now().toISOString() });
  const marks = readMarks(ctx);
  if (!marks.keys.includes(to) || rootKeyEvidence(ctx.cluster, marks) !== undefined) await markBoth();
  await ctx.openbao.withRotationSession(async (send) => {
    // In this order: OpenBao also stores the root key under the encryption key, and every old backup has the old one.
    await send('POST', 'sys/rotate/keyring');
    await send('POST', 'sys/rotate/root');
  });
  await markBoth();
  return { next: 'Settling' };
}

const leaderSchema = z.object({ active_time: z.string().optional() });

async function settle(ctx: ClusterContext, _: Situation, { since }: Rotation): Promise<Step> {
  const { operator, openbao } = ctx;
  const message =
    'backups wait two minutes, until OpenBao has deleted the link from the old encryption key to the new one';
  const left = (time: string): number => Date.parse(time) + SETTLE_TIME - operator.now().getTime();
  if (left(since) > 0) return { message, requeueAfter: left(since) };
  // A new leader starts the two minutes again.
  const { active_time: elected = since } = leaderSchema.parse(
    await openbao.withSession((send) => send('GET', 'sys/leader')),
  );
  if (left(elected) > 0) return { message, requeueAfter: left(elected) };
  return { next: mayHaveBackedUp(ctx, since) ? 'Reencrypting' : 'Verifying' };
}

/**
 * Backups resume in a paused or stalled cluster, and when the operator stops. The stored status lacks the Jobs that have ended since the
 * last reconcile, and a failed one may have uploaded its snapshot.
 */
function mayHaveBackedUp(ctx: ClusterContext, since: string): boolean {
  const ends = outcomesOf(runsOf(ctx, 'backup')).map(({ ended }) => ended.getTime());
  const counted = Date.parse(ctx.cluster.status?.backup?.lastSuccess?.time ?? '');
  return readingJob(ctx) !== undefined || [counted, ...ends].some((time) => time > Date.parse(since));
}

/** Members lose the old key only if a backup shows that the data does not need it, and all of them have that data. */
async function verify(ctx: ClusterContext, situation: Situation, rotation: Rotation): Promise<Step> {
  const unsteady = await whyUnsteady(ctx, situation);
  const message = unsteady ?? (await backUp(ctx, rotation));
  if (message !== undefined) return { message };
  const [lagging] = (await ctx.openbao.findLagging(situation.members.map(({ pod }) => pod))).values();
  if (lagging !== undefined)
    return { message: `waiting for all members: ${lagOf(lagging)}`, requeueAfter: 2_000 };
  await writeMarks(ctx, { ...readMarks(ctx), keys: [rotation.to] });
  return { next: 'RemovingKey' };
}

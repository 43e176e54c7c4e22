import { keyOf } from '../../../kube/object.ts';
import type { ClusterContext } from '../../model/context.ts';
import { checkMissingPods } from '../missing-pods.ts';
import { writeStatus } from '../status.ts';
import { ACTS } from './act.ts';
import { observeInit } from './observe.ts';
import { planInit } from './plan.ts';
import { reportInit } from './report.ts';

/** Milliseconds between passes: Secrets are not watched, and users wait. */
const POLL_INTERVAL_MS = 5_000;
/** Milliseconds between passes while the next step depends on OpenBao, or is due at once. */
const SHORT_INTERVAL_MS = 1_000;

/**
 * One pass over a cluster that waits for its first data, instead of the usual one. It generates no seal key, and
 * creates neither CronJobs nor Services for clients.
 * @returns milliseconds after which to reconcile again
 */
export async function runInit(ctx: ClusterContext): Promise<number> {
  const seen = await observeInit(ctx);
  const plan = planInit(ctx, seen);
  const podless = plan.act === 'start' ? (await checkMissingPods(ctx)).why : undefined;
  // The status comes first: after the last act, this pipeline does not run again.
  await writeStatus(ctx, reportInit(ctx, seen, plan, podless));
  // The status is current even if the act fails. A stall for that would alternate with this status.
  ctx.operator.failingSince.delete(keyOf(ctx.cluster.metadata));
  await ACTS[plan.act](ctx, seen);
  const { data } = seen;
  return plan.act === 'finish' || (data.is === 'unknown' && data.setUp?.needsPolling)
    ? SHORT_INTERVAL_MS
    : POLL_INTERVAL_MS;
}

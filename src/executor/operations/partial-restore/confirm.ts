/** Finds out what became of a merged snapshot whose end was sent. */
import type { PartialItem } from '../../../api/partial-restore.ts';
import { causeOfEnd, Failure } from '../../../base/failure.ts';
import { retry } from '../../../base/time.ts';
import { warning, words } from '../../../base/words.ts';
import { planMerge, planMissing } from '../../../merge/plan.ts';
import type { ReleasedSnapshot } from '../../../openbao/guarded-restore.ts';
import { type RestoredCluster, waitUntilRestored } from '../../../openbao/wait-until-restored.ts';
import { summarizePartial } from '../../../recovery/views/partial/summary.ts';
import { openLeaderSession } from '../restore/leader-session.ts';
import { type ClosingBackup, storeClosingBackup } from './closing-backup.ts';
import { findDeadMounts } from './follow-up.ts';
import { type FreshSnapshot, takeFresh } from './fresh.ts';
import type { PartialInput } from './input.ts';
import type { PreparedPartial } from './prepare.ts';
import { recordPartial } from './record.ts';

/** The cluster is as planned, or that could not be confirmed. */
export type Confirmation = {
  /** When the cluster was seen to serve after the restore; undefined if it was not. */
  readonly servedAt: Date | undefined;
} & (
  | {
      readonly state: 'Restored';
      readonly cluster: RestoredCluster;
      readonly closing: ClosingBackup | undefined;
      /** The paths of the mounts that are back, and whose plugin does not run. */
      readonly deadMounts: readonly string[];
    }
  | { readonly state: 'Unknown'; readonly failure: Failure }
);

/**
 * Waits for the servers, and reads the items back from another snapshot. That needs no further rights, and the mark
 * alone would also vanish with another run's restore, or with its token.
 * @param bytes the size of the merged snapshot
 * @throws {Failure} only `restore-dropped`
 */
export async function confirmPartial(
  input: PartialInput,
  prepared: PreparedPartial,
  released: ReleasedSnapshot,
  bytes: number,
): Promise<Confirmation> {
  const { timeoutFor, now, log, signal } = input;
  let servedAt: Date | undefined;
  try {
    signal.throwIfAborted();
    if (released.failure !== undefined) log(warning(released.failure.words));
    log('waiting for every server to be unsealed and to have the data');
    const { notMembers } = prepared.absentees;
    const wait = { timeout: timeoutFor(bytes), bytes, progress: log, notMembers, keepsKeys: true, signal };
    const cluster = await waitUntilRestored(input.cluster, released, wait);
    // Without a mark, only the data that is read back shows that the server no longer waits for a request.
    if (cluster.verified) servedAt = now();
    log('the cluster serves; reading back what was restored');
    const shouldRetry = (): boolean => !signal.aborted;
    const {
      missing,
      closing,
      deadMounts = [],
    } = await retry(() => readBack(input, prepared, released), {
      attempts: 3,
      firstDelay: 2_000,
      shouldRetry,
      signal,
    });
    if (missing.length === 0) return { state: 'Restored', cluster, closing, deadMounts, servedAt: servedAt ?? now() };
    throw new Failure('restore-unsettled', `the cluster serves, and still lacks ${summarizePartial(missing)}`);
  } catch (error) {
    const failure = causeOfEnd(error, signal);
    if (failure.code === 'restore-dropped') throw failure;
    const code = failure.code === 'interrupted' ? failure.code : 'restore-unsettled';
    const message = words`the merged snapshot was sent, and its result is not confirmed: ${failure.words}`;
    return { state: 'Unknown', failure: failure.with({ code, message }), servedAt };
  }
}

/** Takes another snapshot. If that has all planned items, the restore is recorded, and the snapshot stored. */
async function readBack(
  input: PartialInput,
  prepared: PreparedPartial,
  { respondedAt }: ReleasedSnapshot,
): Promise<{
  readonly missing: readonly PartialItem[];
  readonly closing?: ClosingBackup | undefined;
  readonly deadMounts?: string[];
}> {
  await using session = await openLeaderSession(input);
  await using fresh = await takeFresh(input, session, prepared.keys);
  const missing = await notBack(input, prepared, fresh);
  if (missing.length > 0) return { missing };
  const deadMounts = await findDeadMounts(session, prepared.plan.items, input.signal);
  await recordPartial(input, prepared, respondedAt);
  return { missing, deadMounts, closing: await storeClosingBackup(input, session.leader, fresh) };
}

/**
 * Returns the planned items that a fresh snapshot still lacks. Clients may have written to a mount since it was put
 * back, so it counts as back unless it differs exactly as before.
 */
async function notBack(
  input: PartialInput,
  { plan, backup }: PreparedPartial,
  fresh: FreshSnapshot,
): Promise<PartialItem[]> {
  const sides = { backup: backup.inventory, live: fresh.inventory };
  const request = { selection: input.selection, now: input.now() };
  const { items } = plan.items.some(({ putBack }) => putBack)
    ? await planMerge(sides, request, { backup: backup.chunks, live: fresh.chunks })
    : planMissing(sides, request);
  const stateOf = ({ path, putBack }: PartialItem): string => JSON.stringify([path, putBack]);
  const left = new Set(items.map(stateOf));
  return plan.items.filter((item) => left.has(stateOf(item)));
}

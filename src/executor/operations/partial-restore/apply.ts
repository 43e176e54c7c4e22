/** Merges the backup into one fresh snapshot after another, until the server has taken one without losing a write. */
import type { WriteWindow } from '../../../api/partial-restore.ts';
import { asFailure, Failure, type FailureCode } from '../../../base/failure.ts';
import { sleep } from '../../../base/time.ts';
import { formatBytes } from '../../../base/units.ts';
import { words } from '../../../base/words.ts';
import { postGuarded, type ReleasedSnapshot } from '../../../openbao/guarded-restore.ts';
import { AWAITS_APPROVAL } from '../../../openbao/refusal.ts';
import { openLeaderSession } from '../restore/leader-session.ts';
import { type Confirmation, confirmPartial } from './confirm.ts';
import { type FreshSnapshot, takeFresh } from './fresh.ts';
import type { PartialInput } from './input.ts';
import { ClientsWrite, writeGuard } from './later-writes.ts';
import { mergeWith, type PreparedPartial } from './prepare.ts';
import { recordPartial, withdrawRecord } from './record.ts';
import { awaitRunningRequests, RequestsRun } from './slow-requests.ts';

/** How a partial restore has ended, if a server may have applied it, or there was nothing left to do. */
export type AppliedPartial = { readonly state: 'NothingToRestore' } | (Confirmation & { readonly window: WriteWindow });

const ATTEMPTS = 5;
/** The mean pause between two attempts. It is random, so that two runs do not keep disturbing each other. */
const PAUSE_MS = 1_500;
/** What a leader change looks like. */
const TRANSIENT: ReadonlySet<FailureCode> = new Set([
  'no-leader',
  'server-failed',
  'server-unreachable',
  'yielded',
  'restore-dropped',
]);

/**
 * Carries out a plan.
 * @throws {Failure} only if the data is unchanged: {@link ClientsWrite}, {@link RequestsRun}, `restore-refused` if the
 * plan has changed, or that of the servers
 */
export async function applyPartial(input: PartialInput, prepared: PreparedPartial): Promise<AppliedPartial> {
  const record = await recordPartial(input, prepared);
  return tryRepeatedly(input, prepared).catch(async (error: unknown) => {
    await withdrawRecord(input, record);
    throw error;
  });
}

async function tryRepeatedly(input: PartialInput, prepared: PreparedPartial): Promise<AppliedPartial> {
  const busy = { entries: 0, milliseconds: 0, snapshots: 0 };
  for (let attempt = 1; ; attempt += 1) {
    const result = await tryOnce(input, prepared, attempt === ATTEMPTS).catch(asFailure);
    if (!(result instanceof Failure)) return result;
    if (result instanceof ClientsWrite) {
      busy.entries += result.entries;
      busy.milliseconds += result.milliseconds;
      busy.snapshots += 1;
      if (attempt === ATTEMPTS)
        throw new ClientsWrite(busy.entries, busy.milliseconds, `after ${busy.snapshots} snapshots`);
    } else if (attempt === ATTEMPTS || !isTransient(result)) throw result;
    input.log(words`${result.words}; trying again`);
    await sleep(PAUSE_MS * (0.5 + Math.random()), input.signal);
  }
}

function isTransient(failure: Failure): boolean {
  if (failure.reason === AWAITS_APPROVAL) return false;
  return failure instanceof RequestsRun ? !failure.isLasting : TRANSIENT.has(failure.code);
}

/** The failure for a plan other than the one that was shown and rehearsed. */
export function planChanged(): Failure {
  return new Failure('restore-refused', 'the live data has changed since the plan was made, and the plan with it', {
    hint: 'Repeat this restore, and read the new plan. If a mount is reset, first stop its clients.',
  });
}

async function tryOnce(input: PartialInput, prepared: PreparedPartial, isLast: boolean): Promise<AppliedPartial> {
  const { now, log, signal } = input;
  await using session = await openLeaderSession(input);
  const { leader, token } = session;
  const seesRequests = prepared.plan.seesRequests === true;
  if (seesRequests) await awaitRunningRequests(input, session);
  log('taking a fresh snapshot');
  await using fresh = await takeFresh(input, session, prepared.keys);
  const { id, merge, snapshot } = await mergeWith(input, prepared, fresh, { isRehearsed: true });
  if (merge.items.length === 0) return { state: 'NothingToRestore' };
  if (id !== prepared.plan.id) throw planChanged();
  log(`sending ${formatBytes(snapshot.bytes)} to ${leader.address}`);
  const guarded = { ...snapshot, index: fresh.survey.archive.raft.index };
  const guard = writeGuard({ input, session, fresh, isLast, seesRequests });
  const force = fresh.sealKey === undefined;
  const released = await postGuarded(leader, token, guarded, { force, guard, now, signal });
  const confirmation = await confirmPartial(input, { ...prepared, keys: fresh.keys }, released, snapshot.bytes);
  return { ...confirmation, window: windowOf(fresh, released, confirmation.servedAt, now()) };
}

/**
 * The time that has the acknowledgement of each write that can be lost. The server lets running requests finish before
 * it applies the snapshot, so the time ends only when it serves again.
 */
function windowOf(
  fresh: FreshSnapshot,
  released: ReleasedSnapshot,
  servedAt: Date | undefined,
  now: Date,
): WriteWindow {
  const { laterEntries: lostEntries, checkedAt, runningRequests } = released;
  return {
    from: (lostEntries === 0 ? checkedAt : fresh.requestedAt).toISOString(),
    // Times have whole milliseconds, and the window must not be rounded down.
    until: new Date((servedAt ?? now).getTime() + 1).toISOString(),
    ...(servedAt === undefined && { isOpen: true }),
    lostEntries,
    runningRequests,
    isAudited: fresh.inventory.hasAuditDevice,
  };
}

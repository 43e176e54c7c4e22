/**
 * Sends a snapshot that was made from the live data, and lets the caller decide at the last moment whether the server
 * applies it. No API pauses writes. But the length of the Raft log shows whether there were any, and the server lists
 * the requests that may still make one.
 */
import * as z from 'zod';
import { asFailure, Failure } from '../base/failure.ts';
import { sleep } from '../base/time.ts';
import { pinConnection } from './leader.ts';
import type { OpenBaoNode } from './node.ts';
import { mayBeApplied, type PostedSnapshot, type PostOptions, postUnmarked, withoutMarker } from './restore.ts';
import { eraseMarker, leaveMarker, type RestoreMarker } from './restore-marker.ts';
import { readRunningRequests, type RunningRequest } from './running-requests.ts';

/** A snapshot whose end can be held back. */
export interface GuardedSnapshot {
  readonly bytes: number;
  /**
   * Yields the bytes of the snapshot. `beforeEnd` is awaited before the checksums, without which a server discards the
   * upload.
   */
  readonly chunks: (beforeEnd: () => Promise<void>) => AsyncIterable<Buffer>;
  /** The last entry of the Raft log that it has. */
  readonly index: number;
}

/**
 * The checks for writes since the snapshot was made. Each gets the number of later log entries, and throws to abort.
 */
export interface WriteGuard {
  /** Runs before the upload. */
  readonly checkEarly: (laterEntries: number) => void;
  /**
   * A slow check, for the time in which the end is held back. It runs only if there are later entries.
   * @returns the index up to which they have changed no data, if it has found one
   */
  readonly examine: (laterEntries: number, marker: RestoreMarker | undefined) => Promise<number | undefined>;
  /** Runs as the last thing before the end. */
  readonly checkLast: (laterEntries: number) => void;
  /**
   * Says whether the last check has to be repeated because of the requests that run beside the upload. It is absent if
   * the token may not list them.
   */
  readonly waitsFor?: ((running: readonly RunningRequest[], waitedMs: number) => boolean) | undefined;
}

/** How a snapshot is sent. */
export interface GuardOptions extends PostOptions {
  readonly guard: WriteGuard;
  readonly now: () => Date;
}

/** When the last check began, and what it found. */
interface LastCheck {
  readonly checkedAt: Date;
  readonly laterEntries: number;
  /** Undefined if they were not listed. */
  readonly runningRequests: number | undefined;
}

/** A snapshot whose end has been sent. */
export interface ReleasedSnapshot extends PostedSnapshot, LastCheck {
  readonly respondedAt: Date;
  /** Set if the server has not confirmed that it has accepted the snapshot. */
  readonly failure?: Failure;
}

/** Milliseconds for the server to take in what is still in buffers. That time would otherwise follow the last check. */
const DRAIN_MS = 100;
/**
 * The timeout for reading the last index, and for erasing the mark. It is short, since another restore or a step-down
 * waits for our upload, and all requests wait for that.
 */
const CHECK_TIMEOUT_MS = 3_000;
/**
 * How often later entries are examined at most. The server's own write that follows our mark may come only during the
 * first examination.
 */
const EXAMINATIONS = 2;
/** The pause before the last check is repeated. Each check leaves two lines in the audit log. */
const RECHECK_MS = 50;

/**
 * Reads the last index of the leader's log. Despite its name, the field includes entries that are not committed yet.
 */
const lastIndexSchema = z.object({ is_self: z.literal(true), raft_committed_index: z.int().positive() });

/**
 * Sends a snapshot to the active server, once.
 * @throws {Failure} only if the data is unchanged
 */
export async function postGuarded(
  leader: OpenBaoNode,
  token: string,
  snapshot: GuardedSnapshot,
  options: GuardOptions,
): Promise<ReleasedSnapshot> {
  const { guard, now, signal } = options;
  guard.checkEarly((await readLastIndex(leader, signal)) - snapshot.index);
  // The mark is one entry of the log. So of two runs at once, at least one sees the other.
  const marker = await leaveMarker(leader, token, signal).catch(withoutMarker);
  let expected = snapshot.index + (marker === undefined ? 0 : 1);
  let released: LastCheck | undefined;
  const beforeEnd = async (): Promise<void> => {
    await sleep(DRAIN_MS, signal);
    for (let round = 0; round < EXAMINATIONS; round += 1) {
      const later = (await readLastIndex(leader, signal)) - expected;
      const unchangedUpTo = later === 0 ? undefined : await guard.examine(later, marker);
      if (unchangedUpTo === undefined) break;
      expected = unchangedUpTo;
    }
    released = await checkUntilQuiet({ leader, token, expected }, options);
  };
  const chunks = snapshot.chunks(beforeEnd);
  const failure = await postUnmarked(leader, token, { ...snapshot, chunks }, options).then(() => undefined, asFailure);
  if (released !== undefined && failure?.code !== 'restore-refused')
    return { ...released, marker, respondedAt: now(), ...(failure && { failure }) };
  if (marker !== undefined) await eraseMarker(marker, leader, AbortSignal.timeout(CHECK_TIMEOUT_MS)).catch(() => false);
  throw notReleased(leader, failure);
}

/**
 * Makes the last check, until the guard waits for no request. The requests are listed before the index is read, so one
 * that ends in between is seen by its write.
 */
async function checkUntilQuiet(
  { leader, token, expected }: { readonly leader: OpenBaoNode; readonly token: string; readonly expected: number },
  { guard: { checkLast, waitsFor }, now, signal }: GuardOptions,
): Promise<LastCheck> {
  const began = now().getTime();
  for (;;) {
    const { running, ...found } = await withPinned(leader, signal, async (connection, stop) => ({
      checkedAt: now(),
      running: waitsFor && (await readOtherRequests(connection, token, stop)),
      laterEntries: (await readIndex(connection, stop)) - expected,
    }));
    checkLast(found.laterEntries);
    if (running === undefined || waitsFor?.(running, now().getTime() - began) !== true)
      return { ...found, runningRequests: running?.length };
    await sleep(RECHECK_MS, signal);
  }
}

/** The running requests besides our own upload. */
async function readOtherRequests(node: OpenBaoNode, token: string, signal: AbortSignal): Promise<RunningRequest[]> {
  const running = await readRunningRequests(node, token, signal);
  if (running === undefined)
    throw new Failure('server-forbidden', `${node.address}: no longer lists its running requests for this token`);
  const own = running.find(({ isUpload }) => isUpload);
  return running.filter((request) => request !== own);
}

function notReleased({ address }: OpenBaoNode, failure: Failure | undefined): Failure {
  if (failure === undefined) return new Failure('server-failed', `${address}: responded before it had the snapshot`);
  const certain = failure.with({ reason: undefined, hint: undefined });
  return mayBeApplied(failure) ? certain : failure;
}

function readLastIndex(leader: OpenBaoNode, signal: AbortSignal): Promise<number> {
  return withPinned(leader, signal, readIndex);
}

async function readIndex(connection: OpenBaoNode, signal: AbortSignal): Promise<number> {
  const { data } = lastIndexSchema.safeParse(await connection.request('GET', 'sys/leader', { signal }));
  if (data !== undefined) return data.raft_committed_index;
  throw new Failure('no-leader', `${connection.address}: is no longer the leader, or does not report its Raft index`);
}

/** Behind a load balancer, only a pinned connection leads to the leader. Once it is open, a read is one round trip. */
async function withPinned<T>(
  leader: OpenBaoNode,
  signal: AbortSignal,
  use: (connection: OpenBaoNode, stop: AbortSignal) => Promise<T>,
): Promise<T> {
  const deadline = AbortSignal.timeout(CHECK_TIMEOUT_MS);
  const stop = AbortSignal.any([signal, deadline]);
  try {
    const connection = await pinConnection(leader, stop);
    // Closing takes time too, so it waits until the caller has acted on the result.
    return await use(connection, stop).finally(() => setTimeout(() => connection.close(), DRAIN_MS));
  } catch (error) {
    if (signal.aborted || !deadline.aborted) throw error;
    throw new Failure('no-leader', `${leader.address}: does not respond, as in a leader change or another restore`);
  }
}

import { usualDataMs } from '../api/data-time.ts';
import { Failure, messageOf } from '../base/failure.ts';
import { withWaitLogged } from '../base/long-step.ts';
import { formatBytes } from '../base/units.ts';
import { connectForSnapshot } from './leader.ts';
import type { SnapshotLimits } from './limits.ts';
import type { OpenBaoNode } from './node.ts';
import { withinQuota } from './rate-limit.ts';
import { errorTextOf, refused, requireCarriedOut } from './refusal.ts';
import { LEADER, type ServerRole, STANDBY } from './role.ts';
import { shortText } from './short-text.ts';
import type { SnapshotConnection, StreamedResponse } from './snapshot-connection.ts';
import { SnapshotWatchdog, type Watched } from './snapshot-watchdog.ts';

export { DEFAULT_SNAPSHOT_LIMITS, type SnapshotLimits } from './limits.ts';

/** Where a snapshot is read. A token that may read it can read all data. */
export const SNAPSHOT_PATH = 'sys/storage/raft/snapshot';

/** A snapshot on its way. */
export interface SnapshotStream {
  /**
   * The bytes as sent; each chunk is valid only until the next one is requested. They have to be read: leaving the loop
   * early ends the request, and a failure is thrown here.
   */
  readonly chunks: AsyncIterable<Buffer>;
  /** Aborted with the same failure at the moment it happens: for an upload that is waiting for its store. */
  readonly broken: AbortSignal;
  /** Milliseconds for which it has blocked a leader change: none for a standby. */
  readonly leaderBlockedMs: () => number;
}

/** What matters when a standby gives the snapshot. */
export interface StandbyOptions {
  /** The role that the standby has to have when the snapshot begins. */
  readonly role: ServerRole;
  /**
   * The active server. When it goes, the reader does too: the standby may be the one that is elected. Absent if there
   * is none.
   */
  readonly leader?: OpenBaoNode;
}

/** How a snapshot is read. */
export interface ReadOptions extends SnapshotLimits {
  /** Set when a standby gives the snapshot; absent when the active server does. */
  readonly standby?: StandbyOptions;
  /** Another route to the same server, on which the watchdog's requests do not wait behind the snapshot. */
  readonly watchAt?: OpenBaoNode;
  /**
   * When the consumer last passed bytes on, in milliseconds of `performance.now()`. While it does, its pauses are no
   * stall.
   */
  readonly lastDelivery?: (() => number) | undefined;
  /** Gets lines of progress while the snapshot is long in coming. */
  readonly log?: ((line: string) => void) | undefined;
  /**
   * The likely size of the snapshot, for an estimate in the lines of progress: the server names the size only
   * afterwards. It is called only in a long wait.
   */
  readonly likelyBytes?: ((signal: AbortSignal) => Promise<number> | number) | undefined;
}

/**
 * Begins to read a snapshot from the active server, or from a standby. Resolves when its first bytes are there,
 * which takes minutes on a big database. It blocks a leader change no longer than the limits allow, however
 * slow the consumer of the chunks is.
 * @throws {Failure} `yielded`, `no-leader`, `server-forbidden`, `server-failed`, `server-unreachable`
 */
export async function readSnapshot(
  server: OpenBaoNode,
  token: string,
  { standby, lastDelivery, log, likelyBytes = () => 0, watchAt = server, ...limits }: ReadOptions,
  signal: AbortSignal,
): Promise<SnapshotStream> {
  const watchdog = new SnapshotWatchdog(server.address, watchedFor(watchAt, standby), limits, lastDelivery);
  const stop = AbortSignal.any([signal, watchdog.broken]);
  let connection: SnapshotConnection | undefined;
  try {
    connection = await connectForSnapshot(server, stop, standby?.role);
    const opened = connection;
    const requested = withinQuota(() => opened.get(SNAPSHOT_PATH, { 'x-vault-token': token }), stop);
    const usualMs = async (ended: AbortSignal): Promise<number> => usualDataMs(await likelyBytes(ended));
    const response = await withWaitLogged(requested, { step: 'the server prepares a snapshot', usualMs, log });
    await requireSnapshot(response, server.address);
    watchdog.begins(connection);
    return {
      broken: watchdog.broken,
      leaderBlockedMs: () => (standby ? 0 : watchdog.duration),
      chunks: chunksOf(response.body, { server: server.address, watchdog, connection, stop }),
    };
  } catch (error) {
    watchdog.end();
    connection?.close();
    stop.throwIfAborted(); // A broken connection is only the consequence of that.
    throw server.connectionFailure(error);
  }
}

function watchedFor(server: OpenBaoNode, standby: StandbyOptions | undefined): Watched[] {
  if (standby === undefined) return [{ server, role: LEADER }];
  if (standby.leader === undefined) return [{ server, role: standby.role }];
  return [
    { server, role: STANDBY },
    { server: standby.leader, role: LEADER },
  ];
}

/** Refuses a response that cannot be a snapshot, quoting its text. */
async function requireSnapshot({ status, headers, body }: StreamedResponse, server: string): Promise<void> {
  const type = headers['content-type'] ?? '';
  if (status === 200 && !/html|json|text/.test(type)) return;
  const text = await shortText(body);
  const response = { server, method: 'GET', path: SNAPSHOT_PATH, status, location: headers.location, body: text };
  if (status >= 300) throw refused(response);
  requireCarriedOut(response);
  throw new Failure('server-failed', `${server}: returned ${type} instead of a snapshot: ${errorTextOf(text)}`, {
    hint: 'Check the address: a proxy or another service seems to respond there.',
  });
}

interface Reading {
  readonly server: string;
  readonly watchdog: SnapshotWatchdog;
  readonly connection: SnapshotConnection;
  readonly stop: AbortSignal;
}

async function* chunksOf(body: AsyncIterable<Buffer>, reading: Reading): AsyncGenerator<Buffer> {
  const { server, watchdog, connection, stop } = reading;
  try {
    for await (const chunk of body) {
      watchdog.readerIsBehind = true;
      yield chunk;
      watchdog.readerIsBehind = false;
    }
  } catch (error) {
    stop.throwIfAborted();
    throw new Failure(
      'server-failed',
      `${server}: the snapshot ended early, after ${formatBytes(connection.received)}: ${messageOf(error)}`,
      { cause: error },
    );
  } finally {
    watchdog.end();
    connection.close();
  }
  if (connection.received === 0) throw new Failure('server-failed', `${server}: sent an empty snapshot`);
}

import { asFailure, Failure, messageOf } from '../base/failure.ts';
import { sleep } from '../base/time.ts';
import { pinConnection } from './leader.ts';
import { abortedRead, exceededLimit, type SnapshotLimits } from './limits.ts';
import type { OpenBaoNode } from './node.ts';
import type { ServerRole } from './role.ts';

/** Milliseconds between two checks of the limits. */
const LIMIT_CHECK_INTERVAL_MS = 250;
/** Milliseconds between two checks of the role of a server. */
const ROLE_POLL_INTERVAL_MS = 500;

/** How much of the snapshot has come. */
export interface Arrival {
  readonly received: number;
  readonly isComplete: boolean;
}

/** A server that has to keep its role while a snapshot is read. */
export interface Watched {
  readonly server: OpenBaoNode;
  readonly role: ServerRole;
}

/** When a server last confirmed its role, in milliseconds of `performance.now()`. */
interface Sign {
  readonly of: string;
  at: number;
}

/**
 * Watches the servers while a snapshot is read, and aborts the reading as soon as a limit is exceeded.
 */
export class SnapshotWatchdog {
  readonly #server: string;
  readonly #limits: SnapshotLimits;
  readonly #lastDelivery: () => number;
  readonly #isFromStandby: boolean;
  readonly #broken = new AbortController();
  readonly #ended = new AbortController();
  readonly #timer: NodeJS.Timeout;
  readonly #begun = performance.now();
  readonly #signs: readonly Sign[];
  #firstByte: number | undefined;
  #end: number | undefined;
  #lastByte = this.#begun;
  #bytes = 0;
  #arrival: Arrival = { received: 0, isComplete: false };
  /** Whether the reader has bytes that it is still working on. */
  readerIsBehind = false;

  /**
   * @param server the address of the server that sends the snapshot
   * @param watched the servers that have to keep their roles, beginning with the one that sends
   * @param lastDelivery when the reader last passed bytes on, in milliseconds of `performance.now()`
   */
  constructor(server: string, watched: readonly Watched[], limits: SnapshotLimits, lastDelivery = (): number => 0) {
    this.#lastDelivery = lastDelivery;
    this.#server = server;
    this.#limits = limits;
    this.#isFromStandby = watched[0]?.role.name === 'standby';
    // The check comes after what has arrived meanwhile, so that a pause of this process is not taken for one of the
    // server.
    this.#timer = setInterval(() => setImmediate(() => this.#checkLimits()), LIMIT_CHECK_INTERVAL_MS);
    this.#signs = watched.map((each) => this.#watch(each));
  }

  /** Aborted, with a failure as its reason, when a limit was exceeded. */
  get broken(): AbortSignal {
    return this.#broken.signal;
  }

  /** Milliseconds for which the snapshot has blocked a leader change, or did until it was sent. */
  get duration(): number {
    return (this.#end ?? performance.now()) - this.#begun;
  }

  /** Notes that the server begins to send. */
  begins(arrival: Arrival): void {
    this.#firstByte = this.#lastByte = performance.now();
    this.#arrival = arrival;
  }

  /** Notes that the server is free again. */
  end(): void {
    this.#end ??= performance.now();
    clearInterval(this.#timer);
    this.#ended.abort();
  }

  #watch({ server, role }: Watched): Sign {
    const sign = { of: server.address, at: this.#begun };
    const alive = (): void => void (sign.at = performance.now());
    // Some servers report that their role ends, others only fall silent: either way they wait for us. One that never
    // had it does not.
    watchRole(server, role, alive, this.#ended.signal).catch((error: unknown) =>
      this.#break(
        sign.at === this.#begun
          ? asFailure(error)
          : abortedRead('no-leader', messageOf(error), 'Run the backup again: it will find the new leader.'),
      ),
    );
    return sign;
  }

  #checkLimits(): void {
    if (this.#ended.signal.aborted) return;
    if (this.#arrival.isComplete) {
      this.end();
      return;
    }
    const now = performance.now();
    const bytes = this.#arrival.received;
    if (bytes > this.#bytes) this.#lastByte = now;
    else if (this.readerIsBehind) this.#lastByte = Math.max(this.#lastByte, this.#lastDelivery());
    this.#bytes = bytes;
    const progress = {
      begun: this.#begun,
      firstByte: this.#firstByte,
      lastByte: this.#lastByte,
      bytes,
      signs: this.#signs,
      readerIsBehind: this.readerIsBehind,
      isFromStandby: this.#isFromStandby,
    };
    const failure = exceededLimit(this.#server, this.#limits, progress, now);
    if (failure) this.#break(failure);
  }

  #break(failure: Failure): void {
    if (this.#ended.signal.aborted) return;
    this.end();
    this.#broken.abort(failure);
  }
}

/**
 * Polls a server for its role until `signal` is aborted. Calls `alive` each time it still has it.
 *
 * It polls `sys/leader`, since that needs the lock which a snapshot holds, and for which a server waits that is to step
 * down, to take the lead or to stop. `sys/health` needs it up to OpenBao 2.4 only: later ones report good health there
 * while the whole cluster stands still.
 *
 * Silence and network errors do not end it: the caller knows when `alive` was called last.
 * @throws {Failure} `no-leader` when a leader reports that it has lost the leadership, or a standby that it has got it
 */
export async function watchRole(
  server: OpenBaoNode,
  role: ServerRole,
  alive: () => void,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    try {
      await watchConnection(await pinConnection(server, signal, role), role, alive, signal);
    } catch (error) {
      if (error instanceof Failure && error.code === 'no-leader') throw error;
      await sleep(ROLE_POLL_INTERVAL_MS, signal).catch(() => undefined);
    }
  }
}

/** Polls over one connection, which leads to the same server each time, until it breaks. */
async function watchConnection(
  connection: OpenBaoNode,
  role: ServerRole,
  alive: () => void,
  signal: AbortSignal,
): Promise<never> {
  const isLeader = role.name === 'leader';
  try {
    alive();
    for (;;) {
      await sleep(ROLE_POLL_INTERVAL_MS, signal);
      const leadership = await connection.leadership(signal);
      if (leadership.isSelf !== isLeader) {
        const change = isLeader ? 'lost the leadership' : 'became leader';
        throw new Failure('no-leader', `${connection.address}: ${change} while a snapshot was read`);
      }
      // A standby that knows no leader is as good as silent: it may have been elected, or another one behind its
      // address.
      if (role.fits(leadership)) alive();
    }
  } finally {
    connection.close();
  }
}

/**
 * A standby of OpenBao 2.5 or later serves reads from its own state, which lags behind the leader's. A recovery reads
 * its own writes, and decides by what it reads. So it talks to the leader, or has each request forwarded there.
 */
import { asFailure } from '../../base/failure.ts';
import { note, type Words } from '../../base/words.ts';
import { pinConnection } from '../../openbao/leader.ts';
import type { OpenBaoNode, RequestOptions } from '../../openbao/node.ts';
import type { LiveNode } from './server.ts';

/** How long a cluster may need to elect a leader. */
const ELECTION_MS = 20_000;
/**
 * How long a connection may rest before its role is checked again. It may have been closed since, and opened again to
 * another server.
 */
const REST_MS = 1_000;
/**
 * How often in a row a connection has to lead to the leader. A proxy that chooses a server for each request shows a
 * standby within that many requests.
 */
const SAMPLES = 6;

/** A connection on which the leader has confirmed its role. */
interface Pinned {
  readonly connection: OpenBaoNode;
  /** In milliseconds of `performance.now()`. */
  readonly lastUsed: number;
}

/** Where a connection reports, and what stops it. */
interface Surroundings {
  readonly log: (line: Words) => void;
  readonly signal: AbortSignal;
}

/** The leader behind an address, over one connection for each concurrent request; or else through a standby. */
export class LeaderNode implements LiveNode, Disposable {
  readonly address: string;
  readonly #node: OpenBaoNode;
  readonly #surroundings: Surroundings;
  readonly #idle: Pinned[] = [];
  #reachesLeader: Promise<boolean> | undefined;
  /** False for a server without high availability. */
  #mayHaveStandbys = true;
  #mayBeElectingUntil = 0;

  /** Sends no request. @param node stays open when this is disposed of */
  constructor(node: OpenBaoNode, surroundings: Surroundings) {
    this.address = node.address;
    this.#node = node;
    this.#surroundings = surroundings;
  }

  /** As {@link OpenBaoNode.request}. */
  async request(method: string, path: string, options: RequestOptions = {}): Promise<unknown> {
    const connection = await this.#take(options.signal ?? this.#surroundings.signal);
    try {
      if (connection !== undefined) return await connection.request(method, path, options);
      return await this.#node.request(method, path, { ...options, fromLeader: this.#mayHaveStandbys });
    } catch (error) {
      if (isOfElection(error)) this.#expectElection();
      throw error;
    } finally {
      if (connection !== undefined) this.#idle.push({ connection, lastUsed: performance.now() });
    }
  }

  /** See {@link LiveNode}. */
  async mayBeElecting(): Promise<boolean> {
    const { signal } = this.#surroundings;
    for (const { connection } of this.#idle.splice(0)) {
      if (await this.#stillLeads(connection, signal)) this.#idle.push({ connection, lastUsed: performance.now() });
    }
    return performance.now() < this.#mayBeElectingUntil;
  }

  [Symbol.dispose](): void {
    for (const { connection } of this.#idle.splice(0)) connection.close();
  }

  /** @returns undefined if the address does not lead to the leader */
  async #take(signal: AbortSignal): Promise<OpenBaoNode | undefined> {
    if (!(await (this.#reachesLeader ??= this.#staysWithLeader(signal)))) return undefined;
    for (let pinned = this.#idle.pop(); pinned !== undefined; pinned = this.#idle.pop()) {
      const { connection, lastUsed } = pinned;
      if (performance.now() - lastUsed < REST_MS || (await this.#stillLeads(connection, signal))) return connection;
    }
    return pinConnection(this.#node, signal).catch((error: unknown) => {
      signal.throwIfAborted();
      this.#expectElection();
      // The next request tries again, unless only standbys have responded.
      if (asFailure(error).code === 'no-leader') this.#reachesLeader = Promise.resolve(false);
      return undefined;
    });
  }

  async #staysWithLeader(signal: AbortSignal): Promise<boolean> {
    let connection: OpenBaoNode | undefined;
    try {
      connection = await pinConnection(this.#node, signal);
      for (let sample = 1; (await connection.leadership(signal)).isSelf; sample += 1)
        if (sample === SAMPLES) return true;
    } catch (error) {
      // A proxy may not pass `sys/leader` on. Any other fault shows in the request itself.
      if (asFailure(error).code !== 'no-leader') return false;
    } finally {
      connection?.close();
    }
    // A server without high availability never calls itself the leader, and knows no other.
    const leadership = await this.#node.leadership(signal).catch(() => undefined);
    this.#mayHaveStandbys = leadership?.leaderAddress !== '';
    if (leadership?.leaderAddress)
      this.#surroundings.log(
        note(`${this.address} leads to a standby, which forwards each request. The leader's address is faster`),
      );
    return false;
  }

  /** Closes a connection that no longer leads to the leader. */
  async #stillLeads(connection: OpenBaoNode, signal: AbortSignal): Promise<boolean> {
    if ((await connection.leadership(signal).catch(() => undefined))?.isSelf === true) return true;
    connection.close();
    this.#expectElection();
    return false;
  }

  #expectElection(): void {
    this.#mayBeElectingUntil = performance.now() + ELECTION_MS;
  }
}

function isOfElection(error: unknown): boolean {
  const { code, reason } = asFailure(error);
  return code === 'no-leader' || code === 'server-unreachable' || reason === 'leadership-lost';
}

import { isDeepStrictEqual } from 'node:util';
import type { Random } from '../../src/base/testing/oracle.ts';
import type { Clock } from '../../src/kube/clock.ts';
import { PROBE_PATH } from '../../src/openbao/probe.ts';
import { readArchive, type SnapshotContents, writeArchive } from './archive.ts';
import { handleCall, type Route } from './data-api.ts';
import type { Disk, Replica } from './disk.ts';
import { clusterIdIn, firstData } from './first-data.ts';
import { type Call, DENIED, DONE, failure, found, refusal, type Request, type Response } from './messages.ts';
import { Raft } from './raft.ts';
import { raftRoutes } from './raft-api.ts';
import { keyringTerm, opens, rotateKeyring, rotateRootKey } from './seal.ts';
import { type InitRequest, Server, type ServerSettings } from './server.ts';
import { entriesSeenBy, isTriedAtStandby, SNAPSHOT_PATH } from './standby.ts';
import { readStatus, SEALED } from './status-api.ts';
import { below, type Entries, Transaction } from './storage.ts';
import { createToken, ROOT_TOKEN, TOKENS } from './tokens.ts';

/** A snapshot that a leader has applied. */
export interface AppliedRestore {
  readonly leader: Server;
  readonly before: Entries;
  readonly now: Entries;
}

/** Milliseconds for which a server is silent while it applies a snapshot. */
const RESTORE_TIME_MS = 6_000;
/** The Raft index of a cluster that has just been initialized. */
const FIRST_INDEX = 30;
const NO_LEADER = refusal(500, 'local node not active but active cluster node not found');
const OWN_LISTING = { request_method: 'GET', request_path: '/v1/sys/in-flight-req' };
const DAMAGED = 'failed to read snapshot file: failed to read or write snapshot data: unexpected EOF';
const OTHER_SEAL =
  'could not verify hash file, possibly the snapshot is using a different autoseal key; ' +
  'use the snapshot-force API to bypass this check';

/**
 * All servers of OpenBao in a world, whichever clusters they form. They behave as 2.6 and 2.7 do with a static seal.
 */
export class OpenBao {
  readonly raft: Raft;
  /** Asks Kubernetes for the claims of a token. */
  reviewToken: Call['reviewToken'] = () => undefined;
  /** Called when a leader has applied a snapshot. */
  onRestore: (restore: AppliedRestore) => void = () => undefined;
  readonly #clock: Clock;
  readonly #random: Random;

  /** @param clock in milliseconds since the epoch */
  constructor(clock: Clock, random: Random) {
    this.#clock = clock;
    this.#random = random;
    this.raft = new Raft(clock);
  }

  /**
   * Starts a server on a disk.
   * @throws if a request of its self-initialization fails
   */
  start(settings: ServerSettings, disk: Disk): Server {
    const server = new Server(settings, disk);
    this.raft.add(server);
    if (disk.replica === undefined && settings.initialize !== undefined) this.#initialize(server, settings.initialize);
    return server;
  }

  /** Stops a server. With `isOrderly`, a leader steps down first. */
  stop(server: Server, isOrderly = false): void {
    if (isOrderly && server.isLeader) this.raft.stepDown(server);
    this.raft.remove(server);
  }

  /** The response of a running server. A standby serves reads from its own data, and forwards the rest. */
  respond(server: Server, request: Request): Response {
    const status = readStatus(server, request, this.#clock.now());
    if (status !== undefined) return status;
    if (server.replica === undefined) return SEALED;
    if (server.lacksEncryptionKey && request.method === 'GET' && !request.path.startsWith('sys/'))
      return failure(500, `read failed: no decryption key available for term ${keyringTerm(server.replica.entries)}`);
    return (
      respondAsLeader(server, request) ??
      this.#handle(server, server.replica, request) ??
      this.#forward(server, request)
    );
  }

  /** A root token of the data that a leader serves. If there is none, it is created, as `generate-root` would. */
  rootToken(leader: Server): string {
    const storage = new Transaction(leader.replica?.entries ?? new Map());
    const [known] = below(storage.entries, TOKENS).find(([, token]) => isDeepStrictEqual(token, ROOT_TOKEN)) ?? [];
    if (known !== undefined) return known;
    const token = createToken({ storage, random: this.#random, now: this.#clock.now() }, ROOT_TOKEN);
    this.raft.commit(leader, { entries: storage.entries });
    return token;
  }

  /** Changes the data of a leader without a request, and returns whether anything was written. */
  change(leader: Server, write: (context: Pick<Call, 'storage' | 'random'>) => void): boolean {
    const { entries = new Map(), index = 0 } = leader.replica ?? {};
    const storage = new Transaction(entries);
    write({ storage, random: this.#random });
    if (storage.writes > 0) this.raft.commit(leader, { entries: storage.entries, index: index + storage.writes });
    return storage.writes > 0;
  }

  /**
   * Handles a request with a server's own data. Returns undefined if a standby leaves the request to the active server,
   * because it writes or has an unknown token.
   */
  #handle(server: Server, replica: Replica, request: Request): Response | undefined {
    const { isLeader, missedRestore } = server;
    if (!isLeader && !isTriedAtStandby(server.settings.version, missedRestore, request)) return undefined;
    const storage = new Transaction(entriesSeenBy(missedRestore, replica.entries));
    const call = { ...request, body: request.body ?? {}, storage, now: this.#clock.now() };
    const routes = request.path.startsWith('sys/') ? this.#serverRoutes(server, replica) : [];
    const response = handleCall({ ...call, random: this.#random, reviewToken: this.reviewToken }, routes);
    if (!isLeader) return storage.writes > 0 || response === DENIED ? undefined : response;
    if (storage.writes > 0)
      this.raft.commit(server, { entries: storage.entries, index: replica.index + storage.writes });
    if (request.path === 'sys/rotate/keyring') this.raft.expireKeyUpgrades(server);
    return response;
  }

  /**
   * Forwards a request of a standby to the active server, or redirects it. Forwarding has a connection of its own, so
   * it also works for a standby that Raft has lost.
   */
  #forward({ advertised }: Server, request: Request): Response {
    if (advertised === undefined) return NO_LEADER;
    const active = this.raft.at(advertised.host);
    const redirect = { status: 307, location: `${advertised.address}/v1/${request.path}` };
    if (active?.isLeader !== true || active.advertised !== advertised || SNAPSHOT_PATH.test(request.path))
      return redirect;
    return this.respond(active, request);
  }

  #initialize(server: Server, requests: readonly InitRequest[]): void {
    const { id, host, keys } = server.settings;
    const entries = firstData(keys, this.#random);
    const peers = [{ id, host, isVoter: true }];
    server.receive({ entries, index: FIRST_INDEX, term: 2, peers, log: clusterIdIn(entries) });
    this.raft.elect(server);
    const token = this.rootToken(server);
    for (const { path, data = {} } of requests) {
      const { status, body } = this.respond(server, { method: 'POST', path, token, body: data });
      if (status >= 300) throw new Error(`failed to evaluate request: ${path}: ${JSON.stringify(body)}`);
    }
  }

  #serverRoutes(server: Server, replica: Replica): Route[] {
    const snapshot = (call: Call, force: string): Response => {
      if (call.method !== 'GET') return this.#restore(server, call.upload ?? Buffer.alloc(0), force !== '');
      // Raft takes no snapshot until the process has applied an entry.
      if (replica.index === server.firstIndex)
        return failure(500, 'raft error when taking snapshot: nothing new to snapshot');
      return { status: 200, body: writeArchive(replica, server.settings.keys[0], this.#random.bytes(12)) };
    };
    const rotate = ({ storage, random }: Call, key: string): Response => {
      if (key === 'root') rotateRootKey(storage, server.settings.keys);
      else rotateKeyring(storage, random);
      return DONE;
    };
    return [
      [SNAPSHOT_PATH, snapshot],
      [/^sys\/rotate\/(root|keyring)$/, rotate],
      [/^sys\/config\/state\/sanitized$/, () => found({ listeners: [{ config: { http_read_timeout: '60m' } }] })],
      // No request takes time here, so each list has only the request for it.
      [/^sys\/in-flight-req$/, () => ({ status: 200, body: { own: OWN_LISTING } })],
      // No auth method here locks anybody out.
      [/^sys\/locked-users$/, () => found({ by_namespace: [], total: 0 })],
      ...raftRoutes(this.raft, server),
    ];
  }

  /**
   * Handles the restore of a snapshot. A server responds before it applies the snapshot, so one that stops in between
   * keeps its data. A standby that takes it fails, and seals itself.
   */
  #restore(server: Server, upload: Buffer, isForced: boolean): Response {
    const snapshot = readArchive(upload);
    if (snapshot === undefined) return failure(500, DAMAGED);
    if (!isForced && !opens(server.settings.keys, snapshot.signedBy)) return refusal(400, OTHER_SEAL);
    if (!server.isLeader) {
      server.seal();
      this.raft.changed();
      return DONE;
    }
    server.isRestoring = true;
    this.#clock.after(RESTORE_TIME_MS, () => {
      server.isRestoring = false;
      this.#apply(server, snapshot);
      server.onChange();
    });
    return DONE;
  }

  /** Replaces a leader's data by a snapshot. The peers stay those of the target, and the index moves past both. */
  #apply(leader: Server, { entries, index }: SnapshotContents): void {
    const { replica } = leader;
    if (replica === undefined || !leader.isLeader) return;
    const restores = (replica.restores ?? 0) + 1;
    this.raft.commit(leader, { entries, index: Math.max(replica.index, index) + 2, restores });
    this.raft.expireKeyUpgrades(leader);
    if (leader.replica !== undefined) this.raft.reloadAuditDevices(leader);
    this.raft.changed();
    this.onRestore({ leader, before: replica.entries, now: entries });
  }
}

/** What the active server responds without its storage. */
function respondAsLeader({ isLeader, failsAudit }: Server, { path, token }: Request): Response | undefined {
  if (!isLeader) return undefined;
  if (failsAudit) return refusal(500, 'internal error');
  return path === PROBE_PATH && !token ? found({ auth: {}, secret: {} }) : undefined;
}

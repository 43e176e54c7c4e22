import { isDeepStrictEqual } from 'node:util';
import type { Random } from '../../base/testing/oracle.ts';
import type { Clock } from '../../kube/clock.ts';
import { readArchive, type SnapshotContents, writeArchive } from './archive.ts';
import { handleCall, type Route } from './data-api.ts';
import type { Disk, Replica } from './disk.ts';
import { firstData } from './first-data.ts';
import { type Call, DONE, found, refusal, type Request, type Response } from './messages.ts';
import { raftRoutes } from './raft-api.ts';
import { Raft } from './raft.ts';
import { opens, rotateKeyring, rotateRootKey } from './seal.ts';
import { type InitRequest, Server, type ServerSettings } from './server.ts';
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
const RESTORE_TIME = 6_000;
/** The Raft index of a cluster that has just been initialized. */
const FIRST_INDEX = 25;
const OTHER_SEAL =
  'could not verify hash file, possibly the snapshot is using a different autoseal key; use the snapshot-force API to bypass this check';

/** All servers of OpenBao in a world, whichever clusters they form. They behave as version 2.6 does with a static seal. */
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
    if (disk.replica === undefined && settings.initialize !== undefined)
      this.#initialize(server, settings.initialize);
    return server;
  }

  /** Stops a server. With `isOrderly`, a leader steps down first. */
  stop(server: Server, isOrderly = false): void {
    if (isOrderly && server.isLeader) this.raft.stepDown(server);
    this.raft.remove(server);
  }

  /** The response of a running server. A standby forwards the request to its leader, unless it is for a snapshot. */
  respond(server: Server, request: Request): Response {
    const status = readStatus(server, request);
    if (status !== undefined) return status;
    const { leader } = server;
    if (server.replica === undefined) return SEALED;
    if (leader?.replica === undefined)
      return refusal(500, 'local node not active but active cluster node not found');
    const { replica } = leader;
    const storage = new Transaction(replica.entries);
    const call = { ...request, body: request.body ?? {}, storage, now: this.#clock.now() };
    const routes = request.path.startsWith('sys/') ? this.#serverRoutes(server, leader, replica) : [];
    const response = handleCall({ ...call, random: this.#random, reviewToken: this.reviewToken }, routes);
    if (storage.writes > 0)
      this.raft.commit(leader, { entries: storage.entries, index: replica.index + storage.writes });
    if (request.path === 'sys/rotate/keyring') this.raft.expireKeyUpgrades(leader);
    return response;
  }

  /** A root token of the data that a leader serves. If there is none, it is created, as `generate-root` would. */
  rootToken(leader: Server): string {
    const storage = new Transaction(leader.replica?.entries ?? new Map());
    const [known] =
      below(storage.entries, TOKENS).find(([, token]) => isDeepStrictEqual(token, ROOT_TOKEN)) ?? [];
    if (known !== undefined) return known;
    const token = createToken({ storage, random: this.#random, now: this.#clock.now() }, ROOT_TOKEN);
    this.raft.commit(leader, { entries: storage.entries });
    return token;
  }

  #initialize(server: Server, requests: readonly InitRequest[]): void {
    const { id, host, keys } = server.settings;
    const entries = firstData(keys, this.#random);
    server.disk.replica = { entries, index: FIRST_INDEX, term: 2, peers: [{ id, host, isVoter: true }] };
    this.raft.elect(server);
    const token = this.rootToken(server);
    for (const { path, data = {} } of requests) {
      const { status, body } = this.respond(server, { method: 'POST', path, token, body: data });
      if (status >= 300) throw new Error(`failed to evaluate request: ${path}: ${JSON.stringify(body)}`);
    }
  }

  #serverRoutes(asked: Server, leader: Server, replica: Replica): Route[] {
    const snapshot = (call: Call, force: string): Response =>
      call.method === 'GET'
        ? { status: 200, body: writeArchive(replica, asked.settings.keys[0]) }
        : this.#restore(leader, call.upload ?? Buffer.alloc(0), force !== '');
    const rotate = ({ storage }: Call, key: string): Response => {
      if (key === 'root') rotateRootKey(storage, leader.settings.keys);
      else rotateKeyring(storage);
      return DONE;
    };
    return [
      [/^sys\/storage\/raft\/snapshot(-force)?$/, snapshot],
      [/^sys\/rotate\/(root|keyring)$/, rotate],
      [
        /^sys\/config\/state\/sanitized$/,
        () => found({ listeners: [{ config: { http_read_timeout: '60m' } }] }),
      ],
      ...raftRoutes(this.raft, leader),
    ];
  }

  /** A server responds before it applies a snapshot, so one that stops in between keeps its data. */
  #restore(leader: Server, upload: Buffer, isForced: boolean): Response {
    const snapshot = readArchive(upload);
    if (snapshot === undefined) return refusal(500, 'failed to read snapshot file: unexpected EOF');
    if (!isForced && !opens(leader.settings.keys, snapshot.signedBy)) return refusal(400, OTHER_SEAL);
    leader.isRestoring = true;
    this.#clock.after(RESTORE_TIME, () => {
      leader.isRestoring = false;
      this.#apply(leader, snapshot);
      leader.onChange();
    });
    return DONE;
  }

  /** The peers stay those of the target, and the index moves past both. */
  #apply(leader: Server, { entries, index }: SnapshotContents): void {
    const { replica } = leader;
    if (replica === undefined || !leader.isLeader) return;
    this.raft.commit(leader, { entries, index: Math.max(replica.index, index) + 2 });
    this.raft.changed();
    this.onRestore({ leader, before: replica.entries, now: entries });
  }
}

import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '../../src/kube/clock.ts';
import { AUDIT, auditTableIn, setsUpAudit, storedAuditTable } from './audit.ts';
import { isAsRecent, type Peer, type Replica } from './disk.ts';
import { RAFT_TLS } from './first-data.ts';
import { KEY_UPGRADES, opens } from './seal.ts';
import type { Server } from './server.ts';
import { Transaction } from './storage.ts';

/** Milliseconds from a change until an election or a join. */
const ELECTION_MS = 2_000;
/** Milliseconds until autopilot gives a new member its vote. */
const STABILIZATION_MS = 10_000;
/** Milliseconds until a server that was asked to step down becomes active again. */
const REST_MS = 10_000;
/** Milliseconds for which a leader keeps the link from an old encryption key to the new one. */
const KEY_UPGRADE_PERIOD_MS = 120_000;

/**
 * Raft among all running servers: who leads, who follows, and who may join. A write reaches every follower at once, so
 * there is no partition and no lag.
 */
export class Raft {
  /** The host that wins each election that it can win. Otherwise the server that was started first does. */
  favorite: string | undefined;
  readonly #clock: Clock;
  readonly #servers = new Map<string, Server>();
  #isElectionDue = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** All running servers. */
  get servers(): Server[] {
    return [...this.#servers.values()];
  }

  /** The server that runs at a host. */
  at(host: string): Server | undefined {
    return this.#servers.get(host);
  }

  /** Adds a server that has started. */
  add(server: Server): void {
    this.#servers.set(server.settings.host, server);
    this.changed();
  }

  /** Stops a server. */
  remove(server: Server): void {
    server.isStopped = true;
    if (this.at(server.settings.host) === server) this.#servers.delete(server.settings.host);
    this.changed();
  }

  /** Stores changes on the disks of a leader and its followers. The index advances by one unless it is given. */
  commit(leader: Server, changes: Partial<Replica>): void {
    const before = leader.disk.replica;
    if (before === undefined) return;
    const index = before.index + 1;
    const replica = { ...before, index, ...(changes.peers && { peersIndex: index }), ...changes };
    for (const server of this.servers) if (server.leader === leader) server.receive(replica);
    if (changes.peers !== undefined) this.changed();
  }

  /** Changes the peers of a leader. */
  changePeers(leader: Server, change: (peers: readonly Peer[]) => readonly Peer[]): void {
    this.commit(leader, { peers: change(leader.disk.replica?.peers ?? []) });
  }

  /** Gives or takes a vote. */
  setVote(leader: Server, id: string, isVoter: boolean): void {
    this.changePeers(leader, (peers) =>
      peers.map((peer) => (peer.id === id ? { id, host: peer.host, isVoter } : peer)),
    );
  }

  /** Hands the lead to the first other voter that follows, if there is one. */
  stepDown(leader: Server): void {
    const others = this.#reachableFrom(leader).filter((server) => server !== leader);
    const next = this.#favoriteFirst(others).find(
      (server) => canLead(server) && isVoter(server, leader) && becomesActive(server),
    );
    if (next === undefined) return;
    for (const server of [leader, ...others]) server.leader = undefined;
    this.elect(next);
    this.changed();
  }

  /**
   * Steps down on request. Without a successor, or if it is the favorite, the cluster has no active server for a while.
   */
  resign(leader: Server): void {
    if (leader.settings.host !== this.favorite) this.stepDown(leader);
    if (!leader.isLeader) return;
    this.commit(leader, { advertised: undefined });
    for (const server of this.#reachableFrom(leader)) {
      server.leader = undefined;
      server.restsUntil = this.#clock.now() + REST_MS;
    }
    this.#depose();
    this.#clock.after(REST_MS, () => this.settle());
  }

  /** Makes a server the leader of a new term. */
  elect(server: Server): void {
    const terms = this.#reachableFrom(server).map(({ replica }) => replica?.term ?? 0);
    server.leader = server;
    server.elected = this.#clock.now();
    server.missedRestore = undefined;
    server.claimsLead = false;
    this.#gather(server);
    const advertised = { host: server.settings.host, address: server.address };
    this.commit(server, { term: Math.max(0, ...terms) + 1, advertised });
    this.#storeAuditDevices(server);
    this.expireKeyUpgrades(server);
  }

  /** Has a leader set up the audit devices of restored data. If it cannot, it no longer leads. */
  reloadAuditDevices(leader: Server): void {
    if (becomesActive(leader)) this.#storeAuditDevices(leader);
    else leader.leader = undefined;
  }

  #storeAuditDevices(leader: Server): void {
    const { entries } = leader.replica ?? {};
    const { devices = {} } = leader.settings.audit ?? {};
    if (entries !== undefined && !isDeepStrictEqual(auditTableIn(entries), devices))
      this.commit(leader, { entries: new Map(entries).set(AUDIT, storedAuditTable(devices)) });
  }

  /** Has a leader delete the links to new encryption keys after their period. A new leader starts it again. */
  expireKeyUpgrades(leader: Server): void {
    const { elected, replica } = leader;
    const keys = [...(replica?.entries.keys() ?? [])].filter((key) => key.startsWith(KEY_UPGRADES));
    if (keys.length === 0) return;
    this.#clock.after(KEY_UPGRADE_PERIOD_MS, () => {
      if (!leader.isLeader || leader.elected !== elected || leader.replica === undefined) return;
      const storage = new Transaction(leader.replica.entries);
      for (const key of keys) storage.delete(key);
      this.commit(leader, { entries: storage.entries });
    });
  }

  /** Deposes leaders without a majority at once, and holds elections and joins a little later. */
  changed(): void {
    this.#depose();
    if (this.#isElectionDue) return;
    this.#isElectionDue = true;
    this.#clock.after(ELECTION_MS, () => {
      this.#isElectionDue = false;
      this.settle();
    });
  }

  /** Holds elections and joins now. */
  settle(): void {
    for (const server of this.servers) if (server.isLeader) this.#gather(server);
    for (const server of this.#favoriteFirst(this.servers))
      if (this.#wouldWin(server) && becomesActive(server)) this.elect(server);
    for (const server of this.servers) if (!server.disk.replica && !server.raftKey) this.#join(server);
    this.#depose();
  }

  #depose(): void {
    for (const server of this.servers) {
      if (server.isLeader && (!hasMajority(server, this.#reachableFrom(server)) || this.#isContested(server)))
        server.leader = undefined;
    }
    for (const server of this.servers) {
      const { leader } = server;
      if (leader && !(leader.isLeader && this.#reachableFrom(leader).includes(server))) server.leader = undefined;
    }
    for (const server of this.servers) server.onChange();
  }

  #favoriteFirst(servers: readonly Server[]): Server[] {
    const rank = ({ settings }: Server): number => Number(settings.host !== this.favorite);
    return servers.toSorted((one, other) => rank(one) - rank(other));
  }

  /** The peers that a server can connect to, itself included. */
  #connectedTo({ replica, raftKey }: Server): Server[] {
    const peers = replica?.peers.flatMap(({ host }) => this.at(host) ?? []) ?? [];
    return peers.filter((peer) => peer.raftKey === raftKey);
  }

  /** The peers that can take the log of a server, itself included, unless they follow another leader. */
  #reachableFrom(server: Server): Server[] {
    return this.#connectedTo(server)
      .filter((peer) => !hasOtherLog(peer, server))
      .filter(({ leader }) => leader === undefined || leader === server);
  }

  /** Whether the leader of another log sends it heartbeats. They keep it from leading, and it rejects the entries. */
  #isContested(server: Server): boolean {
    return this.servers.some(
      (other) => other.isLeader && hasOtherLog(server, other) && this.#connectedTo(other).includes(server),
    );
  }

  #gather(leader: Server): void {
    const { replica } = leader;
    if (replica === undefined) return;
    for (const server of this.#reachableFrom(leader)) {
      server.leader = leader;
      server.catchUp(replica);
      if (awaitsVote(server)) this.#clock.after(STABILIZATION_MS, () => this.#promote(server));
    }
  }

  #promote(server: Server): void {
    if (server.leader !== undefined && awaitsVote(server)) this.setVote(server.leader, server.settings.id, true);
  }

  #wouldWin(candidate: Server): boolean {
    const { replica, leader, restsUntil } = candidate;
    if (replica === undefined || leader !== undefined || !isVoter(candidate, candidate)) return false;
    if (!canLead(candidate) || restsUntil > this.#clock.now() || this.#isContested(candidate)) return false;
    const votes = this.#reachableFrom(candidate).filter((other) => isAsRecent(replica, other.disk.replica ?? replica));
    return hasMajority(candidate, votes);
  }

  /**
   * Lets a server join the cluster at one of its hosts. A join succeeds even if the server then cannot unseal, or gets
   * another TLS key than the leader uses.
   */
  #join(server: Server): void {
    const { id, host, keys, joins = [], joinsAsNonVoter = false } = server.settings;
    const leader = joins.map((other) => this.at(other)?.leader).find((one) => one !== undefined);
    const replica = leader?.replica;
    if (leader === undefined || replica === undefined) return;
    // The leader's challenge is encrypted with its current key.
    if (!opens(keys, leader.settings.keys[0])) return;
    server.raftKey = replica.entries.get(RAFT_TLS);
    if (!replica.peers.some((peer) => peer.id === id))
      this.changePeers(leader, (peers) => [...peers, { id, host, isVoter: false, awaitsVote: !joinsAsNonVoter }]);
    this.#gather(leader);
  }
}

function canLead({ replica, lacksEncryptionKey }: Server): boolean {
  return replica !== undefined && !lacksEncryptionKey;
}

/** Lets a server that has won an election set up its audit devices. If it cannot, another one gets its turn. */
function becomesActive(server: Server): boolean {
  server.claimsLead = !setsUpAudit(server.replica?.entries ?? new Map(), server.settings.audit);
  return !server.claimsLead;
}

function hasOtherLog({ disk: { replica } }: Server, other: Server): boolean {
  return replica !== undefined && replica.log !== other.disk.replica?.log;
}

function awaitsVote({ replica, settings }: Server): boolean {
  return replica?.peers.some((peer) => peer.id === settings.id && peer.awaitsVote === true) === true;
}

/** Whether a server has a vote in the configuration of another. */
function isVoter({ settings }: Server, { replica }: Server): boolean {
  return replica?.peers.some((peer) => peer.isVoter && peer.host === settings.host) === true;
}

function hasMajority(server: Server, supporters: readonly Server[]): boolean {
  const voters = server.replica?.peers.filter((peer) => peer.isVoter).length ?? 0;
  return supporters.filter((other) => isVoter(other, server)).length * 2 > voters;
}

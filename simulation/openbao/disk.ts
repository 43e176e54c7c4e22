import type { Entries } from './storage.ts';

/** A member in the configuration of Raft. */
export interface Peer {
  readonly id: string;
  readonly host: string;
  readonly isVoter: boolean;
  /** Whether autopilot gives it a vote once it follows. */
  readonly awaitsVote?: boolean;
}

/** Where an active server tells standbys to forward requests. Each election makes a new one. */
export interface Advertisement {
  readonly host: string;
  readonly address: string;
}

/** The data of a cluster at one position of its Raft log. It is never changed in place. */
export interface Replica {
  readonly entries: Entries;
  readonly index: number;
  readonly term: number;
  readonly peers: readonly Peer[];
  /** The index of the entry that last changed the peers; absent if it is the first. */
  readonly peersIndex?: number;
  /** Names the initialization that began this log. Unlike the cluster ID, a restore keeps it. */
  readonly log?: string;
  /** Counts the snapshots that were restored in this log. */
  readonly restores?: number;
  /** The advertisement of the last active server, which may be gone. */
  readonly advertised?: Advertisement | undefined;
}

/** The data volume of a server. It outlives the server, and may be given to another. */
export interface Disk {
  /** Undefined while it is empty. */
  replica?: Replica | undefined;
}

/** Whether a log is at least as recent as another, as Raft compares them in an election. */
export function isAsRecent(one: Replica, other: Replica): boolean {
  return one.term === other.term ? one.index >= other.index : one.term > other.term;
}

/** A point after which the backups may lack data that an earlier one has. */
export interface Break {
  /**
   * - `OtherCluster`: OpenBao's cluster ID has changed.
   * - `OtherServers`: the ID is the same, but the Raft log is another.
   * - `LogWentBack`: the Raft index has fallen.
   * - `SharedFolder`: another cluster backs up into the same folder.
   * - `EntriesLost`: an engine, or the data as a whole, has vanished or halved.
   */
  readonly kind: 'OtherCluster' | 'OtherServers' | 'LogWentBack' | 'SharedFolder' | 'EntriesLost';
  /** Names the first affected backup, what it lacks, and the last one before it. */
  readonly message: string;
  /** Key of the last backup before it. */
  readonly lastGood: string;
  /** Key of the first backup after it; absent if only a mark of an earlier release shows it. */
  readonly firstBad?: string | undefined;
  /** Whether it concerns the whole cluster, so that any older backup may be the good one. */
  readonly keepsAll: boolean;
  /** Keys of the backups that have the data. Each gets a mark, which keeps the break open whatever else is deleted. */
  readonly withData: readonly string[];
  /** Key of the last backup that still shows it. */
  readonly evidence?: string | undefined;
  /** The secrets engine that it is about. `hasVanished` if only a restore can bring that one back. */
  readonly engine?: { readonly id: string; readonly hasVanished: boolean } | undefined;
  /** Set if `lastGood` is of an earlier origin and cluster ID. Retention never deletes those, so it has nothing to hold. */
  readonly isOfPredecessor?: boolean;
}

/** What the mark `.keep` has of a break. */
export type StoredBreak = Pick<Break, 'kind' | 'firstBad' | 'keepsAll' | 'engine'>;

/** The values of {@link Break.kind}. Marks store them. */
export const BREAK_KINDS = [
  'OtherCluster',
  'OtherServers',
  'LogWentBack',
  'SharedFolder',
  'EntriesLost',
] as const;

/** A point after which the backups may lack data that an earlier one has. */
export interface Break {
  /**
   * - `OtherCluster`: OpenBao's cluster ID has changed.
   * - `OtherServers`: the ID is the same, but the Raft log is another.
   * - `LogWentBack`: the Raft index has fallen.
   * - `SharedFolder`: another cluster backs up into the same folder.
   * - `EntriesLost`: an engine, or the data as a whole, has vanished or halved.
   */
  readonly kind: (typeof BREAK_KINDS)[number];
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

/** Sorts the breaks that concern the whole cluster before the others. */
export function byScope(a: Break, b: Break): number {
  return Number(b.keepsAll) - Number(a.keepsAll);
}

/** What the mark `.keep` has of a break. */
export type StoredBreak = Pick<Break, 'kind' | 'firstBad' | 'keepsAll' | 'engine'>;

/** A plan while it is made. */
import type { BackAlready, PartialItem, PartialSelection } from '../api/partial-restore.ts';
import type { MergeSides, PlacedMount } from './inventory.ts';

/** Something of the live data that is where an item of the backup belongs. */
export interface Newcomer {
  readonly kind: PartialItem['kind'];
  /** With its final slash; empty for the root namespace. */
  readonly namespace: string;
  /** The path of a mount in its table, the name of a policy or namespace, or the ID of an identity or alias. */
  readonly name: string;
  /** Of an alias: its entity or group, and its auth method. */
  readonly alias?: { readonly of: 'entity' | 'group'; readonly ownerId: string; readonly accessor: string };
}

/** Why an item cannot come back. */
export type MergeObstacle = { readonly path: string } & (
  | { readonly reason: 'NotInBackup' | 'NothingToLeaveOut' | 'NoMountToReset' | 'StillExists' }
  | { readonly reason: 'OwnSeal' | 'BeingDeleted' | 'HalfDeletedInBackup' | 'NotRestorable' | 'Expired' }
  | { readonly reason: 'Declared' | 'SettingDiffers' | 'NotCompared' | 'Cycle' }
  | { readonly reason: 'UnknownEntries'; readonly count: number }
  | { readonly reason: 'NeedsDeclared'; readonly plugin: string }
  | { readonly reason: 'InsideOf'; readonly outer: string }
  | { readonly reason: 'Taken'; readonly by: Newcomer }
  | { readonly reason: 'Moved'; readonly mounts: MergeSides<PlacedMount> }
  | { readonly reason: 'Irreplaceable'; readonly what: 'key' | 'revocation'; readonly entries: readonly string[] }
);

/** The difference between the fresh snapshot and the merged one. */
export interface MergeChanges {
  /** The parts of the fresh snapshot that go, and the parts of the backup that come. */
  readonly dropped: Set<string>;
  readonly taken: Set<string>;
  /** The entries of taken parts that do not come. A survey has kept each of them. */
  readonly withheld: Set<string>;
  /** The plaintexts of single entries that are added or replaced. One in a part that is taken is withheld too. */
  readonly written: Map<string, Buffer>;
}

/** What a plan depends on, besides the two snapshots. */
export interface MergeRequest {
  readonly selection: PartialSelection;
  /** Policies that have expired by then are not missing. */
  readonly now: Date;
  /** When this backup was last restored into the mount with a UUID, if it was. */
  readonly restoredAt?: ((uuid: string) => Date | undefined) | undefined;
}

const bare = (path: string): string => path.replace(/\/$/, '');

/** Collects the decisions of a plan, and knows what was asked for. */
export class Draft {
  readonly sides: MergeSides;
  readonly changes: MergeChanges = { dropped: new Set(), taken: new Set(), withheld: new Set(), written: new Map() };
  readonly items: PartialItem[] = [];
  readonly obstacles: MergeObstacle[] = [];
  /** What `onlyMissing` passes over. */
  readonly skipped: MergeObstacle[] = [];
  /** The mounts whose rows are written. */
  readonly rows: PlacedMount[] = [];
  /** The named mounts that still exist, and are to be compared with the backup. */
  readonly existing: PlacedMount[] = [];
  readonly backAlready: BackAlready[] = [];
  /** The paths of the namespaces whose API is locked in the merged data. */
  readonly locked: string[] = [];
  /** The named paths that no item of the backup has had so far. */
  readonly unmatched: Set<string>;
  /** The paths to leave out that have covered no item of the backup so far. */
  readonly unusedExceptions: Set<string>;
  /** The paths of all items that could have been named so far. */
  readonly nameable: string[] = [];
  readonly now: Date;
  readonly #request: MergeRequest;
  readonly #named: ReadonlySet<string>;
  readonly #excepted: readonly string[];

  constructor(sides: MergeSides, request: MergeRequest) {
    const { selection, now } = request;
    this.sides = sides;
    this.now = now;
    this.#request = request;
    this.#named = new Set([...selection.only, ...(selection.reset ?? [])]);
    const isLive = (path: string): boolean => sides.live.root.mounts.some((mount) => mount.path === `${path}/`);
    this.#excepted = [...selection.except, ...(selection.managed ?? []).filter(isLive)];
    this.unmatched = new Set(this.#named);
    this.unusedExceptions = new Set(selection.except);
  }

  /** Whether an item of the backup is named. */
  isNamed(path: string): boolean {
    return this.#named.has(bare(path));
  }

  /** Whether a path, or one above it, is left out. Those exceptions then count as used. */
  claimException(path: string): boolean {
    const covering = this.#excepted.filter((each) => `${path}/`.startsWith(`${each}/`));
    for (const each of covering) this.unusedExceptions.delete(each);
    return covering.length > 0;
  }

  /**
   * Whether an item of the backup is to come back if it is missing. Its name and its exceptions then count as used.
   * @param isImplied whether that holds for all items around it
   */
  claim(path: string, { isImplied }: { readonly isImplied: boolean }): boolean {
    const isExcepted = this.claimException(path);
    this.nameable.push(path);
    this.unmatched.delete(bare(path));
    return this.isNamed(path) || (isImplied && !isExcepted);
  }

  /** Whether something at or below a path is left out. */
  hasExceptionIn(folder: string): boolean {
    return this.#excepted.some((each) => `${each}/`.startsWith(folder));
  }

  /** Whether a mount is named to be reset. */
  mayReset({ path }: PlacedMount): boolean {
    return this.#request.selection.reset?.includes(bare(path)) === true;
  }

  /** When this backup was last restored into a mount, if it was. */
  restoredAt({ row }: PlacedMount): Date | undefined {
    return this.#request.restoredAt?.(row.uuid);
  }

  /** Adds a line to the plan. */
  list(item: PartialItem): void {
    this.items.push(this.locked.some((path) => item.path.startsWith(path)) ? { untried: 'Locked', ...item } : item);
  }

  /** Refuses an item if it is named, and otherwise notes that it is left out. */
  passOver(obstacle: MergeObstacle): void {
    this.unmatched.delete(bare(obstacle.path));
    (this.isNamed(obstacle.path) ? this.obstacles : this.skipped).push(obstacle);
  }

  /** Takes the named paths below a folder out of {@link unmatched}, and returns them. */
  claimBelow(folder: string): string[] {
    return [...this.unmatched].filter((path) => path.startsWith(folder) && this.unmatched.delete(path));
  }

  /** Adds one entry of the backup, unless the live data has its key. */
  copy(key: string): void {
    const { backup, live } = this.sides;
    if (!live.survey.held.has(key)) this.changes.written.set(key, backup.plaintext(key));
  }
}

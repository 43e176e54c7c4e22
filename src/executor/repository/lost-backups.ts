/**
 * Finds backups that were deleted or overwritten in the bucket, and the time to which `--as-of` has to go back to read
 * them.
 */
import type { Inventory } from '../../api/report.ts';
import { manifestKey, parseObjectKey } from '../../archive/keys.ts';
import { warning, type Words, words } from '../../base/words.ts';
import { LIST_COMMAND } from '../../printed/executor.ts';
import { type Histories, isMarker, type ObjectVersion } from '../../stores/store.ts';
import type { Listing } from './listing.ts';

/** How long an overwritten backup is reported. */
const OVERWRITES_SHOWN_MS = 7 * 24 * 3_600_000;

/** What has happened to the objects of one backup. Times are by the store's clock, in milliseconds since 1970. */
export interface Fate {
  readonly key: string;
  /** The time from which both the snapshot and the manifest were in the store. */
  readonly stored: number;
  /** The times at which the snapshot or the manifest got other content. */
  readonly overwrites: readonly number[];
  /** The times at which the snapshot or the manifest was deleted or overwritten. */
  readonly changes: readonly number[];
  /** Whether the snapshot or the manifest is gone or different now. */
  readonly isLost: boolean;
}

/** Returns the fates of the backups directly below a prefix, in the order in which the backups were stored. */
export function fatesIn(histories: Histories, prefix: string): Fate[] {
  return [...histories.keys()]
    .filter((key) => !key.includes('/', prefix.length) && parseObjectKey(key) !== undefined)
    .flatMap((key) => {
      const [snapshot, manifest] = [key, manifestKey(key)].map((objectKey) =>
        objectFate(histories.get(objectKey) ?? []),
      );
      if (snapshot === undefined || manifest === undefined) return [];
      return {
        key,
        stored: Math.max(snapshot.stored, manifest.stored),
        overwrites: [...snapshot.overwrites, ...manifest.overwrites],
        changes: [...snapshot.changes, ...manifest.changes],
        isLost: snapshot.isLost || manifest.isLost,
      };
    })
    .sort((a, b) => a.stored - b.stored);
}

/** Returns the fate of one object from its versions, or undefined if it has only delete markers. */
function objectFate(history: readonly ObjectVersion[]): Omit<Fate, 'key'> | undefined {
  const start = history.findIndex((version) => !isMarker(version));
  const first = history[start];
  if (first === undefined) return undefined;
  const timeOf = ({ modified }: ObjectVersion): number => modified.getTime();
  const others = history.slice(start).filter(({ etag }) => etag !== first.etag);
  return {
    stored: timeOf(first),
    overwrites: others.filter((version) => !isMarker(version)).map(timeOf),
    changes: others.map(timeOf),
    isLost: history.at(-1)?.etag !== first.etag,
  };
}

const earliest = (times: readonly number[]): number => times.reduce((a, b) => Math.min(a, b), Infinity);
const latest = (times: readonly number[]): number => times.reduce((a, b) => Math.max(a, b), -Infinity);

/** A time for `--as-of`, with the key of the newest backup that the bucket had at that time. */
export interface Intact {
  readonly time: Date;
  readonly key: string;
}

/**
 * Returns the last time at which the bucket had its newest backup and nothing was overwritten, or undefined if that is
 * still the case. Backups that were added after the first overwrite do not count, since they may be forged.
 */
export function lastIntact(fates: readonly Fate[]): Intact | undefined {
  const changes = fates.flatMap((fate) => fate.changes);
  const since = latest([...changes, ...fates.map(({ stored }) => stored)]) - OVERWRITES_SHOWN_MS;
  const firstOverwrite = earliest(fates.flatMap(({ overwrites }) => overwrites).filter((time) => time > since));
  const newest = fates.findLast(({ stored }) => stored < firstOverwrite);
  if (newest === undefined || (!newest.isLost && firstOverwrite === Infinity)) return undefined;
  const time = earliest(changes.filter((change) => change > newest.stored));
  // `--as-of` cannot reach a backup that was lost within the second in which it was stored, so an older one is tried.
  if (earliest(newest.changes) < time) return lastIntact(fates.filter((fate) => fate !== newest));
  return { time: new Date(time), key: newest.key };
}

/** The amount by which a store may date a snapshot after its manifest, although the manifest was written later. */
const ROUNDING_MS = 2_000;

/**
 * How soon after the time in its key a manifest must be stored to count as the original, and not as part of a copy of
 * the bucket.
 */
const ON_TIME_MS = 3_600_000;

/**
 * Finds the backups whose snapshot is newer than their manifest. In a bucket without versions, nothing else in a
 * listing shows that a snapshot was overwritten with one of the same size.
 */
export function overwritesIn({ snapshots, objects }: Listing): Pick<Fate, 'overwrites'>[] {
  return snapshots.flatMap(({ key, modified }) => {
    const written = objects.get(manifestKey(key))?.modified.getTime() ?? Infinity;
    if (modified.getTime() <= written + ROUNDING_MS) return [];
    const isOriginal = written - (parseObjectKey(key)?.time.getTime() ?? 0) < ON_TIME_MS;
    return isOriginal ? { overwrites: [modified.getTime()] } : [];
  });
}

/** Summarizes the recent overwrites for a report. Returns undefined if there are none. */
export function summarizeOverwrites(fates: readonly Pick<Fate, 'overwrites'>[], now: Date): Inventory['overwritten'] {
  const recent = fates
    .map(({ overwrites }) => overwrites.filter((time) => time > now.getTime() - OVERWRITES_SHOWN_MS))
    .filter((times) => times.length > 0);
  if (recent.length === 0) return undefined;
  const times = recent.flat();
  return {
    count: recent.length,
    first: new Date(earliest(times)).toISOString(),
    last: new Date(latest(times)).toISOString(),
  };
}

/** Returns the warning for a command that takes the latest backup from a bucket in which backups were overwritten. */
export function overwrittenMessage({ count, first }: NonNullable<Inventory['overwritten']>): string {
  return (
    `${count} backup(s) were overwritten from ${first} on, so later ones may be forged. ` +
    `In a versioned S3 bucket, --as-of=${first} excludes them`
  );
}

/**
 * Returns the lines that `check` adds to the number of backups. The number alone would hide overwritten and deleted
 * ones.
 */
export function describeFolderChanges(inventory: Inventory | undefined): Words[] {
  if (inventory?.overwritten !== undefined) return [warning(overwrittenMessage(inventory.overwritten))];
  if (inventory?.versioned !== true || inventory.count > 0) return [];
  return [words`If backups were deleted, this shows how to read their versions: ${LIST_COMMAND}`];
}

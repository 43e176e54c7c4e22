import type { Inventory } from '../../api/report.ts';
import { manifestKey, parseObjectKey } from '../../archive/keys.ts';
import { isMarker, type Histories, type ObjectVersion } from '../../stores/store.ts';
import type { Listing } from './listing.ts';
import { warning, type Words } from '../../base/words.ts';

/** Milliseconds for which an overwritten backup is reported. */
const OVERWRITES_SHOWN = 7 * 24 * 3_600_000;

/** What has happened to one backup. Times are the store's, in milliseconds since 1970. */
export interface Fate {
  readonly key: string;
  /** When both its snapshot and its manifest were there. */
  readonly stored: number;
  /** When one of them got other content. */
  readonly overwrites: readonly number[];
  /** When one of them was deleted or overwritten. */
  readonly changes: readonly number[];
  /** Whether one of them is gone or different now. */
  readonly isLost: boolean;
}

/** The fates of the backups directly below a prefix, in the order in which they were stored. */
export function fatesIn(histories: Histories, prefix: string): Fate[] {
  return [...histories.keys()]
    .filter((key) => !key.includes('/', prefix.length) && parseObjectKey(key) !== undefined)
    .flatMap((key) => {
      const [snapshot, manifest] = [key, manifestKey(key)].map((each) => fateOf(histories.get(each) ?? []));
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

function fateOf(history: readonly ObjectVersion[]): Omit<Fate, 'key'> | undefined {
  const start = history.findIndex((each) => !isMarker(each));
  const first = history[start];
  if (first === undefined) return undefined;
  const timeOf = ({ modified }: ObjectVersion): number => modified.getTime();
  const others = history.slice(start).filter(({ etag }) => etag !== first.etag);
  return {
    stored: timeOf(first),
    overwrites: others.filter((each) => !isMarker(each)).map(timeOf),
    changes: others.map(timeOf),
    isLost: history.at(-1)?.etag !== first.etag,
  };
}

const earliest = (times: readonly number[]): number => times.reduce((a, b) => Math.min(a, b), Infinity);
const latest = (times: readonly number[]): number => times.reduce((a, b) => Math.max(a, b), -Infinity);

/** A time for `--as-of`, and the newest backup that the bucket had then. */
export interface Intact {
  readonly time: Date;
  readonly key: string;
}

/**
 * The last time at which the bucket had its newest backup and nothing was overwritten; undefined if that is still so. What was
 * added after the first overwrite does not count, since it may be forged.
 */
export function lastIntact(fates: readonly Fate[]): Intact | undefined {
  const changes = fates.flatMap((fate) => fate.changes);
  const since = latest([...changes, ...fates.map(({ stored }) => stored)]) - OVERWRITES_SHOWN;
  const firstOverwrite = earliest(
    fates.flatMap(({ overwrites }) => overwrites).filter((time) => time > since),
  );
  const newest = fates.findLast(({ stored }) => stored < firstOverwrite);
  if (newest === undefined || (!newest.isLost && firstOverwrite === Infinity)) return undefined;
  const time = earliest(changes.filter((each) => each > newest.stored));
  // A backup that was lost within the second in which it was stored cannot be reached.
  if (earliest(newest.changes) < time) return lastIntact(fates.filter((fate) => fate !== newest));
  return { time: new Date(time), key: newest.key };
}

/** Milliseconds by which a store may date a snapshot after its manifest, which was written later. */
const ROUNDING = 2_000;

/** Milliseconds after the time in its key within which a manifest is that of the run, and not of a copy of the bucket. */
const ON_TIME = 3_600_000;

/** The backups whose snapshot is newer than their manifest. Without versions, only that shows an overwrite of the same size. */
export function overwritesIn({ snapshots, objects }: Listing): Pick<Fate, 'overwrites'>[] {
  return snapshots.flatMap(({ key, modified }) => {
    const written = objects.get(manifestKey(key))?.modified.getTime() ?? Infinity;
    if (modified.getTime() <= written + ROUNDING) return [];
    const isOriginal = written - (parseObjectKey(key)?.time.getTime() ?? 0) < ON_TIME;
    return isOriginal ? { overwrites: [modified.getTime()] } : [];
  });
}

/** The recent overwrites, for a report. */
export function summarizeOverwrites(
  fates: readonly Pick<Fate, 'overwrites'>[],
  now: Date,
): Inventory['overwritten'] {
  const recent = fates
    .map(({ overwrites }) => overwrites.filter((time) => time > now.getTime() - OVERWRITES_SHOWN))
    .filter((times) => times.length > 0);
  if (recent.length === 0) return undefined;
  const times = recent.flat();
  return {
    count: recent.length,
    first: new Date(earliest(times)).toISOString(),
    last: new Date(latest(times)).toISOString(),
  };
}

/** The warning for a command that takes the latest backup of a bucket with overwritten ones. */
export function overwrittenMessage({ count, first }: NonNullable<Inventory['overwritten']>): string {
  return `${count} backup(s) were overwritten from ${first} on, so later ones may be forged. In a versioned S3 bucket, --as-of=${first} excludes them`;
}

/** What `check` adds to the number of backups, which alone would hide overwritten and deleted ones. */
export function describeChanges(inventory: Inventory | undefined): Words[] {
  if (inventory?.overwritten !== undefined) return [warning(overwrittenMessage(inventory.overwritten))];
  if (inventory?.versioned !== true || inventory.count > 0) return [];
  return ['If backups were deleted, backup-executor list shows how to read their versions.'];
}

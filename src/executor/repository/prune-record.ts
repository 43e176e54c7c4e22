import { pruneRecordKey, pruneRecordNumber } from '../../archive/keys.ts';
import type { ObjectInfo } from '../../stores/store.ts';
import { countPruned, type ListedFolder, type PruneRecord } from './changes.ts';
import { ignoreRefusal } from './small-objects.ts';

/** Stores which backups a `prune` is about to delete, so that the operator does not take that for a loss, and removes older records. */
export async function writePruneRecord(
  folder: ListedFolder,
  keys: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const { store, prefix, listing } = folder;
  const record: PruneRecord = {
    earlier: await countPruned(folder, signal),
    names: keys.map((key) => key.slice(prefix.length)),
  };
  const last = pruneRecordNumber(listing.pruneRecords.at(-1)?.key ?? '', prefix) ?? 0;
  await store.putNew(pruneRecordKey(prefix, last + 1), Buffer.from(`${JSON.stringify(record)}\n`), signal);
  await deleteAll(folder, listing.pruneRecords, signal);
}

/** Deletes what a writer that may not delete leaves behind: all indexes but the newest, and objects of `check` from before a time. */
export async function deleteLeftovers(
  folder: ListedFolder,
  before: Date,
  signal: AbortSignal,
): Promise<void> {
  const { indexes, probes } = folder.listing;
  const old = probes.filter(({ modified }) => modified < before);
  await deleteAll(folder, [...indexes.slice(0, -1), ...old], signal);
}

/** Begins with the oldest, and stops at a refusal: a lock that keeps one keeps the newer ones too. */
async function deleteAll(
  { store }: ListedFolder,
  objects: readonly ObjectInfo[],
  signal: AbortSignal,
): Promise<void> {
  try {
    for (const { key } of objects.toSorted((a, b) => a.modified.getTime() - b.modified.getTime()))
      await store.delete(key, signal);
  } catch (error) {
    ignoreRefusal(error);
  }
}

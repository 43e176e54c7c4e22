/**
 * Reports what has changed in a cluster's folder apart from new backups: the deletions of `prune`, and overwritten
 * backups. It also deletes outdated helper objects.
 */
import * as z from 'zod';
import type { Inventory } from '../../api/report.ts';
import { pruneRecordKey, pruneRecordNumber } from '../../archive/keys.ts';
import { parseJson } from '../../base/json.ts';
import type { ObjectInfo, ObjectStore } from '../../stores/store.ts';
import type { Listing } from './listing.ts';
import { fatesIn, overwritesIn, summarizeOverwrites } from './lost-backups.ts';
import { MAX_INDEX } from './manifest-index.ts';
import { ignoreRefusal, readSmall } from './small-objects.ts';

/** A cluster's folder in a store, and what a listing has found in it. */
export interface ListedFolder {
  readonly store: ObjectStore;
  readonly prefix: string;
  readonly listing: Listing;
}

/**
 * The fields of an inventory that distinguish the deletions of `prune` from a loss, and that show overwritten backups.
 */
export type FolderChanges = Pick<Inventory, 'pruned' | 'overwritten' | 'versioned'>;

const pruneRecordSchema = z.object({
  /** How many backups earlier runs of `prune` have deleted. */
  earlier: z.int().min(0),
  /** The file names of the backups that the last run was about to delete. */
  names: z.array(z.string()),
});

/** The record that `prune` stores before it deletes backups. */
export type PruneRecord = z.output<typeof pruneRecordSchema>;

/**
 * Reads what has changed in a folder. It sends no request unless the bucket has versions or `prune` has run, and it
 * never rejects.
 */
export async function readChanges(folder: ListedFolder, now: Date, signal: AbortSignal): Promise<FolderChanges> {
  const { store, prefix, listing } = folder;
  const versions = store.versions?.isSeen === false ? undefined : store.versions;
  const [pruned, histories] = await Promise.all([
    countPruned(folder, signal).catch(() => undefined),
    // An error is ignored, because the permission to list versions is optional.
    versions?.list(prefix, signal).catch(() => undefined),
  ]);
  const isVersioned = versions?.isSeen === true;
  const fates = histories !== undefined && isVersioned ? fatesIn(histories, prefix) : overwritesIn(listing);
  const overwritten = summarizeOverwrites(fates, now);
  return { pruned, ...(overwritten && { overwritten }), ...(isVersioned && { versioned: true }) };
}

/**
 * Counts the backups that `prune` has ever deleted in a folder. Those of its last run count only once they are gone, so
 * the result is right even while that run is in progress.
 */
export async function countPruned({ store, prefix, listing }: ListedFolder, signal: AbortSignal): Promise<number> {
  const { key } = listing.pruneRecords.at(-1) ?? {};
  if (key === undefined) return 0;
  const text = (await readSmall(store, key, MAX_INDEX, signal)).toString('utf8');
  const { earlier = 0, names = [] } = pruneRecordSchema.safeParse(parseJson(text)).data ?? {};
  return earlier + names.filter((name) => !listing.objects.has(prefix + name)).length;
}

/**
 * Records which backups `prune` is about to delete, and removes the older records. Without the record, the operator
 * would take the deletions for a loss.
 */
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

/**
 * Deletes all indexes but the newest, and the objects that `check` wrote before a time. Runs whose credentials may not
 * delete leave these objects behind.
 */
export async function deleteLeftovers(folder: ListedFolder, before: Date, signal: AbortSignal): Promise<void> {
  const { indexes, probes } = folder.listing;
  const old = probes.filter(({ modified }) => modified < before);
  await deleteAll(folder, [...indexes.slice(0, -1), ...old], signal);
}

/**
 * Deletes objects, oldest first. It stops at a refusal, because a lock that protects one object protects newer ones
 * too.
 */
async function deleteAll({ store }: ListedFolder, objects: readonly ObjectInfo[], signal: AbortSignal): Promise<void> {
  try {
    for (const { key } of objects.toSorted((a, b) => a.modified.getTime() - b.modified.getTime()))
      await store.delete(key, signal);
  } catch (error) {
    ignoreRefusal(error);
  }
}

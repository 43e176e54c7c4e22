/**
 * The note about a backup that the store has accepted but does not list. The run writes that backup's name to an object
 * with a fixed key, so that later runs know that the listing is incomplete.
 */
import * as z from 'zod';
import { manifestKey, parseObjectKey, unlistedKey } from '../../archive/keys.ts';
import { asFailure, Failure } from '../../base/failure.ts';
import { parseJson } from '../../base/json.ts';
import { words } from '../../base/words.ts';
import { CHECK_COMMAND } from '../../printed/executor.ts';
import { type Listing, objectsBelow } from './listing.ts';
import { ignoreRefusal, readObjectText } from './small-objects.ts';
import type { StoreFolder } from './unlisted.ts';

const noteSchema = z.object({ name: z.string() });

/** Writes the note for a backup that is stored but not listed. It never rejects, because the run fails anyway. */
export async function noteUnlisted(folder: StoreFolder, key: string, signal: AbortSignal): Promise<void> {
  const { store, prefix } = folder;
  const text = `${JSON.stringify({ name: key.slice(prefix.length) })}\n`;
  try {
    // A note that is still true stays, because a run that is killed between removing and adding would leave no note.
    if (await isNoteStillTrue(folder, signal)) return;
    await store.delete(unlistedKey(prefix), signal).catch(ignoreRefusal);
    await store.putNew(unlistedKey(prefix), Buffer.from(text), signal);
  } catch {
    // With credentials that may not delete, the first note stays.
  }
}

/** Whether the noted backup exists, and the listing still ends before it. */
async function isNoteStillTrue(folder: StoreFolder, signal: AbortSignal): Promise<boolean> {
  const { store, prefix } = folder;
  const noted = await readUnlistedNote(folder, signal);
  if (noted === undefined) return false;
  for await (const { key } of objectsBelow(store, prefix, signal))
    if (key > noted && key.endsWith('.snap.json')) return false;
  return (await store.head(manifestKey(noted), signal)) !== undefined;
}

/**
 * Checks that a listing shows the noted backup, if that still exists.
 * @throws {Failure} `store-failed`, with the names of that backup and of the newest listed one
 */
export async function requireWholeListing(
  { store }: StoreFolder,
  { objects, snapshots }: Listing,
  noted: string | undefined,
  signal: AbortSignal,
): Promise<void> {
  if (noted === undefined || objects.has(manifestKey(noted))) return;
  if ((await store.head(manifestKey(noted), signal)) === undefined) return;
  const listed = snapshots.findLast(({ key }) => objects.has(manifestKey(key)))?.key;
  const newest = listed === undefined ? '' : ` The newest backup that it lists is ${listed}.`;
  throw new Failure('store-failed', `${noted} is stored, but the store does not list it, so its list is incomplete`, {
    hint: words`A backup still opens by its full name.${newest} To find the cause: ${CHECK_COMMAND}`,
  });
}

/** Reads the key of the backup that the note names. Returns undefined if there is no valid note. */
export async function readUnlistedNote(
  { store, prefix }: StoreFolder,
  signal: AbortSignal,
): Promise<string | undefined> {
  const text = await readObjectText(store, unlistedKey(prefix), signal).catch((error: unknown) => {
    // If a bucket policy allows listing only the folder, S3 reports a missing object as forbidden.
    if (!['object-missing', 'store-forbidden', 'object-archived'].includes(asFailure(error).code)) throw error;
    return '';
  });
  const key = prefix + (noteSchema.safeParse(parseJson(text)).data?.name ?? '');
  return parseObjectKey(key) && key;
}

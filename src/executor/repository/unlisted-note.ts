/**
 * The note about a backup that the store has accepted but does not list. The run writes that backup's name to an object
 * with a fixed key, so that `latest` can find it without a listing.
 */
import * as z from 'zod';
import { manifestKey, parseObjectKey, unlistedKey } from '../../archive/keys.ts';
import { asFailure, Failure } from '../../base/failure.ts';
import { parseJson } from '../../base/json.ts';
import { words } from '../../base/words.ts';
import { CHECK_COMMAND } from '../../printed/executor.ts';
import type { Catalogue } from './catalogue.ts';
import type { Repository } from './repository.ts';

const noteSchema = z.object({ name: z.string() });

/** Writes the note for a backup that is stored but not listed. It never rejects, because the run fails anyway. */
export async function noteUnlisted(repository: Repository, key: string, signal: AbortSignal): Promise<void> {
  const note = unlistedKey(repository.prefix);
  const name = key.slice(repository.prefix.length);
  try {
    // A note that is still true stays, because a run that is killed between removing and adding would leave no note.
    if (await isNoteStillTrue(repository, signal)) return;
    await repository.remove(note, signal);
    await repository.add(note, JSON.stringify({ name }), signal);
  } catch {
    // With credentials that may not delete, the first note stays.
  }
}

/** Whether the noted backup exists, and the listing still ends before it. */
async function isNoteStillTrue(repository: Repository, signal: AbortSignal): Promise<boolean> {
  const noted = await notedKey(repository, signal);
  if (noted === undefined) return false;
  for await (const { key } of repository.objectsBelow(repository.prefix, signal))
    if (key > noted && key.endsWith('.snap.json')) return false;
  return repository.exists(manifestKey(noted), signal);
}

/**
 * Checks that the note names no backup that exists, is newer than the selected backup, and is missing from the listing.
 * @throws {Failure} `store-failed`, with the names of both backups
 */
export async function requireWholeListing(
  repository: Repository,
  { modified, orphans }: Catalogue,
  { selected, before }: { readonly selected: string; readonly before?: Date | undefined },
  signal: AbortSignal,
): Promise<void> {
  const key = await notedKey(repository, signal);
  if (
    key === undefined ||
    key <= selected ||
    (before !== undefined && Number(parseObjectKey(key)?.time) >= before.getTime())
  )
    return;
  const isListed = modified.has(key) && orphans.every((orphan) => orphan.key !== key);
  if (isListed || !(await repository.exists(manifestKey(key), signal))) return;
  throw new Failure('store-failed', `${key} is newer than ${selected}, but the store does not list it`, {
    hint: words`Give the full name of one of the two. To find the cause: ${CHECK_COMMAND}`,
  });
}

/** Reads the key of the backup that the note names. Returns undefined if there is no valid note. */
async function notedKey(repository: Repository, signal: AbortSignal): Promise<string | undefined> {
  const text = await repository.readText(unlistedKey(repository.prefix), signal).catch((error: unknown) => {
    // If a bucket policy allows listing only the folder, S3 reports a missing object as forbidden.
    if (!['object-missing', 'store-forbidden', 'object-archived'].includes(asFailure(error).code)) throw error;
    return '';
  });
  const key = repository.prefix + (noteSchema.safeParse(parseJson(text)).data?.name ?? '');
  return parseObjectKey(key) && key;
}

import { createHash } from 'node:crypto';
import { Failure } from '../base/failure.ts';

/**
 * The letters of a short ID. They are consonants only, so an ID is never a word, a number in YAML, or the hexadecimal
 * cluster ID at the end of a key.
 */
const LETTERS = 'bcdfghjklmnpqrstvwxz';
const LENGTH = 8;
const SHORT_ID = new RegExp(`^[${LETTERS}]{${LENGTH}}$`);

/**
 * The short ID of a backup, such as `kqzmtbxw`. It depends only on the file name, so it never changes and is the same
 * in every copy. People write IDs down: the formula must not change.
 */
export function shortId(key: string): string {
  const name = key.slice(key.lastIndexOf('/') + 1);
  const digest = createHash('sha256').update(name).digest().subarray(0, LENGTH);
  return Array.from(digest, (byte) => LETTERS.charAt(byte % LETTERS.length)).join('');
}

/**
 * Whether a text has the form of a {@link shortId}. Only a whole ID counts: a prefix could later match another backup.
 */
export function isShortId(text: string): boolean {
  return SHORT_ID.test(text);
}

/** The keys that have this ID. Two are rare, but possible. */
export function keysWithId(id: string, keys: Iterable<string>): string[] {
  return [...new Set(keys)].filter((key) => shortId(key) === id).sort();
}

/**
 * The one key that has this ID; undefined if there is none.
 * @throws {Failure} `config` with the candidates if there are several
 */
export function findById(id: string, keys: Iterable<string>): string | undefined {
  const found = keysWithId(id, keys);
  if (found.length <= 1) return found[0];
  throw new Failure('config', `the ID ${id} matches ${found.length} backups: ${found.join(', ')}`, {
    hint: 'Give the full name of the one that you want.',
  });
}

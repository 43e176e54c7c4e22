/** Digests of the storage names of private keys. They show that a key is gone although another was created. */
import { hash } from 'node:crypto';

/** The most private keys whose digests a manifest has. They take 30 kB. */
export const MAX_KEY_DIGESTS = 5_000;
/** Characters of base64, so 36 bits. Among 5,000 keys, another hides a lost one once in 14 million times. */
export const KEY_DIGEST_LENGTH = 6;

const ENGINE_FOLDER = Buffer.from('logical/');

/**
 * The digest of a private key's storage name. It covers the engine's UUID, but not the namespace, which changes when
 * the engine is moved.
 * @param at where the engine's own part of the name begins
 */
export function digestOfKeyName(name: Buffer, at: number): string {
  return digestOfName(name.subarray(name.lastIndexOf(ENGINE_FOLDER, at)));
}

/** The digest of a name, as a manifest lists it. */
export function digestOfName(name: Buffer): string {
  return hash('sha256', name, 'base64url').slice(0, KEY_DIGEST_LENGTH);
}

/** Counts the digests of `older` that `newer` lacks. Both are sorted. */
export function countLostDigests(older: string, newer: string): number {
  if (older === newer) return 0;
  let lost = 0;
  let other = 0;
  for (let at = 0; at < older.length; at += KEY_DIGEST_LENGTH) {
    const digest = older.slice(at, at + KEY_DIGEST_LENGTH);
    while (other < newer.length && newer.slice(other, other + KEY_DIGEST_LENGTH) < digest) other += KEY_DIGEST_LENGTH;
    if (!newer.startsWith(digest, other)) lost += 1;
  }
  return lost;
}

/** A share does not show which seal it belongs to. So among more unseal keys than a backup needs, sets are tried. */
import { setImmediate } from 'node:timers/promises';
import { combine } from 'shamir-secret-sharing';
import { fittingKeys, type UnsealKeys } from '../api/unseal-keys.ts';
import { Failure } from '../base/failure.ts';
import { flag, joinWords, words } from '../base/words.ts';
import { decryptRootKey } from './keys.ts';

/** Sets that are combined at most, in a minute or two. This covers 5 of 43 keys, or 3 of 182. */
const MAX_SETS = 1_000_000;
/**
 * The highest threshold for which {@link MAX_SETS} applies in full. Above it, fewer sets are combined, since the time
 * for a set grows with the square of the threshold.
 */
const USUAL_THRESHOLD = 5;
/** A search pauses this often on its way to the limit, so that a signal can stop it. */
const PAUSES = 5_000;

/** Unseal keys that open a snapshot. */
export interface CombinedShares {
  /** As many as the threshold, in hex. */
  readonly shares: readonly string[];
  readonly sealKey: Buffer;
}

/**
 * Finds those of the unseal keys that open a snapshot.
 * @param stored the value of `STORED_ROOT_KEY`
 * @returns undefined if no set does
 * @throws {Failure} as {@link keySets}
 */
export async function combineShares(
  given: UnsealKeys,
  stored: Buffer,
  signal: AbortSignal,
): Promise<CombinedShares | undefined> {
  const limit = Math.floor(MAX_SETS * Math.min(1, (USUAL_THRESHOLD / given.threshold) ** 2));
  const setsPerPause = Math.ceil(limit / PAUSES);
  let tried = 0;
  for (const shares of keySets(given, limit)) {
    if (tried++ % setsPerPause === 0) await setImmediate(undefined, { signal });
    const sealKey = await sealKeyOf(shares);
    if (sealKey !== undefined && decryptRootKey(stored, sealKey) !== undefined) return { shares, sealKey };
  }
  return undefined;
}

/**
 * Each set of keys that could open a backup, once. The keys of one seal usually stand together, so the closest come
 * first.
 * @throws {Failure} `config` in place of a set beyond `limit`
 */
export function* keySets(given: UnsealKeys, limit: number): Generator<string[]> {
  const keys = fittingKeys(given);
  const { threshold } = given;
  let count = 0;
  for (const set of closestFirst(keys, threshold)) {
    if (++count > limit) throw cutShort(limit, threshold, keys.length);
    yield set;
  }
}

function cutShort(limit: number, threshold: number, count: number): Failure {
  const tried = `${limit.toLocaleString('en')} sets of ${threshold} of the ${count} unseal keys`;
  return new Failure('config', `the search was cut short after ${tried}: another set may open the backup`, {
    hint: joinWords([
      words`In ${flag('unseal-keys-file')}, put the keys that were made together next to each other, `,
      'or leave out those of other clusters and times.',
    ]),
  });
}

/**
 * Combines shares into a seal key. With a threshold of one, the key is not split. The result is undefined if the shares
 * cannot be combined, as when shares of two seals have the same index.
 */
async function sealKeyOf(shares: readonly string[]): Promise<Buffer | undefined> {
  const parts = shares.map((hex) => Uint8Array.from(Buffer.from(hex, 'hex')));
  const whole = parts.length === 1 ? parts[0] : await combine(parts).catch(() => undefined);
  return whole && Buffer.from(whole);
}

/** All subsets of a size, by the distance from their first item to their last. */
function* closestFirst<T>(items: readonly T[], size: number): Generator<T[]> {
  if (size === 1) {
    yield* subsets(items, 1);
    return;
  }
  for (let span = size; span <= items.length; span++) {
    for (let start = 0; start + span <= items.length; start++) {
      const first = items[start] as T;
      const last = items[start + span - 1] as T;
      const between = items.slice(start + 1, start + span - 1);
      for (const rest of subsets(between, size - 2)) yield [first, ...rest, last];
    }
  }
}

function* subsets<T>(items: readonly T[], size: number): Generator<T[]> {
  if (size === 0) {
    yield [];
    return;
  }
  for (let last = size - 1; last < items.length; last++) {
    for (const rest of subsets(items.slice(0, last), size - 1)) yield [...rest, items[last] as T];
  }
}

import { isDeepStrictEqual } from 'node:util';
import { hasNewestKey, KEY_UPGRADES, opens, rootKeyIn, type SealKey } from './seal.ts';
import { below, type Entries } from './storage.ts';

/** What a former seal key is worth to someone who also gets every backup. */
export class LeakedKey {
  readonly #key: SealKey;
  /**
   * The data that the holder has opened. Each has given away its root key and its encryption keys, since each of both
   * is stored under the other.
   */
  readonly #opened: Entries[];

  /** @param first data from the time of that key */
  constructor(key: SealKey, first: Entries) {
    this.#key = key;
    this.#opened = [first];
  }

  /**
   * Gives its holder a backup, and returns whether they can read what is written at that time. To be safe, any link to
   * a new encryption key counts, whichever key it starts from.
   */
  exposes(backup: Entries): boolean {
    const root = rootKeyIn(backup);
    const sharesKey = (known: Entries): boolean =>
      hasNewestKey(known, backup) || isDeepStrictEqual(rootKeyIn(known), root);
    const isExposed =
      opens([this.#key], root) || below(backup, KEY_UPGRADES).length > 0 || this.#opened.some(sharesKey);
    if (isExposed) this.#opened.push(backup);
    return isExposed;
  }
}

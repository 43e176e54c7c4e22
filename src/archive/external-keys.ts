/**
 * Collects the mappings of external keys, which tell a transit or PKI engine where its key is in an HSM or KMS. Without
 * its mapping such a key no longer works, so a mapping is followed like a private key.
 */
import { digestOfName, MAX_KEY_DIGESTS } from './key-digests.ts';
import { hasAt } from './key-patterns.ts';
import type { Listable } from './lasting.ts';

const FOLDER = 'sys/external-keys';
const MAPPINGS = Buffer.from('keys/');
const ID_PREFIX = 'external-keys-';
const ROOT = 'root';

/** Returns the short ID of the namespace whose mappings an ID stands for, or `root`; undefined for any other ID. */
export function namespaceOfMappings(id: string): string | undefined {
  return id.startsWith(ID_PREFIX) ? id.slice(ID_PREFIX.length) : undefined;
}

/** Takes the storage keys of a snapshot, folder by folder. */
export class ExternalKeys {
  readonly #found = new Map<string, { keys: number; readonly digests: string[] }>();
  /** Set while the keys are those of external keys. */
  #id: string | undefined;

  /** The mappings so far, of each namespace that has any. */
  get engines(): Listable[] {
    return [...this.#found].map(([id, { keys, digests }]) => ({
      id,
      kind: 'external',
      lasting: keys,
      keys,
      ...(keys <= MAX_KEY_DIGESTS && { keyDigests: digests.toSorted().join('') }),
    }));
  }

  /** @param folder the first two segments of the following keys within their namespace */
  enter(folder: string, namespace = ROOT): void {
    this.#id = folder === FOLDER ? ID_PREFIX + namespace.slice(0, 8).replace(/[^\w-]/g, '-') : undefined;
  }

  /** @param at where the part of the key below the folder begins */
  add(key: Buffer, at: number): void {
    if (this.#id === undefined || !hasAt(key, MAPPINGS, at)) return;
    const mappings = this.#found.getOrInsert(this.#id, { keys: 0, digests: [] });
    if ((mappings.keys += 1) <= MAX_KEY_DIGESTS) mappings.digests.push(digestOfName(key.subarray(at)));
  }
}

import { type MountStorage, UnreadableEntry } from '../archive/opened-backup.ts';
import { UnknownLayout } from './failures.ts';
import type { Keyring } from './keys.ts';
import { decodeKeyPart, encodeKeyPart } from './namespace-storage.ts';
import type { StoredMount } from './tables.ts';

/** The encrypted entries of one mount. */
export interface HeldEntries {
  /** The beginning of their keys in the snapshot. */
  readonly prefix: string;
  /** The encrypted values, by their keys without `prefix`. */
  readonly entries: ReadonlyMap<string, Buffer>;
  readonly mount: StoredMount;
  readonly keyring: Keyring;
}

/** Decrypts the entries of a mount on demand. */
export function mountStorage({ prefix, entries, mount, keyring }: HeldEntries): MountStorage {
  const read = (name: string): Buffer | undefined => {
    const value = entries.get(encodeKeyPart(name));
    if (value === undefined) return undefined;
    const plaintext = keyring.decrypt(prefix + encodeKeyPart(name), value);
    if (plaintext !== undefined) return plaintext;
    // Vault Enterprise encrypts the entries of such a mount a second time, with its seal.
    if (mount.seal_wrap) throw new UnknownLayout('has an entry that may be encrypted by the seal');
    throw new UnreadableEntry(`${mount.path}: one of its stored entries is damaged`);
  };
  return { keys: Array.from(entries.keys(), decodeKeyPart), read: (name) => Promise.try(read, name) };
}

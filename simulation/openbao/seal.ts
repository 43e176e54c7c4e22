import { digestOf } from '../../src/base/digest.ts';
import type { Random } from '../../src/base/testing/oracle.ts';
import { uuid } from '../machine/identifiers.ts';
import type { Entries, Transaction } from './storage.ts';

/** A key of the static seal. */
export interface SealKey {
  readonly id: string;
  /** Stands for its bytes. */
  readonly digest: string;
}

/** The keys of a server: the current one, then the previous one if there is any. */
export type SealKeys = readonly [SealKey, ...SealKey[]];

/** The root key, as the seal has encrypted it. */
export interface SealedRootKey extends SealKey {
  /** Counts the rotations of the root key. */
  readonly generation: number;
}

/** Where the root key is stored. */
export const ROOT_KEY = 'core/hsm/barrier-unseal-keys';
/** Has all encryption keys, the newest last. */
const KEYRING = 'core/keyring';
/** For two minutes after a rotation, the new encryption key is stored here under the old one. */
export const KEY_UPGRADES = 'core/upgrade/';

/** A key as a server loads it. */
export function sealKeyOf(id: string, bytes: Buffer): SealKey {
  return { id, digest: digestOf(bytes) };
}

/** The seal key that data needs. */
export function rootKeyIn(entries: Entries): SealedRootKey {
  return entries.get(ROOT_KEY) as SealedRootKey;
}

/** Whether one of a server's keys decrypts what `needed` has encrypted. */
export function opens(keys: readonly SealKey[], needed: SealKey): boolean {
  return keys.some(({ id, digest }) => id === needed.id && digest === needed.digest);
}

/** Stores a new root key under the current seal key. Nothing else re-encrypts it, not even a restart with a new key. */
export function rotateRootKey(storage: Transaction, [current]: SealKeys): void {
  const { generation = 0 } = (storage.get(ROOT_KEY) ?? {}) as Partial<SealedRootKey>;
  storage.put(ROOT_KEY, { ...current, generation: generation + 1 });
}

function keyringIn(entries: Entries): readonly string[] {
  return (entries.get(KEYRING) ?? []) as string[];
}

/** The number of the encryption key. */
export function keyringTerm(entries: Entries): number {
  return keyringIn(entries).length;
}

/** Adds a new encryption key. */
export function rotateKeyring(storage: Transaction, random: Random): void {
  const keys = keyringIn(storage.entries);
  storage.put(KEYRING, [...keys, uuid(random)]);
  if (keys.length > 0) storage.put(`${KEY_UPGRADES}${keys.length}`, {});
}

/** Whether a server has the newest encryption key of other data in memory. */
export function hasNewestKey(inMemory: Entries, other: Entries): boolean {
  return keyringIn(inMemory).includes(keyringIn(other).at(-1) ?? '');
}

/**
 * Whether a server has the newest encryption key of other data, or links lead there from its own. It then needs no seal
 * key to open the data.
 */
export function keyringOpens(inMemory: Entries, other: Entries): boolean {
  const known = keyringIn(inMemory);
  const needed = keyringIn(other);
  let term = needed.length;
  while (term > known.length && other.has(`${KEY_UPGRADES}${term - 1}`)) term -= 1;
  return known[term - 1] === needed[term - 1];
}

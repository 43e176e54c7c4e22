/**
 * From the seal to an entry: the seal key decrypts the root key, that decrypts the keyring, and its keys decrypt all
 * other entries.
 */
import { createHash, createSecretKey, type KeyObject } from 'node:crypto';
import * as z from 'zod';
import { bytesField, dropFields, encodeField } from '../archive/protobuf.ts';
import { parseJson } from '../base/json.ts';
import { UnknownLayout } from './failures.ts';
import { decrypt, encryptGcm, KEY_BYTES, NONCE_BYTES } from './gcm.ts';

/** The entry with the root key, encrypted by the seal. */
export const STORED_ROOT_KEY = 'core/hsm/barrier-unseal-keys';
/** The combined unseal keys of a Shamir seal, under an encryption key. */
export const UNSEAL_KEY = 'core/shamir-kek';
/** The entry with the keyring, encrypted by the root key. */
export const KEYRING = 'core/keyring';

/** What may open a snapshot. All are tried. */
export interface Keys {
  /** Keys of a static seal, or the combined shares of a Shamir seal. */
  readonly sealKeys?: readonly Buffer[] | undefined;
  readonly rootKeys?: readonly Buffer[] | undefined;
}

/**
 * Field numbers in `BlobInfo` of go-kms-wrapping. A Shamir seal has no nonce there, but at the start of the ciphertext.
 */
const CIPHERTEXT = 1;
const NONCE = 2;
/**
 * Where the version is in an encrypted entry, and the size of its header. The entry begins with the term of its key in
 * four bytes, and the version of its format in one.
 */
const VERSION_AT = 4;
const HEADER_BYTES = 5;
/** The versions of an encrypted entry's format. Version 2 binds a value to the key of its entry. */
const UNBOUND = 1;
const BOUND = 2;

const keySchema = z.base64().transform((text) => Buffer.from(text, 'base64'));
/** An AES-256 key as Go writes it into JSON. */
export const aesKeySchema = keySchema.refine(({ length }) => length === KEY_BYTES);
const rootKeyCopySchema = z.object({ Value: aesKeySchema });
const keyringSchema = z.object({ Keys: z.array(z.object({ Term: z.int(), Value: aesKeySchema })) });
const wholeKeyringSchema = z.looseObject({ Keys: z.array(z.looseObject({ Term: z.int() })) });

/** Decrypts what a static or Shamir seal has encrypted; undefined if it was another key. */
export function unseal(blob: Buffer, sealKey: Buffer): Buffer | undefined {
  return decrypt(sealKey, Buffer.concat([bytesField(blob, NONCE), bytesField(blob, CIPHERTEXT)]));
}

/** Encrypts as the static or Shamir seal that has made `model` would, with the same ID of its key. */
export function sealLike(model: Buffer, plaintext: Buffer, sealKey: Buffer): Buffer {
  const sealed = encryptGcm(sealKey, plaintext);
  const fields =
    bytesField(model, NONCE).length === 0
      ? [encodeField(CIPHERTEXT, sealed)]
      : [encodeField(CIPHERTEXT, sealed.subarray(NONCE_BYTES)), encodeField(NONCE, sealed.subarray(0, NONCE_BYTES))];
  const others = [CIPHERTEXT, NONCE].reduce((blob, number) => dropFields(blob, number, () => true), model);
  return Buffer.concat([...fields, others]);
}

/**
 * The root key; undefined if this is not the seal key that encrypts it.
 * @param stored the value of {@link STORED_ROOT_KEY}
 */
export function decryptRootKey(stored: Buffer, sealKey: Buffer): Buffer | undefined {
  return jsonIn(unseal(stored, sealKey), z.array(keySchema))?.[0];
}

function jsonIn<T>(plaintext: Buffer | undefined, schema: z.ZodType<T>): T | undefined {
  return plaintext && schema.safeParse(parseJson(plaintext.toString())).data;
}

/**
 * Whether this is the root key of a snapshot.
 * @param keyring the value of {@link KEYRING}
 */
export function opensKeyring(keyring: Buffer, rootKey: Buffer): boolean {
  return decryptEntry(rootKey, KEYRING, keyring) !== undefined;
}

function decryptEntry(secret: Buffer | KeyObject, key: string, value: Buffer): Buffer | undefined {
  const associatedData = value[VERSION_AT] === UNBOUND ? undefined : Buffer.from(key, 'latin1');
  return decrypt(secret, value.subarray(HEADER_BYTES), associatedData);
}

function requireKnownVersion(value: Buffer): void {
  if (value[VERSION_AT] !== BOUND && value[VERSION_AT] !== UNBOUND)
    throw new UnknownLayout('has an entry that is encrypted in an unknown way');
}

/** All keys that a cluster has ever encrypted its entries with, by their terms. */
export class Keyring {
  readonly #byTerm: ReadonlyMap<number, KeyObject>;
  readonly #rootKey: Buffer;

  private constructor(byTerm: ReadonlyMap<number, KeyObject>, rootKey: Buffer) {
    this.#rootKey = rootKey;
    this.#byTerm = byTerm;
  }

  /**
   * Decrypts the keyring of a snapshot.
   * @param entries has {@link STORED_ROOT_KEY} and {@link KEYRING}
   * @returns undefined if the keys are wrong
   * @throws {UnknownLayout}
   */
  static open(entries: ReadonlyMap<string, Buffer>, { sealKeys = [], rootKeys = [] }: Keys): Keyring | undefined {
    const stored = entries.get(STORED_ROOT_KEY);
    const keyring = entries.get(KEYRING);
    if (keyring === undefined) throw new UnknownLayout('has no keyring where it is expected');
    requireKnownVersion(keyring);
    const unsealed = sealKeys.flatMap((key) => (stored && decryptRootKey(stored, key)) ?? []);
    const rootKey = [...rootKeys, ...unsealed].find((key) => opensKeyring(keyring, key));
    if (rootKey === undefined) {
      if (stored === undefined) throw new UnknownLayout('has no stored root key, like the data of an old Vault');
      if (unsealed.length > 0) throw new UnknownLayout('has a keyring that its own root key does not decrypt');
      return undefined;
    }
    const keys = jsonIn(decryptEntry(rootKey, KEYRING, keyring), keyringSchema)?.Keys;
    if (keys === undefined) throw new UnknownLayout('has a keyring of an unknown format');
    return new Keyring(new Map(keys.map(({ Term, Value }) => [Term, createSecretKey(Value)])), rootKey);
  }

  /**
   * The root keys that may open another snapshot of the same cluster: its own, and that of the other unless its
   * encryption key is newer.
   * @param copies the entries in which the other has its root key under its newest encryption key, for its standbys
   */
  rootKeysWith(copies: readonly (readonly [key: string, value: Buffer])[]): Buffer[] {
    const inCopies = copies.flatMap(([key, value]) => jsonIn(this.decrypt(key, value), rootKeyCopySchema)?.Value ?? []);
    return [this.#rootKey, ...inCopies];
  }

  /**
   * Decrypts the value of an entry.
   * @returns undefined if it is damaged, or of another keyring
   * @throws {UnknownLayout}
   */
  decrypt(key: string, value: Buffer): Buffer | undefined {
    const secret = value.length > HEADER_BYTES ? this.#byTerm.get(value.readUInt32BE(0)) : undefined;
    if (secret === undefined) return undefined;
    requireKnownVersion(value);
    return decryptEntry(secret, key, value);
  }

  /** Encrypts the value of an entry as a server would: with the newest key. */
  encrypt(key: string, plaintext: Buffer): Buffer {
    const [term, secret] = this.#byTerm.entries().reduce((one, other) => (other[0] > one[0] ? other : one));
    const header = Buffer.alloc(HEADER_BYTES, BOUND);
    header.writeUInt32BE(term);
    return Buffer.concat([header, encryptGcm(secret, plaintext, Buffer.from(key, 'latin1'))]);
  }

  /**
   * A digest of a value of {@link KEYRING} that stays the same when a server saves its counts of encryptions.
   * @returns undefined if it is under another root key
   */
  digestWithoutCounts(value: Buffer): Buffer | undefined {
    const stored = jsonIn(decryptEntry(this.#rootKey, KEYRING, value), wholeKeyringSchema);
    if (stored === undefined) return undefined;
    // A server writes the keys in any order.
    const keys = stored.Keys.toSorted((one, other) => one.Term - other.Term).map((key) => ({ ...key, encryptions: 0 }));
    return createHash('sha256')
      .update(JSON.stringify({ ...stored, Keys: keys }))
      .digest();
  }

  /** Whether it has all keys of another keyring. After a restore, two can have different keys under one term. */
  includes(other: Keyring): boolean {
    return other.#byTerm.entries().every(([term, secret]) => this.#byTerm.get(term)?.equals(secret) === true);
  }
}

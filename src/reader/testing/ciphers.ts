/**
 * OpenBao's encryption, written from its source. None of it is shared with the reader, so that one checks the other.
 */
import { createCipheriv, createDecipheriv, createHash, type KeyLike, type KeyObject } from 'node:crypto';
import { bytesField } from '../../archive/protobuf.ts';
import { field } from '../../archive/testing/entries.ts';

/** Bytes of an AES-GCM nonce. */
export const NONCE_BYTES = 12;
const TAG_BYTES = 16;

/** Returns the next so many bytes. */
export type ByteSource = (length: number) => Buffer;

/** Bytes that look random, and are the same for the same seed. */
export function seededBytes(seed: string): ByteSource {
  const stream = createCipheriv('aes-256-ctr', createHash('sha256').update(seed).digest(), Buffer.alloc(16));
  return (length) => stream.update(Buffer.alloc(length));
}

/** The next 16 bytes as a UUID. */
export function uuidFrom(bytes: ByteSource): string {
  return bytes(16)
    .toString('hex')
    .replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

/** AES-256-GCM as Go does it: the ciphertext, then the tag. */
export function encrypt(key: KeyLike, nonce: Buffer, plain: Buffer, associated = ''): Buffer {
  const cipher = createCipheriv('aes-256-gcm', key, nonce).setAAD(Buffer.from(associated));
  return Buffer.concat([cipher.update(plain), cipher.final(), cipher.getAuthTag()]);
}

function decrypt(key: KeyLike, nonce: Buffer, sealed: Buffer, associated = ''): Buffer {
  const cipher = createDecipheriv('aes-256-gcm', key, nonce).setAAD(Buffer.from(associated));
  cipher.setAuthTag(sealed.subarray(-TAG_BYTES));
  return Buffer.concat([cipher.update(sealed.subarray(0, -TAG_BYTES)), cipher.final()]);
}

/** A static seal, or Shamir's if it has no ID. Then its key is the combined shares. */
export interface Seal {
  readonly key: Buffer;
  readonly id?: string | undefined;
}

/** What a seal makes of some bytes: a `BlobInfo` message of go-kms-wrapping. */
export function sealBlob({ key, id }: Seal, nonce: Buffer, plain: Buffer): Buffer {
  const sealed = encrypt(key, nonce, plain);
  return id === undefined
    ? Buffer.concat([field(1, Buffer.concat([nonce, sealed])), field(5, '')])
    : Buffer.concat([field(1, sealed), field(2, nonce), field(5, field(3, id))]);
}

/** The reverse of {@link sealBlob}. */
export function openBlob(key: Buffer, blob: Buffer): Buffer {
  const whole = Buffer.concat([bytesField(blob, 2), bytesField(blob, 1)]);
  return decrypt(key, whole.subarray(0, NONCE_BYTES), whole.subarray(NONCE_BYTES));
}

/** A key of the barrier. */
export interface TermKey {
  readonly term: number;
  /** The key as an object. With bytes, Node takes several times as long to make a cipher. */
  readonly key: KeyObject;
  /**
   * The version of the barrier's format, 2 by default. Version 1, of the first releases of Vault, does not bind a value
   * to its path.
   */
  readonly version?: number | undefined;
}

/** A value as the barrier stores it at a path. */
export function barrierValue(under: TermKey, nonce: Buffer, path: string, plain: Buffer): Buffer {
  const { term, key, version = 2 } = under;
  const head = Buffer.of(0, 0, 0, 0, version);
  head.writeUInt32BE(term);
  return Buffer.concat([head, nonce, encrypt(key, nonce, plain, version === 1 ? '' : path)]);
}

/** The reverse of {@link barrierValue}. */
export function openBarrierValue(keys: readonly TermKey[], path: string, value: Buffer): Buffer {
  const under = keys.find(({ term }) => term === value.readUInt32BE());
  if (under === undefined) throw new Error(`The keyring lacks the term of ${path}`);
  const nonceEnd = 5 + NONCE_BYTES;
  return decrypt(under.key, value.subarray(5, nonceEnd), value.subarray(nonceEnd), value[4] === 1 ? '' : path);
}

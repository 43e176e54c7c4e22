import { createCipheriv, createHmac, hkdfSync } from 'node:crypto';
import * as z from 'zod';
import { parseJson } from '../../base/json.ts';
import { UnknownLayout } from '../failures.ts';
import { CIPHER, decrypt, KEY_BYTES, NONCE_BYTES } from '../gcm.ts';
import { aesKeySchema } from '../keys.ts';

/** The digits of Go's `big.Int` in base 62. */
const DIGITS = '0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ';
const BASE = BigInt(DIGITS.length);
/** The longest segment that is decoded, since decoding takes quadratic time. A server refuses keys of this length. */
const MAX_SEGMENT_LENGTH = 32_768;
/** The longest context that Node's HKDF takes. */
const MAX_CONTEXT_BYTES = 1_024;
/** The version of the key, which is never rotated. */
const PREFIX = '1:';

/** The entry `archive/metadata`, which has the key of the names. It lists the keys by their versions, from 0. */
const archiveSchema = z.object({ keys: z.tuple([z.unknown(), z.object({ key: aesKeySchema })]) });

/**
 * The names of secrets, as they stand in the keys of KV version 2. Each segment is encrypted under a key that is
 * derived from its folder, with a nonce that is derived from its text. So a name always gives the same key, and one
 * secret is found without decrypting the others.
 */
export class EncryptedNames {
  readonly #key: Buffer;
  readonly #folder: string;

  private constructor(key: Buffer, folder: string) {
    this.#key = key;
    this.#folder = folder;
  }

  /**
   * @param archive the engine's entry `archive/metadata`, decrypted
   * @param folder of the names, relative to the engine, without a trailing slash
   * @returns undefined if the entry has an unknown format
   */
  static from(archive: Buffer, folder: string): EncryptedNames | undefined {
    const key = archiveSchema.safeParse(parseJson(archive.toString())).data?.keys[1].key;
    return key && new EncryptedNames(key, folder);
  }

  /** The path of a secret or folder in the keys. */
  encrypt(name: string): string {
    if (name === '') return '';
    const segments = name.split('/');
    return segments
      .map((segment, at) => {
        const { key, nonceKey } = this.#keysIn(segments.slice(0, at));
        const nonce = createHmac('sha256', nonceKey).update(segment).digest().subarray(0, NONCE_BYTES);
        const cipher = createCipheriv(CIPHER, key, nonce);
        const sealed = Buffer.concat([nonce, cipher.update(segment), cipher.final(), cipher.getAuthTag()]);
        return toBase62(Buffer.from(PREFIX + sealed.toString('base64')));
      })
      .join('/');
  }

  /** The name that a path in the keys stands for; undefined if {@link encrypt} does not make that path. */
  decrypt(path: string): string | undefined {
    const segments: string[] = [];
    for (const encoded of path.split('/')) {
      if (encoded.length > MAX_SEGMENT_LENGTH) return undefined;
      const sealed = Buffer.from(fromBase62(encoded).toString('latin1', PREFIX.length), 'base64');
      const segment = decrypt(this.#keysIn(segments).key, sealed);
      if (segment === undefined) return undefined;
      segments.push(segment.toString());
    }
    const name = segments.join('/');
    return this.encrypt(name) === path ? name : undefined;
  }

  #keysIn(parents: readonly string[]): { readonly key: Buffer; readonly nonceKey: Buffer } {
    const context = Buffer.from([this.#folder, ...parents].join('/'));
    if (context.length > MAX_CONTEXT_BYTES) throw new UnknownLayout('has a folder with a very long path');
    const derived = Buffer.from(hkdfSync('sha256', this.#key, '', context, 2 * KEY_BYTES));
    return { key: derived.subarray(0, KEY_BYTES), nonceKey: derived.subarray(KEY_BYTES) };
  }
}

function toBase62(bytes: Buffer): string {
  let text = '';
  for (let rest = BigInt(`0x${bytes.toString('hex')}`); rest > 0n; rest /= BASE)
    text = DIGITS.charAt(Number(rest % BASE)) + text;
  return text;
}

/** The bytes of a number in base 62. A character that is not in {@link DIGITS} gives bytes that do not decrypt. */
function fromBase62(text: string): Buffer {
  let number = 0n;
  for (const digit of text) number = number * BASE + BigInt(DIGITS.indexOf(digit));
  return Buffer.from(number.toString(16), 'hex');
}

import { createCipheriv, createDecipheriv, type KeyLike, randomBytes } from 'node:crypto';

/** The cipher of the seals that the reader opens, of the barrier, and of the names in KV version 2. */
export const CIPHER = 'aes-256-gcm';
/** Size of its keys. */
export const KEY_BYTES = 32;
/** Size of the nonces that the servers use. */
export const NONCE_BYTES = 12;
const TAG_BYTES = 16;

/**
 * Decrypts a nonce, a ciphertext and a tag that follow each other.
 * @returns undefined if the key is wrong, or a byte was changed
 */
export function decrypt(key: KeyLike, sealed: Buffer, associatedData?: Buffer): Buffer | undefined {
  if (sealed.length < NONCE_BYTES + TAG_BYTES) return undefined;
  try {
    const decipher = createDecipheriv(CIPHER, key, sealed.subarray(0, NONCE_BYTES));
    if (associatedData !== undefined) decipher.setAAD(associatedData);
    decipher.setAuthTag(sealed.subarray(-TAG_BYTES));
    const plaintext = decipher.update(sealed.subarray(NONCE_BYTES, -TAG_BYTES));
    decipher.final();
    return plaintext;
  } catch {
    return undefined;
  }
}

/** The reverse of {@link decrypt}, with a random nonce. */
export function encryptGcm(key: KeyLike, plaintext: Buffer, associatedData?: Buffer): Buffer {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, key, nonce);
  if (associatedData !== undefined) cipher.setAAD(associatedData);
  return Buffer.concat([nonce, cipher.update(plaintext), cipher.final(), cipher.getAuthTag()]);
}

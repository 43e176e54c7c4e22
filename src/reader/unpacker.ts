import { gunzipSync } from 'node:zlib';
import { malformedSnapshot } from './failures.ts';

/**
 * The most that the tables of one snapshot may unpack to. Vault's table of 14,000 engines, the most that it stores by
 * default, unpacks to a quarter of this.
 */
const MAX_UNPACKED_MIB = 32;
/** The first byte of an entry that is compressed with gzip. */
export const GZIP_MARK = 0x47;

/** Unpacks the compressed tables of one snapshot, within one limit for all of them. */
export class Unpacker {
  #left = MAX_UNPACKED_MIB * 2 ** 20;

  /**
   * The contents of a decrypted entry, which need not be compressed.
   * @param what names the kind of entry, with its article
   * @throws {Failure} `snapshot-unproven`
   */
  unpack(plaintext: Buffer, what: string): Buffer {
    if (plaintext[0] !== GZIP_MARK) return plaintext;
    try {
      const unpacked = gunzipSync(plaintext.subarray(1), { maxOutputLength: Math.max(1, this.#left) });
      this.#left -= unpacked.length;
      return unpacked;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ERR_BUFFER_TOO_LARGE')
        throw malformedSnapshot(`has ${what} that cannot be unpacked`);
      this.#left = 0;
      throw malformedSnapshot(`has tables that unpack to more than ${MAX_UNPACKED_MIB} MiB`);
    }
  }
}

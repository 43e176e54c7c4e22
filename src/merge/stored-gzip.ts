import { crc32 } from 'node:zlib';

const HEADER = Buffer.of(0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff);
const BLOCK_HEADER_BYTES = 5;
/** The most that a stored block holds (RFC 1951, 3.2.4). */
const BLOCK_BYTES = 0xffff;
/** The checksum and the length. */
const TRAILER_BYTES = 8;

/**
 * Writes gzip without compression, as OpenBao 2.6 does: ciphertext does not compress. Unlike with zlib, the size is
 * known beforehand, and an upload needs that for its header.
 */
export class StoredGzip {
  #done: Buffer[] = [HEADER];
  #block = Buffer.allocUnsafe(BLOCK_HEADER_BYTES + BLOCK_BYTES);
  #filled = 0;
  #crc = 0;
  #length = 0;

  /** The size of the result, from the numbers of bytes before each {@link flush} and before {@link end}. */
  static sizeOf(...runs: readonly number[]): number {
    const sizes = runs.map((bytes) => bytes + (Math.floor(bytes / BLOCK_BYTES) + 1) * BLOCK_HEADER_BYTES);
    return sizes.reduce((sum, size) => sum + size, HEADER.length + TRAILER_BYTES);
  }

  /** Takes the next bytes, and returns the blocks that are complete. */
  write(...pieces: readonly Buffer[]): Buffer[] {
    for (const piece of pieces) {
      for (let at = 0; at < piece.length;) {
        const copied = piece.copy(this.#block, BLOCK_HEADER_BYTES + this.#filled, at);
        at += copied;
        this.#filled += copied;
        if (this.#filled === BLOCK_BYTES) this.#endBlock({ isLast: false });
      }
    }
    return this.#done.splice(0);
  }

  /** Returns all bytes so far. */
  flush(): Buffer[] {
    this.#endBlock({ isLast: false });
    return this.#done.splice(0);
  }

  /** Returns the rest. */
  end(): Buffer[] {
    this.#endBlock({ isLast: true });
    const trailer = Buffer.alloc(TRAILER_BYTES);
    trailer.writeUInt32LE(this.#length % 2 ** 32, trailer.writeUInt32LE(this.#crc));
    return [...this.#done.splice(0), trailer];
  }

  #endBlock({ isLast }: { readonly isLast: boolean }): void {
    const block = this.#block.subarray(0, BLOCK_HEADER_BYTES + this.#filled);
    block.writeUInt8(Number(isLast));
    block.writeUInt16LE(this.#filled, 1);
    block.writeUInt16LE(this.#filled ^ 0xffff, 3);
    if (this.#filled > 0) this.#crc = crc32(block.subarray(BLOCK_HEADER_BYTES), this.#crc);
    this.#length += this.#filled;
    this.#done.push(block);
    this.#block = Buffer.allocUnsafe(this.#block.length);
    this.#filled = 0;
  }
}

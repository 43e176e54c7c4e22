/** The size of a stored block's header: a byte of flags, its length, and the same length with every bit inverted. */
const HEADER_BYTES = 5;
/** How far back a compressed block can refer. */
const WINDOW_BYTES = 32_768;
const LAST_BLOCK = 0b001;
const BLOCK_TYPE = 0b110;
const EMPTY = Buffer.alloc(0);

/** What follows the leading stored blocks. */
export interface Remainder {
  /** Whether the deflate data has ended. If not, `bytes` begins with a block that is compressed or invalid. */
  readonly hasEnded: boolean;
  readonly bytes: Buffer;
  /** The last unpacked bytes, to which a compressed block may refer. */
  readonly window: Buffer;
}

/**
 * Reads the uncompressed blocks at the start of deflate data (RFC 1951, 3.2.4) without copying them. OpenBao writes no
 * others from 2.6 on. Everything else is left to zlib, errors included.
 */
export class StoredBlocks {
  readonly #sink: (bytes: Buffer) => void;
  readonly #window = Buffer.alloc(WINDOW_BYTES);
  #length = 0;
  /** The start of a header that was split between two chunks. */
  #kept = EMPTY;
  /** Bytes that the current block still lacks. */
  #left = 0;
  #isLast = false;

  /** @param sink gets parts of the chunks, and must not change them */
  constructor(sink: (bytes: Buffer) => void) {
    this.#sink = sink;
  }

  /** Takes the next bytes. Once it has returned a remainder, it must not be called again. */
  write(chunk: Buffer): Remainder | undefined {
    let bytes = this.#kept.length > 0 ? Buffer.concat([this.#kept, chunk]) : chunk;
    const pieces: Buffer[] = [];
    while (this.#left > 0 ? bytes.length > 0 : this.#beginsBlock(bytes)) {
      if (this.#left === 0) bytes = this.#takeHeader(bytes);
      const piece = bytes.subarray(0, this.#left);
      bytes = bytes.subarray(piece.length);
      this.#left -= piece.length;
      if (piece.length > 0) pieces.push(piece);
    }
    this.#emit(pieces);
    const hasEnded = this.#isLast && this.#left === 0;
    if (!hasEnded && bytes.length < HEADER_BYTES) {
      this.#kept = Buffer.from(bytes);
      return undefined;
    }
    return { hasEnded, bytes, window: this.#window.subarray(Math.max(0, WINDOW_BYTES - this.#length)) };
  }

  /**
   * Whether the bytes begin with the header of a further stored block. Blocks begin at the first bit of a byte, since
   * all before them were stored.
   */
  #beginsBlock(bytes: Buffer): boolean {
    if (this.#isLast || bytes.length < HEADER_BYTES) return false;
    return (bytes.readUInt8() & BLOCK_TYPE) === 0 && (bytes.readUInt16LE(1) ^ bytes.readUInt16LE(3)) === 0xffff;
  }

  #takeHeader(bytes: Buffer): Buffer {
    this.#isLast = (bytes.readUInt8() & LAST_BLOCK) !== 0;
    this.#left = bytes.readUInt16LE(1);
    return bytes.subarray(HEADER_BYTES);
  }

  #emit(pieces: readonly Buffer[]): void {
    let following = pieces.reduce((sum, { length }) => sum + length, 0);
    this.#length += following;
    this.#window.copyWithin(0, following);
    for (const piece of pieces) {
      const start = WINDOW_BYTES - following;
      following -= piece.length;
      if (following < WINDOW_BYTES) piece.copy(this.#window, Math.max(0, start), Math.max(0, -start));
      this.#sink(piece);
    }
  }
}

import { crc32 } from 'node:zlib';
import { GZIP_SIGNATURE, gzipHeaderLength } from './gzip-header.ts';
import { Inflater } from './inflater.ts';
import { invalidSnapshot, PACK_AGAIN, type Tolerate } from './invalid-snapshot.ts';
import { StoredBlocks } from './stored-blocks.ts';

/** CRC-32 and length of the unpacked bytes. */
const TRAILER_BYTES = 8;

/** Unpacks one gzip member and checks all of it: signature, CRC-32, length, and that nothing follows. */
export class GzipReader {
  readonly #sink: (bytes: Buffer) => void;
  readonly #stored = new StoredBlocks((bytes) => this.#emit(bytes));
  /** Unpacks the blocks with zlib; undefined as long as they are read in place. */
  #inflater: Inflater | undefined;
  readonly #tolerate: Tolerate | undefined;
  /** The bytes of the header so far; undefined once it is complete. */
  #header: Buffer | undefined = Buffer.alloc(0);
  #trailer: Buffer | undefined;
  #crc = 0;
  #length = 0;

  /**
   * @param sink gets the unpacked bytes, which are valid only until it returns. They may be those of the input.
   * @param options without `inPlace`, zlib also reads the stored blocks, which is slower
   */
  constructor(
    sink: (bytes: Buffer) => void,
    { inPlace = true, tolerate }: { readonly inPlace?: boolean; readonly tolerate?: Tolerate | undefined },
  ) {
    this.#tolerate = tolerate;
    this.#sink = sink;
    if (!inPlace) this.#inflater = new Inflater((bytes) => this.#emit(bytes));
  }

  /** Whether any block so far had to be unpacked. */
  get isCompressed(): boolean {
    return this.#inflater !== undefined;
  }

  /** Takes the next bytes; the chunk may be reused when this resolves. */
  async write(chunk: Buffer): Promise<void> {
    let bytes = chunk.subarray(this.#takeHeader(chunk));
    if (this.#inflater === undefined && this.#trailer === undefined) bytes = this.#takeStored(bytes);
    while (this.#inflater && bytes.length > 0 && this.#trailer === undefined) {
      bytes = bytes.subarray(this.#inflater.take(bytes));
      if (this.#inflater.full) await this.#inflate();
    }
    if (this.#trailer !== undefined) this.#takeTrailer(this.#trailer, bytes);
  }

  /** Call it after the last byte. Returns whether the member was complete; throws if its trailer is wrong. */
  async end(): Promise<boolean> {
    if (this.#trailer === undefined) await this.#inflate();
    if (this.#trailer === undefined || this.#trailer.length < TRAILER_BYTES) return false;
    if (this.#trailer.readUInt32LE(0) !== this.#crc) {
      throw invalidSnapshot('is damaged: its CRC-32 does not match the gzip trailer');
    }
    if (this.#trailer.readUInt32LE(4) !== this.#length % 2 ** 32) {
      throw invalidSnapshot('is damaged: its length does not match the gzip trailer');
    }
    return true;
  }

  /** Frees the memory. */
  close(): void {
    this.#inflater?.close();
  }

  /** Returns how many of the bytes belong to the header. */
  #takeHeader(bytes: Buffer): number {
    if (this.#header === undefined) return 0;
    const before = this.#header.length;
    const header = Buffer.concat([this.#header, bytes]);
    const length = gzipHeaderLength(header, this.#tolerate !== undefined);
    this.#header = length === undefined ? header : undefined;
    return (length ?? header.length) - before;
  }

  /** Returns the bytes that follow the stored blocks. */
  #takeStored(bytes: Buffer): Buffer {
    const rest = this.#stored.write(bytes);
    if (rest === undefined) return Buffer.alloc(0);
    if (rest.hasEnded) this.#trailer = Buffer.alloc(0);
    else this.#inflater = new Inflater((unpacked) => this.#emit(unpacked), rest.window);
    return rest.bytes;
  }

  async #inflate(): Promise<void> {
    const beyond = await this.#inflater?.run();
    if (beyond !== undefined) this.#takeTrailer(Buffer.alloc(0), beyond);
  }

  #takeTrailer(before: Buffer, bytes: Buffer): void {
    this.#trailer = Buffer.concat([before, bytes]).subarray(0, TRAILER_BYTES + GZIP_SIGNATURE.length);
    const extra = this.#trailer.subarray(TRAILER_BYTES);
    if (extra.length === 0) return;
    const description = 'has extra bytes after its end';
    // Of two snapshots in one file, a server would take the first, which may not be the one that is meant.
    if (this.#tolerate === undefined || extra.equals(GZIP_SIGNATURE)) {
      throw invalidSnapshot(description, `Something was appended to it, or two files were joined. ${PACK_AGAIN}`);
    }
    this.#tolerate(description);
  }

  #emit(bytes: Buffer): void {
    this.#crc = crc32(bytes, this.#crc);
    this.#length += bytes.length;
    this.#sink(bytes);
  }
}

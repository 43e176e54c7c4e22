import { crc32 } from 'node:zlib';
import type { Failure } from '../base/failure.ts';
import { Inflater } from './inflater.ts';
import { invalidSnapshot } from './invalid-snapshot.ts';
import { StoredBlocks } from './stored-blocks.ts';

/** The signature, the method "deflate", and no flags: OpenBao writes no optional fields. */
const SIGNATURE = Buffer.from([0x1f, 0x8b, 8, 0]);
const HEADER_BYTES = 10;
/** CRC-32 and length of the unpacked bytes. */
const TRAILER_BYTES = 8;

/** Unpacks one gzip member and checks all of it: signature, CRC-32, length, and that nothing follows. */
export class GzipReader {
  readonly #sink: (bytes: Buffer) => void;
  readonly #stored = new StoredBlocks((bytes) => this.#emit(bytes));
  /** Undefined as long as the blocks are read in place. */
  #inflater: Inflater | undefined;
  #header = Buffer.alloc(0);
  #trailer: Buffer | undefined;
  #crc = 0;
  #length = 0;

  /**
   * @param sink gets the unpacked bytes, which are valid only until it returns
   * @param options `inPlace`: the sink changes no bytes, so it may get those of the input, which is faster
   */
  constructor(sink: (bytes: Buffer) => void, { inPlace }: { readonly inPlace: boolean }) {
    this.#sink = sink;
    if (!inPlace) this.#inflater = new Inflater((bytes) => this.#emit(bytes));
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
    const taken = Math.min(bytes.length, HEADER_BYTES - this.#header.length);
    if (taken === 0) return 0;
    this.#header = Buffer.concat([this.#header, bytes.subarray(0, taken)]);
    const known = SIGNATURE.subarray(0, this.#header.length);
    if (!this.#header.subarray(0, known.length).equals(known)) throw notGzip(bytes);
    return taken;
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
    this.#trailer = Buffer.concat([before, bytes]);
    if (this.#trailer.length > TRAILER_BYTES) {
      throw invalidSnapshot(
        'has extra bytes after its end',
        'Something was appended to it, or two files were joined.',
      );
    }
  }

  #emit(bytes: Buffer): void {
    this.#crc = crc32(bytes, this.#crc);
    this.#length += bytes.length;
    this.#sink(bytes);
  }
}

function notGzip(bytes: Buffer): Failure {
  if (bytes.indexOf(SIGNATURE.subarray(0, 2)) === 0) {
    const hint = 'gunzip -c OLD | gzip > NEW gives it a plain header.';
    return invalidSnapshot('was recompressed in a way that OpenBao does not use', hint);
  }
  const text = bytes.toString('latin1', 0, 60).replace(/\s+/g, ' ').trim();
  if (!/^[\x20-\x7e]+$/.test(text)) {
    return invalidSnapshot(`is not gzip data: it begins with the bytes ${bytes.toString('hex', 0, 4)}`);
  }
  const hint = 'The response came from another service, such as a proxy or a login page. Check the address.';
  return invalidSnapshot(`is not gzip data: it begins with "${text}"`, hint);
}

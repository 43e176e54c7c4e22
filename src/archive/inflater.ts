import { createInflateRaw, type InflateRaw } from 'node:zlib';
import { invalidSnapshot } from './invalid-snapshot.ts';

/**
 * Bytes that go to zlib in one call. Each call crosses to another thread and back, so small ones cost most of the time.
 */
const BATCH_BYTES = 2 ** 20;

/**
 * Unpacks raw deflate data with zlib in large batches, and finds where the data ends.
 *
 * Call {@link take} until it is {@link full}, then {@link run}; call {@link run} once more after the last byte.
 */
export class Inflater {
  readonly #zlib: InflateRaw;
  readonly #batch = Buffer.allocUnsafeSlow(BATCH_BYTES);
  readonly #ended: Promise<unknown>;
  #filled = 0;
  #bytesIn = 0;
  #fail: (error: Error) => void = () => undefined;

  /**
   * @param sink gets the unpacked bytes, which are valid only until it returns
   * @param window the last bytes that were unpacked before, if the data begins in the middle
   */
  constructor(sink: (bytes: Buffer) => void, window?: Buffer) {
    this.#zlib = createInflateRaw({ chunkSize: BATCH_BYTES, ...(window?.length && { dictionary: window }) });
    this.#ended = new Promise((resolve) => this.#zlib.once('end', resolve).once('close', resolve));
    this.#zlib.on('error', (error) => {
      this.#fail(invalidSnapshot(`is damaged: its compressed data is invalid (${error.message})`));
    });
    this.#zlib.on('data', (bytes: Buffer<ArrayBuffer>) => {
      try {
        sink(bytes);
        release(bytes);
      } catch (error) {
        this.#fail(error as Error);
        this.close();
      }
    });
  }

  /** No more bytes can be taken before the next {@link run}. */
  get full(): boolean {
    return this.#filled === BATCH_BYTES;
  }

  /** Copies as many of the bytes as there is room for, and returns how many. */
  take(bytes: Buffer): number {
    const taken = bytes.copy(this.#batch, this.#filled);
    this.#filled += taken;
    return taken;
  }

  /** Unpacks what was taken. Returns the bytes after the end of the data, or undefined until that is reached. */
  async run(): Promise<Buffer | undefined> {
    if (this.#filled === 0) return undefined;
    const batch = this.#batch.subarray(0, this.#filled);
    this.#filled = 0;
    this.#bytesIn += batch.length;
    await new Promise<void>((resolve, reject) => {
      this.#fail = reject;
      this.#zlib.write(batch, () => resolve());
    });
    const beyond = this.#bytesIn - this.#zlib.bytesWritten;
    if (beyond === 0) return undefined;
    await this.#ended;
    return batch.subarray(batch.length - beyond);
  }

  /** Frees the memory of zlib. */
  close(): void {
    this.#zlib.destroy();
  }
}

/**
 * Frees the memory of a used output buffer at once. The garbage collector would let about 60 MB of them pile up, and
 * allocating fresh memory each time costs as much time as both hashes.
 */
function release(bytes: Buffer<ArrayBuffer>): void {
  const isUsedUp = bytes.byteOffset + bytes.length === bytes.buffer.byteLength;
  if (isUsedUp) bytes.buffer.transfer(0);
}

import { Failure } from '../../base/failure.ts';
import { field, words } from '../../base/words.ts';

/** One part of an upload. `body` is only valid until the promise of `send` settles: its memory is used again. */
export interface UploadPart {
  /** 1 for the first part. */
  readonly number: number;
  /** Offset of the part's first byte in the object. */
  readonly offset: number;
  readonly body: Buffer;
  /** Whether it ends the object. */
  readonly last: boolean;
}

/** How a {@link PartWriter} cuts and sends. */
export interface PartWriterOptions {
  /** Bytes of every part but the last. */
  readonly partSize: number;
  /** Parts that are sent at the same time. */
  readonly concurrency: number;
  /** The most parts that the store takes in one object. */
  readonly maxParts: number;
  readonly send: (part: UploadPart) => Promise<void>;
}

/**
 * The factor by which an object may exceed its expected size: the rest of a snapshot may compress less than its
 * beginning.
 */
const SIZE_MARGIN = 1.5;
const MEBIBYTE = 2 ** 20;

/**
 * Cuts a stream of bytes into parts and sends several at a time, with `concurrency` + 1 buffers in all.
 *
 * Invariants:
 * - A full buffer is sent only when another byte arrives, so the last part is never empty and is known to be the last.
 * - A buffer is either being filled, being sent, or in `#free`.
 * - The first error of a `send` is kept and thrown by the next call; every promise is handled.
 */
export class PartWriter {
  #options: PartWriterOptions;
  readonly #free: Buffer[] = [];
  readonly #sending = new Set<Promise<void>>();
  #filling: Buffer | undefined;
  #filled = 0;
  #sent = 0;
  #bytes = 0;
  #failed: { readonly error: unknown } | undefined;

  constructor(options: PartWriterOptions) {
    this.#options = options;
  }

  /** Bytes taken so far. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Parts handed to `send` so far. */
  get parts(): number {
    return this.#sent;
  }

  /**
   * Enlarges the parts if an object of about this size would need more than the store takes. Some stores demand equal
   * parts, so this does nothing once one is sent.
   */
  growPartsFor(bytes: number): void {
    const needed = (SIZE_MARGIN * bytes) / this.#options.maxParts;
    if (this.#sent > 0 || needed <= this.#options.partSize) return;
    const partSize = Math.ceil(needed / MEBIBYTE) * MEBIBYTE;
    this.#options = { ...this.#options, partSize };
    this.#filling &&= Buffer.concat([this.#filling], partSize);
  }

  /** Copies `chunk`; waits while all buffers are being sent. */
  async write(chunk: Uint8Array): Promise<void> {
    let taken = 0;
    while (taken < chunk.length) {
      this.#throwIfFailed();
      if (this.#filled === this.#options.partSize) await this.#send({ last: false });
      // Not from the pool of small buffers, and not zeroed: pages that are never written cost no memory.
      this.#filling ??= this.#free.pop() ?? Buffer.allocUnsafeSlow(this.#options.partSize);
      const room = this.#options.partSize - this.#filled;
      const piece = chunk.subarray(taken, taken + room);
      this.#filling.set(piece, this.#filled);
      this.#filled += piece.length;
      this.#bytes += piece.length;
      taken += piece.length;
    }
  }

  /** Sends what is left as the last part and waits for all parts. */
  async finish(): Promise<void> {
    this.#throwIfFailed();
    await this.#send({ last: true });
    await this.settled();
    this.#throwIfFailed();
  }

  /** Resolves when nothing is being sent any more, whether that succeeded or not. */
  async settled(): Promise<void> {
    while (this.#sending.size > 0) await Promise.all(this.#sending);
  }

  /** Waits until another part may be sent, then sends what is filled. */
  async #send({ last }: { readonly last: boolean }): Promise<void> {
    while (this.#sending.size >= this.#options.concurrency) await Promise.race(this.#sending);
    this.#throwIfFailed();
    const buffer = this.#filling ?? Buffer.alloc(0);
    const { partSize, maxParts, send } = this.#options;
    this.#sent += 1;
    if (this.#sent > maxParts) {
      throw new Failure(
        'config',
        words`${field('target.partSize')}: the snapshot needs more than ${maxParts} parts of ${partSize} bytes`,
        {
          hint: words`Set a larger ${field('target.partSize')}.`,
        },
      );
    }
    const body = buffer.subarray(0, this.#filled);
    const part = { number: this.#sent, offset: this.#bytes - this.#filled, body, last };
    this.#filling = undefined;
    this.#filled = 0;
    const sending = send(part)
      .catch((error: unknown) => {
        this.#failed ??= { error };
      })
      .finally(() => {
        this.#sending.delete(sending);
        if (buffer.length > 0) this.#free.push(buffer);
      });
    this.#sending.add(sending);
  }

  #throwIfFailed(): void {
    if (this.#failed) throw this.#failed.error;
  }
}

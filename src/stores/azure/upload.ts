import { randomBytes } from 'node:crypto';
import type { BlockBlobClient } from '@azure/storage-blob';
import { StorageCRC64Calculator } from '@azure/storage-common';
import { Failure } from '../../base/failure.ts';
import { sliced } from '../common/connection.ts';
import type { UploadPart } from '../common/parts.ts';
import type { RequestPurpose, Requests } from '../common/requests.ts';
import type { UploadSteps } from '../common/upload.ts';
import { isBlobExisting, lacksPermission } from './failure.ts';

/** What every new blob is sent with. */
export interface BlobMarks {
  readonly tags?: Record<string, string>;
  readonly encryptionScope?: string;
}

/** What an {@link AzureUpload} needs. */
export interface AzureUploadOptions {
  readonly requests: Requests;
  readonly blob: BlockBlobClient;
  readonly marks: BlobMarks;
  /** Access tier; the account's default if undefined. */
  readonly tier: string | undefined;
}

/**
 * Writes an object as blocks, which become visible when their list is committed.
 *
 * The names of blocks are unique to an upload (they contain a random number), so a committed list shows whose object it
 * is: only an object that this upload made is ever deleted.
 */
export class AzureUpload implements UploadSteps<string | undefined> {
  readonly #options: AzureUploadOptions;
  readonly #blob: BlockBlobClient;
  readonly #prefix = randomBytes(8).toString('hex');
  /** Size of each block by its name, in their order. */
  readonly #blocks = new Map<string, number>();
  /** Whether the list was sent, so that the object may exist whatever the response was. */
  #committing = false;
  #etag: string | undefined;

  constructor(options: AzureUploadOptions) {
    this.#options = options;
    this.#blob = options.blob;
  }

  async send({ number, body }: UploadPart, signal: AbortSignal): Promise<void> {
    // Azure refuses an empty block; an empty object is an empty list.
    if (body.length === 0) return;
    const name = Buffer.from(`${this.#prefix}-${String(number).padStart(5, '0')}`).toString('base64');
    this.#blocks.set(name, body.length);
    const { encryptionScope } = this.#options.marks;
    const options = {
      abortSignal: signal,
      transactionalContentCrc64: await crc64(body),
      ...(encryptionScope !== undefined && { encryptionScope }),
    };
    await this.#run(signal, () => this.#blob.stageBlock(name, () => sliced(body), body.length, options));
  }

  /** Commits the list of blocks, which gives the object its ETag. */
  async complete(_bytes: number, signal: AbortSignal): Promise<string | undefined> {
    const { marks, tier } = this.#options;
    const conditions = { ifNoneMatch: '*' };
    const options = { abortSignal: signal, conditions, ...marks, ...(tier !== undefined && { tier }) };
    this.#committing = true;
    this.#etag = await this.#run(signal, async (attempt) => {
      try {
        return (await this.#blob.commitBlockList([...this.#blocks.keys()], options)).etag;
      } catch (error) {
        // The object may be ours, if the response to an earlier attempt was lost.
        const made = attempt > 1 && isBlobExisting(error) ? await this.#findMade(signal) : undefined;
        if (made === undefined) throw error;
        return made;
      }
    });
    return this.#etag;
  }

  /**
   * Compares names and sizes of the committed blocks with those that were sent, unless the credentials may not read.
   */
  async verify(_etag: string | undefined, _bytes: number, signal: AbortSignal): Promise<string> {
    const means = 'crc64 of each block, checked by the store';
    let stored;
    try {
      stored = await this.#run(signal, () => this.#blob.getBlockList('committed', { abortSignal: signal }));
    } catch (error) {
      if (lacksPermission(error)) return `${means}; its list of blocks may not be read`;
      throw error;
    }
    const sent = [...this.#blocks].map(([name, size]) => `${name} ${size}`).join();
    const committed = (stored.committedBlocks ?? []).map(({ name, size }) => `${name} ${size}`).join();
    if (committed === sent) return `${means}, and its list of blocks compared`;
    const uri = this.#options.requests.uriOf(this.#blob.name);
    throw new Failure('store-unproven', `${uri}: the stored blocks differ from those that were sent`);
  }

  /** Removes the object if this upload has made it. Azure deletes uncommitted blocks after a week. */
  async remove(signal: AbortSignal): Promise<void> {
    if (!this.#committing) return;
    const ifMatch = this.#etag ?? (await this.#findMade(signal));
    if (ifMatch === undefined) return;
    await this.#run(signal, () => this.#blob.deleteIfExists({ abortSignal: signal, conditions: { ifMatch } }));
  }

  /** The ETag of the object, if there is one and it consists of our blocks. */
  async #findMade(signal: AbortSignal): Promise<string | undefined> {
    const [first] = this.#blocks.keys();
    const purpose = { signal, key: this.#blob.name };
    const list = await this.#options.requests.runUnlessMissing(purpose, () =>
      this.#blob.getBlockList('committed', { abortSignal: signal }),
    );
    if (first === undefined || list?.committedBlocks?.[0]?.name !== first) return undefined;
    // The client declares `etag` for this result, but does not set it.
    return list._response.headers.get('etag');
  }

  #run<T>(signal: AbortSignal, send: (attempt: number) => Promise<T>): Promise<T> {
    const purpose: RequestPurpose = { signal, key: this.#blob.name };
    return this.#options.requests.run(purpose, send);
  }
}

/** Bytes copied into the calculator's own memory at a time, so that it stays small. */
const SLICE = 256 * 1024;

/**
 * The checksum that Azure compares a block with. Of the two that it accepts this one costs half: 0.7 CPU seconds for
 * each GB, MD5 1.4.
 */
export async function crc64(bytes: Buffer): Promise<Uint8Array> {
  await StorageCRC64Calculator.init();
  const calculator = new StorageCRC64Calculator();
  for (let start = 0; start < bytes.length; start += SLICE) {
    const slice = bytes.subarray(start, start + SLICE);
    calculator.append(slice, slice.length);
  }
  return calculator.final(new Uint8Array(0), 0);
}

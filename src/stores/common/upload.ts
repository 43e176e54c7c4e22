import { asFailure, Failure } from '../../base/failure.ts';
import { formatDuration } from '../../base/units.ts';
import { words } from '../../base/words.ts';
import type { StoredObject, Upload } from '../store.ts';
import { PartWriter, type UploadPart } from './parts.ts';

/**
 * What a provider does for one upload. `Made` is what it knows of the object that it has made.
 *
 * The signals are aborted when the upload is.
 */
export interface UploadSteps<Made> {
  /** Fails if the store is known to have no room for so many bytes. */
  requireRoom?(bytes: number, signal: AbortSignal): Promise<void>;
  /** Sends a part. Called in the order of the parts; several may be on their way. */
  send(part: UploadPart, signal: AbortSignal): Promise<void>;
  /** Makes the object visible, unless there is one with this key (`object-exists`). Called once all parts are sent. */
  complete(bytes: number, signal: AbortSignal): Promise<Made>;
  /** Verifies the stored bytes and returns how; fails with `store-unproven` if they differ from those sent. */
  verify(made: Made, bytes: number, signal: AbortSignal): Promise<string>;
  /**
   * Removes what the store has of the upload: parts, and the object if this upload has made it, whatever the response
   * was.
   */
  remove(signal: AbortSignal): Promise<void>;
}

/** How a {@link PartUpload} sends. */
export interface PartUploadOptions {
  readonly key: string;
  /** Bytes of every part but the last. */
  readonly partSize: number;
  /** Parts on their way at the same time. */
  readonly concurrency: number;
  /** The most parts that the store takes in one object. */
  readonly maxParts: number;
  /** Milliseconds that {@link PartUpload.abort} may take. */
  readonly timeout: number;
  readonly signal: AbortSignal;
}

/** An upload in parts, whatever the provider: the same end for all of them. */
export class PartUpload<Made> implements Upload {
  readonly #steps: UploadSteps<Made>;
  readonly #options: PartUploadOptions;
  readonly #aborted = new AbortController();
  readonly #signal: AbortSignal;
  readonly #writer: PartWriter;
  #ended = false;

  constructor(steps: UploadSteps<Made>, options: PartUploadOptions) {
    this.#steps = steps;
    this.#options = options;
    this.#signal = AbortSignal.any([options.signal, this.#aborted.signal]);
    this.#writer = new PartWriter({ ...options, send: (part) => steps.send(part, this.#signal) });
  }

  async write(chunk: Uint8Array): Promise<void> {
    this.#signal.throwIfAborted();
    await this.#writer.write(chunk);
  }

  async expect({ least, likely }: { readonly least: number; readonly likely: number }): Promise<void> {
    this.#writer.growPartsFor(likely);
    await this.#steps.requireRoom?.(least, this.#signal);
  }

  async commit(): Promise<StoredObject> {
    await this.#writer.finish();
    const { bytes, parts } = this.#writer;
    const made = await this.#steps.complete(bytes, this.#signal);
    try {
      const provenBy = await this.#steps.verify(made, bytes, this.#signal);
      this.#ended = true;
      return { key: this.#options.key, bytes, parts, provenBy };
    } catch (error) {
      const left = await this.abort();
      if (left === undefined || !(error instanceof Failure)) throw error;
      const hint = words`Delete the object: it could not be removed (${left.words}).`;
      throw error.with({ hint, cause: error });
    }
  }

  async abort(): Promise<Failure | undefined> {
    if (this.#ended) return undefined;
    this.#ended = true;
    this.#aborted.abort(new Error('the upload was aborted'));
    // A part that arrives after the end of its upload would stay in the store.
    await this.#writer.settled();
    const { key, timeout } = this.#options;
    const signal = AbortSignal.timeout(timeout);
    try {
      await this.#steps.remove(signal);
      return undefined;
    } catch (error) {
      if (!signal.aborted) return asFailure(error, 'store-unreachable');
      return new Failure('store-unreachable', `${key}: not removed within ${formatDuration(timeout)}`);
    }
  }
}

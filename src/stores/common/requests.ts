import type { LendingChunks } from '../../base/borrow.ts';
import { Failure } from '../../base/failure.ts';
import { retry, sleep, untilAborted } from '../../base/time.ts';
import { batchesOf } from './batches.ts';
import { type Dialect, isRetryable, storeFailure } from './failure.ts';
import type { StoreTransport } from './transport.ts';

/** How often a request is tried. With the default delay, that takes about 15 s. */
const ATTEMPTS = 6;

/** What a request is for. */
export interface RequestPurpose {
  readonly signal: AbortSignal;
  /** The object; without one, the request is about the bucket. */
  readonly key?: string | undefined;
  /** The permission that the request needs, by the store's name. */
  readonly permission?: string;
}

/** What {@link Requests} need to know of a bucket. */
export interface Bucket {
  /** `s3://bucket`. */
  readonly uri: string;
  /** Where the store is, for messages: `s3://bucket at https://…`. */
  readonly location: string;
  readonly dialect: Dialect;
  readonly transport: StoreTransport;
}

/** An object that is being read, for {@link Requests.resume}. */
export interface ResumableRead extends RequestPurpose {
  /** Bytes of the whole object. */
  readonly bytes: number;
  /** Requests the object from this offset to its end. */
  readonly openAt: (offset: number) => Promise<AsyncIterable<Buffer>>;
}

/**
 * The requests to one bucket, whatever the provider. They are retried while the error is retryable. In the end
 * they reject with a `Failure` that describes the problem, or with the reason of their signal once that is aborted.
 */
export class Requests {
  readonly location: string;
  readonly #uri: string;
  readonly #dialect: Dialect;
  readonly #transport: StoreTransport;
  readonly #closed = new AbortController();

  constructor({ uri, location, dialect, transport }: Bucket) {
    this.location = location;
    this.#uri = uri;
    this.#dialect = dialect;
    this.#transport = transport;
  }

  /** The URI of an object, or of the bucket. */
  uriOf(key?: string): string {
    return key === undefined ? this.#uri : `${this.#uri}/${key}`;
  }

  /** The response to a request. `send` sends it once, and gets the number of the attempt, from 1. */
  async run<T>(purpose: RequestPurpose, send: (attempt: number) => Promise<T>): Promise<T> {
    const signal = AbortSignal.any([purpose.signal, this.#closed.signal]);
    try {
      // The SDKs follow the signal only once they have credentials, and fetching those may take long.
      const attempt = (number: number): Promise<T> => untilAborted(() => send(number), signal);
      const worthwhile = (error: unknown): boolean => isRetryable(error, this.#dialect);
      return await retry(attempt, {
        attempts: ATTEMPTS,
        firstDelay: this.#transport.retryDelay,
        shouldRetry: worthwhile,
        signal,
      });
    } catch (error) {
      signal.throwIfAborted();
      throw this.#explain(error, purpose);
    }
  }

  /** {@link run}, but undefined if there is no such object. */
  async runUnlessMissing<T>(purpose: RequestPurpose, send: (attempt: number) => Promise<T>): Promise<T | undefined> {
    try {
      return await this.run(purpose, send);
    } catch (error) {
      if (error instanceof Failure && error.code === 'object-missing') return undefined;
      throw error;
    }
  }

  /**
   * The chunks of an object from its first to its last byte. Where a connection breaks or ends early, the rest is
   * requested again; every chunk that arrives resets the count of retries.
   */
  resume(
    first: AsyncIterable<Buffer>,
    reading: ResumableRead,
  ): AsyncGenerator<Buffer, void, undefined> & LendingChunks {
    const openAt: ResumableRead['openAt'] = async (offset) => batchesOf(await reading.openAt(offset));
    const lend = (): AsyncIterable<Buffer> => this.#readToEnd(batchesOf(first), { ...reading, openAt });
    return Object.assign(this.#readToEnd(first, reading), { lend });
  }

  async *#readToEnd(first: AsyncIterable<Buffer>, reading: ResumableRead): AsyncGenerator<Buffer, void, undefined> {
    const { bytes, openAt } = reading;
    const signal = AbortSignal.any([reading.signal, this.#closed.signal]);
    let offset = 0;
    let body: AsyncIterable<Buffer> | undefined = first;
    for (let fruitless = 0; ; fruitless += 1) {
      let broken: unknown = new Error(`the response ended after ${offset} of ${bytes} bytes`);
      try {
        body ??= await openAt(offset);
        for await (const chunk of body) {
          offset += chunk.length;
          fruitless = 0;
          yield chunk;
        }
        if (offset === bytes) return;
      } catch (error) {
        signal.throwIfAborted();
        if (!isRetryable(error, this.#dialect)) throw this.#explain(error, reading);
        broken = error;
      }
      // Also true if the store has named no size, so that no length is the right one.
      const isBeyondEnd = !(offset <= bytes);
      if (isBeyondEnd || fruitless + 1 >= ATTEMPTS) throw this.#explain(broken, reading);
      body = undefined;
      await sleep(this.#transport.retryDelay * 2 ** fruitless, signal);
    }
  }

  /** Closes all connections, and ends the requests that are still being tried: they would open new ones. */
  close(): void {
    this.#closed.abort(new Failure('store-failed', `${this.location}: the connection was closed before the response`));
    this.#transport.close();
  }

  #explain(error: unknown, { key, permission }: RequestPurpose): Failure {
    return storeFailure(error, this.#dialect, {
      location: this.location,
      subject: this.uriOf(key),
      permission,
      proxies: this.#transport.proxies,
    });
  }
}

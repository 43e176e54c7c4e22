import { Failure } from '../../base/failure.ts';
import type { KeyFilter, ObjectBody, ObjectInfo, ObjectStore, StaleUploads, Upload } from '../store.ts';

/** Objects in memory, for tests of what is done with a store. The stores themselves are tested with real servers. */
export class MemoryStore implements ObjectStore {
  readonly provider = 'file';
  readonly location = 'memory';
  readonly parallel = { parts: 1 };
  /** The start times of unfinished uploads, by their keys. */
  readonly uploads = new Map<string, Date>();
  readonly #objects = new Map<string, { readonly body: Buffer; readonly modified: Date }>();

  /** Puts an object there as if the store had taken it at that time. */
  set(key: string, body: Buffer, modified = new Date()): void {
    this.#objects.set(key, { body, modified });
  }

  begin(): Promise<Upload> {
    throw new Error('no test needs uploads to a store in memory');
  }

  async putNew(key: string, body: Buffer): Promise<void> {
    if (await this.head(key)) throw new Failure('object-exists', `${key}: is there already`);
    this.set(key, body);
  }

  head(key: string): Promise<ObjectInfo | undefined> {
    const found = this.#objects.get(key);
    return Promise.resolve(found && { key, bytes: found.body.length, modified: found.modified });
  }

  read(key: string): Promise<ObjectBody> {
    const found = this.#objects.get(key);
    if (!found) return Promise.reject(new Failure('object-missing', `${key}: is not there`));
    return Promise.resolve({ bytes: found.body.length, chunks: ReadableStream.from([found.body]) });
  }

  async *list(prefix: string): AsyncGenerator<ObjectInfo> {
    for (const key of [...this.#objects.keys()].filter((each) => each.startsWith(prefix)).sort()) {
      const found = await this.head(key);
      if (found) yield found;
    }
  }

  delete(key: string): Promise<void> {
    this.#objects.delete(key);
    return Promise.resolve();
  }

  abortStaleUploads(
    prefix: string,
    before: Date,
    _signal: AbortSignal,
    only: KeyFilter,
  ): Promise<StaleUploads> {
    const old = [...this.uploads].filter(
      ([key, begun]) => key.startsWith(prefix) && only(key) && begun < before,
    );
    const keys = old.map(([key]) => key);
    return Promise.resolve({
      ended: keys.filter((key) => !this.#objects.has(key)),
      finished: keys.filter((key) => this.#objects.has(key)),
    });
  }

  close(): void {
    return;
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close();
    return Promise.resolve();
  }
}

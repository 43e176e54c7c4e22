import type { KeyFilter, ObjectBody, ObjectInfo, ObjectStore, StaleUploads } from '../../stores/store.ts';
import { MemoryStore } from '../../stores/testing/memory-store.ts';

/** A store in memory that records the requests which a real one would get. A listing counts as one. */
export class CountingStore extends MemoryStore implements ObjectStore {
  /** Method and key of each. */
  readonly requests: string[] = [];
  /** Whether the base class is calling its own methods. */
  #isNested = false;

  #record<T>(method: string, key: string, call: () => T): T {
    if (this.#isNested) return call();
    this.requests.push(`${method} ${key}`);
    return this.#unrecorded(call);
  }

  #unrecorded<T>(call: () => T): T {
    this.#isNested = true;
    try {
      return call();
    } finally {
      this.#isNested = false;
    }
  }

  override putNew(key: string, body: Buffer): Promise<void> {
    return this.#record('put', key, () => super.putNew(key, body));
  }

  override head(key: string): Promise<ObjectInfo | undefined> {
    return this.#record('head', key, () => super.head(key));
  }

  override read(key: string): Promise<ObjectBody> {
    return this.#record('read', key, () => super.read(key));
  }

  override async *list(prefix: string): AsyncGenerator<ObjectInfo> {
    const objects = this.#record('list', prefix, () => super.list(prefix));
    for (;;) {
      const next = await this.#unrecorded(() => objects.next());
      if (next.done === true) return;
      yield next.value;
    }
  }

  override delete(key: string): Promise<void> {
    return this.#record('delete', key, () => super.delete(key));
  }

  override abortStaleUploads(
    prefix: string,
    before: Date,
    signal: AbortSignal,
    only: KeyFilter,
  ): Promise<StaleUploads> {
    return this.#record('uploads', prefix, () => super.abortStaleUploads(prefix, before, signal, only));
  }
}

import type { Histories, ObjectBody, ObjectVersion, Versions } from '../store.ts';

/** Versions in memory, for tests of what is done with them. Those of S3 are tested with MinIO. */
export class MemoryVersions implements Versions {
  readonly isSeen = true;
  readonly histories = new Map<string, ObjectVersion[]>();

  /** Adds the next version of a key at a time in seconds; without content, a delete marker. */
  add(key: string, seconds: number, content?: string): this {
    const history = this.histories.get(key) ?? [];
    const version = { key, id: String(history.length), bytes: 1, modified: new Date(seconds * 1_000) };
    this.histories.set(key, [...history, content === undefined ? version : { ...version, etag: content }]);
    return this;
  }

  isEnabled(): Promise<boolean> {
    return Promise.resolve(true);
  }

  list(prefix: string): Promise<Histories> {
    return Promise.resolve(new Map([...this.histories].filter(([key]) => key.startsWith(prefix))));
  }

  read({ etag = '' }: ObjectVersion): Promise<ObjectBody> {
    return Promise.resolve({ bytes: etag.length, chunks: ReadableStream.from([Buffer.from(etag)]) });
  }
}

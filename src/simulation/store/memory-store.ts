import type { Protection } from '../../api/protection.ts';
import { Failure } from '../../base/failure.ts';
import type {
  KeyFilter,
  ObjectBody,
  ObjectInfo,
  ObjectStore,
  StaleUploads,
  Upload,
  Versions,
} from '../../stores/store.ts';
import type { Bucket } from './bucket.ts';

/** What credentials may do. */
export type Right = 'list' | 'read' | 'write' | 'delete';

/** How a client reaches a bucket. */
export interface StoreClient {
  /** For messages. */
  readonly location?: string;
  /** The default is all. */
  readonly rights?: readonly Right[];
  /** Carries a request to the bucket. The default takes no time. */
  readonly send?: <T>(handle: () => T) => Promise<T>;
  /** Called when a write has taken effect. */
  readonly wrote?: () => void;
}

const PERMISSIONS: Readonly<Record<Right, string>> = {
  list: 's3:ListBucket',
  read: 's3:GetObject',
  write: 's3:PutObject',
  delete: 's3:DeleteObject',
};

/** The client of a {@link Bucket}. It passes the same contract tests as the clients of real stores. */
export class MemoryStore implements ObjectStore {
  readonly provider = 's3';
  readonly location: string;
  readonly parallel = { parts: 1 };
  readonly versions: Versions;
  readonly bucket: Bucket;
  /** Method and key of each request. A listing counts as one. */
  readonly requests: string[] = [];
  readonly #client: StoreClient;

  constructor(bucket: Bucket, client: StoreClient = {}) {
    this.bucket = bucket;
    this.#client = client;
    this.location = client.location ?? 'memory';
    this.versions = {
      isSeen: bucket.isVersioned,
      isEnabled: (signal) => this.#request(['versioning', '', 'list'], signal, () => bucket.isVersioned),
      list: (prefix, signal) =>
        this.#request(['versions', prefix, 'list'], signal, () => bucket.histories(prefix)),
      read: ({ key, id }, signal) =>
        this.#request(['read', key, 'read'], signal, () => {
          const history = bucket.histories(key).get(key);
          return this.#bodyOf(key, history?.find((version) => version.id === id)?.body);
        }),
    };
  }

  async begin(key: string, signal: AbortSignal): Promise<Upload> {
    const { bucket } = this;
    await this.#write(['begin', key, 'write'], signal, () => bucket.uploads.set(key, bucket.now()));
    const chunks: Buffer[] = [];
    return {
      write: (chunk) =>
        Promise.try(() => {
          signal.throwIfAborted();
          chunks.push(Buffer.from(chunk));
        }),
      commit: async () => {
        const body = Buffer.concat(chunks);
        await this.#write(['put', key, 'write'], signal, () => {
          if (!bucket.uploads.delete(key))
            throw new Failure('store-failed', `${key}: the upload was aborted`);
          this.#putNew(key, body);
        });
        return { key, bytes: body.length, parts: 1, provenBy: 'memory' };
      },
      abort: () =>
        this.#write(['abort', key, 'write'], undefined, () => bucket.uploads.delete(key)).then(
          () => undefined,
          (error: unknown) => error as Failure,
        ),
    };
  }

  putNew(key: string, body: Buffer, signal?: AbortSignal): Promise<void> {
    return this.#write(['put', key, 'write'], signal, () => this.#putNew(key, Buffer.from(body)));
  }

  head(key: string, signal?: AbortSignal): Promise<ObjectInfo | undefined> {
    return this.#request(['head', key, 'read'], signal, () => {
      const found = this.bucket.get(key);
      return found && { key, bytes: found.bytes, modified: found.modified };
    });
  }

  read(key: string, signal?: AbortSignal): Promise<ObjectBody> {
    return this.#request(['read', key, 'read'], signal, () => this.#bodyOf(key, this.bucket.get(key)?.body));
  }

  async *list(prefix: string, signal?: AbortSignal): AsyncGenerator<ObjectInfo> {
    yield* await this.#request(['list', prefix, 'list'], signal, () => this.bucket.listing(prefix));
  }

  delete(key: string, signal?: AbortSignal): Promise<void> {
    return this.#write(['delete', key, 'delete'], signal, () => this.bucket.delete(key));
  }

  abortStaleUploads(
    prefix: string,
    before: Date,
    signal: AbortSignal,
    only: KeyFilter,
  ): Promise<StaleUploads> {
    const { bucket } = this;
    return this.#request(['uploads', prefix, 'list'], signal, () => {
      const stale = [...bucket.uploads]
        .filter(([key, begun]) => key.startsWith(prefix) && only(key) && begun < before)
        .map(([key]) => key);
      const ended = stale.filter((key) => bucket.get(key) === undefined);
      for (const key of ended) bucket.uploads.delete(key);
      return { ended, finished: stale.filter((key) => !ended.includes(key)) };
    });
  }

  protection(signal: AbortSignal): Promise<Protection> {
    return this.#request(['protection', '', undefined], signal, (): Protection => {
      const { options, isVersioned } = this.bucket;
      if (options.lockDays !== undefined) return { kind: 'lock', days: options.lockDays, removable: false };
      return { kind: isVersioned ? 'versions' : 'nothing' };
    });
  }

  close(): void {
    // There is no connection.
  }

  [Symbol.asyncDispose](): Promise<void> {
    return Promise.resolve();
  }

  #putNew(key: string, body: Buffer): void {
    if (this.bucket.isFull) throw new Failure('store-failed', `${key}: the store is full`);
    if (this.bucket.get(key)) throw new Failure('object-exists', `${key}: exists already`);
    this.bucket.put(key, body);
  }

  #bodyOf(key: string, body: Buffer | undefined): ObjectBody {
    if (body === undefined) throw new Failure('object-missing', `${key}: there is no such object`);
    // A copy, since readers may change the bytes.
    return { bytes: body.length, chunks: asChunks(Buffer.from(body)) };
  }

  #write(request: Request, signal: AbortSignal | undefined, change: () => unknown): Promise<void> {
    return this.#request(request, signal, () => {
      change();
      this.#client.wrote?.();
    });
  }

  #request<T>([method, key, right]: Request, signal: AbortSignal | undefined, handle: () => T): Promise<T> {
    const { send = (work: () => T) => Promise.try(work), rights } = this.#client;
    return send(() => {
      signal?.throwIfAborted();
      this.requests.push(`${method} ${key}`);
      if (this.bucket.isDown) throw new Failure('store-unreachable', `${this.location}: connection refused`);
      if (right !== undefined && rights?.includes(right) === false)
        throw new Failure('store-forbidden', `${key}: access denied (${PERMISSIONS[right]})`);
      return handle();
    });
  }
}

type Request = readonly [method: string, key: string, needs: Right | undefined];

async function* asChunks(body: Buffer): AsyncGenerator<Buffer> {
  if (body.length > 0) yield await Promise.resolve(body);
}

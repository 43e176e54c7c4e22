import type { Protection } from '../../src/api/protection.ts';
import { Failure } from '../../src/base/failure.ts';
import { StoreFull } from '../../src/stores/failures.ts';
import type {
  Histories,
  KeyFilter,
  ObjectBody,
  ObjectInfo,
  ObjectStore,
  ObjectVersion,
  StaleUploads,
  Upload,
  Versions,
} from '../../src/stores/store.ts';
import type { BegunUpload, Bucket, Version } from './bucket.ts';

/**
 * What credentials may do. `list` includes versions, uploads and the bucket's settings, and `write` aborting an upload.
 */
export type Right = 'list' | 'read' | 'write' | 'delete';

/** How a client reaches a bucket. */
export interface StoreClient {
  /** Where the store is, for messages. */
  readonly location?: string;
  /** What the credentials may do. The default is all. */
  readonly rights?: readonly Right[];
  /** Bytes of each part of an upload. The default is that of a target, 10 MiB. */
  readonly partSize?: number;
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
  #hasSeenVersions: boolean | undefined;

  constructor(bucket: Bucket, client: StoreClient = {}) {
    this.bucket = bucket;
    this.#client = client;
    this.location = client.location ?? 'memory';
    const isSeen = (): boolean | undefined => this.#hasSeenVersions;
    this.versions = {
      get isSeen() {
        return isSeen();
      },
      isEnabled: (signal) => this.#request(['versioning', '', 'list'], signal, () => bucket.isVersioned),
      list: (prefix, signal) => this.#request(['versions', prefix, 'list'], signal, () => this.#histories(prefix)),
      read: (version, signal) =>
        this.#request(['read', version.key, 'read'], signal, () => this.#readVersion(version, signal)),
    };
  }

  async begin(key: string, signal: AbortSignal): Promise<Upload> {
    const upload = await this.#write(['begin', key], signal, () => {
      this.#refuseExisting(key);
      this.#need('write', key);
      return this.bucket.beginUpload(key);
    });
    return this.#continue(upload, signal);
  }

  putNew(key: string, body: Buffer, signal?: AbortSignal): Promise<void> {
    return this.#write(['put', key], signal, () => {
      this.#refuseExisting(key);
      this.#need('write', key);
      this.#needRoom(key);
      if (this.bucket.get(key)) throw exists(key);
      this.bucket.put(key, Buffer.from(body));
      this.#hasSeenVersions = this.bucket.isVersioned;
    });
  }

  head(key: string, signal?: AbortSignal): Promise<ObjectInfo | undefined> {
    return this.#reach(['head', key], signal, () => this.#find(key));
  }

  read(key: string, signal?: AbortSignal): Promise<ObjectBody> {
    return this.#request(['read', key], signal, () => {
      const found = this.bucket.get(key);
      // Where GET is denied, the S3 client looks for the key in a listing.
      if (this.#isDenied(key) && (found || !this.#may('list'))) throw denied('read', key);
      if (!found) throw new Failure('object-missing', `${key}: there is no such object`);
      this.#hasSeenVersions = this.bucket.isVersioned;
      return bodyOf(found.body, signal);
    });
  }

  async *list(prefix: string, signal?: AbortSignal): AsyncGenerator<ObjectInfo> {
    yield* await this.#request(['list', prefix, 'list'], signal, () => this.bucket.listing(prefix));
  }

  delete(key: string, signal?: AbortSignal): Promise<void> {
    return this.#write(['delete', key, 'delete'], signal, () => this.bucket.delete(key));
  }

  abortStaleUploads(prefix: string, before: Date, signal: AbortSignal, only: KeyFilter): Promise<StaleUploads> {
    const { bucket } = this;
    return this.#request(['uploads', prefix, 'list'], signal, () => {
      const keys = [...bucket.uploads.keys()].filter((key) => key.startsWith(prefix) && only(key));
      const stale = keys.flatMap((key) => bucket.uploadsOf(key)).filter(({ begun }) => begun < before);
      const ended: string[] = [];
      const finished: string[] = [];
      for (const upload of stale) {
        if (this.#find(upload.key)) finished.push(upload.key);
        else {
          this.#need('write', upload.key);
          bucket.endUpload(upload);
          ended.push(upload.key);
        }
      }
      if (ended.length > 0) this.#client.wrote?.();
      return { ended, finished };
    });
  }

  protection(signal: AbortSignal): Promise<Protection> {
    return this.#request(['protection', ''], signal, (): Protection => {
      const { options, isVersioned } = this.bucket;
      if (!this.#may('list'))
        return { kind: 'unknown', needs: 's3:GetBucketObjectLockConfiguration and s3:GetBucketVersioning' };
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

  #continue(upload: BegunUpload, signal: AbortSignal): Upload {
    const { key } = upload;
    const { partSize = 10 * 2 ** 20 } = this.#client;
    const chunks: Buffer[] = [];
    let bytes = 0;
    let parts = 1;
    let isCompleting = false;
    let hasEnded = false;
    const acceptPart = (): void => {
      if (!this.bucket.uploadsOf(key).includes(upload))
        throw new Failure('store-failed', `${key}: the store no longer knows the upload`);
      this.#needRoom(key);
    };
    return {
      write: async (chunk) => {
        signal.throwIfAborted();
        bytes += chunk.length;
        chunks.push(Buffer.from(chunk));
        for (; bytes > parts * partSize; parts += 1) await this.#request(['part', key, 'write'], signal, acceptPart);
      },
      commit: () =>
        this.#write(['put', key, 'write'], signal, () => {
          acceptPart();
          this.#refuseExisting(key);
          isCompleting = true;
          if (this.bucket.get(key)) throw exists(key);
          this.bucket.endUpload(upload);
          this.bucket.putParts(key, Buffer.concat(chunks), parts);
          hasEnded = true;
          return { key, bytes, parts, provenBy: 'memory' };
        }),
      abort: async () => {
        if (hasEnded) return undefined;
        hasEnded = true;
        const remove = (): void => {
          // The S3 client first has to learn whether its completion has made the object.
          if (isCompleting) this.#need('read', key);
          this.bucket.endUpload(upload);
        };
        return this.#write(['abort', key, 'write'], undefined, remove).then(
          () => undefined,
          (error: unknown) => error as Failure,
        );
      },
    };
  }

  #histories(prefix: string): Histories {
    const histories = [...this.bucket.histories(prefix)];
    if (histories.length > 0) this.#hasSeenVersions = this.bucket.isVersioned;
    return new Map(histories.map(([key, versions]) => [key, versions.map(withoutBody)]));
  }

  #readVersion({ key, id }: ObjectVersion, signal: AbortSignal): ObjectBody {
    const history = this.bucket.histories(key).get(key);
    const body = history?.find((version) => version.id === id)?.body;
    if (body === undefined) throw new Failure('store-failed', `${key}: version ${id} is no object`);
    return bodyOf(body, signal);
  }

  /** Finds an object as the S3 client does: where HEAD is denied, it looks for the key in a listing. */
  #find(key: string): ObjectInfo | undefined {
    if (this.#isDenied(key)) {
      this.#needBucket();
      this.#need('list', key);
      return this.bucket.listing(key).find((object) => object.key === key);
    }
    const found = this.bucket.get(key);
    // The time in an HTTP header has whole seconds.
    return found && { key, bytes: found.bytes, modified: new Date(new Date(found.modified).setMilliseconds(0)) };
  }

  /** Refuses a key that exists, if the client may read. The S3 client asks for the key before it writes. */
  #refuseExisting(key: string): void {
    if (this.#may('read') && this.bucket.get(key)) throw exists(key);
  }

  /** Whether the store denies a GET or HEAD of a key. */
  #isDenied(key: string): boolean {
    const { bucket } = this;
    return !this.#may('read') || !(this.#may('list') || bucket.showsMissingKeys || bucket.get(key));
  }

  #may(right: Right): boolean {
    return this.#client.rights?.includes(right) ?? true;
  }

  #need(right: Right, key: string): void {
    if (!this.#may(right)) throw denied(right, key);
  }

  #needRoom(key: string): void {
    if (this.bucket.isFull) throw new StoreFull('store-failed', `${key}: the store is full`);
  }

  #needBucket(): void {
    if (this.bucket.isMissing) throw new Failure('bucket-missing', `${this.location}: there is no such bucket`);
  }

  #write<T>(request: Request, signal: AbortSignal | undefined, change: () => T): Promise<T> {
    return this.#request(request, signal, () => {
      const result = change();
      this.#client.wrote?.();
      return result;
    });
  }

  #request<T>(request: Request, signal: AbortSignal | undefined, handle: () => T): Promise<T> {
    const [, key, right] = request;
    return this.#reach(request, signal, () => {
      this.#needBucket();
      if (right !== undefined) this.#need(right, key);
      return handle();
    });
  }

  /** A request that does not notice a missing bucket: the response to HEAD has no body that could name it. */
  #reach<T>([method, key]: Request, signal: AbortSignal | undefined, handle: () => T): Promise<T> {
    const { send = (work: () => T) => Promise.try(work) } = this.#client;
    return send(() => {
      signal?.throwIfAborted();
      this.requests.push(`${method} ${key}`);
      if (this.bucket.isDown) throw new Failure('store-unreachable', `${this.location}: connection refused`);
      return handle();
    });
  }
}

type Request = readonly [method: string, key: string, needs?: Right];

function denied(right: Right, key: string): Failure {
  return new Failure('store-forbidden', `${key}: access denied (${PERMISSIONS[right]})`);
}

function exists(key: string): Failure {
  return new Failure('object-exists', `${key}: exists already`);
}

function withoutBody({ key, id, bytes, modified, etag }: Version): ObjectVersion {
  return { key, id, bytes, modified, ...(etag !== undefined && { etag }) };
}

function bodyOf(body: Buffer, signal: AbortSignal | undefined): ObjectBody {
  // A copy, since readers may change the bytes.
  return { bytes: body.length, chunks: asChunks(Buffer.from(body), signal) };
}

async function* asChunks(body: Buffer, signal: AbortSignal | undefined): AsyncGenerator<Buffer> {
  signal?.throwIfAborted();
  if (body.length > 0) yield await Promise.resolve(body);
}

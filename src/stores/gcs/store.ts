import type { IncomingMessage } from 'node:http';
import type { GetFilesOptions } from '@google-cloud/storage';
import type { Protection } from '../../api/protection.ts';
import type { Target } from '../../api/target.ts';
import { crc32c } from '../../base/crc32c.ts';
import { Failure } from '../../base/failure.ts';
import { field, words } from '../../base/words.ts';
import { encodeCrc } from '../common/checksum.ts';
import { incompleteList, LIST_PROBLEMS, MEANINGS } from '../common/failure.ts';
import type { StoreContext } from '../common/transport.ts';
import { PartUpload } from '../common/upload.ts';
import type { ObjectBody, ObjectInfo, ObjectStore, StaleUploads, Upload } from '../store.ts';
import { type GcsObject, GcsRequests, GOOGLE } from './client.ts';
import { identityFor } from './credentials.ts';
import { isObjectExisting } from './failure.ts';
import { protectionIn } from './protection.ts';
import { GcsUpload } from './upload.ts';

/** The response to a request for a list. */
interface Listed {
  readonly data: { readonly kind?: string } | null;
}

/** All chunks of a resumable upload but the last must be a multiple of this. */
const CHUNK_UNIT = 256 * 1024;

/** A bucket of Google Cloud Storage, or of a server that speaks its JSON API. */
export class GcsStore implements ObjectStore {
  readonly provider = 'gcs';
  readonly location: string;
  readonly parallel: ObjectStore['parallel'];
  readonly #requests: GcsRequests;
  readonly #timeout: number;
  /** The part size of the target, rounded down to a multiple of {@link CHUNK_UNIT}. */
  readonly #partSize: number;
  /** The storage class of snapshots; the bucket's own if undefined. */
  readonly #storageClass: string | undefined;

  /**
   * Opens a bucket. Nothing is sent yet.
   * @throws {Failure} `config` for an endpoint or credentials that cannot be used
   */
  constructor(target: Target, context: StoreContext) {
    const { bucket, gcs, partSize, kmsKey, storageClass } = target;
    const { timeout, transport } = context;
    const endpoint = endpointOf(target);
    const identity = identityFor(endpoint, context, gcs.impersonateServiceAccount);
    this.#requests = new GcsRequests({ endpoint, bucket, project: gcs.project, kmsKey, identity, transport });
    this.#timeout = timeout;
    this.#storageClass = storageClass;
    this.#partSize = partSize - (partSize % CHUNK_UNIT);
    this.location = this.#requests.location;
    const size = this.#partSize === partSize ? '' : `, of ${this.#partSize} bytes: a multiple of 256 KiB`;
    this.parallel = {
      parts: 1,
      because: `Google Cloud Storage accepts the parts of an upload one by one${size}`,
    };
  }

  async begin(key: string, signal: AbortSignal): Promise<Upload> {
    const storageClass = this.#storageClass;
    return new PartUpload(await GcsUpload.begin(this.#requests, key, { storageClass, signal }), {
      key,
      partSize: this.#partSize,
      concurrency: 1,
      maxParts: Infinity,
      timeout: this.#timeout,
      signal,
    });
  }

  async putNew(key: string, body: Buffer, signal: AbortSignal): Promise<void> {
    const file = this.#requests.newFile(key, signal);
    const sum = encodeCrc(crc32c(body));
    await this.#requests.run({ permission: 'storage.objects.create', key, signal }, async (attempt) => {
      try {
        await file.save(body, {
          resumable: false,
          // The store refuses bytes that do not match it. The library would compare only once the object exists.
          metadata: { crc32c: sum, contentType: 'application/octet-stream' },
          validation: false,
        });
      } catch (error) {
        // The object may be ours, if the response to an earlier attempt was lost.
        const found = attempt > 1 && isObjectExisting(error) ? this.#describe(key, signal) : undefined;
        if ((await found?.catch(() => undefined))?.crc32c !== sum) throw error;
      }
    });
  }

  async head(key: string, signal: AbortSignal): Promise<ObjectInfo | undefined> {
    const object = await this.#describe(key, signal);
    return object && infoOf(object);
  }

  async read(key: string, signal: AbortSignal): Promise<ObjectBody> {
    const requests = this.#requests;
    const purpose = { permission: 'storage.objects.get', key, signal };
    let first = await requests.run(purpose, () => requests.download(key, signal));
    const named = versionIn(first);
    if (named === undefined) first.destroy();
    const { generation, size } = named ?? (await this.#require(key, signal));
    // The generation pins the content: a part that is requested later is of the same object.
    const openAt = (offset: number): Promise<IncomingMessage> => requests.download(key, signal, { generation, offset });
    if (named === undefined) first = await requests.run(purpose, () => openAt(0));
    const bytes = Number(size);
    return { bytes, chunks: requests.resume(first, { ...purpose, bytes, openAt }) };
  }

  async *list(prefix: string, signal: AbortSignal): AsyncGenerator<ObjectInfo> {
    const bucket = this.#requests.bucket(signal);
    const fields = 'kind,items(name,size,timeCreated),nextPageToken';
    let query: GetFilesOptions | null = { prefix, fields, autoPaginate: false };
    do {
      const page = (): Promise<unknown> => bucket.getFiles(query ?? {});
      const response = await this.#requests.run({ permission: 'storage.objects.list', signal }, page);
      // Contrary to its types, where fields are named objects come unchanged, and null follows the last page.
      const [objects, next, { data }] = response as [readonly GcsObject[], GetFilesOptions | null, Listed];
      // Without its kind, any JSON would pass for an empty list.
      if (data?.kind !== 'storage#objects') throw incompleteList(this.#requests.uriOf(), LIST_PROBLEMS.notAList);
      if (next && next.pageToken === query.pageToken)
        throw incompleteList(this.#requests.uriOf(), LIST_PROBLEMS.noNextPage);
      for (const object of objects) yield infoOf(object);
      query = next;
    } while (query);
  }

  /** Deletes the live version; where the bucket keeps old ones, its lifecycle rules remove them. */
  async delete(key: string, signal: AbortSignal): Promise<void> {
    const file = this.#requests.bucket(signal).file(key);
    const purpose = { permission: 'storage.objects.delete', key, signal };
    await this.#requests.runUnlessMissing(purpose, () => file.delete());
  }

  /** Does nothing: sessions cannot be listed. Google deletes them after a week, and they cost nothing until then. */
  abortStaleUploads(): Promise<StaleUploads> {
    return Promise.resolve({ ended: [], finished: [] });
  }

  async protection(signal: AbortSignal): Promise<Protection> {
    const permission = 'storage.buckets.get';
    const bucket = this.#requests.bucket(signal);
    try {
      const [metadata] = await this.#requests.run({ permission, signal }, () => bucket.getMetadata());
      return protectionIn(metadata);
    } catch (error) {
      if (!(error instanceof Failure && error.code === 'store-forbidden')) throw error;
      return { kind: 'unknown', needs: permission };
    }
  }

  close(): void {
    this.#requests.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close();
    return Promise.resolve();
  }

  async #require(key: string, signal: AbortSignal): Promise<GcsObject> {
    const object = await this.#describe(key, signal);
    if (object) return object;
    const { code, description } = MEANINGS.objectMissing;
    throw new Failure(code, `${this.#requests.uriOf(key)}: ${description}`);
  }

  async #describe(key: string, signal: AbortSignal): Promise<GcsObject | undefined> {
    const file = this.#requests.bucket(signal).file(key);
    const purpose = { permission: 'storage.objects.get', key, signal };
    const response = await this.#requests.runUnlessMissing(purpose, () => file.getMetadata());
    return response?.[0] as GcsObject | undefined;
  }
}

/**
 * The generation and size that a download names; undefined if a proxy has removed them, or has sent a page of its own.
 */
function versionIn({ headers }: IncomingMessage): Pick<GcsObject, 'generation' | 'size'> | undefined {
  const generation = headers['x-goog-generation'];
  const size = headers['x-goog-stored-content-length'] ?? headers['content-length'];
  return typeof generation === 'string' && typeof size === 'string' ? { generation, size } : undefined;
}

function endpointOf(target: Target): URL {
  const endpoint = target.endpoint === undefined ? GOOGLE : new URL(target.endpoint);
  // Users copy the endpoint with the API's own path, as other tools expect it.
  if (/^\/(storage\/v1\/?)?$/.test(endpoint.pathname)) return endpoint;
  const description = `${endpoint.href} has a path that is not part of Google's API`;
  throw new Failure('config', words`${field('target.endpoint')}: ${description}`, {
    hint: `Write ${endpoint.origin}.`,
  });
}

function infoOf({ name, size, timeCreated }: GcsObject): ObjectInfo {
  return { key: name, bytes: Number(size), modified: new Date(timeCreated) };
}

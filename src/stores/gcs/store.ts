import { addAbortSignal, type Readable } from 'node:stream';
import type { GetFilesOptions } from '@google-cloud/storage';
import type { Target } from '../../api/target.ts';
import { Failure } from '../../base/failure.ts';
import { crc32c, encodeCrc } from '../common/checksum.ts';
import { MEANINGS } from '../common/failure.ts';
import { PartUpload } from '../common/upload.ts';
import type { ObjectBody, ObjectInfo, ObjectStore, StoreAccess, StaleUploads, Upload } from '../store.ts';
import { GcsRequests, GOOGLE, type GcsObject } from './client.ts';
import { identityFor } from './credentials.ts';
import { isExisting } from './failure.ts';
import { GcsUpload } from './upload.ts';

/** All chunks of a resumable upload but the last must be a multiple of this. */
const CHUNK_UNIT = 256 * 1024;

/** A bucket of Google Cloud Storage, or of a server that speaks its JSON API. */
export class GcsStore implements ObjectStore {
  readonly provider = 'gcs';
  readonly location: string;
  readonly parallel: ObjectStore['parallel'];
  readonly #requests: GcsRequests;
  readonly #timeout: number;
  /** That of the target, rounded down to a multiple of {@link CHUNK_UNIT}. */
  readonly #partSize: number;
  /** Of snapshots; the bucket's own if undefined. */
  readonly #storageClass: string | undefined;

  /**
   * Opens a bucket. Nothing is sent yet.
   * @throws {Failure} `config` for an endpoint or credentials that cannot be used
   */
  constructor(target: Target, access: StoreAccess) {
    const { bucket, gcs, partSize, kmsKey, storageClass } = target;
    const { timeout } = access;
    const endpoint = endpointOf(target);
    const identity = identityFor(endpoint, access, gcs.impersonateServiceAccount);
    this.#requests = new GcsRequests({ endpoint, bucket, project: gcs.project, kmsKey, identity, timeout });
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
    await this.#requests.ask({ permission: 'storage.objects.create', key, signal }, async (attempt) => {
      try {
        await file.save(body, {
          resumable: false,
          // The store refuses bytes that do not match it. The library would compare only once the object exists.
          metadata: { crc32c: sum, contentType: 'application/octet-stream' },
          validation: false,
        });
      } catch (error) {
        // The object may be ours, if the answer to an earlier attempt was lost.
        const found = attempt > 1 && isExisting(error) ? this.#describe(key, signal) : undefined;
        if ((await found?.catch(() => undefined))?.crc32c !== sum) throw error;
      }
    });
  }

  async head(key: string, signal: AbortSignal): Promise<ObjectInfo | undefined> {
    const object = await this.#describe(key, signal);
    return object && infoOf(object);
  }

  async read(key: string, signal: AbortSignal): Promise<ObjectBody> {
    const object = await this.#describe(key, signal);
    if (!object) {
      const { code, description } = MEANINGS.objectMissing;
      throw new Failure(code, `${this.#requests.uriOf(key)}: ${description}`);
    }
    // The generation pins the content: a part that is requested later is of the same object.
    const { generation } = object;
    const file = this.#requests.bucket(signal).file(key, { generation });
    const openAt = (start: number): Readable =>
      addAbortSignal(
        signal,
        file.createReadStream({ validation: false, decompress: false, ...(start > 0 && { start }) }),
      );
    const bytes = Number(object.size);
    const chunks = this.#requests.resume(openAt(0), {
      permission: 'storage.objects.get',
      key,
      signal,
      bytes,
      openAt: (offset) => Promise.resolve(openAt(offset)),
    });
    return { bytes, chunks };
  }

  async *list(prefix: string, signal: AbortSignal): AsyncGenerator<ObjectInfo> {
    const bucket = this.#requests.bucket(signal);
    const fields = 'items(name,size,timeCreated),nextPageToken';
    let query: GetFilesOptions | null = { prefix, fields, autoPaginate: false };
    do {
      const page = (): Promise<unknown> => bucket.getFiles(query ?? {});
      const answer = await this.#requests.ask({ permission: 'storage.objects.list', signal }, page);
      // Its types say otherwise, but where fields are named objects come unchanged, and null follows the last page.
      const [objects, next] = answer as [readonly GcsObject[], GetFilesOptions | null];
      for (const object of objects) yield infoOf(object);
      query = next;
    } while (query);
  }

  /** Deletes the live version; where the bucket keeps old ones, its lifecycle rules remove them. */
  async delete(key: string, signal: AbortSignal): Promise<void> {
    const file = this.#requests.bucket(signal).file(key);
    const purpose = { permission: 'storage.objects.delete', key, signal };
    await this.#requests.askUnlessMissing(purpose, () => file.delete());
  }

  /** Does nothing: sessions cannot be listed. Google deletes them after a week, and they cost nothing until then. */
  abortStaleUploads(): Promise<StaleUploads> {
    return Promise.resolve({ ended: [], finished: [] });
  }

  close(): void {
    this.#requests.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close();
    return Promise.resolve();
  }

  async #describe(key: string, signal: AbortSignal): Promise<GcsObject | undefined> {
    const file = this.#requests.bucket(signal).file(key);
    const purpose = { permission: 'storage.objects.get', key, signal };
    const answer = await this.#requests.askUnlessMissing(purpose, () => file.getMetadata());
    return answer?.[0] as GcsObject | undefined;
  }
}

function endpointOf(target: Target): URL {
  const endpoint = target.endpoint === undefined ? GOOGLE : new URL(target.endpoint);
  // Users copy the endpoint with the API's own path, as other tools expect it.
  if (/^\/(storage\/v1\/?)?$/.test(endpoint.pathname)) return endpoint;
  const description = `${endpoint.href} has a path that is not part of Google's API`;
  throw new Failure('config', `target.endpoint: ${description}`, { hint: `Write ${endpoint.origin}.` });
}

function infoOf({ name, size, timeCreated }: GcsObject): ObjectInfo {
  return { key: name, bytes: Number(size), modified: new Date(timeCreated) };
}

import { createHash } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import {
  DeleteObjectCommand,
  ListMultipartUploadsCommand,
  type ListMultipartUploadsCommandOutput,
  ListObjectsV2Command,
  type ListObjectsV2CommandInput,
  type ListObjectsV2CommandOutput,
  ListPartsCommand,
  type MultipartUpload,
  PutObjectCommand,
} from '@aws-sdk/client-s3';
import type { Protection } from '../../api/protection.ts';
import type { Target } from '../../api/target.ts';
import { Failure } from '../../base/failure.ts';
import { folderOf } from '../../base/paths.ts';
import { incompleteList, LIST_PROBLEMS, MEANINGS } from '../common/failure.ts';
import type { StoreContext } from '../common/transport.ts';
import { PartUpload } from '../common/upload.ts';
import type { KeyFilter, ObjectBody, ObjectInfo, ObjectStore, StaleUploads, Upload } from '../store.ts';
import { S3Requests } from './client.ts';
import type { Encryption } from './encryption.ts';
import { blameStorageClass, ignoreAccessDenied, s3StatusOf } from './failure.ts';
import { infoOf, readObject } from './objects.ts';
import { LARGE_PAGE, LISTING_LIMIT } from './seaweedfs.ts';
import { abortMultipart, type Multipart, S3Upload } from './upload.ts';
import { S3Versions } from './versions.ts';

/** The most parts that S3 accepts in one object. */
const MAX_PARTS = 10_000;

type ListQuery = Pick<ListObjectsV2CommandInput, 'Prefix' | 'StartAfter' | 'ContinuationToken'>;

/** A bucket of AWS S3, or of a store that is compatible with it. */
export class S3Store implements ObjectStore {
  readonly provider = 's3';
  readonly location: string;
  readonly parallel: ObjectStore['parallel'];
  readonly versions: S3Versions;
  readonly #requests: S3Requests;
  readonly #target: Target;
  readonly #timeout: number;
  /** Whether the endpoint may be the host name of the bucket itself, and that has not been tested yet. */
  #endpointInDoubt: boolean;

  /**
   * Opens a bucket. Nothing is sent yet.
   * @throws {Failure} `config` for credentials that are incomplete or do not fit the target
   */
  constructor(target: Target, context: StoreContext) {
    this.#requests = new S3Requests(target, context);
    this.versions = new S3Versions(this.#requests);
    this.#target = target;
    this.#timeout = context.timeout;
    this.#endpointInDoubt = URL.parse(target.endpoint ?? '')?.hostname.startsWith(`${target.bucket}.`) ?? false;
    this.location = this.#requests.location;
    this.parallel = { parts: target.concurrency };
  }

  get listingLimit(): string | undefined {
    return this.#requests.endsListsEarly && this.versions.isSeen === true ? LISTING_LIMIT : undefined;
  }

  get showsFolders(): boolean {
    return this.#requests.isSeaweedFs;
  }

  async begin(key: string, signal: AbortSignal): Promise<Upload> {
    const requests = this.#requests;
    await this.#verifyEndpoint(key, signal);
    await requests.refuseExisting(key, signal);
    const { checksum, partSize, concurrency, storageClass } = this.#target;
    const steps = await S3Upload.begin({ requests, store: this, key, best: checksum, signal }).catch(
      (error: unknown) => {
        throw blameStorageClass(error, storageClass);
      },
    );
    const timeout = this.#timeout;
    return new PartUpload(steps, { key, partSize, concurrency, maxParts: MAX_PARTS, timeout, signal });
  }

  async putNew(key: string, body: Buffer, signal: AbortSignal): Promise<void> {
    await this.#verifyEndpoint(key, signal);
    await this.#requests.refuseExisting(key, signal);
    const ContentMD5 = createHash('md5').update(body).digest('base64');
    const command = { Bucket: this.#requests.bucket, Key: key, Body: body, ContentMD5 };
    const made = await this.#requests.make<Encryption & { readonly VersionId?: string | undefined }>(
      { permission: 's3:PutObject', key, signal },
      {
        send: (condition) =>
          this.#requests.client.send(new PutObjectCommand({ ...command, ...condition }), {
            abortSignal: signal,
          }),
        findMade: async () => {
          const { chunks } = await this.read(key, signal);
          return body.equals(await buffer(chunks)) ? {} : undefined;
        },
      },
    );
    this.versions.observe(made.VersionId);
    try {
      await this.#requests.verifyEncryption(key, [made], signal);
    } catch (error) {
      // The failure to report is that of the encryption, even if the object cannot be removed.
      await this.delete(key, signal).catch(() => undefined);
      throw error;
    }
  }

  async head(key: string, signal: AbortSignal): Promise<ObjectInfo | undefined> {
    try {
      const found = await this.#requests.find(key, signal);
      if (found === undefined) return undefined;
      const { ContentLength: Size, LastModified } = found;
      if (Size !== undefined) return infoOf({ Key: key, Size, LastModified });
    } catch (error) {
      // The response to HEAD has no body, and that to a list names the reason.
      if (s3StatusOf(error) !== 403 && s3StatusOf(error) !== 400) throw error;
    }
    return this.#findListed(key, signal);
  }

  async read(key: string, signal: AbortSignal): Promise<ObjectBody> {
    try {
      const { bytes, chunks, versionId } = await readObject(this.#requests, {
        key,
        signal,
        size: async () => (await this.head(key, signal))?.bytes,
      });
      this.versions.observe(versionId);
      return { bytes, chunks };
    } catch (error) {
      const isMissing = (found: ObjectInfo | undefined): boolean => found === undefined;
      if (s3StatusOf(error) !== 403 || !(await this.#findListed(key, signal).then(isMissing, () => false))) throw error;
      const { code, description } = MEANINGS.objectMissing;
      throw new Failure(code, `${this.#requests.uriOf(key)}: ${description}`);
    }
  }

  /**
   * Finds an object in a list. Without permission to list the whole bucket, AWS responds with 403 instead of 404, so a
   * list has to show whether a key exists.
   */
  async #findListed(key: string, signal: AbortSignal): Promise<ObjectInfo | undefined> {
    const findIn = async (query: ListQuery): Promise<ObjectInfo | undefined> => {
      for await (const object of this.#list(query, signal))
        if (Buffer.compare(Buffer.from(object.key), Buffer.from(key)) >= 0)
          return object.key === key ? object : undefined;
      return undefined;
    };
    return findIn({ Prefix: key }).catch((error: unknown) => {
      ignoreAccessDenied(error);
      // A policy may allow only the folder as a prefix.
      return findIn({ Prefix: folderOf(key), StartAfter: key.replace(/.$/su, '') });
    });
  }

  list(prefix: string, signal: AbortSignal): AsyncGenerator<ObjectInfo> {
    return this.#list({ Prefix: prefix }, signal);
  }

  async *#list(query: ListQuery, signal: AbortSignal): AsyncGenerator<ObjectInfo> {
    let ContinuationToken: string | undefined;
    do {
      const page = await this.#page({ ...query, ContinuationToken }, signal);
      ContinuationToken = this.#nextToken(page, ContinuationToken);
      for (const object of page.Contents ?? []) yield infoOf(object);
    } while (ContinuationToken);
  }

  async delete(key: string, signal: AbortSignal): Promise<void> {
    const command = { Bucket: this.#requests.bucket, Key: key };
    await this.#requests.run({ permission: 's3:DeleteObject', key, signal }, () =>
      this.#requests.client.send(new DeleteObjectCommand(command), { abortSignal: signal }),
    );
  }

  /**
   * Aborts old uploads whose key does not exist as an object.
   *
   * A store may list an upload that was completed: Ceph does if a gateway stops at the wrong moment, and deletes the
   * data of the finished object when such an upload is aborted. No key is used twice, so an object with the key of an
   * upload is what that upload made.
   */
  async abortStaleUploads(prefix: string, before: Date, signal: AbortSignal, only: KeyFilter): Promise<StaleUploads> {
    const ended: string[] = [];
    const finished: string[] = [];
    const isWanted = (key: string): boolean => key.startsWith(prefix) && only(key);
    for (const { Key, UploadId, Initiated } of await this.#findUploads(prefix, signal)) {
      if (Key === undefined || !isWanted(Key)) continue;
      const multipart = { Bucket: this.#requests.bucket, Key, UploadId };
      const begun = Initiated ?? (await this.#firstPartTime(multipart, signal));
      if (begun === undefined || begun >= before) continue;
      if (await this.head(Key, signal)) finished.push(Key);
      // Stores list an upload for a moment after its end.
      else if (await abortMultipart(this.#requests, multipart, signal)) ended.push(Key);
    }
    return { ended, finished };
  }

  protection(signal: AbortSignal): Promise<Protection> {
    return this.versions.protection(signal);
  }

  close(): void {
    this.#requests.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close();
    return Promise.resolve();
  }

  /**
   * Refuses an endpoint that is the host name of the bucket. The store would take the bucket in the path for a part of
   * the key, and accept writes that no list shows. A list fails there, and works on a host that only happens to have
   * that name.
   */
  async #verifyEndpoint(key: string, signal: AbortSignal): Promise<void> {
    if (!this.#endpointInDoubt) return;
    await this.list(key, signal).next().catch(ignoreAccessDenied);
    this.#endpointInDoubt = false;
  }

  async #page(query: ListQuery, signal: AbortSignal): Promise<ListObjectsV2CommandOutput> {
    const requests = this.#requests;
    const { isSeaweedFs, bucket: Bucket } = requests;
    const input = { Bucket, ...query, ...(isSeaweedFs && { MaxKeys: LARGE_PAGE }) };
    const page = await requests.run({ permission: 's3:ListBucket', signal }, () =>
      requests.client.send(new ListObjectsV2Command(input), { abortSignal: signal }),
    );
    // If only this response has shown what the store is, the page may have ended early.
    const isInDoubt = requests.isSeaweedFs && !isSeaweedFs && page.IsTruncated !== true;
    return isInDoubt ? this.#page(query, signal) : page;
  }

  /**
   * The token of the next page; undefined after the last. An incomplete list would hide the newest backups, so it
   * fails.
   */
  #nextToken(page: ListObjectsV2CommandOutput, previous: string | undefined): string | undefined {
    const { IsTruncated, Name, KeyCount, Contents, NextContinuationToken: next } = page;
    if (Name !== this.#requests.bucket && [IsTruncated, KeyCount, Contents].every((field) => field === undefined)) {
      throw this.#badList(LIST_PROBLEMS.notAList);
    }
    if (next ? next === previous : IsTruncated) {
      throw this.#badList(LIST_PROBLEMS.noNextPage);
    }
    return next;
  }

  #badList(problem: string): Failure {
    return incompleteList(this.#requests.uriOf(), problem, ' The store has to support ListObjectsV2.');
  }

  /**
   * When the first part of an upload arrived, for stores that do not list when it began (SeaweedFS). The time in its
   * key would not do: a copy of an old backup is a new upload. Undefined if the upload has no part, or has ended
   * meanwhile.
   */
  async #firstPartTime(multipart: Multipart, signal: AbortSignal): Promise<Date | undefined> {
    const purpose = { permission: 's3:ListMultipartUploadParts', key: multipart.Key, signal };
    try {
      const { Parts } = await this.#requests.run(purpose, () =>
        this.#requests.client.send(new ListPartsCommand({ ...multipart, MaxParts: 1 }), {
          abortSignal: signal,
        }),
      );
      return Parts?.[0]?.LastModified;
    } catch (error) {
      if (s3StatusOf(error) !== 404) throw error;
      return undefined;
    }
  }

  /**
   * Lists the uploads below a prefix, or if there are none, those of the whole bucket: MinIO lists uploads only for an
   * exact key or for the whole bucket.
   */
  async #findUploads(prefix: string, signal: AbortSignal): Promise<MultipartUpload[]> {
    const below = await this.#listUploads(prefix, signal);
    return below.length > 0 || prefix === '' ? below : this.#listUploads('', signal);
  }

  async #listUploads(prefix: string, signal: AbortSignal): Promise<MultipartUpload[]> {
    const found: MultipartUpload[] = [];
    let next: { KeyMarker?: string | undefined; UploadIdMarker?: string | undefined } | undefined = {};
    while (next) {
      const query = { Bucket: this.#requests.bucket, Prefix: prefix, ...next };
      const page: ListMultipartUploadsCommandOutput = await this.#requests.run(
        { permission: 's3:ListBucketMultipartUploads', signal },
        () => this.#requests.client.send(new ListMultipartUploadsCommand(query), { abortSignal: signal }),
      );
      found.push(...(page.Uploads ?? []));
      const { IsTruncated, NextKeyMarker: KeyMarker, NextUploadIdMarker: UploadIdMarker } = page;
      if (IsTruncated && KeyMarker === next.KeyMarker && UploadIdMarker === next.UploadIdMarker) {
        throw this.#badList('the list of uploads is truncated, and the store does not name its next page');
      }
      next = IsTruncated ? { KeyMarker, UploadIdMarker } : undefined;
    }
    return found;
  }
}

import type { Agent } from 'node:http';
import { buffer } from 'node:stream/consumers';
import {
  type BlobDownloadResponseParsed,
  BlobServiceClient,
  ContainerClient,
  type ContainerListBlobFlatSegmentResponse as Page,
  type ContainerListBlobsOptions,
  newPipeline,
  type StoragePipelineOptions,
} from '@azure/storage-blob';
import type { Protection } from '../../api/protection.ts';
import type { Target } from '../../api/target.ts';
import { Failure, messageOf } from '../../base/failure.ts';
import { field, words } from '../../base/words.ts';
import { incompleteList, LIST_PROBLEMS, MEANINGS } from '../common/failure.ts';
import { Requests } from '../common/requests.ts';
import type { StoreContext } from '../common/transport.ts';
import { PartUpload } from '../common/upload.ts';
import type { KeyFilter, ObjectBody, ObjectInfo, ObjectStore, StaleUploads, Upload } from '../store.ts';
import { accountFor } from './credentials.ts';
import { AZURE, isBlobExisting, isRefused, lacksPermission } from './failure.ts';
import { AzureUpload, type BlobMarks, crc64 } from './upload.ts';

/** The most blocks that Azure accepts in one blob. */
const MAX_BLOCKS = 50_000;

/** Access tiers whose blobs can be read at once. */
const TIERS = ['Hot', 'Cool', 'Cold'];

/** The most tags that Azure accepts on one blob. */
const MAX_TAGS = 10;

/** Lets a lifecycle rule select snapshots without their manifests: Azure's rules cannot match a suffix or a size. */
const SNAPSHOT_TAG = { 'openbao-backup': 'snapshot' };

/** A container of Azure Blob Storage. */
export class AzureStore implements ObjectStore {
  readonly provider = 'azure';
  readonly location: string;
  readonly parallel: ObjectStore['parallel'];
  readonly #requests: Requests;
  readonly #client: ContainerClient;
  readonly #service: BlobServiceClient;
  readonly #sending: { readonly partSize: number; readonly concurrency: number; readonly timeout: number };
  readonly #marks: BlobMarks;
  readonly #tier: string | undefined;

  /**
   * Opens a container. Nothing is sent yet.
   * @throws {Failure} `config` for credentials or a tier that cannot be used
   */
  constructor(target: Target, context: StoreContext) {
    const { partSize, concurrency, tags, storageClass, azure } = target;
    const { encryptionScope, container: name = target.bucket } = azure;
    const { timeout, transport } = context;
    const { service, credential, signature } = accountFor(target, context);
    const uri = `azure://${name}`;
    this.location = `${uri} at ${service}`;
    this.parallel = { parts: concurrency };
    this.#tier = tierOf(storageClass);
    this.#marks = { ...(tags && { tags }), ...(encryptionScope !== undefined && { encryptionScope }) };
    this.#sending = { partSize, concurrency, timeout };
    this.#requests = new Requests({ uri, location: this.location, dialect: AZURE, transport });
    // We retry ourselves: the client waits 4 s before its first retry, and repeats what cannot succeed. Its types do
    // not show that it accepts an agent.
    const options: StoragePipelineOptions & { agent: Agent } = {
      agent: transport.agentFor(new URL(service)),
      retryOptions: { maxTries: 1 },
    };
    const query = signature === undefined ? '' : `?${signature}`;
    const pipeline = newPipeline(credential, options);
    this.#client = new ContainerClient(`${service}/${encodeURIComponent(name)}${query}`, pipeline);
    this.#service = new BlobServiceClient(`${service}${query}`, pipeline);
  }

  /** Checks first whether the object exists: Azure itself checks that only at the commit, when everything is sent. */
  async begin(key: string, signal: AbortSignal): Promise<Upload> {
    refuseInvalidTags(this.#marks);
    if (await this.#exists(key, signal)) {
      const { code, description } = MEANINGS.objectExists;
      throw new Failure(code, `${this.#requests.uriOf(key)}: ${description}`);
    }
    const steps = new AzureUpload({
      requests: this.#requests,
      blob: this.#client.getBlockBlobClient(key),
      marks: withSnapshotTag(this.#marks),
      tier: this.#tier,
    });
    return new PartUpload(steps, { ...this.#sending, key, maxParts: MAX_BLOCKS, signal });
  }

  async putNew(key: string, body: Buffer, signal: AbortSignal): Promise<void> {
    refuseInvalidTags(this.#marks);
    const blob = this.#client.getBlockBlobClient(key);
    const options = {
      abortSignal: signal,
      conditions: { ifNoneMatch: '*' },
      transactionalContentCrc64: await crc64(body),
      ...this.#marks,
    };
    await this.#requests.run({ signal, key }, async (attempt) => {
      try {
        await blob.upload(body, body.length, options);
      } catch (error) {
        // The object may be ours, if the response to an earlier attempt was lost.
        if (attempt === 1 || !isBlobExisting(error) || !(await this.#hasContent(key, body, signal))) throw error;
      }
    });
  }

  async head(key: string, signal: AbortSignal): Promise<ObjectInfo | undefined> {
    const blob = this.#client.getBlobClient(key);
    const found = await this.#requests.runUnlessMissing({ signal, key }, () =>
      blob.getProperties({ abortSignal: signal }),
    );
    const { contentLength: bytes = 0, lastModified: modified } = found ?? {};
    return modified && { key, bytes, modified };
  }

  async read(key: string, signal: AbortSignal): Promise<ObjectBody> {
    const blob = this.#client.getBlobClient(key);
    const download = (offset: number, ifMatch?: string): Promise<BlobDownloadResponseParsed> =>
      blob.download(offset, undefined, {
        abortSignal: signal,
        maxRetryRequests: 0,
        conditions: { ...(ifMatch !== undefined && { ifMatch }) },
      });
    const first = await this.#requests.run({ signal, key }, () => download(0));
    const bytes = first.contentLength ?? 0;
    const chunks = this.#requests.resume(bodyOf(first), {
      signal,
      key,
      bytes,
      // The ETag pins the content: what comes now belongs to what came before.
      openAt: async (offset) => bodyOf(await download(offset, first.etag)),
    });
    return { bytes, chunks };
  }

  list(prefix: string, signal: AbortSignal): AsyncGenerator<ObjectInfo> {
    return this.#list({ prefix }, signal);
  }

  /** Deletes an object with its snapshots. */
  async delete(key: string, signal: AbortSignal): Promise<void> {
    const blob = this.#client.getBlobClient(key);
    await this.#requests.runUnlessMissing({ signal, key }, () =>
      blob.delete({ abortSignal: signal, deleteSnapshots: 'include' }),
    );
  }

  /**
   * Deletes blobs that have blocks but were never committed. The list shows them as empty objects, and only a request
   * for one shows that it does not exist. If the service does not allow that, it deletes them a week after their last
   * block.
   */
  async abortStaleUploads(prefix: string, before: Date, signal: AbortSignal, only: KeyFilter): Promise<StaleUploads> {
    const ended: string[] = [];
    for await (const found of this.#list({ prefix, includeUncommitedBlobs: true }, signal)) {
      const { key, bytes, modified } = found;
      if (!only(key) || bytes > 0 || !(modified < before) || (await this.head(key, signal)) !== undefined) continue;
      const blob = this.#client.getBlobClient(key);
      // If it is committed at this moment, it is no longer that old.
      const old = { abortSignal: signal, conditions: { ifUnmodifiedSince: before } };
      if (await this.#requests.runUnlessMissing({ signal, key }, () => blob.delete(old))) ended.push(key);
    }
    return { ended, finished: [] };
  }

  /**
   * Finds what protects the container. The Blob service reports neither the period of an immutability policy, nor
   * whether it is locked, nor versioning.
   */
  async protection(signal: AbortSignal): Promise<Protection> {
    const options = { abortSignal: signal };
    try {
      const container = await this.#requests.run({ signal }, () => this.#client.getProperties(options));
      if (container.hasImmutabilityPolicy === true) return { kind: 'lock' };
      if (container.hasLegalHold === true) return { kind: 'lock', removable: true };
      const { deleteRetentionPolicy } = await this.#requests.run({ signal }, () =>
        this.#service.getProperties(options),
      );
      if (deleteRetentionPolicy?.enabled === true)
        return { kind: 'soft-delete', days: deleteRetentionPolicy.days, blobsOnly: true };
      return {
        kind: 'unknown',
        error: 'It has no immutability policy and no soft delete. Azure does not report versioning.',
      };
    } catch (error) {
      if (!isRefused(error)) throw error;
      return { kind: 'unknown', needs: 'Microsoft.Storage/storageAccounts/blobServices/read on the account' };
    }
  }

  close(): void {
    this.#requests.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close();
    return Promise.resolve();
  }

  async *#list(options: ContainerListBlobsOptions, signal: AbortSignal): AsyncGenerator<ObjectInfo> {
    const blobs = this.#client.listBlobsFlat({ ...options, abortSignal: signal });
    let continuationToken: string | undefined;
    do {
      const position = continuationToken ? { continuationToken } : {};
      const page = await this.#requests.run(
        { signal },
        async () => (await blobs.byPage(position).next()).value as Page,
      );
      if (!isWholePage(page._response.bodyAsText)) throw incompleteList(this.#requests.uriOf(), LIST_PROBLEMS.notAList);
      if (continuationToken && page.continuationToken === continuationToken)
        throw incompleteList(this.#requests.uriOf(), LIST_PROBLEMS.noNextPage);
      for (const { name, properties } of page.segment.blobItems) {
        yield { key: name, bytes: properties.contentLength ?? 0, modified: properties.lastModified };
      }
      continuationToken = page.continuationToken;
    } while (continuationToken);
  }

  /** Whether there is such an object, as far as the credentials may know. */
  async #exists(key: string, signal: AbortSignal): Promise<boolean> {
    try {
      return (await this.head(key, signal)) !== undefined;
    } catch (error) {
      if (lacksPermission(error)) return false;
      if (!isRefused(error)) throw error;
      // The response to HEAD has no room for the reason of a refusal. Another request gets it.
      const blob = this.#client.getBlockBlobClient(key);
      await this.#requests.run({ signal, key }, () => blob.getBlockList('committed', { abortSignal: signal }));
      throw error;
    }
  }

  /** Whether the object exists and has this content; false if it may not be read. */
  async #hasContent(key: string, content: Buffer, signal: AbortSignal): Promise<boolean> {
    try {
      const { chunks } = await this.read(key, signal);
      return content.equals(await buffer(chunks));
    } catch {
      return false;
    }
  }
}

/**
 * Refuses tags that contain `@`, which Azure would refuse only after the whole upload. Reading needs no tags, so this
 * is not checked when the store opens.
 */
function refuseInvalidTags({ tags = {} }: BlobMarks): void {
  const [name] = Object.entries(tags).find((pair) => pair.join().includes('@')) ?? [];
  if (name === undefined) return;
  throw new Failure(
    'config',
    words`${field('target.tags')}: the tag "${name}" contains @, which Azure does not allow`,
    {
      hint: 'Use letters, digits, spaces and + - . : / _ only.',
    },
  );
}

/**
 * Adds {@link SNAPSHOT_TAG} if there is room, and only where the target has tags: writing tags needs a role that other
 * credentials may lack.
 */
function withSnapshotTag(marks: BlobMarks): BlobMarks {
  const count = Object.keys(marks.tags ?? {}).length;
  return count === 0 || count >= MAX_TAGS ? marks : { ...marks, tags: { ...SNAPSHOT_TAG, ...marks.tags } };
}

/** The access tier as Azure spells it. */
function tierOf(storageClass: string | undefined): string | undefined {
  if (storageClass === undefined) return undefined;
  const tier = TIERS.find((name) => name.toLowerCase() === storageClass.toLowerCase());
  if (tier !== undefined) return tier;
  throw new Failure(
    'config',
    words`${field('target.storageClass')}: "${storageClass}" is not one of ${TIERS.join(', ')}`,
    {
      hint:
        'Backups are compared after the upload, which the tier Archive does not allow. ' +
        'A lifecycle rule can move them there.',
    },
  );
}

/** The content of a response. The SDK reports a broken connection without the code by which it is recognized here. */
async function* bodyOf({ readableStreamBody }: BlobDownloadResponseParsed): AsyncGenerator<Buffer> {
  try {
    for await (const chunk of readableStreamBody ?? []) yield chunk as Buffer;
  } catch (cause) {
    throw Object.assign(new Error(messageOf(cause), { cause }), { code: 'ECONNRESET' });
  }
}

/** Whether a response has the root element of a list, its marker, and its end. The SDK reads any text as a list. */
function isWholePage(xml = ''): boolean {
  return /<EnumerationResults[\s>]/.test(xml) && xml.includes('<NextMarker') && /<\/EnumerationResults>\s*$/.test(xml);
}

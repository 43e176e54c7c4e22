import { createHash } from 'node:crypto';
import { crc32 } from 'node:zlib';
import {
  AbortMultipartUploadCommand,
  type CompletedPart,
  CompleteMultipartUploadCommand,
  type CompleteMultipartUploadCommandInput,
  CreateMultipartUploadCommand,
  UploadPartCommand,
} from '@aws-sdk/client-s3';
import { Failure } from '../../base/failure.ts';
import { field, joinWords, words } from '../../base/words.ts';
import { combineCrc32, encodeCrc } from '../common/checksum.ts';
import type { UploadPart } from '../common/parts.ts';
import type { UploadSteps } from '../common/upload.ts';
import type { ObjectStore } from '../store.ts';
import type { S3Requests } from './client.ts';
import type { Encryption } from './encryption.ts';
import { ignoreAccessDenied, isUnknownFeature, s3StatusOf } from './failure.ts';

/** A multipart upload as the store knows it. */
export interface Multipart {
  readonly Bucket: string;
  readonly Key: string;
  readonly UploadId: string | undefined;
}

/** What an {@link S3Upload} needs. */
export interface S3UploadOptions {
  readonly requests: S3Requests;
  /** For what is done with the object once it exists. */
  readonly store: ObjectStore;
  readonly key: string;
  /** The best checksum to request. */
  readonly best: 'CRC32' | 'MD5';
  readonly signal: AbortSignal;
}

/** Writes an object as a multipart upload, and verifies the result. */
export class S3Upload implements UploadSteps<StoredChecksums> {
  readonly #requests: S3Requests;
  readonly #store: ObjectStore;
  readonly #key: string;
  readonly #multipart: Multipart;
  /** The best verification that this store supports. */
  readonly #verifier: Verifier;
  readonly #parts: CompletedPart[] = [];
  /** The encryption that the store reported for the latest part. */
  #partEncryption: Encryption = {};
  /** `completing`: the object may exist or not. `made`: it exists. */
  #state: 'sending' | 'completing' | 'made' = 'sending';

  private constructor({ requests, store, key }: S3UploadOptions, multipart: Multipart, verifier: Verifier) {
    this.#requests = requests;
    this.#store = store;
    this.#key = key;
    this.#multipart = multipart;
    this.#verifier = verifier;
  }

  /** Begins an upload, with the checksum of the whole object if that is wanted and the store knows it. */
  static async begin(options: S3UploadOptions): Promise<S3Upload> {
    const withCrc32 = options.best === 'CRC32' ? await beginWithCrc32(options) : undefined;
    if (withCrc32) return new S3Upload(options, withCrc32, new WholeCrc32());
    return new S3Upload(options, await beginMultipart(options), new PartMd5());
  }

  async send({ number, body }: UploadPart, signal: AbortSignal): Promise<void> {
    const checksum = this.#verifier.add(body);
    const command = { ...this.#multipart, ...checksum, PartNumber: number, ContentLength: body.length };
    const { client } = this.#requests;
    const { ETag, ChecksumCRC32, ServerSideEncryption, SSEKMSKeyId } = await this.#requests.run(
      this.#purpose(signal),
      () =>
        client.send(new UploadPartCommand({ ...command, Body: this.#requests.bodyOf(body) }), {
          abortSignal: signal,
        }),
    );
    this.#parts[number - 1] = { PartNumber: number, ETag, ChecksumCRC32 };
    this.#partEncryption = { ServerSideEncryption, SSEKMSKeyId };
  }

  async complete(bytes: number, signal: AbortSignal): Promise<StoredChecksums> {
    await this.#requests.refuseExisting(this.#key, signal);
    this.#state = 'completing';
    const MultipartUpload = { Parts: this.#parts };
    const command = { ...this.#multipart, ...this.#verifier.expected(bytes), MultipartUpload };
    const made = await this.#requests.make<StoredChecksums>(this.#purpose(signal), {
      send: (condition) =>
        this.#requests.client.send(new CompleteMultipartUploadCommand({ ...command, ...condition }), {
          abortSignal: signal,
        }),
      findMade: () => this.#findMade(signal),
    });
    this.#state = 'made';
    return made;
  }

  async verify(made: StoredChecksums, sent: number, signal: AbortSignal): Promise<string> {
    await this.#requests.verifyEncryption(this.#key, [this.#partEncryption, made], signal);
    if (this.#verifier.confirmedBy(made)) return this.#verifier.method;
    // Ceph 16 completes an upload with an empty ETag, but has it in HEAD.
    const lacksETag = !made.ETag?.replaceAll('"', '');
    if (lacksETag && (await this.#findMade(signal).catch(ignoreAccessDenied))) return this.#verifier.method;
    const { bytes, chunks } = await this.#store.read(this.#key, signal);
    let sum = 0;
    for await (const chunk of chunks) sum = crc32(chunk, sum);
    if (bytes === sent && encodeCrc(sum) === this.#verifier.crc32) return 'crc32 of the object, read back';
    const uri = this.#requests.uriOf(this.#key);
    throw new Failure('store-unproven', `${uri}: the stored bytes differ from those that were sent`);
  }

  async remove(signal: AbortSignal): Promise<void> {
    switch (this.#state) {
      case 'sending':
        await abortMultipart(this.#requests, this.#multipart, signal);
        break;
      case 'completing':
        await this.#removeCompleted(signal);
        break;
      case 'made':
        await this.#store.delete(this.#key, signal);
    }
  }

  /**
   * Removes the object if the completion has made it, and only then aborts the upload: on Ceph, aborting a completed
   * upload deletes the data of its object and leaves the object in the list. An object that may be of this upload or of
   * another one is left unchanged.
   */
  async #removeCompleted(signal: AbortSignal): Promise<void> {
    if (await this.#findMade(signal)) await this.#store.delete(this.#key, signal);
    else if (await this.#store.head(this.#key, signal)) {
      const uri = this.#requests.uriOf(this.#key);
      throw new Failure('object-exists', `${uri}: the object exists, and may have been made by this upload`);
    }
    await abortMultipart(this.#requests, this.#multipart, signal);
    // The completion may have been on its way until now.
    if (await this.#findMade(signal)) await this.#store.delete(this.#key, signal);
  }

  /** The checksums of the object, if it exists as this upload makes it. */
  async #findMade(signal: AbortSignal): Promise<StoredChecksums | undefined> {
    const found = await this.#requests.findWithChecksums(this.#key, signal);
    return found && this.#verifier.confirmedBy(found) ? found : undefined;
  }

  #purpose(signal: AbortSignal): { permission: string; key: string; signal: AbortSignal } {
    return { permission: 's3:PutObject', key: this.#key, signal };
  }
}

type WithChecksum = Pick<CompleteMultipartUploadCommandInput, 'ChecksumType'>;

async function beginMultipart(
  { requests, key, signal }: S3UploadOptions,
  checksum: { readonly ChecksumAlgorithm?: 'CRC32'; readonly ChecksumType?: 'FULL_OBJECT' } = {},
): Promise<Multipart & WithChecksum> {
  const object = { Bucket: requests.bucket, Key: key };
  const { UploadId, ChecksumType, Key } = await requests.run({ permission: 's3:PutObject', key, signal }, () =>
    requests.client.send(new CreateMultipartUploadCommand({ ...object, ...checksum }), {
      abortSignal: signal,
    }),
  );
  if (Key === `${requests.bucket}/${key}`) {
    await abortMultipart(requests, { ...object, UploadId }, signal).catch(() => signal.throwIfAborted());
    throw new Failure('config', `${requests.uriOf(key)}: the store would write it as ${Key}`, {
      hint: joinWords([
        words`Remove the bucket from ${field('target.endpoint')}, `,
        words`which seems to contain it (${requests.location}).`,
      ]),
    });
  }
  if (UploadId) return { ...object, UploadId, ChecksumType };
  throw new Failure('store-failed', `${requests.uriOf(key)}: the store began an upload without giving its id`);
}

/** Begins an upload with the CRC-32 of the whole object; undefined if the store does not know that. */
async function beginWithCrc32(options: S3UploadOptions): Promise<Multipart | undefined> {
  const { requests, signal } = options;
  try {
    const { ChecksumType, ...multipart } = await beginMultipart(options, {
      ChecksumAlgorithm: 'CRC32',
      ChecksumType: 'FULL_OBJECT',
    });
    if (ChecksumType === 'FULL_OBJECT') return multipart;
    // Some know the checksum of a part but not that of the whole, and require the checksum that the upload began with.
    // Without permission to abort it, an empty upload remains.
    await abortMultipart(requests, multipart, signal).catch(() => signal.throwIfAborted());
  } catch (error) {
    if (!isUnknownFeature(error)) throw error;
  }
  return undefined;
}

/** Aborts an upload, so that the store deletes its parts. False if it was gone already. */
export async function abortMultipart(
  requests: S3Requests,
  multipart: Multipart,
  signal: AbortSignal,
): Promise<boolean> {
  const purpose = { permission: 's3:AbortMultipartUpload', key: multipart.Key, signal };
  try {
    await requests.run(purpose, () =>
      requests.client.send(new AbortMultipartUploadCommand(multipart), { abortSignal: signal }),
    );
    return true;
  } catch (error) {
    if (s3StatusOf(error) !== 404) throw error;
    return false;
  }
}

/** The checksums that a store reports for an object. */
interface StoredChecksums extends Encryption {
  readonly ChecksumCRC32?: string | undefined;
  readonly ETag?: string | undefined;
}

/** What is sent with the completion, for the store to compare before the object exists. */
type ExpectedObject = Pick<CompleteMultipartUploadCommandInput, 'ChecksumCRC32' | 'ChecksumType' | 'MpuObjectSize'>;

/** Compares what was sent with the checksums that the store reports. */
interface Verifier {
  /** The method, for reports. */
  readonly method: string;
  /** The CRC-32 of all parts so far. */
  readonly crc32: string;
  /** Adds the next part, in order, and gives the checksum that is sent with it for the store to compare. */
  add(part: Buffer): { readonly ChecksumCRC32: string } | { readonly ContentMD5: string };
  expected(bytes: number): ExpectedObject;
  /** Whether the store names the checksum of exactly these bytes. */
  confirmedBy(stored: StoredChecksums): boolean;
}

/** The store computes the CRC-32 of the whole object itself. */
class WholeCrc32 implements Verifier {
  readonly method = 'crc32 of the whole object, checked by the store before it became visible';
  #value = 0;

  get crc32(): string {
    return encodeCrc(this.#value);
  }

  add(part: Buffer): { ChecksumCRC32: string } {
    const value = crc32(part);
    this.#value = combineCrc32(this.#value, value, part.length);
    return { ChecksumCRC32: encodeCrc(value) };
  }

  expected(bytes: number): ExpectedObject {
    return { ChecksumCRC32: this.crc32, ChecksumType: 'FULL_OBJECT', MpuObjectSize: bytes };
  }

  confirmedBy({ ChecksumCRC32 }: StoredChecksums): boolean {
    return ChecksumCRC32 === this.crc32;
  }
}

/** For stores that know nothing newer: the MD5 of every part, and the ETag that S3 makes of all of them. */
class PartMd5 implements Verifier {
  readonly method = 'md5 of every part, checked by the store, and the ETag that it made of them';
  readonly #whole = new WholeCrc32();
  readonly #digests: Buffer[] = [];

  get crc32(): string {
    return this.#whole.crc32;
  }

  add(part: Buffer): { ContentMD5: string } {
    this.#whole.add(part);
    const digest = createHash('md5').update(part).digest();
    this.#digests.push(digest);
    return { ContentMD5: digest.toString('base64') };
  }

  expected(): ExpectedObject {
    return {};
  }

  confirmedBy({ ETag }: StoredChecksums): boolean {
    const all = createHash('md5').update(Buffer.concat(this.#digests)).digest('hex');
    return ETag?.replaceAll('"', '') === `${all}-${this.#digests.length}`;
  }
}

import { open, rm, stat } from 'node:fs/promises';
import { isAbsolute, resolve } from 'node:path';
import type { Target } from '../../api/target.ts';
import { Failure } from '../../base/failure.ts';
import { untilAborted } from '../../base/time.ts';
import { field, words } from '../../base/words.ts';
import { MEANINGS } from '../common/failure.ts';
import { PartUpload } from '../common/upload.ts';
import { CREDENTIALS } from '../common/wording.ts';
import type { KeyFilter, ObjectBody, ObjectInfo, ObjectStore, StaleUploads, StoreAccess, Upload } from '../store.ts';
import { codeOf, fileFailure, Folder } from './folder.ts';
import { unmountedFailure } from './mounts.ts';
import { FileUpload } from './upload.ts';

/** Bytes that are read at a time. */
const READ_SIZE = 256 * 1024;

/** A folder of a volume, local or on a file server. */
export class FileStore implements ObjectStore {
  readonly provider = 'file';
  readonly location: string;
  readonly parallel = { parts: 1, because: 'a file is written from its beginning to its end' };
  readonly #folder: Folder;
  readonly #options: { readonly partSize: number; readonly timeout: number };

  /** @throws {Failure} `config` if the bucket is not an absolute path, or credentials are given */
  constructor({ bucket, partSize }: Target, { credentials, timeout }: StoreAccess) {
    if (!isAbsolute(bucket)) {
      throw new Failure('config', words`${field('target.bucket')}: "${bucket}" is not an absolute path`, {
        hint: 'With provider file the bucket is the folder for the backups, such as /backups.',
      });
    }
    if (Object.keys(credentials).length > 0) {
      throw new Failure('config', 'credentials: have no effect with provider file', {
        hint: words`Remove ${CREDENTIALS}: access depends on the user and group that the process runs as.`,
      });
    }
    this.#folder = new Folder(resolve(bucket));
    this.location = `file://${this.#folder.root}`;
    this.#options = { partSize, timeout };
  }

  async begin(key: string, signal: AbortSignal, partSize = this.#options.partSize): Promise<Upload> {
    const steps = await untilAborted(() => FileUpload.begin(this.#folder, key), signal);
    return new PartUpload(steps, { ...this.#options, partSize, key, concurrency: 1, maxParts: Infinity, signal });
  }

  findMisplacement(): Promise<Failure | undefined> {
    return unmountedFailure(this.#folder.root);
  }

  async putNew(key: string, body: Buffer, signal: AbortSignal): Promise<void> {
    // A buffer of the usual size would cost more than the write.
    const upload = await this.begin(key, signal, body.length + 1);
    try {
      await upload.write(body);
      await upload.commit();
    } catch (error) {
      await upload.abort();
      throw error;
    }
  }

  head(key: string, signal: AbortSignal): Promise<ObjectInfo | undefined> {
    return untilAborted(() => describe(key, this.#folder.pathOf(key), this.#folder), signal);
  }

  async read(key: string, signal: AbortSignal): Promise<ObjectBody> {
    const path = this.#folder.pathOf(key);
    const found = await this.head(key, signal);
    if (!found) throw new Failure('object-missing', `${path}: ${MEANINGS.objectMissing.description}`);
    return { bytes: found.bytes, chunks: readWhole(this.#folder, found, signal) };
  }

  async *list(prefix: string, signal: AbortSignal): AsyncGenerator<ObjectInfo> {
    for await (const { key, path, partial } of this.#folder.entries(prefix)) {
      signal.throwIfAborted();
      const object = partial ? undefined : await describe(key, path, this.#folder);
      if (object) yield object;
    }
  }

  async delete(key: string, signal: AbortSignal): Promise<void> {
    const path = this.#folder.pathOf(key);
    await this.#folder.requireFolder();
    await untilAborted(() => rm(path, { force: true }), signal).catch((error: unknown) => {
      signal.throwIfAborted();
      throw fileFailure(error, path, this.#folder.root);
    });
  }

  async abortStaleUploads(prefix: string, before: Date, signal: AbortSignal, only: KeyFilter): Promise<StaleUploads> {
    const ended: string[] = [];
    for await (const { key, path, partial } of this.#folder.entries(prefix)) {
      signal.throwIfAborted();
      const left = partial && only(key) ? await describe(key, path, this.#folder) : undefined;
      if (left === undefined || left.modified >= before) continue;
      await rm(path, { force: true });
      ended.push(key);
    }
    return { ended, finished: [] };
  }

  /** Does nothing, since nothing is kept open. */
  close(): void {
    return;
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close();
    return Promise.resolve();
  }
}

async function describe(key: string, path: string, { root }: Folder): Promise<ObjectInfo | undefined> {
  try {
    const found = await stat(path);
    return found.isFile() ? { key, bytes: found.size, modified: found.mtime } : undefined;
  } catch (error) {
    if (codeOf(error) === 'ENOENT' || codeOf(error) === 'ENOTDIR') return undefined;
    throw fileFailure(error, path, root);
  }
}

async function* readWhole(folder: Folder, { key, bytes }: ObjectInfo, signal: AbortSignal): AsyncGenerator<Buffer> {
  const path = folder.pathOf(key);
  try {
    await using file = await open(path);
    let offset = 0;
    while (offset < bytes) {
      const chunk = Buffer.allocUnsafeSlow(Math.min(READ_SIZE, bytes - offset));
      const { bytesRead } = await untilAborted(() => file.read(chunk, 0, chunk.length, offset), signal);
      if (bytesRead === 0) throw new Failure('store-failed', `${path}: ends after ${offset} of ${bytes} bytes`);
      offset += bytesRead;
      yield chunk.subarray(0, bytesRead);
    }
  } catch (error) {
    signal.throwIfAborted();
    throw fileFailure(error, path, folder.root);
  }
}

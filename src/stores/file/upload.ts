import { constants } from 'node:fs';
import { type FileHandle, link, lstat, mkdir, open, rename, rm, stat, statfs } from 'node:fs/promises';
import { dirname } from 'node:path';
import { crc32 } from 'node:zlib';
import { Failure } from '../../base/failure.ts';
import { untilAborted } from '../../base/time.ts';
import { formatBytes } from '../../base/units.ts';
import { words } from '../../base/words.ts';
import { MEANINGS } from '../common/failure.ts';
import type { UploadPart } from '../common/parts.ts';
import type { UploadSteps } from '../common/upload.ts';
import { codeOf, fileFailure, type Folder } from './folder.ts';
import { inheritOwner } from './owner.ts';

/** Bytes that are read at a time to verify a file. */
const READ_SIZE = 2 ** 20;

/** Bytes after which the disk starts to write, while the next ones arrive. Otherwise it would start only at the end. */
const FLUSH_SIZE = 32 * 2 ** 20;

/** How file systems report that a file can have only one name. */
const NO_LINKS = new Set(['EPERM', 'ENOTSUP', 'EOPNOTSUPP', 'ENOSYS', 'EMLINK']);

/** How file systems that write names at once, such as SMB, refuse to sync a folder. */
const NO_FOLDER_SYNC = new Set(['EINVAL', 'ENOENT', 'ENOTSUP', 'EOPNOTSUPP']);

/** Writes a file under a temporary name next to its own, verifies it there, and gives it its name last. */
export class FileUpload implements UploadSteps<unknown> {
  readonly #path: string;
  /** The path until the file has its name. */
  readonly #partial: string;
  readonly #file: FileHandle;
  #crc32 = 0;
  #unflushed = 0;
  #flushing: Promise<void> | undefined;
  #completing: Promise<void> | undefined;

  private constructor(path: string, partial: string, file: FileHandle) {
    this.#path = path;
    this.#partial = partial;
    this.#file = file;
  }

  /** Begins a file, unless there is one with this key already. */
  static async begin(folder: Folder, key: string): Promise<FileUpload> {
    const path = folder.pathOf(key);
    await folder.requireFolder();
    try {
      if (await exists(path)) throw alreadyExists(path);
      await makeFolders(dirname(path));
      const partial = folder.partialPathOf(key);
      const file = await open(partial, 'wx', 0o640);
      await inheritOwner(file, partial);
      return new FileUpload(path, partial, file);
    } catch (error) {
      throw fileFailure(error, path, folder.root);
    }
  }

  async requireRoom(bytes: number, signal: AbortSignal): Promise<void> {
    const disk = await untilAborted(() => statfs(this.#partial).catch(() => undefined), signal);
    // Mounts of object stores report no size. Root may also use the reserved blocks.
    const free = disk?.blocks ? disk.bfree * disk.bsize : Infinity;
    if (bytes <= free) return;
    const full = fileFailure(Object.assign(new Error('no room'), { code: 'ENOSPC' }), this.#path);
    throw full.with({
      message: words`${full.words}: the backup needs ${formatBytes(bytes)}, and ${formatBytes(free)} are free`,
    });
  }

  send(part: UploadPart, signal: AbortSignal): Promise<void> {
    return untilAborted(() => this.#append(part), signal);
  }

  complete(bytes: number, signal: AbortSignal): Promise<void> {
    this.#completing = this.#complete(bytes, signal);
    return untilAborted(() => this.#completing as Promise<void>, signal);
  }

  /** Only says how the file was verified, which was done before it got its name. */
  verify(): Promise<string> {
    return Promise.resolve('crc32 of the file, read again after it was written to disk');
  }

  remove(signal: AbortSignal): Promise<void> {
    return untilAborted(() => this.#remove(), signal);
  }

  async #remove(): Promise<void> {
    try {
      // The completion may continue after an abort, and may already have given the file its name.
      const isNamed = await this.#completing?.then(
        () => true,
        () => false,
      );
      if (isNamed) await rm(this.#path, { force: true });
      await this.#file.close();
      await rm(this.#partial, { force: true });
    } catch (error) {
      throw fileFailure(error, this.#partial);
    }
  }

  async #append({ offset, body }: UploadPart): Promise<void> {
    try {
      for (let done = 0; done < body.length;) {
        const { bytesWritten } = await this.#file.write(body, done, body.length - done, offset + done);
        done += bytesWritten;
      }
      this.#crc32 = crc32(body, this.#crc32);
      this.#unflushed += body.length;
      if (this.#unflushed >= FLUSH_SIZE) await this.#startFlush();
    } catch (error) {
      throw fileFailure(error, this.#path);
    }
  }

  /**
   * Starts to write the file to disk. Linux reports a failed write to one sync only, so each result is awaited: here,
   * or at the end.
   */
  async #startFlush(): Promise<void> {
    await this.#flushing;
    this.#unflushed = 0;
    this.#flushing = this.#file.datasync();
    this.#flushing.catch(() => undefined);
  }

  async #complete(bytes: number, signal: AbortSignal): Promise<void> {
    try {
      await this.#flushing;
      await this.#file.sync();
      await this.#file.close();
      await this.#verify(bytes, signal);
      signal.throwIfAborted();
      await nameOnce(this.#partial, this.#path);
      await syncNames(dirname(this.#path));
    } catch (error) {
      signal.throwIfAborted();
      throw fileFailure(error, this.#path);
    }
  }

  async #verify(bytes: number, signal: AbortSignal): Promise<void> {
    // Mounts of object stores cannot read a file while it is open for writing.
    await using file = await open(this.#partial);
    const buffer = Buffer.allocUnsafe(READ_SIZE);
    let sum = 0;
    let offset = 0;
    for (;;) {
      signal.throwIfAborted();
      const { bytesRead } = await file.read(buffer, 0, READ_SIZE, offset);
      if (bytesRead === 0) break;
      sum = crc32(buffer.subarray(0, bytesRead), sum);
      offset += bytesRead;
    }
    if (sum === this.#crc32 && offset === bytes) return;
    throw new Failure('store-unproven', `${this.#path}: the bytes on disk differ from those that were written`);
  }
}

async function exists(path: string): Promise<boolean> {
  try {
    await lstat(path);
    return true;
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return false;
    throw error;
  }
}

function alreadyExists(path: string): Failure {
  return new Failure(MEANINGS.objectExists.code, `${path}: ${MEANINGS.objectExists.description}`);
}

/** Gives a file its name, unless that is taken. */
async function nameOnce(partial: string, path: string): Promise<void> {
  try {
    await link(partial, path);
  } catch (error) {
    const cause = codeOf(error);
    // NFS repeats a request whose response got lost, and then refuses the name that it has just given.
    if (cause === 'EEXIST' && (await stat(partial)).nlink === 1) throw error;
    if (cause !== 'EEXIST') return renameOnce(partial, path, error);
  }
  await rm(partial, { force: true });
}

/**
 * Renames a file unless the name is taken, for file systems without hard links (SMB, some FUSE). Another file could get
 * the name between the check and the rename.
 */
async function renameOnce(partial: string, path: string, cause: unknown): Promise<void> {
  if (!NO_LINKS.has(codeOf(cause) ?? '')) throw cause;
  if (await exists(path)) throw alreadyExists(path);
  await rename(partial, path);
}

/** Makes a folder and the missing ones above it, and writes their names to disk. */
async function makeFolders(folder: string): Promise<void> {
  // A recursive mkdir reports a read-only file system as ENOENT.
  if (await exists(folder)) return;
  await makeFolders(dirname(folder));
  try {
    await mkdir(folder, { mode: 0o750 });
    await using made = await open(folder, constants.O_RDONLY | constants.O_DIRECTORY | constants.O_NOFOLLOW);
    await inheritOwner(made, folder);
  } catch (error) {
    if (codeOf(error) !== 'EEXIST') throw error;
  }
  await syncNames(dirname(folder));
}

/** Writes the names of the files in a folder to disk. */
async function syncNames(folder: string): Promise<void> {
  await using handle = await open(folder, constants.O_RDONLY);
  await handle.sync().catch((error: unknown) => {
    if (!NO_FOLDER_SYNC.has(codeOf(error) ?? '')) throw error;
  });
}

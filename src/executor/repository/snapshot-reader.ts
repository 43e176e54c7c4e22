/** Reads snapshots that other tools or people have saved, from a store or from files on this machine. */
import { createReadStream } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { pipeline, Readable } from 'node:stream';
import { constants, createGunzip, gunzipSync } from 'node:zlib';
import { about } from '../../archive/backup-names.ts';
import { foreignFile } from '../../archive/foreign-files.ts';
import { GZIP_SIGNATURE } from '../../archive/gzip-header.ts';
import { invalidSnapshot } from '../../archive/invalid-snapshot.ts';
import { manifestKey } from '../../archive/keys.ts';
import { verifyStream } from '../../archive/verify-stream.ts';
import { borrow } from '../../base/borrow.ts';
import { asFailure, Failure, messageOf } from '../../base/failure.ts';
import { type Words, words } from '../../base/words.ts';
import { parseManifest } from './manifest-io.ts';
import type { Repository } from './repository.ts';
import type { ResolvedBackup } from './select.ts';

/** Reads snapshots by their keys or paths. */
export interface SnapshotReader extends Pick<Repository, 'url' | 'verify'> {
  /**
   * Reads the bytes of a snapshot. `borrowed` is faster, but each chunk is then valid only until the next is requested.
   */
  readonly read: (
    key: string,
    signal: AbortSignal,
    options?: { readonly borrowed: boolean },
  ) => Promise<AsyncIterable<Buffer>>;
}

/** How many compressed bytes contain the first tar headers, even after a long file name in the gzip header. */
const HEAD_BYTES = 2_048;

/**
 * Wraps a source so that it reads snapshots that others have saved. A snapshot that a script has gzipped again is
 * unpacked once, and the verification accepts what a server would accept. A file of another kind fails with
 * `snapshot-unproven`, and a message that names its kind, before any of its bytes are passed on.
 */
export function unwrapping(source: Pick<SnapshotReader, 'url' | 'read'>): SnapshotReader {
  const read: SnapshotReader['read'] = async (key, signal, options) => {
    const body = await source.read(key, signal);
    const outer = await peek(options?.borrowed ? borrow(body) : body);
    const { head, chunks, close } = isGzip(outer.head) ? await peek(gunzip(outer.chunks)) : outer;
    const failure = foreignFile(key, head, outer.isPacked);
    if (failure === undefined) return chunks;
    await close();
    throw failure;
  };
  return {
    url: source.url,
    read,
    verify: async (key, { progress, signal }) =>
      verifyStream(await read(key, signal, { borrowed: true }), progress, undefined, { isSavedFile: true }),
  };
}

/** A stream whose beginning is known. */
interface Peeked {
  /** The first bytes of the stream, decompressed if they are gzip data. */
  readonly head: Buffer;
  /** Whether the stream is gzip data. */
  readonly isPacked: boolean;
  /** The whole stream, including its beginning. The caller has to read it to its end, or to call `close`. */
  readonly chunks: AsyncIterable<Buffer>;
  readonly close: () => Promise<unknown>;
}

/** Reads the beginning of a stream without consuming it. */
export async function peek(source: AsyncIterable<Buffer>): Promise<Peeked> {
  const rest = source[Symbol.asyncIterator]();
  let first = Buffer.alloc(0);
  while (first.length < HEAD_BYTES) {
    const next = await rest.next();
    if (next.done === true) break;
    first = Buffer.concat([first, next.value]);
  }
  const close = async (): Promise<unknown> => rest.return?.();
  async function* whole(): AsyncGenerator<Buffer> {
    try {
      yield first;
      yield* { [Symbol.asyncIterator]: () => rest };
    } finally {
      await close();
    }
  }
  const start = first.subarray(0, HEAD_BYTES);
  const isPacked = isGzip(start);
  return { head: isPacked ? unpackStart(start) : start, isPacked, chunks: whole(), close };
}

function isGzip(bytes: Buffer): boolean {
  return bytes.subarray(0, GZIP_SIGNATURE.length).equals(GZIP_SIGNATURE);
}

function unpackStart(packed: Buffer): Buffer {
  try {
    return gunzipSync(packed, { finishFlush: constants.Z_SYNC_FLUSH });
  } catch {
    // The error is ignored here, because the verification reports it later.
    return Buffer.alloc(0);
  }
}

async function* gunzip(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  // The chunks are copied, because a source may reuse its buffer while the stream reads ahead.
  async function* copies(): AsyncGenerator<Buffer> {
    for await (const chunk of chunks) yield Buffer.from(chunk);
  }
  try {
    // The callback can ignore errors, because they also destroy the last stream, and so end the iteration.
    yield* pipeline(Readable.from(copies(), { objectMode: false }), createGunzip(), () => undefined);
  } catch (error) {
    if (error instanceof Failure || !String((error as NodeJS.ErrnoException).code).startsWith('Z_')) throw error;
    throw invalidSnapshot(`was gzipped again, and the outer layer is damaged: ${messageOf(error)}`);
  }
}

/** How many bytes of a file are read at a time. */
const READ_SIZE = 256 * 1024;

/** Returns a reader for the snapshots on this machine. Their keys are their paths. */
export function fileReader(): SnapshotReader {
  return unwrapping({
    url: 'this machine',
    read: (path, signal) => Promise.resolve(readChunks(path, signal)),
  });
}

async function* readChunks(path: string, signal: AbortSignal): AsyncGenerator<Buffer> {
  try {
    yield* createReadStream(path, { highWaterMark: READ_SIZE, signal });
  } catch (error) {
    signal.throwIfAborted();
    throw unreadable(path, error);
  }
}

/**
 * Selects a snapshot file on this machine, with its manifest if that was downloaded too.
 * @throws {Failure} `object-missing`; `config` for a folder or a pipe, or if the file may not be read
 */
export async function selectFile(path: string, warn?: (warning: Words) => void): Promise<ResolvedBackup> {
  const found = await stat(path).catch((error: unknown) => {
    throw unreadable(path, error);
  });
  if (!found.isFile()) {
    throw new Failure('config', `${path}: is ${found.isDirectory() ? 'a folder' : 'not a regular file'}`, {
      hint: found.isDirectory()
        ? 'Name a snapshot in it.'
        : 'A snapshot is read more than once: save it to a file first.',
    });
  }
  const name = manifestKey(path);
  const text = await readFile(name, 'utf8').catch(() => undefined);
  if (text === undefined) return { key: path };
  try {
    return { key: path, manifest: { ...parseManifest(text, name), key: path } };
  } catch (error) {
    warn?.(words`ignoring the manifest: ${asFailure(error).words}`);
    return { key: path };
  }
}

function unreadable(path: string, cause: unknown): Failure {
  const { code = '' } = cause as NodeJS.ErrnoException;
  if (['ENOENT', 'ENOTDIR'].includes(code))
    return new Failure('object-missing', about(path, 'no such file'), { cause });
  if (!['EACCES', 'EPERM'].includes(code))
    return new Failure('store-failed', about(path, `cannot be read: ${messageOf(cause)}`), { cause });
  return new Failure('config', about(path, 'permission denied'), {
    cause,
    hint: 'Only its owner can read a saved snapshot: run the command as that user.',
  });
}

import { createReadStream } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { asFailure, Failure, messageOf } from '../../base/failure.ts';
import { manifestKey } from '../../archive/keys.ts';
import { parseManifest } from '../../archive/manifest.ts';
import type { SelectedBackup } from './select.ts';
import { unwrapping, type SnapshotReader } from './snapshot-reader.ts';
import { words, type Words } from '../../base/words.ts';
import { about } from '../../archive/backup-names.ts';

/** Bytes that are read at a time. */
const READ_SIZE = 256 * 1024;

/** Reads the snapshots on this machine. Their keys are their paths. */
export function fileReader(): SnapshotReader {
  return unwrapping({ url: 'this machine', read: (path, signal) => Promise.resolve(chunksOf(path, signal)) });
}

async function* chunksOf(path: string, signal: AbortSignal): AsyncGenerator<Buffer> {
  try {
    yield* createReadStream(path, { highWaterMark: READ_SIZE, signal });
  } catch (error) {
    signal.throwIfAborted();
    throw unreadable(path, error);
  }
}

/**
 * A snapshot on this machine, with its manifest if that was downloaded too.
 * @throws {Failure} `object-missing`; `config` for a folder or a pipe, or if it may not be read
 */
export async function selectFile(path: string, warn?: (warning: Words) => void): Promise<SelectedBackup> {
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

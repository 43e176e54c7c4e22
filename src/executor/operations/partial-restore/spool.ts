/** Keeps a snapshot in a temporary file, because a merge reads it more than once. Its values stay encrypted. */
import { randomUUID } from 'node:crypto';
import { open, unlink } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExpectedSize } from '../../../archive/archive.ts';
import { borrow } from '../../../base/borrow.ts';
import { Failure, messageOf } from '../../../base/failure.ts';
import { Stopwatch } from '../../../base/stopwatch.ts';
import { flag, words } from '../../../base/words.ts';
import { type SnapshotSurvey, surveySnapshot } from '../../../merge/survey.ts';
import { requireWorkSpace } from '../../../sandbox/room.ts';
import type { SnapshotReader } from '../../repository/snapshot-reader.ts';
import type { PartialInput } from './input.ts';

/** A verified snapshot on this machine. */
export interface SpooledSnapshot extends AsyncDisposable {
  readonly survey: SnapshotSurvey;
  /** The time that its verification took, without the waits for its source and for the disk. */
  readonly readingMs: number;
  /** Reads the snapshot from its file. Each chunk is valid only until the next is requested. */
  readonly chunks: () => AsyncIterable<Buffer>;
  readonly reader: SnapshotReader;
}

const CHUNK_BYTES = 512 * 1_024;

/**
 * Stores, verifies and surveys a snapshot in one pass. The file has no name, so not even a killed run leaves it behind.
 * @param spaceFor the bytes that the restore needs from here on, for a snapshot of a size
 * @throws {Failure} `config` if the folder does not take it; as {@link surveySnapshot}
 */
export async function spoolSnapshot(
  source: () => Promise<AsyncIterable<Buffer>>,
  { folder, progress, signal }: Pick<PartialInput, 'folder' | 'progress' | 'signal'>,
  spaceFor = (bytes: number): number => bytes,
): Promise<SpooledSnapshot> {
  await using resources = new AsyncDisposableStack();
  const path = join(folder, `snapshot-${randomUUID()}`);
  const file = resources.adopt(await open(path, 'wx+', 0o600).catch(unusableFolder), (handle) => handle.close());
  await unlink(path);
  const began = performance.now();
  const waited = new Stopwatch();
  let size = 0;
  let expected: ExpectedSize | undefined;
  const onSize = (found: ExpectedSize): void => {
    if (expected === undefined) requireWorkSpace(folder, spaceFor(found.likely), 'this partial restore');
    expected = found;
  };
  async function* stored(): AsyncGenerator<Buffer> {
    for await (const chunk of waited.waitForEach(borrow(await waited.waitFor(source())))) {
      await waited.waitFor(file.appendFile(chunk)).catch(unusableFolder);
      progress((size += chunk.length), expected?.likely);
      yield chunk;
    }
  }
  async function* read(reused?: Buffer): AsyncGenerator<Buffer> {
    for (let at = 0; ;) {
      signal.throwIfAborted();
      const { buffer, bytesRead } = await file.read(reused ?? Buffer.allocUnsafe(CHUNK_BYTES), 0, CHUNK_BYTES, at);
      if (bytesRead === 0) return;
      at += bytesRead;
      yield buffer.subarray(0, bytesRead);
    }
  }
  const survey = await surveySnapshot(stored(), onSize);
  const kept = resources.move();
  return {
    survey,
    readingMs: performance.now() - began - waited.seconds * 1_000,
    chunks: () => read(Buffer.allocUnsafe(CHUNK_BYTES)),
    reader: { url: folder, read: () => Promise.resolve(read()), verify: () => Promise.resolve(survey.archive) },
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  };
}

function unusableFolder(error: unknown): never {
  throw new Failure('config', words`${flag('work-dir')}: ${messageOf(error)}`, {
    hint: 'Name a writable folder with room for the backup, a snapshot of the live data, and a sandbox.',
    cause: error,
  });
}

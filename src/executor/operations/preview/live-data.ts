import { LIVE, VIA_BACKUP } from '../../../api/preview.ts';
import type { SnapshotFacts } from '../../../archive/facts.ts';
import { verifyStream } from '../../../archive/verify-stream.ts';
import { Failure } from '../../../base/failure.ts';
import { unreadLiveData } from '../../../recovery/views/unread.ts';
import { type CoreEntries, readFactsAndKeys } from '../../inspect/snapshot-facts.ts';
import type { SnapshotReader } from '../../repository/snapshot-reader.ts';

/**
 * How much of a snapshot is held in memory until its keys arrive. Only the data of auth methods comes before the keys.
 * This has room for several hundred thousand users, roles and secret IDs.
 */
const MAX_HELD_MIB = 256;

/** One snapshot of the live data, on its way. Disposing of it ends the request, which frees the server. */
export interface LiveData extends AsyncDisposable {
  readonly facts: SnapshotFacts;
  /** Its keys, encrypted. */
  readonly stored: CoreEntries;
  /** The reader for finding the snapshot's keys: `read` may be repeated as long as it stops after them. */
  readonly reader: SnapshotReader;
  /** All its bytes. Nothing can be read after this, or after `verify` of the reader. */
  readonly whole: () => AsyncIterable<Buffer>;
}

/**
 * Reads the beginning of a snapshot that arrives only once, and keeps that in memory.
 * @param chunks each is done with before the next is requested
 * @throws {Failure} as {@link unreadLiveData}
 */
export async function beginLiveData(chunks: AsyncIterable<Buffer>): Promise<LiveData> {
  const source = chunks[Symbol.asyncIterator]();
  const end = async (): Promise<void> => {
    await source.return?.();
  };
  // Without `return`, so that a reader that stops does not end the request.
  const rest = { [Symbol.asyncIterator]: () => ({ next: () => source.next() }) };
  const held: Buffer[] = [];
  let bytes = 0;
  async function* beginning(): AsyncGenerator<Buffer> {
    yield* held;
    for await (const chunk of rest) {
      bytes += chunk.length;
      if (bytes > MAX_HELD_MIB * 2 ** 20)
        throw new Failure('config', `its auth methods have more than ${MAX_HELD_MIB} MiB`, {
          hint: VIA_BACKUP,
        });
      const copy = Buffer.from(chunk);
      held.push(copy);
      yield copy;
    }
  }
  async function* whole(): AsyncGenerator<Buffer> {
    yield* held.splice(0);
    yield* rest;
  }
  const reader: SnapshotReader = {
    url: 'the servers',
    read: () => Promise.resolve(beginning()),
    verify: (_key, { progress }) => verifyStream(whole(), progress),
  };
  try {
    return { ...(await readFactsAndKeys(LIVE, beginning())), reader, whole, [Symbol.asyncDispose]: end };
  } catch (error) {
    await end();
    throw unreadLiveData(error);
  }
}

/** Reads two snapshots in step, and verifies both. Memory holds the entries of one chunk at a time. */
import type { VerifiedArchive } from '../archive/archive.ts';
import { EntryMerge, type MergeListener, type MergeSide } from './entry-merge.ts';
import { EntryStream } from './entry-stream.ts';

/** One of two snapshots that are read in step. */
export interface SteppedSnapshot {
  /** Opens its bytes. Each chunk is done with before the next is requested. */
  readonly chunks: () => AsyncIterable<Buffer> | Promise<AsyncIterable<Buffer>>;
  /** Returns the value to pass on, or undefined to skip the entry. By default, all entries pass as they are. */
  readonly pick?: (key: string, value: Buffer) => Buffer | undefined;
  /** Is called when the snapshot has ended, and is verified. */
  readonly onEnd: (archive: VerifiedArchive) => void;
  /** Gets a failure of this snapshot, which is thrown by default. If this returns, the other snapshot is read on. */
  readonly onFailure?: (error: unknown) => void;
}

type SteppedPair = readonly [SteppedSnapshot, SteppedSnapshot];

/** Passes the entries of both snapshots to a listener, and pauses after each chunk. */
export async function* stepThrough(snapshots: SteppedPair, listener: MergeListener): AsyncGenerator<void> {
  const merge = new EntryMerge(listener);
  const open = async (side: MergeSide): Promise<EntryStream> => {
    const { chunks, pick } = snapshots[side];
    return new EntryStream(await chunks(), (key, value) => {
      const picked = pick === undefined ? value : pick(key, value);
      if (picked !== undefined) merge.add(side, key, picked);
    });
  };
  await using first = await open(0);
  await using second = await open(1);
  for (let side = merge.next; side !== undefined; side = merge.next) {
    const hasEnded = await readChunk(side === 0 ? first : second, snapshots[side]);
    if (hasEnded) merge.end(side);
    yield;
  }
}

/** As {@link stepThrough}, without pauses. */
export async function readInStep(snapshots: SteppedPair, listener: MergeListener): Promise<void> {
  await using steps = stepThrough(snapshots, listener);
  while ((await steps.next()).done !== true);
}

/** @returns whether the snapshot has ended */
async function readChunk(stream: EntryStream, { onEnd, onFailure }: SteppedSnapshot): Promise<boolean> {
  try {
    const archive = await stream.advance();
    if (archive !== undefined) onEnd(archive);
    return archive !== undefined;
  } catch (error) {
    if (onFailure === undefined) throw error;
    onFailure(error);
    return true;
  }
}

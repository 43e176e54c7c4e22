/** Reads a snapshot without a server, in the one pass that verifies it. Keys and values stay in memory. */
import type { VerifiedArchive } from '../archive/archive.ts';
import type { ReadScope } from '../archive/opened-backup.ts';
import { CollectedBackup } from './collected-backup.ts';
import { Collector } from './collector.ts';
import { EntryStream } from './entry-stream.ts';
import type { Keys } from './keys.ts';

/** A snapshot to read. */
export interface SnapshotToRead {
  /** Names it in the failures of a pair. */
  readonly key: string;
  /** Its bytes. Each chunk is done with before the next is requested. */
  readonly chunks: () => Promise<AsyncIterable<Buffer>>;
  readonly keys: Keys;
  /** When it was finished. */
  readonly time: Date;
}

/** A snapshot that is verified, and its contents. */
export interface ReadBackup {
  readonly archive: VerifiedArchive;
  readonly backup: CollectedBackup;
}

/**
 * Verifies a snapshot to its last byte, and keeps what a scope needs.
 * @throws {Failure} `snapshot-unproven` if it is damaged; only otherwise `WrongKey` or `UnknownLayout`
 */
export async function readBackup(input: SnapshotToRead, scope: ReadScope): Promise<ReadBackup> {
  const collector = new Collector(scope, input.keys);
  await using stream = new EntryStream(await input.chunks(), (key, value) => collector.add(key, value));
  for (;;) {
    const end = await stream.advance();
    if (end !== undefined) return resultOf(collector, end, input);
  }
}

/** What a collector has of a snapshot that has ended. */
export function resultOf(collector: Collector, archive: VerifiedArchive, { key, time }: SnapshotToRead): ReadBackup {
  collector.end(key, archive);
  return { archive, backup: new CollectedBackup(collector, time) };
}

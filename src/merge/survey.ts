/** The first pass over a snapshot, which needs no key. */
import type { ExpectedSize, VerifiedArchive } from '../archive/archive.ts';
import { entrySize } from '../archive/state.ts';
import { EntryStream } from '../reader/entry-stream.ts';
import { UnknownLayout } from '../reader/failures.ts';
import { isReadByPlan } from './own-entries.ts';
import { namespacePrefixOf, partOf } from './parts.ts';

/** What a plan needs of a snapshot. */
export interface SnapshotSurvey {
  readonly archive: VerifiedArchive;
  /** The size of each part: see {@link partOf}. */
  readonly parts: ReadonlyMap<string, { readonly entries: number; readonly bytes: number }>;
  /** Its keys, tables, policies, identities and other entries of the server's own, still encrypted. */
  readonly held: ReadonlyMap<string, Buffer>;
}

/**
 * The most that a survey keeps in memory. Buckets of identities are entries of at most 1 MiB by default, and a
 * namespace has 256 for its entities.
 */
const MAX_HELD_MIB = 512;

/**
 * Verifies a snapshot, measures its parts, and keeps the entries that a plan reads.
 * @param chunks each is done with before the next is requested
 * @param onSize is called after each chunk, once the size can be told
 * @throws {Failure} `snapshot-unproven`, or {@link UnknownLayout}
 */
export async function surveySnapshot(
  chunks: AsyncIterable<Buffer>,
  onSize?: (size: ExpectedSize) => void,
): Promise<SnapshotSurvey> {
  const parts = new Map<string, { entries: number; bytes: number }>();
  const held = new Map<string, Buffer>();
  let heldBytes = 0;
  await using stream = new EntryStream(chunks, (key, value) => {
    const part = partOf(key);
    const size = parts.get(part) ?? { entries: 0, bytes: 0 };
    if (size.entries === 0) parts.set(part, size);
    size.entries += 1;
    size.bytes += entrySize(key, value);
    if (!isReadByPlan(key.slice(namespacePrefixOf(key).length))) return;
    heldBytes += value.length;
    if (heldBytes > MAX_HELD_MIB * 2 ** 20)
      throw new UnknownLayout(`has more than ${MAX_HELD_MIB} MiB of tables, policies and identities`);
    held.set(key, Buffer.from(value));
  });
  for (;;) {
    const archive = await stream.advance();
    if (archive !== undefined) return { archive, parts, held };
    const { expectedSize } = stream;
    if (expectedSize !== undefined) onSize?.(expectedSize);
  }
}

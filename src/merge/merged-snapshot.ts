/** Writes the snapshot of a plan: two verified streams in, one stream out. */
import { createHash } from 'node:crypto';
import type { VerifiedArchive } from '../archive/archive.ts';
import { encodeEntry, entrySize } from '../archive/state.ts';
import { sumOf, sumsFile } from '../archive/sums.ts';
import { TAR_BLOCK, tarFile, tarHeader } from '../archive/tar-header.ts';
import { Failure } from '../base/failure.ts';
import { byKey } from '../base/paths.ts';
import { stepThrough } from '../reader/in-step.ts';
import { sealLike } from '../reader/keys.ts';
import { partOf } from './parts.ts';
import type { MergePlan } from './plan.ts';
import { type MergeSources, surveyedSnapshot } from './sources.ts';
import { StoredGzip } from './stored-gzip.ts';

/** A merged snapshot. */
export interface MergedSnapshot {
  readonly bytes: number;
  /**
   * Its bytes. They fail as the sources do, and with `snapshot-unproven` for a damaged entry.
   * @param beforeEnd is awaited before the last chunk, which has the checksums. No server applies a snapshot without
   * them, so a rejection here leaves its data as it is.
   */
  readonly chunks: (beforeEnd?: () => Promise<void>) => AsyncGenerator<Buffer>;
}

/** How a snapshot is written. */
export interface MergeOptions {
  /** The key that has signed the fresh snapshot. Without it, a server takes the result only by force. */
  readonly sealKey: Buffer | undefined;
  /** Set if an earlier merge has decrypted the same entries of the same backup. */
  readonly isRehearsed?: boolean;
}

/** An entry that the plan writes, as it stands in `state.bin`. */
interface WrittenEntry {
  readonly key: string;
  readonly bytes: Buffer;
}

/** The fresh snapshot with the changes of a plan. Every other entry keeps its bytes. */
export function mergeSnapshots(plan: MergePlan, sources: MergeSources, options: MergeOptions): MergedSnapshot {
  if (plan.obstacles.length > 0) throw new Failure('internal', 'a merge with obstacles is written');
  const { keyring, survey } = plan.sides.live;
  const written = Array.from(plan.changes.written, ([key, plaintext]) => ({
    key,
    bytes: encodeEntry(key, keyring.encrypt(key, plaintext)),
  })).sort(byKey);
  const stateBytes = stateSizeOf(plan, written);
  const meta = metaOf(survey.archive, stateBytes);
  const head = Buffer.concat([...tarFile('meta.json', meta), tarHeader('state.bin', stateBytes)]);
  const padding = Buffer.alloc(-stateBytes & (TAR_BLOCK - 1));
  const tailOf = (stateSum: string): Buffer => {
    const sums = sumsFile(Object.entries({ 'meta.json': sumOf(meta), 'state.bin': stateSum }));
    const { sealedSums } = survey.archive;
    const sealed = options.sealKey ? sealLike(sealedSums, sums, options.sealKey) : sealedSums;
    const files = [...tarFile('SHA256SUMS', sums), ...tarFile('SHA256SUMS.sealed', sealed)];
    return Buffer.concat([...files, Buffer.alloc(2 * TAR_BLOCK)]);
  };
  async function* chunks(beforeEnd?: () => Promise<void>): AsyncGenerator<Buffer> {
    const gzip = new StoredGzip();
    const hash = createHash('sha256');
    let left = stateBytes;
    yield* gzip.write(head);
    for await (const batch of mergedState(plan, written, sources, options)) {
      left -= batch.length;
      hash.update(batch);
      if (left >= 0) yield* gzip.write(batch);
    }
    if (left !== 0) throw new Failure('internal', 'the merged snapshot does not have the planned size');
    yield* [...gzip.write(padding), ...gzip.flush()];
    const end = Buffer.concat([...gzip.write(tailOf(hash.digest('hex'))), ...gzip.end()]);
    await beforeEnd?.();
    yield end;
  }
  // All checksums have one length.
  return { bytes: StoredGzip.sizeOf(head.length + stateBytes + padding.length, tailOf(sumOf(meta)).length), chunks };
}

function stateSizeOf({ sides: { backup, live }, changes }: MergePlan, written: readonly WrittenEntry[]): number {
  let size = 0;
  for (const [part, { bytes }] of live.survey.parts) if (!changes.dropped.has(part)) size += bytes;
  for (const [part, { bytes }] of backup.survey.parts) if (changes.taken.has(part)) size += bytes;
  for (const [key, value] of backup.survey.held) if (changes.withheld.has(key)) size -= entrySize(key, value);
  for (const { key, bytes } of written) {
    const replaced = changes.dropped.has(partOf(key)) ? undefined : live.survey.held.get(key);
    size += bytes.length - (replaced === undefined ? 0 : entrySize(key, replaced));
  }
  return size;
}

/** The `meta.json` of a merged snapshot. A server reads only version, index and size, and keeps its own members. */
function metaOf({ raft, members, membersIndex }: VerifiedArchive, stateBytes: number): Buffer {
  const servers = members.map(({ id, address, voter }) => ({ Suffrage: voter ? 0 : 1, ID: id, Address: address }));
  const meta = {
    Version: 1,
    Index: raft.index,
    Term: raft.term,
    Configuration: { Servers: servers },
    ConfigurationIndex: membersIndex,
    Size: stateBytes,
  };
  return Buffer.from(`${JSON.stringify(meta)}\n`);
}

/** The content of `state.bin`. It ends only after both sources are verified. */
async function* mergedState(
  { sides, changes }: MergePlan,
  written: readonly WrittenEntry[],
  sources: MergeSources,
  { isRehearsed }: MergeOptions,
): AsyncGenerator<Buffer> {
  const adopt = adopter(sides, isRehearsed === true);
  const live = surveyedSnapshot(sides.live, sources.live, (key, value) =>
    changes.dropped.has(partOf(key)) || changes.written.has(key) ? undefined : value,
  );
  const backup = surveyedSnapshot(sides.backup, sources.backup, (key, value) =>
    changes.taken.has(partOf(key)) && !changes.withheld.has(key) ? adopt(key, value) : undefined,
  );
  const singles = written.toReversed();
  const batch: Buffer[] = [];
  const add = (key: string, value: Buffer): void => {
    for (let single = singles.at(-1); single !== undefined && single.key < key; single = singles.at(-1)) {
      batch.push(single.bytes);
      singles.pop();
    }
    batch.push(encodeEntry(key, value));
  };
  await using steps = stepThrough([live, backup], { shared: add, own: (_side, key, value) => add(key, value) });
  while ((await steps.next()).done !== true) if (batch.length > 0) yield Buffer.concat(batch.splice(0));
  yield Buffer.concat(singles.toReversed().map(({ bytes }) => bytes));
}

/**
 * Makes a value of the backup one that the live keyring decrypts. It keeps its bytes unless the keyrings have diverged,
 * and its length in any case.
 */
function adopter({ backup, live }: MergePlan['sides'], isRehearsed: boolean): (key: string, value: Buffer) => Buffer {
  if (!live.keyring.includes(backup.keyring))
    return (key, value) => live.keyring.encrypt(key, backup.plaintext(key, value));
  return (key, value) => {
    if (!isRehearsed) backup.plaintext(key, value);
    return value;
  };
}

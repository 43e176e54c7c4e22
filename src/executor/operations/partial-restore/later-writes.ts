/** Decides whether the entries that came into the Raft log after a snapshot keep it from being restored. */
import { createHash } from 'node:crypto';
import { encodeEntry } from '../../../archive/state.ts';
import { Failure } from '../../../base/failure.ts';
import { countedChunks } from '../../../base/long-step.ts';
import type { WriteGuard } from '../../../openbao/guarded-restore.ts';
import { isMarkerEntry, type RestoreMarker } from '../../../openbao/restore-marker.ts';
import { readSnapshot } from '../../../openbao/snapshot.ts';
import { EntryStream } from '../../../reader/entry-stream.ts';
import { KEYRING } from '../../../reader/keys.ts';
import { countWithNoun } from '../../../recovery/common/names.ts';
import { decodeEntry, readBeginning } from '../../../sandbox/core-entries.ts';
import { ROOT_KEY_COPIES } from '../../inspect/snapshot-facts.ts';
import type { LeaderSession } from '../restore/leader-session.ts';
import type { FreshSnapshot } from './fresh.ts';
import type { PartialInput } from './input.ts';
import { holdsBackFor } from './slow-requests.ts';

/** Clients have written since a snapshot. */
export class ClientsWrite extends Failure {
  readonly entries: number;
  readonly milliseconds: number;

  constructor(entries: number, milliseconds: number, when = 'after the snapshot') {
    const came = `${countWithNoun(entries, ['entry', 'entries'])} came into the Raft log`;
    super('restore-refused', `clients are writing: ${came} in ${(milliseconds / 1_000).toFixed(2)} s ${when}`);
    this.entries = entries;
    this.milliseconds = milliseconds;
  }
}

/** One attempt to restore a merged snapshot. */
export interface PartialAttempt {
  readonly input: PartialInput;
  readonly session: LeaderSession;
  readonly fresh: FreshSnapshot;
  readonly isLast: boolean;
  /** Whether the token may list the requests that run. */
  readonly seesRequests: boolean;
}

/**
 * The duration from which an attempt counts as long. A server saves its count of encryptions every five minutes if
 * there was a write, and our mark is a write. Only a shorter attempt is sure to fit between two such saves when it is
 * repeated.
 */
const LONG_ATTEMPT_MS = 2 * 60_000;
/**
 * The most new entries for which the data is compared. More are taken for the writes of clients, without the cost of
 * another snapshot.
 */
const FEW_ENTRIES = 100;

/** The guard for an attempt. Its checks throw {@link ClientsWrite}, `RequestsRun`, or `no-leader`. */
export function writeGuard(attempt: PartialAttempt): WriteGuard {
  const { input, fresh, isLast } = attempt;
  const elapsedMs = (): number => input.now().getTime() - fresh.requestedAt.getTime();
  const checkLast = (entries: number): void => {
    if (entries < 0)
      throw new Failure('no-leader', `${attempt.session.leader.address}: its Raft log is behind its own snapshot`);
    if (entries > 0 && !input.allowsLostWrites) throw new ClientsWrite(entries, elapsedMs());
  };
  const checkEarly = (entries: number): void => {
    const isWorthComparing = entries > 0 && entries <= FEW_ENTRIES && (isLast || elapsedMs() >= LONG_ATTEMPT_MS);
    if (!isWorthComparing) checkLast(entries);
  };
  const examine: WriteGuard['examine'] = async (entries, marker) => {
    checkEarly(entries);
    if (input.allowsLostWrites) return requireOnlyWrites(attempt);
    const writes = new ClientsWrite(entries, elapsedMs());
    input.log('the Raft log has grown; looking whether any data has changed');
    const before = await digestOfData(attempt, fresh.chunks(), marker);
    const after = await digestOfData(attempt, await readAgain(attempt), marker);
    if (before.digest !== after.digest) throw writes;
    return after.index;
  };
  const waitsFor: WriteGuard['waitsFor'] = (running, waitedMs) => holdsBackFor(input, running, waitedMs);
  return { checkEarly, examine, checkLast, waitsFor: attempt.seesRequests ? waitsFor : undefined };
}

/** The entries that a rekey, a rotation, an election or a restore writes. */
const OF_THE_CLUSTER = /^core\/(?:hsm\/|leader\/|recovery-|(?:keyring|seal-config|raft\/tls)$)/;

/**
 * Fails if the keys or the leader have changed since the snapshot, or another restore has run. Consent to lost writes
 * does not cover that.
 */
async function requireOnlyWrites(attempt: PartialAttempt): Promise<undefined> {
  const read = async (chunks: AsyncIterable<Buffer>): Promise<Buffer> => {
    const { found } = await readBeginning(chunks, { has: (key) => OF_THE_CLUSTER.test(key) });
    return Buffer.concat(found.flatMap(decodeEntry).map(([key, value]) => comparable(attempt, key, value)));
  };
  const before = await read(attempt.fresh.chunks());
  if (before.equals(await read(await readAgain(attempt)))) return;
  throw new Failure('no-leader', 'the keys or the leader have changed since the snapshot, or another restore has run');
}

/** Verifies a snapshot, and hashes all but our mark and the copy of the root key, which the keyring has too. */
async function digestOfData(
  attempt: PartialAttempt,
  chunks: AsyncIterable<Buffer>,
  marker: RestoreMarker | undefined,
): Promise<{ readonly digest: string; readonly index: number }> {
  const hash = createHash('sha256');
  const counted = countedChunks(chunks, attempt.input.progress, attempt.fresh.survey.archive.bytes);
  await using stream = new EntryStream(counted, (key, value) => {
    const isSkipped = ROOT_KEY_COPIES.some((copy) => copy === key) || (marker && isMarkerEntry(marker, key));
    if (!isSkipped) hash.update(comparable(attempt, key, value));
  });
  for (;;) {
    const archive = await stream.advance();
    if (archive !== undefined) return { digest: hash.digest('hex'), index: archive.raft.index };
  }
}

function comparable({ fresh }: PartialAttempt, key: string, value: Buffer): Buffer {
  return encodeEntry(key, key === KEYRING ? (fresh.inventory.keyring.digestWithoutCounts(value) ?? value) : value);
}

async function readAgain({ input, session, fresh }: PartialAttempt): Promise<AsyncIterable<Buffer>> {
  const options = { ...input.limits, log: input.log, likelyBytes: () => fresh.survey.archive.bytes };
  return (await readSnapshot(session.leader, session.token, options, input.signal)).chunks;
}

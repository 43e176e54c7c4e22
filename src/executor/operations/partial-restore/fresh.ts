/** Takes a snapshot of the live data for a merge. */
import { LIVE } from '../../../api/preview.ts';
import { SPACE_FACTOR } from '../../../api/sandbox.ts';
import { NeedsUnsealKeys, WRONG_KEYS } from '../../../api/unseal-keys.ts';
import { about, objectProblem } from '../../../archive/backup-names.ts';
import { UnfitBackup } from '../../../archive/describe-fit.ts';
import type { SnapshotFacts } from '../../../archive/facts.ts';
import { differ, fitOf } from '../../../archive/fit.ts';
import { asFailure, Failure } from '../../../base/failure.ts';
import { isOlder, minorOf } from '../../../base/version.ts';
import { words } from '../../../base/words.ts';
import type { ServerHealth } from '../../../openbao/node.ts';
import { readSnapshot, type SnapshotStream } from '../../../openbao/snapshot.ts';
import type { Keys } from '../../../reader/keys.ts';
import { readSnapshotFacts } from '../../inspect/snapshot-facts.ts';
import { isDamage } from '../../repository/object-faults.ts';
import type { LeaderSession } from '../restore/leader-session.ts';
import type { PartialInput } from './input.ts';
import { type SpooledSnapshot, spoolSnapshot } from './spool.ts';
import { type UnlockedLive, unlockLive } from './unlock.ts';

/** A verified snapshot of the live data, with its keys. */
export interface FreshSnapshot extends SpooledSnapshot, UnlockedLive {
  readonly facts: SnapshotFacts;
  /** When the snapshot was requested. It has every write that was acknowledged before this time. */
  readonly requestedAt: Date;
  /** Milliseconds for which the snapshot blocked a leader change. */
  readonly leaderBlockedMs: number;
}

/**
 * Checks that the backup fits the servers, and takes a snapshot of the live data.
 * @param known the keys of an earlier snapshot of the live data
 */
export async function takeFresh(input: PartialInput, session: LeaderSession, known?: Keys): Promise<FreshSnapshot> {
  const { limits, now, log, signal } = input;
  const { leader, token } = session;
  const health = await leader.health(signal);
  requireTestedVersion(health);
  requireSameProgram(input, health);
  requireOwnBackup(input, input.side.clusterId, health.clusterId);
  const requestedAt = now();
  await using resources = new AsyncDisposableStack();
  let stream: SnapshotStream | undefined;
  const read = async () => {
    stream = await readSnapshot(leader, token, { ...limits, log, likelyBytes: () => input.facts.bytes }, signal);
    return stream.chunks;
  };
  // Only the first snapshot is followed by the backup and a sandbox.
  const spaceFor = (bytes: number): number =>
    bytes + (known === undefined ? input.facts.bytes + SPACE_FACTOR * bytes : 0);
  const snapshot = resources.use(await spoolSnapshot(read, input, spaceFor).catch(ofLiveData));
  const own = await readSnapshotFacts(LIVE, await snapshot.reader.read(LIVE, signal));
  const facts = { ...own, product: health.product };
  const unlocked = await unlockLive(input, snapshot, facts, known).catch(ofLiveData);
  resources.move();
  return { ...snapshot, ...unlocked, facts, requestedAt, leaderBlockedMs: stream?.leaderBlockedMs() ?? 0 };
}

const CURRENT_KEYS = 'A partial restore needs what unseals the servers now: their current unseal keys, or their seal.';

/**
 * For `catch`: rewords a failure for the live data. The failures of keys and checksums are worded for backups, and
 * would lead to an older backup.
 */
function ofLiveData(error: unknown): never {
  const failure = asFailure(error);
  if (failure instanceof NeedsUnsealKeys || failure.code === 'interrupted') throw error;
  throw failure.with({
    message: words`a fresh backup of the live data: ${objectProblem(failure, LIVE)}`,
    ...(failure.reason === WRONG_KEYS && { hint: CURRENT_KEYS }),
    ...(isDamage(failure) && { code: 'server-failed', hint: 'Check the log of the leader.' }),
  });
}

/** The newest minor version of OpenBao whose storage a partial restore was tested with. */
const NEWEST_TESTED = '2.7.0';

/**
 * Refuses a later one, which may store its data in another way.
 * @throws {Failure} `restore-refused`
 */
export function requireTestedVersion({ product, version }: Pick<ServerHealth, 'product' | 'version'>): void {
  if (product === 'vault' || !isOlder(NEWEST_TESTED, minorOf(version))) return;
  throw new Failure(
    'restore-refused',
    `a partial restore writes OpenBao's storage, and was not tested with that of version ${version}`,
    { hint: 'Upgrade openbao-operator. recover and a whole restore work with any version.' },
  );
}

function requireSameProgram(
  { side: { product, version }, backup: { key } }: PartialInput,
  servers: ServerHealth,
): void {
  const backup = { product, version };
  const fit = fitOf(backup, servers, { isForced: false });
  if (fit.fits) return;
  const hint = fit.reason === 'NewerVersion' ? 'Upgrade the servers first.' : COPY_VALUES;
  throw new UnfitBackup(key, fit.reason, { backup, servers, force: '' }, hint);
}

const COPY_VALUES = 'A partial restore needs a backup of these servers. The command recover copies values from any.';

/**
 * Checks that the backup is of the servers' cluster.
 * @throws {Failure} `restore-refused` if the two cluster IDs are known, and differ
 */
export function requireOwnBackup({ backup }: PartialInput, ofBackup?: string, ofServers?: string): void {
  if (!differ(ofBackup, ofServers)) return;
  const problem = `is of cluster ${ofBackup ?? ''}, but the servers are of ${ofServers ?? ''}`;
  throw new Failure('restore-refused', about(backup.key, problem), { hint: COPY_VALUES });
}

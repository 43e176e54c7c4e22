/** Merges the backup into one fresh snapshot after another, until the server has taken one without losing a write. */
import type { WriteWindow } from '../../../api/partial-restore.ts';
import { asFailure, Failure, type FailureCode } from '../../../base/failure.ts';
import { sleep } from '../../../base/time.ts';
import { formatBytes } from '../../../base/units.ts';
import { words } from '../../../base/words.ts';
import { postGuarded } from '../../../openbao/guarded-restore.ts';
import { readSnapshot } from '../../../openbao/snapshot.ts';
import { countWithNoun } from '../../../recovery/common/names.ts';
import { readBeginning } from '../../../sandbox/core-entries.ts';
import { type LeaderSession, openLeaderSession } from '../restore/leader-session.ts';
import { type Confirmation, confirmPartial } from './confirm.ts';
import { type FreshSnapshot, takeFresh } from './fresh.ts';
import type { PartialInput } from './input.ts';
import { mergeWith, type PreparedPartial } from './prepare.ts';
import { recordPartial } from './record.ts';

/** How a partial restore has ended, if a server may have applied it, or there was nothing left to do. */
export type AppliedPartial = { readonly state: 'NothingToRestore' } | (Confirmation & { readonly window: WriteWindow });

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

const ATTEMPTS = 5;
/** The mean pause between two attempts. It is random, so that two runs do not keep disturbing each other. */
const PAUSE_MS = 1_500;
/** What a leader change looks like. */
const TRANSIENT: ReadonlySet<FailureCode> = new Set([
  'no-leader',
  'server-failed',
  'server-unreachable',
  'yielded',
  'restore-dropped',
]);

/**
 * Carries out a plan.
 * @throws {Failure} only if the data is unchanged: {@link ClientsWrite}, `restore-refused` if the plan has changed, or
 * that of the servers
 */
export async function applyPartial(input: PartialInput, prepared: PreparedPartial): Promise<AppliedPartial> {
  await recordPartial(input, prepared, 'planned');
  const applied = await tryRepeatedly(input, prepared);
  if (applied.state === 'Restored') await recordPartial(input, prepared, 'confirmed');
  return applied;
}

async function tryRepeatedly(input: PartialInput, prepared: PreparedPartial): Promise<AppliedPartial> {
  const busy = { entries: 0, milliseconds: 0, snapshots: 0 };
  for (let attempt = 1; ; attempt += 1) {
    const result = await tryOnce(input, prepared).catch(asFailure);
    if (!(result instanceof Failure)) return result;
    if (result instanceof ClientsWrite) {
      busy.entries += result.entries;
      busy.milliseconds += result.milliseconds;
      busy.snapshots += 1;
      if (attempt === ATTEMPTS)
        throw new ClientsWrite(busy.entries, busy.milliseconds, `after ${busy.snapshots} snapshots`);
    } else if (attempt === ATTEMPTS || !TRANSIENT.has(result.code)) throw result;
    input.log(words`${result.words}; trying again`);
    await sleep(PAUSE_MS * (0.5 + Math.random()), input.signal);
  }
}

/** The failure for a plan other than the one that was shown and rehearsed. */
export function planChanged(): Failure {
  return new Failure('restore-refused', 'the live data has changed since the plan was made, and the plan with it', {
    hint: 'Repeat this restore, and read the new plan. If a mount is put back, first stop its clients.',
  });
}

async function tryOnce(input: PartialInput, prepared: PreparedPartial): Promise<AppliedPartial> {
  const { allowsLostWrites, now, log, signal } = input;
  await using session = await openLeaderSession(input);
  const { leader, token } = session;
  log('taking a fresh snapshot');
  await using fresh = await takeFresh(input, session, prepared.keys);
  const { id, merge, snapshot } = await mergeWith(input, prepared.backup, fresh, true);
  if (merge.items.length === 0) return { state: 'NothingToRestore' };
  if (id !== prepared.plan.id) throw planChanged();
  const check = (entries: number): void => {
    if (entries < 0) throw new Failure('no-leader', `${leader.address}: its Raft log is behind its own snapshot`);
    if (entries > 0 && !allowsLostWrites)
      throw new ClientsWrite(entries, now().getTime() - fresh.requestedAt.getTime());
  };
  log(`sending ${formatBytes(snapshot.bytes)} to ${leader.address}`);
  const guarded = { ...snapshot, index: fresh.survey.archive.raft.index };
  const checkLater = () => requireOnlyWrites(input, session, fresh);
  const force = fresh.sealKey === undefined;
  const released = await postGuarded(leader, token, guarded, { force, check, checkLater, now, signal });
  const { laterEntries: lostEntries, checkedAt, respondedAt } = released;
  const from = (lostEntries === 0 ? checkedAt : fresh.requestedAt).toISOString();
  // Times have whole milliseconds, and the window must not be rounded down.
  const until = new Date(respondedAt.getTime() + 1).toISOString();
  const confirmation = await confirmPartial(input, { ...prepared, keys: fresh.keys }, released, snapshot.bytes);
  return { ...confirmation, window: { from, until, lostEntries } };
}

/** The entries that a rekey, a rotation, an election or a restore writes. */
const OF_THE_CLUSTER = /^core\/(?:hsm\/|leader\/|recovery-|(?:keyring|seal-config|raft\/tls)$)/;

/** Consent to lost writes covers neither new keys nor the result of another restore. */
async function requireOnlyWrites(input: PartialInput, session: LeaderSession, fresh: FreshSnapshot): Promise<void> {
  const { leader, token } = session;
  const read = async (chunks: AsyncIterable<Buffer>): Promise<Buffer> =>
    Buffer.concat((await readBeginning(chunks, { has: (key) => OF_THE_CLUSTER.test(key) })).found);
  const before = await read(fresh.chunks());
  if (before.equals(await read((await readSnapshot(leader, token, input.limits, input.signal)).chunks))) return;
  throw new Failure('no-leader', 'the keys or the leader have changed since the snapshot, or another restore has run');
}

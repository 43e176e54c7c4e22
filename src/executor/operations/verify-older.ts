import { posix } from 'node:path';
import type { ReportedOlder } from '../../api/report.ts';
import { asFailure, Failure } from '../../base/failure.ts';
import type { ListedBackup } from '../repository/catalogue.ts';
import type { Repository } from '../repository/repository.ts';
import { isFailed, markDamaged, verdictByKey, type Reading, type Verdict } from './verify-stored.ts';

/** Whose turn it is. */
export interface Turn {
  /** Key of the backup that was rehearsed. */
  readonly rehearsed: string;
  /** Key or file name of the backup whose turn it was last. */
  readonly previous: string | undefined;
  readonly now: Date;
}

/** Its multiples spread evenly over any number of backups, whatever the days between two runs. */
const GOLDEN_RATIO = (Math.sqrt(5) - 1) / 2;
const DAY = 24 * 3_600_000;

/**
 * The older backup whose turn it is. Turns go back in time and then begin again, so that new backups cannot keep a round from
 * ending. Without a previous turn, the date decides.
 * @param backups oldest first
 */
export function nextInTurn(
  backups: readonly ListedBackup[],
  { rehearsed, previous, now }: Turn,
): ListedBackup | undefined {
  const older = backups.filter(({ key, archived }) => key < rehearsed && archived !== true);
  if (previous !== undefined)
    return older.findLast(({ key }) => posix.basename(key) < posix.basename(previous)) ?? older.at(-1);
  const share = (Math.floor(now.getTime() / DAY) * GOLDEN_RATIO) % 1;
  return older[Math.floor(share * older.length)];
}

/** Verifies one backup that is older than the rehearsed one. Rejects only if it is aborted. */
export async function verifyOlder(
  repository: Repository,
  turn: Turn,
  reading: Reading,
): Promise<{ readonly older?: ReportedOlder; readonly failure?: Failure }> {
  let verdict: Verdict;
  try {
    const next = nextInTurn((await repository.list(reading.signal)).backups, turn);
    if (next === undefined) return {};
    reading.log(`verifying the older backup ${next.key}`);
    verdict = await verdictByKey(repository, next.key, reading);
  } catch (error) {
    reading.signal.throwIfAborted();
    reading.log(`warning: no older backup was verified: ${asFailure(error).message}`);
    return {};
  }
  const { key, result, failure } = verdict;
  if (failure === undefined || !isFailed(verdict)) return { older: { key, result } };
  const message = `the latest backup passed, but an older one cannot be restored: ${failure.message}`;
  const hint = 'Run backup-executor verify --all, and replace what fails with good copies if you have any.';
  return { older: { key, result }, failure: new Failure(failure.code, message, { hint, cause: failure }) };
}

/** Marks the backups that a rehearsal could not use, if their content is the cause. */
export async function markRehearsed(
  repository: Repository,
  keys: readonly string[],
  reading: Reading,
): Promise<void> {
  for (const key of keys) {
    const manifest = await repository.readManifest(key, reading.signal).catch(() => undefined);
    if (manifest !== undefined) await markDamaged(repository, manifest, reading);
  }
}

import { posix } from 'node:path';
import type { ReportedOlder } from '../../../api/report.ts';
import { nameOf } from '../../../archive/backup-names.ts';
import { asFailure, Failure } from '../../../base/failure.ts';
import { sentences, warning, words } from '../../../base/words.ts';
import type { ListedBackup } from '../../../history/backup.ts';
import { EXECUTOR_COMMANDS, withFlagsOfRun } from '../../../printed/executor.ts';
import type { Unusable } from '../../repository/catalogue.ts';
import type { Repository } from '../../repository/repository.ts';
import { isFailed, markDamaged, verifyByKey, verifyMarked, type VerifyOptions, type VerifyResult } from './stored.ts';

/** What decides which older backup is verified next. */
export interface Turn {
  /** Key of the backup that was rehearsed. */
  readonly rehearsed: string;
  /** Key or file name of the backup whose turn it was last. */
  readonly previous: string | undefined;
  readonly now: Date;
}

/**
 * The step by which the date selects a backup. Its multiples spread evenly over any number of backups, whatever the
 * days between two runs.
 */
const GOLDEN_RATIO = (Math.sqrt(5) - 1) / 2;
/** One day in milliseconds. */
const DAY = 24 * 3_600_000;

/**
 * The older backup whose turn it is. Turns go back in time and then begin again, so that new backups cannot keep a
 * round from ending. Without a previous turn, the date decides.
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

/** What a rehearsal has found among the other backups. */
export interface OlderBackups {
  readonly older?: ReportedOlder;
  /** Keys of the marked backups that have passed, and so lost their mark. */
  readonly repaired?: readonly string[];
  readonly failure?: Failure;
}

/** Marked backups that one rehearsal verifies again. */
const MAX_MARKED = 5;

/** Verifies one backup that is older than the rehearsed one, and the marked ones. Rejects only if it is aborted. */
export async function verifyOlder(repository: Repository, turn: Turn, reading: VerifyOptions): Promise<OlderBackups> {
  let found: OlderBackups = {};
  try {
    const { backups, unusable } = await repository.list(reading.signal);
    const next = nextInTurn(backups, turn);
    if (next !== undefined) {
      reading.log(`verifying the older backup ${nameOf(next.key)}`);
      found = resultOf(await verifyByKey(repository, next.key, reading));
    }
    const repaired = await verifyMarked(repository, dueMarked(unusable), reading);
    return repaired.length === 0 ? found : { ...found, repaired };
  } catch (error) {
    reading.signal.throwIfAborted();
    reading.log(warning(words`older backups were not verified: ${asFailure(error).words}`));
    return found;
  }
}

/**
 * The marked backups to verify again, preferably those that were stored again. One that is still damaged has been
 * reported before.
 */
function dueMarked(unusable: readonly Unusable[]): Unusable[] {
  const marked = unusable.filter(({ mark, backup }) => mark && backup?.archived !== true);
  const order = ({ mark }: Unusable): number => Number(mark?.isStoredAgain);
  return marked.toSorted((a, b) => order(a) - order(b)).slice(-MAX_MARKED);
}

function resultOf(checked: VerifyResult): OlderBackups {
  const { key, result, failure } = checked;
  if (failure === undefined || !isFailed(checked)) return { older: { key, result } };
  const message = words`the latest backup passed, but an older one cannot be restored: ${failure.words}`;
  const hint = sentences(
    'Replace the backups that fail with good copies, if you have any. The next rehearsal verifies those.',
    words`To find them: ${withFlagsOfRun('verify', EXECUTOR_COMMANDS.verifyAll)}`,
  );
  return { older: { key, result }, failure: new Failure(failure.code, message, { hint, cause: failure }) };
}

/** Marks the backups that a rehearsal could not use, if their content is the cause. */
export async function markRehearsed(
  repository: Repository,
  keys: readonly string[],
  reading: VerifyOptions,
): Promise<void> {
  for (const key of keys) {
    const manifest = await repository.readManifest(key, reading.signal).catch(() => undefined);
    if (manifest !== undefined) await markDamaged(repository, manifest, reading);
  }
}

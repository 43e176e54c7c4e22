import { randomBytes } from 'node:crypto';
import { posix } from 'node:path';
import { endedKey, startedKey } from '../../../archive/keys.ts';
import type { Words } from '../../../base/words.ts';
import { canBeLatest } from '../../../history/backup.ts';
import { backupShowingTakeOver } from '../../../history/breaks.ts';
import { EMPTY_PAST, type History, openRestores } from '../../../history/history.ts';
import { newlyAccepted } from '../../../history/lineage.ts';
import type { Ended, Started } from '../../../history/records.ts';
import { storeAcceptance, unstoredAcceptanceNote } from '../../repository/acceptances.ts';
import type { Repository } from '../../repository/repository.ts';

/** The last backup of the data that a restore replaces. */
export interface LastBackup {
  /** The key of the backup; absent if there is none. */
  readonly key?: string | undefined;
  /** Whether an earlier restore followed it, so that it lacks the data that is replaced now. */
  readonly isStale?: boolean;
}

/** A restore whose start is recorded. */
export interface Recording {
  readonly takesOver: boolean;
  readonly replaced: LastBackup;
  /** Whether the store is a copy. The first store then has no record. */
  readonly isInCopy: boolean;
  /**
   * Records its end. Never rejects: without it, the restore counts from its start, and only the next backup can confirm
   * a take-over.
   */
  readonly end: (ended: Ended, signal: AbortSignal) => Promise<void>;
}

/** The servers of a restore, and the setting `acceptedBackup`. */
interface Target {
  readonly clusterId?: string | undefined;
  readonly accepted?: string | undefined;
  /** Gets the note about an acceptance that could not be stored. */
  readonly noted?: (note: Words) => void;
}

/** Milliseconds for writing each record. A stop signal does not end the write. */
export const RECORD_TIMEOUT_MS = 20_000;
/** Milliseconds for reading the history, which must leave time for the record. */
const LISTING_TIMEOUT_MS = 10_000;

/**
 * Records that a backup is about to be restored.
 * @throws {Failure} of the store
 */
export async function startRecord(
  repository: Repository,
  started: Started,
  signal: AbortSignal,
  target: Target = {},
): Promise<Recording> {
  // Credentials that may write need not list or read.
  const history: History = await repository
    .list(AbortSignal.timeout(LISTING_TIMEOUT_MS))
    .catch(() => ({ ...EMPTY_PAST, backups: [] }));
  const { backups } = history;
  const later = (time: Date): Date => new Date(Math.max(time.getTime(), backups.at(-1)?.started.getTime() ?? 0));
  const isStated = started.takesOver === true;
  const shown = isStated ? undefined : backupShowingTakeOver(history, started.origin, target.clusterId, target);
  const time = later(started.time);
  const takesOver = isStated || shown !== undefined;
  const key = startedKey(repository.prefix, time, randomBytes(4).toString('hex'));
  const text = JSON.stringify({ ...started, time, takesOver, shownBy: shown && posix.basename(shown.key) });
  const accepted = newlyAccepted(history, target.accepted);
  const noteFailure = (error: unknown): void => accepted && target.noted?.(unstoredAcceptanceNote(accepted, error));
  await repository.add(key, text, signal).catch((error: unknown) => {
    noteFailure(error);
    throw error;
  });
  // The restore is recorded, which a failure here must not hide. The next backup with the setting tries again.
  if (accepted !== undefined)
    await storeAcceptance(repository, accepted, signal).then((note) => note && target.noted?.(note), noteFailure);
  const last = backups.findLast(
    ({ origin, cluster, isTest }) => origin === started.origin && cluster.id === target.clusterId && isTest !== true,
  );
  return {
    takesOver,
    replaced: { key: last?.key, isStale: openRestores(history, last).length > 0 },
    isInCopy: backups.findLast(canBeLatest)?.firstStored !== undefined,
    end: (ended, stop) =>
      repository.add(endedKey(key), JSON.stringify({ ...ended, time: later(ended.time) }), stop).catch(() => undefined),
  };
}

const TEXT = 'This backup was restored. Retention keeps it until a newer backup is stored.';

/**
 * Marks a backup as restored, if the repository has one of that name. It may have been read from a copy or a file.
 * @returns whether it was marked
 */
export async function markRestored(repository: Repository, backup: string, signal: AbortSignal): Promise<boolean> {
  const key = repository.prefix + posix.basename(backup);
  if (!(await repository.exists(key, signal))) return false;
  await repository.replaceSidecar({ key, kind: 'restored' }, TEXT, signal);
  return true;
}

/**
 * Decides whether a restore has ended a content break. A count that grows again ends none, because new entries are not
 * the lost ones. An end only stops the report: the backups of the break stay for their period.
 */
import { namespaceOfMappings } from '../archive/external-keys.ts';
import { canBeLatest, type ListedBackup } from './backup.ts';
import { type ContentLoss, hasDataOf } from './content-breaks.ts';
import { hasId, listedEngines, REGAINED } from './counts.ts';
import { hasVanished } from './engine-changes.ts';
import type { Break } from './history.ts';
import { type BackupInLineage, keyJustAfter, type OtherRestore, restoresBefore, type TakeOver } from './lineage.ts';

/**
 * Returns the key of the backup that shows the end of a break which has been reported, and so has a mark. A partial
 * restore has to be of the marked backup, since an older one may have the same counts and older data. A whole restore
 * is a person's choice of a backup, so any that has nearly all of the data will do.
 * @param good the marked backup, if its manifest can be read
 * @param later the compared backups after the first bad one
 */
export function endOfMarked(
  found: Break,
  good: ListedBackup | undefined,
  later: readonly BackupInLineage[],
): string | undefined {
  const { lastGood, firstBad = keyJustAfter(lastGood), engine } = found;
  const has = (backup: ListedBackup, share?: number): boolean =>
    good ? hasDataOf(good, backup, found, share) : engine !== undefined && hasId(backup, engine.id);
  const ends = (restore: OtherRestore, next: ListedBackup): boolean => {
    if (!restore.isIntoOwnServers || !restoresBefore(restore, firstBad) || !mayBringBack(restore, found)) return false;
    if (restore.engines === undefined) return has(restore.restored ?? next, REGAINED) && has(next, REGAINED);
    return !restoresBefore(restore, lastGood) && has(next);
  };
  return withoutUndone(later, (next) => good === undefined || has(next)).find(({ backup, takeOver, restores = [] }) =>
    takeOver !== undefined && restoresBefore(takeOver, firstBad)
      ? good === undefined || has(takeOver.restored ?? backup, REGAINED)
      : restores.some((restore) => ends(restore, backup)),
  )?.backup.key;
}

/**
 * Returns the key of the backup that shows the end of a loss, apart from its mark. Without a mark, the loss was never
 * reported, or has ended long ago and the backup that it named is deleted. So any restore of earlier data counts here,
 * also one without a record, which the return of an engine's UUID proves.
 *
 * A loss that only pre-restore backups show counts as ended, until another backup shows it too.
 */
export function endOfShown({ found, good, at }: ContentLoss, compared: readonly BackupInLineage[]): string | undefined {
  const [bad, ...later] = compared.slice(at);
  if (bad === undefined) return undefined;
  if (wasReset(found, good, bad) || ![bad, ...later].some(({ backup }) => canBeLatest(backup))) return bad.backup.key;
  const has = (backup: ListedBackup | undefined): boolean => backup === undefined || hasDataOf(good, backup, found);
  const isEarlier = (restore: TakeOver): boolean => restoresBefore(restore, found.firstBad ?? '');
  const ids = found.engine ? [found.engine.id] : [...(listedEngines(good)?.keys() ?? [])];
  const vanished = ids.filter((id) => hasVanished({ id, older: good, newer: bad.backup }));
  return withoutUndone(later, has).find(({ backup, takeOver, restores = [] }) => {
    if (takeOver !== undefined && isEarlier(takeOver)) return has(takeOver.restored);
    const isRestored = restores.some((each) => isEarlier(each) && mayBringBack(each, found) && has(each.restored));
    const isReturned = vanished.some((id) => listedEngines(backup)?.has(id));
    return (isRestored || isReturned) && has(backup);
  })?.backup.key;
}

/**
 * Leaves out the pre-restore backups whose data the next eligible backup lacks again. Such a backup shows that a
 * restore had brought the data back, but its own restore has undone that.
 */
function withoutUndone(later: readonly BackupInLineage[], has: (backup: ListedBackup) => boolean): BackupInLineage[] {
  return later.filter(({ backup }, at) => {
    if (canBeLatest(backup) || !has(backup)) return true;
    const next = later.slice(at).find((step) => canBeLatest(step.backup));
    return next === undefined || has(next.backup);
  });
}

/**
 * Whether a loss is what a partial restore has discarded on purpose, when it put a mount back to an earlier state. The
 * total has no such state to be compared with.
 */
function wasReset(found: Break, good: ListedBackup, { backup, restores = [] }: BackupInLineage): boolean {
  return restores.some(({ engines = [], isIntoOwnServers, restored }) => {
    if (!isIntoOwnServers) return false;
    if (found.engine === undefined) return engines.some((id) => hasId(good, id));
    return engines.includes(found.engine.id) && (restored === undefined || hasDataOf(restored, backup, found));
  });
}

/** Whether a restore can have brought back the data of a break. A partial one names its engines and namespaces. */
function mayBringBack({ engines }: OtherRestore, { engine }: Break): boolean {
  return engine === undefined || engines === undefined || engines.includes(namespaceOfMappings(engine.id) ?? engine.id);
}

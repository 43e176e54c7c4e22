import { backupName } from './acceptance.ts';
import { SKEW, type StoredTimes } from './history.ts';
import { restoresSince, type KnownBackup, type RestoreRecord } from './restores.ts';
import type { Rule } from './retention-reasons.ts';

/** What a store shows of restores besides the records of its usable backups. */
export interface StoredRecords {
  /** The restores that followed unusable backups, by the keys of those. */
  readonly afterUnusable?: ReadonlyMap<string, RestoreRecord>;
  /** Keys of the backups that a restore followed whose record cannot be read. */
  readonly withUnreadableRecord?: readonly string[];
  readonly modified?: StoredTimes | undefined;
}

/**
 * Keeps the backups that were restored after the last good ordinary one: until the next, no other may have the live data. In a copy, an
 * older backup can have the record of that, and in any store an unusable one.
 */
export function restoredSinceLastBackup(
  ordered: readonly KnownBackup[],
  doubtful: ReadonlyMap<string, unknown>,
  stored: StoredRecords,
): Rule[] {
  const { afterUnusable = [], withUnreadableRecord = [], modified } = stored;
  const last = ordered.findLastIndex(({ key, kind }) => kind !== 'pre-restore' && !doubtful.has(key));
  const since = ordered[last]?.key ?? '';
  const records = [...restoresSince(ordered, last), ...restoresStoredAfter(ordered, since, modified)];
  const unusable = new Map([...afterUnusable].filter(([key]) => key > since));
  const isUnknown = withUnreadableRecord.some((key) => key >= since);
  const names = new Set([...records, ...unusable.values()].map(({ key }) => backupName(key)));
  const showing = ordered.filter(
    ({ replacedBy }, at) => at < last && replacedBy && records.includes(replacedBy),
  );
  return [
    ['Restored', (key) => names.has(backupName(key))],
    ['MayBeRestored', () => isUnknown],
    ['ShowsRestore', (key) => unusable.has(key) || showing.some((each) => each.key === key)],
  ];
}

/** The restores after a backup by the store's clock. The machines that back up and restore may disagree on the order. */
function restoresStoredAfter(
  backups: readonly KnownBackup[],
  last: string,
  modified: StoredTimes | undefined,
): RestoreRecord[] {
  const storedAt = (key: string): number => modified?.get(key)?.getTime() ?? NaN;
  const since = storedAt(last);
  return backups
    .filter(({ key }) => storedAt(key) > since)
    .flatMap(({ replacedBy }) => replacedBy ?? [])
    .filter(({ time }) => time !== undefined && Date.parse(time) > since - SKEW);
}

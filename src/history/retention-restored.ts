import { backupName } from './acceptance.ts';
import type { StoredTimes } from './order.ts';
import { markedSince, restoresSince, type KnownBackup, type RestoreRecord } from './restores.ts';
import type { Rule } from './retention-reasons.ts';

/** What a store shows of restores besides the records of its usable backups. */
export interface StoredRecords {
  /** The restores that followed unusable backups, by the keys of those. */
  readonly afterUnusable?: ReadonlyMap<string, RestoreRecord>;
  /** Keys of the backups that a restore followed whose record cannot be read. */
  readonly withUnreadableRecord?: readonly string[];
  /** When each snapshot was last marked as restored. */
  readonly restored?: StoredTimes;
  readonly modified?: StoredTimes | undefined;
}

/**
 * Keeps the backups that were restored after the last good ordinary one: until the next, no other may have the live data. Their marks
 * show that. So do the records, which count where a mark could not be written.
 */
export function restoredSinceLastBackup(
  ordered: readonly KnownBackup[],
  doubtful: ReadonlyMap<string, unknown>,
  stored: StoredRecords,
): Rule[] {
  const {
    afterUnusable = [],
    withUnreadableRecord = [],
    restored = new Map<string, Date>(),
    modified,
  } = stored;
  const last = ordered.findLastIndex(({ key, kind }) => kind !== 'pre-restore' && !doubtful.has(key));
  const good = ordered[last];
  const since = good?.key ?? '';
  const marked = good ? markedSince(restored, { ...good, stored: modified?.get(since) }) : restored.keys();
  const records = restoresSince(ordered, last);
  const unusable = new Map([...afterUnusable].filter(([key]) => key > since));
  const isUnknown = withUnreadableRecord.some((key) => key >= since);
  const recorded = [...records, ...unusable.values()].map(({ key }) => key);
  const names = new Set([...marked, ...recorded].map(backupName));
  const showing = ordered.filter(
    ({ replacedBy }, at) => at < last && replacedBy && records.includes(replacedBy),
  );
  return [
    ['Restored', (key) => names.has(backupName(key))],
    ['MayBeRestored', () => isUnknown],
    ['ShowsRestore', (key) => unusable.has(key) || showing.some((each) => each.key === key)],
  ];
}

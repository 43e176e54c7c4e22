import type { ReportedResult } from '../../api/report.ts';

/**
 * The backups that a report had no room for in `recent`, taken from those known before.
 * None if retention has deleted any: the report does not name which.
 */
export function omittedBackups<T extends { readonly key: string }>(
  { cut, recent = [], inventory }: ReportedResult,
  known: readonly T[] = [],
): T[] {
  if (cut !== true || inventory === undefined || (inventory.deleted ?? 0) > 0) return [];
  const { oldest = '', count } = inventory;
  const older = known.filter(({ key }) => key >= oldest && recent.every((listed) => key < listed.key));
  return older.slice(0, Math.max(0, count - recent.length));
}

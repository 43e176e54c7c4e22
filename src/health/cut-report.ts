import type { ReportedResult } from '../api/report.ts';

/**
 * The backups that a report had no room for in `recent`, taken from those known before. None unless the counts add up: otherwise
 * backups were added or deleted that the report does not name.
 */
export function omittedBackups<T extends { readonly key: string }>(
  { cut, recent = [], inventory }: ReportedResult,
  before: { readonly recent?: readonly T[] | undefined; readonly count?: number | undefined },
): T[] {
  if (cut !== true || inventory === undefined || (inventory.deleted ?? 0) > 0) return [];
  const { oldest = '', count } = inventory;
  const known = before.recent ?? [];
  const added = recent.filter((listed) => known.every(({ key }) => key !== listed.key));
  if (before.count !== count - added.length) return [];
  const older = known.filter(({ key }) => key >= oldest && recent.every((listed) => key < listed.key));
  return older.slice(0, Math.max(0, count - recent.length));
}

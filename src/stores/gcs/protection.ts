import type { BucketMetadata } from '@google-cloud/storage';
import type { Protection } from '../../api/protection.ts';

const SECONDS_A_DAY = 86_400;

/** Whole days, or for a shorter period its fraction of one. */
function daysOf(seconds: string | number = 0): number {
  const days = Number(seconds) / SECONDS_A_DAY;
  return days >= 1 ? Math.floor(days) : Number(days.toPrecision(1));
}

/** The strongest protection in the metadata of a bucket. */
export function protectionIn({ retentionPolicy, versioning, softDeletePolicy }: BucketMetadata): Protection {
  const locked = daysOf(retentionPolicy?.retentionPeriod);
  if (locked > 0) return { kind: 'lock', days: locked, removable: retentionPolicy?.isLocked !== true };
  // The permission to delete covers versions too, but not what is soft-deleted.
  const days = daysOf(softDeletePolicy?.retentionDurationSeconds);
  if (days > 0) return { kind: 'soft-delete', days };
  return { kind: versioning?.enabled === true ? 'versions' : 'nothing' };
}

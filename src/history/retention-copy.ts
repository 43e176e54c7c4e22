/** Plans which backups a copy needs, so that none is copied only to be deleted. */
import type { ListedBackup } from './backup.ts';
import type { Past } from './history.ts';
import type { StoredTimes } from './order.ts';
import { planRetention, type RetentionPolicy } from './retention.ts';

/** The backups of a source and of its copy. All are named by the keys that they have, or will have, in the copy. */
export interface SourceAndCopy {
  readonly source: readonly ListedBackup[];
  readonly copy: readonly ListedBackup[];
  /** The restores, acceptances and marks of both stores. */
  readonly past: Past;
  /** The latest backup of the cluster, from either list. Without one, all backups are wanted in the copy. */
  readonly latest: ListedBackup | undefined;
  /**
   * When each backup was first stored. A copy's manifest records this time, so the copy's own retention will come to
   * the same result.
   */
  readonly modified?: StoredTimes | undefined;
  readonly accepted?: string | undefined;
  readonly addresses?: readonly string[] | undefined;
}

/**
 * Returns the backups of the source that the copy lacks, and that the copy's retention would keep if it had them all.
 */
export function wantedInCopy(lists: SourceAndCopy, policy: RetentionPolicy, now: Date): ListedBackup[] {
  const { source, copy, past, latest: verified, modified, accepted, addresses } = lists;
  const present = new Set(copy.map(({ key }) => key));
  const manifests = [...new Map([...copy, ...source].map((backup) => [backup.key, backup])).values()];
  const stored = { verified, manifests, past, modified, accepted, addresses, withoutObject: [] };
  const kept = new Set(planRetention(stored, policy, now).keep.map(({ key }) => key));
  return source.filter(({ key }) => kept.has(key) && !present.has(key));
}

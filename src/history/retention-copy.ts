import type { Past } from './history.ts';
import type { StoredTimes } from './order.ts';
import type { ListedBackup } from './backup.ts';
import { planRetention, type RetentionPolicy } from './retention.ts';

/** The backups of a source and of its copy. All have the keys that they have, or will have, in the copy. */
export interface SourceAndCopy {
  readonly source: readonly ListedBackup[];
  readonly copy: readonly ListedBackup[];
  /** Of both stores. */
  readonly past: Past;
  /** The latest backup of the cluster, from either list. Without it, all are wanted. */
  readonly latest: ListedBackup | undefined;
  /** When each backup was first stored. A copy's manifest records that, so its own retention will decide the same. */
  readonly modified?: StoredTimes | undefined;
  readonly accepted?: string | undefined;
  readonly addresses?: readonly string[] | undefined;
}

/** The backups of the source that the copy lacks, and that its retention would keep if it had them all. */
export function wantedInCopy(lists: SourceAndCopy, policy: RetentionPolicy, now: Date): ListedBackup[] {
  const { source, copy, past, latest: verified, modified, accepted, addresses } = lists;
  const present = new Set(copy.map(({ key }) => key));
  const manifests = [...new Map([...copy, ...source].map((each) => [each.key, each])).values()];
  const stored = { verified, manifests, past, modified, accepted, addresses, withoutObject: [] };
  const kept = new Set(planRetention(stored, policy, now).keep.map(({ key }) => key));
  return source.filter(({ key }) => kept.has(key) && !present.has(key));
}

import type { StoredTimes } from './history.ts';
import type { KnownBackup } from './restores.ts';
import { planRetention, type RetentionPolicy } from './retention.ts';

/** The backups of a source and of its copy. All have the keys that they have, or will have, in the copy. */
export interface SourceAndCopy {
  readonly source: readonly KnownBackup[];
  readonly copy: readonly KnownBackup[];
  /** The latest backup of the cluster, from either list. Without it, all are wanted. */
  readonly latest: KnownBackup | undefined;
  /** When backups were first stored. One that is missing here counts as stored now. */
  readonly modified?: StoredTimes | undefined;
  readonly accepted?: string | undefined;
  readonly addresses?: readonly string[] | undefined;
}

/** The backups of the source that the copy lacks, and that its retention would keep if it had them all. */
export function wantedInCopy(lists: SourceAndCopy, policy: RetentionPolicy, now: Date): KnownBackup[] {
  const { source, copy, latest: verified, accepted, addresses } = lists;
  const present = new Set(copy.map(({ key }) => key));
  const missing = source.filter(({ key }) => !present.has(key));
  // The source comes last: it may have the record of a restore that the copy still lacks.
  const manifests = [...new Map([...copy, ...source].map((each) => [each.key, each])).values()];
  const modified = new Map([...missing.map(({ key }) => [key, now] as const), ...(lists.modified ?? [])]);
  const stored = { verified, manifests, modified, accepted, addresses, withoutObject: [] };
  // By the store's clock, everything that is copied now would be younger than minAge.
  const { keep } = planRetention(stored, { ...policy, minAge: 0, isCopy: true }, now);
  const kept = new Set(keep.map(({ key }) => key));
  const { minAge = 0 } = policy;
  return missing.filter(({ key, started }) => kept.has(key) || now.getTime() - started.getTime() < minAge);
}

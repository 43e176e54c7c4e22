/** What `check` concludes from the backups that a store has. */
import type { WouldDelete } from '../../../api/would-delete.ts';
import { Failure } from '../../../base/failure.ts';
import { byKey } from '../../../base/paths.ts';
import type { ListedBackup } from '../../../history/backup.ts';
import type { RetentionPlan } from '../../../history/retention.ts';
import { parseObjectKey } from '../../../archive/keys.ts';
import type { Catalogue } from '../../repository/catalogue.ts';
import { findingOf, type Finding } from './finding.ts';
import { rootKeyFailure } from './root-key.ts';
import { words } from '../../../base/words.ts';
import { sentences } from '../../../archive/backup-names.ts';

/**
 * What speaks against a restore of `latest`. An archived backup is only a warning, since the store may be that of a copy.
 * @param unusable key of the newest backup that is newer than `latest`, and cannot be used
 */
export function latestFindings(
  catalogue: Pick<Catalogue, 'unusable'>,
  latest: ListedBackup | undefined,
  unusable: string | undefined,
): Finding[] {
  const newer = catalogue.unusable.find(({ key }) => key === unusable);
  const check = { side: 'store', check: 'latest', optional: true } as const;
  if (latest === undefined && newer !== undefined && newer.reason !== 'archived') {
    const failure = new Failure(
      'backup-unusable',
      words`no backup can be used. The newest: ${newer.failure.words}`,
      {
        hint: sentences('Make a backup now.', newer.failure.hintWords),
      },
    );
    return findingOf({ ...check, optional: false }, failure);
  }
  return [newer?.failure, latest && archivedFailure(latest), latest && rootKeyFailure(latest)].flatMap(
    (failure) => findingOf(check, failure),
  );
}

function archivedFailure({ key, archived }: ListedBackup): Failure | undefined {
  if (archived !== true) return undefined;
  return new Failure(
    'object-archived',
    `${key}: is in an archive tier, from which it takes hours to get it back`,
    {
      hint: 'Unless this store has only copies, exclude the newest backups from its lifecycle rule, and make a backup.',
    },
  );
}

/** Backups that are named at each end of those that would be deleted. */
const EXAMPLES = 3;

/** The summary of a plan. A manifest without its snapshot is no backup. */
export function wouldDeleteOf(plan: RetentionPlan): WouldDelete {
  const isBackup = ({ key }: { readonly key: string }): boolean => parseObjectKey(key) !== undefined;
  const deleted = plan.delete.filter(isBackup).toSorted(byKey);
  const kept = plan.keep.filter(isBackup).toSorted(byKey);
  const named = deleted.filter((_each, at) => at < EXAMPLES || at >= deleted.length - EXAMPLES);
  return {
    count: deleted.length,
    kept: kept.length,
    oldestKept: kept[0]?.key,
    examples: named.map(({ key, because }) => ({ key, because })),
  };
}

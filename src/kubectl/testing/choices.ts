import type { ChoiceView } from '../../api/candidates.ts';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { shellWord } from '../../base/shell.ts';
import type { BackupMade } from '../../health/history.ts';
import {
  chooseBackup,
  type ChosenBackup,
  type LatestAnswer,
  selectedSource,
  type SelectionFlags,
} from '../state/choose-backup.ts';

/** Shows each candidate with only the flags that select it. */
export const FLAGS_ONLY: ChoiceView = {
  commandFor: ({ key, id = key, ...rest }) =>
    `--backup=${shellWord(id)}${'copy' in rest && typeof rest.copy === 'string' ? ` --copy=${rest.copy}` : ''}`,
};

/**
 * {@link chooseBackup} for the cluster `bao`, with {@link FLAGS_ONLY}.
 * @param answer of the listing; by default none has run
 */
export function choose(
  cluster: Pick<OpenBaoCluster, 'spec' | 'status'>,
  selector: SelectionFlags,
  answer: LatestAnswer = {},
  restores: readonly object[] = [],
): ChosenBackup {
  const site = { cluster: { metadata: { name: 'bao' }, ...cluster }, restores, view: FLAGS_ONLY };
  return chooseBackup(site as never, selectedSource(cluster, selector), answer);
}

/** The answer of a listing that finds these backups, and takes the first without a doubt. */
export function listingOf(latest: BackupMade, ...others: BackupMade[]): LatestAnswer {
  const rows = [latest, ...others].map(({ time, ...made }) => ({ ...made, id: '', finished: time, marks: [] }));
  return { verdict: { latest: latest.key }, rows: rows.toReversed() };
}

import type { ChoiceView } from '../../api/candidates.ts';
import { shellWord } from '../../base/shell.ts';
import { chooseBackup, type ChosenBackup } from '../state/choose-backup.ts';

/** Shows each candidate with only the flags that select it. */
export const FLAGS_ONLY: ChoiceView = {
  commandFor: ({ key, id = key, ...rest }) =>
    `--backup=${shellWord(id)}${'copy' in rest && typeof rest.copy === 'string' ? ` --copy=${rest.copy}` : ''}`,
};

/** {@link chooseBackup} with {@link FLAGS_ONLY}. */
export function choose(
  cluster: Parameters<typeof chooseBackup>[0],
  selector: Parameters<typeof chooseBackup>[1],
): ChosenBackup {
  return chooseBackup(cluster, selector, FLAGS_ONLY);
}

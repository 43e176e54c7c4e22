import type { RecoveredFolder } from '../api/recovered-folder.ts';
import { Failure } from '../base/failure.ts';
import { shellWord } from '../base/shell.ts';
import { countOf, listNames, type MaySee } from './describe-folder.ts';
import type { FolderPlan } from './live/folder-plan.ts';

const BACKUP_IS_BACK = 'No secret is missing that existed when this backup was made.';
const ON_PURPOSE = 'If the others were deleted on purpose, nothing is left to do.';

/**
 * Fails if another backup has a secret that is still missing, or may have one and was not read. Neither their number nor what was written
 * matters: only the user knows which deletions were intended. Call it only if nothing of the chosen backup is missing.
 */
export function notBackFailure(
  { path, damaged, unchecked }: Pick<RecoveredFolder, 'path' | 'damaged' | 'unchecked'>,
  { older, onlyDeleted }: Pick<FolderPlan, 'older' | 'onlyDeleted'>,
  maySee: MaySee,
): Failure | undefined {
  const failure = (message: string, hint: string): Failure =>
    new Failure('object-missing', `${path}: ${message}`, { hint: `${BACKUP_IS_BACK} ${hint}` });
  if (older.length > 0) {
    const count = countOf(older.flatMap(({ names }) => names).length);
    // The newest first: an older backup would fill its gaps with outdated values.
    const flags = older.map(({ backup }) => `--backup=${shellWord(backup)}`).join(', then with ');
    return failure(
      `not all is back: ${count} had been deleted before this backup was made`,
      `${ON_PURPOSE} To recover them, run the command again, without --overwrite, with ${flags}`,
    );
  }
  if (onlyDeleted.length > 0) {
    return failure(
      `not all is back: the backups have ${countOf(onlyDeleted.length)} only as deleted${listNames(onlyDeleted, maySee)}`,
      `Try bao kv undelete. Otherwise recover each of them without --recursive. ${ON_PURPOSE}`,
    );
  }
  if (unchecked[0] !== undefined) {
    return failure(
      'may be incomplete: other backups may have more, and were not read',
      `Check the secrets. If some are missing or outdated, add --before with a time before the loss, or --backup=${shellWord(unchecked[0])}. ` +
        'If the engine was moved, write the path as it was in that backup.',
    );
  }
  if (damaged.length === 0) return undefined;
  return failure(
    'may be incomplete: a newer backup is damaged',
    'Check the secrets: what was written after this backup is not back. A copy of the damaged backup in another target may be intact.',
  );
}

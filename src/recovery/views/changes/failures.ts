/** Why `changes` has no result, or an incomplete one. */
import type { Followed, PathChanges } from '../../../api/changes.ts';
import type { Miss } from '../../../api/recovered.ts';
import { nameOf } from '../../../archive/backup-names.ts';
import { Failure, type FailureCode, FAILURES } from '../../../base/failure.ts';
import { firstNames } from '../../../base/first-names.ts';

/** The most backups that a failure names. The result has all. */
const NAMED = 3;

/** The failure for a path that is a folder, a mount or a namespace. */
export function folderRefusal(path: string): Miss['failure'] {
  return {
    code: 'config',
    message: `${path}/: is a folder, and changes follows one secret or item`,
    hint: 'The command browse lists the names in it, and compare shows which of them differ between two backups.',
  };
}

/** Whether any backup that was read has the path. */
export function isFound({ changes }: Pick<PathChanges, 'changes'>): boolean {
  return changes.some(({ change }) => change !== 'restore');
}

/** Why a path cannot be followed; undefined if it can. A secret may have the name of a folder. */
export function whyUnfollowable({ result, refusal, isFolder }: Followed): Failure | undefined {
  const isOnlyFolder = isFolder && !isFound(result) && result.unread.length === 0;
  const found = refusal ?? (isOnlyFolder ? folderRefusal(result.path) : undefined);
  return found && new Failure('config', found.message, { hint: found.hint });
}

/** The failure that goes with a result; undefined if it is complete and has the path. */
export function changesFailure(result: PathChanges): Failure | undefined {
  const { path, backups, unread } = result;
  const newest = unread.at(-1);
  if (newest !== undefined) {
    const names = unread.map(({ backup }) => nameOf(backup)).toReversed();
    const share = `${unread.length} of ${unread.length + backups.length} backups`;
    const code = Object.hasOwn(FAILURES, newest.code) ? (newest.code as FailureCode) : 'server-failed';
    return new Failure(
      code,
      `${path}: changes may be missing: ${share} could not be read: ${firstNames(names, NAMED)}`,
      {
        hint:
          'A copy in another store, or the keys of that time, may open them. ' +
          'To leave them out, add --since or --before.',
      },
    );
  }
  if (isFound(result)) return undefined;
  const where = backups.length === 1 ? 'the only backup' : `any of the ${backups.length} backups`;
  return new Failure('object-missing', `${path}: is not in ${where} of this period`, {
    hint:
      'Check the path: write it as for bao kv get, without v1/ and data/. ' +
      'The command browse lists what a backup has.',
  });
}

import type { RecoveredFolder } from '../api/recovered-folder.ts';
import { Failure } from '../base/failure.ts';
import { countOf, listNames, type MaySee } from './describe-folder.ts';
import type { FolderPlan } from './live/folder-plan.ts';

/**
 * Fails if secrets are still missing that the backups have only as deleted. Those of newer backups went with the whole folder. The others
 * count as the secrets of older backups do: a few were probably deleted on purpose, unless nothing else was missing.
 */
export function onlyDeletedFailure(
  { path, secrets, deletedLater = [] }: RecoveredFolder,
  { older, onlyDeleted }: Pick<FolderPlan, 'older' | 'onlyDeleted'>,
  written: number,
  maySee: MaySee,
): Failure | undefined {
  if (onlyDeleted.length === 0) return undefined;
  const missing = new Set([...onlyDeleted, ...older.flatMap(({ names }) => names)]);
  const isLoss = written === 0 || missing.size >= secrets.length;
  if (!isLoss && !deletedLater.some((name) => missing.has(name))) return undefined;
  return new Failure(
    'object-missing',
    `${path}: not all is back: the backups have ${countOf(onlyDeleted.length)} only as deleted${listNames(onlyDeleted, maySee)}`,
    {
      hint: 'Try bao kv undelete. Otherwise recover each of them without --recursive. If they were deleted on purpose, nothing is left to do.',
    },
  );
}

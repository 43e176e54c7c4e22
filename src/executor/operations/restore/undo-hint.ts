import type { Failure } from '../../../base/failure.ts';
import { STILL_SEALED } from '../../../openbao/wait-until-restored.ts';
import { backupName } from '../../../history/acceptance.ts';
import type { RestorePlan } from './plan.ts';
import type { LastBackup } from './records.ts';
import { joinWords } from '../../../base/words.ts';

type Restored = Pick<RestorePlan, 'backup' | 'steps'>;

const IF_SEALED =
  'The undo needs unsealed servers. If they cannot be unsealed, initialize empty servers with the previous seal key, and restore there.';

/**
 * Adds how to undo a restore that OpenBao has accepted.
 * @param command restores the pre-restore backup of this run, if it made one
 */
export function withUndo(
  failure: Failure,
  command: string | undefined,
  last: LastBackup,
  { backup, steps }: Restored,
): Failure {
  const replaced = `OpenBao has accepted the snapshot, so its data is replaced. ${howToUndo(command, last, backup.key)}`;
  // Sealed servers are expected then, and the steps say how they are unsealed.
  if (steps.kinds.length > 0) return withHint(failure, replaced, '\n');
  const isSealed = failure.reason === STILL_SEALED || failure.code === 'server-sealed';
  return withHint(failure, isSealed ? `${replaced}\n${IF_SEALED}` : replaced);
}

/** Adds how to undo a restore that OpenBao may have accepted. */
export function withPossibleUndo(
  failure: Failure,
  command: string | undefined,
  { backup }: Restored,
): Failure {
  return withHint(failure, howToUndo(command, {}, backup.key));
}

function howToUndo(command: string | undefined, { key, isStale }: LastBackup, restored: string): string {
  if (command !== undefined) return `To undo: ${command}`;
  if (key !== undefined && backupName(key) === backupName(restored))
    return 'The replaced data was not backed up: the last backup is the one that was restored.';
  if (key === undefined) return 'To undo: restore the last backup from before this restore';
  return isStale === true
    ? `The replaced data was not backed up: the last backup, ${key}, is from before an earlier restore.`
    : `To undo: restore ${key}`;
}

function withHint(failure: Failure, more: string, separator = ' '): Failure {
  const hint = failure.hintWords === undefined ? more : joinWords([failure.hintWords, more], separator);
  return failure.with({ hint, cause: failure });
}

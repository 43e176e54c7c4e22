import { Failure } from '../../base/failure.ts';
import type { Recorded } from './record-restore.ts';

const IF_SEALED =
  'The undo needs unsealed servers. If they cannot be unsealed, initialize empty servers with the previous seal key, and restore there.';

/**
 * Adds how to undo a restore that OpenBao has accepted.
 * @param command restores the pre-restore backup of this run, if it made one
 */
export function withUndo(failure: Failure, command: string | undefined, recorded: Recorded): Failure {
  const replaced = `OpenBao has accepted the snapshot, so its data is replaced. ${howToUndo(command, recorded)}`;
  return withHint(failure, /\bsealed\b/.test(failure.message) ? `${replaced}\n${IF_SEALED}` : replaced);
}

/** Adds how to undo a restore that OpenBao may have accepted. */
export function withPossibleUndo(failure: Failure, command: string | undefined): Failure {
  return withHint(failure, howToUndo(command, {}));
}

function howToUndo(command: string | undefined, { key, isStale, isUnrelated }: Recorded): string {
  if (command !== undefined) return `To undo: ${command}`;
  if (key === undefined || isUnrelated === true)
    return 'To undo: restore the last backup from before this restore';
  return isStale === true
    ? `The replaced data was not backed up: the last backup, ${key}, is from before an earlier restore.`
    : `To undo: restore ${key}`;
}

function withHint(failure: Failure, more: string): Failure {
  const hint = failure.hint === undefined ? more : `${failure.hint} ${more}`;
  return new Failure(failure.code, failure.message, { hint, cause: failure });
}

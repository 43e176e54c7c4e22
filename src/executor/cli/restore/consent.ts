import { asFailure, describeFailure, Failure, type FailureCode } from '../../../base/failure.ts';
import type { Question } from '../../../base/prompt.ts';
import { byPlace, sentences, warning, type Words, words } from '../../../base/words.ts';

/** What happens between showing a restore and sending it. */
export interface ConsentInput {
  /** Rejects unless the user agrees. Absent with `--yes`, and without a terminal. */
  readonly ask: ((question: Question) => Promise<void>) | undefined;
  /** Whether `--yes` is given. */
  readonly hasAgreed: boolean;
  /** Backs up the current data, and resolves to its key if there is any data. Absent with `--skip-backup`. */
  readonly backUp: (() => Promise<string | undefined>) | undefined;
  readonly log: (line: Words) => void;
  readonly signal: AbortSignal;
}

/** The reason of a backup that has no store to go to. */
export const NO_STORE = 'no-store';

/** Failures which mean that login or store do not allow a backup. */
const NOT_ALLOWED: ReadonlySet<FailureCode> = new Set(['server-forbidden', 'store-forbidden']);

const SKIP = byPlace({ machine: 'add --skip-backup', kubernetes: 'set preRestoreSnapshot to false' });
const otherwise = 'nothing was restored';

/**
 * Asks whether to restore, then backs up the current data. If that fails, it asks again. `--yes` answers that question
 * only if no backup is possible: one that has merely failed may work the next time.
 * @returns the key of that backup, if one was made
 * @throws {Failure} `interrupted` unless the user agrees; the error of the backup if nobody can be asked
 */
export async function obtainConsent(input: ConsentInput): Promise<string | undefined> {
  const { ask, hasAgreed, backUp, log, signal } = input;
  await ask?.({ prompt: 'Type "restore" to replace the data', expected: 'restore', otherwise });
  try {
    return await backUp?.();
  } catch (error) {
    signal.throwIfAborted();
    const failure = asFailure(error);
    const what = 'the current data could not be backed up';
    const isImpossible = NOT_ALLOWED.has(failure.code) || failure.reason === NO_STORE;
    if (ask === undefined && !(hasAgreed && isImpossible)) {
      throw new Failure(failure.code, words`${what}, so ${otherwise}: ${failure.words}`, {
        hint: sentences(failure.hintWords, words`To restore without that backup, ${SKIP}.`),
        cause: failure,
      });
    }
    log(warning(words`${what}, so this restore cannot be undone: ${describeFailure(failure)}`));
    await ask?.({ prompt: 'Type "no undo" to restore anyway', expected: 'no undo', otherwise });
    return undefined;
  }
}

import { asFailure, describeFailure, Failure, type FailureCode } from '../../../base/failure.ts';
import type { Question } from '../../../base/prompt.ts';
import { sentences, warning, type Words, words } from '../../../base/words.ts';

/** What happens on a terminal between showing a restore and sending it. */
export interface ConsentInput {
  /** Rejects unless the user agrees. Absent with `--yes`. */
  readonly ask: ((question: Question) => Promise<void>) | undefined;
  /** Backs up the current data and resolves to its key. Absent with `--skip-backup`. */
  readonly backUp: (() => Promise<string>) | undefined;
  readonly log: (line: Words) => void;
  readonly signal: AbortSignal;
}

/** Failures which mean that login or store do not allow a backup. */
const NOT_ALLOWED: ReadonlySet<FailureCode> = new Set(['server-forbidden', 'store-forbidden']);

const otherwise = 'nothing was restored';

/**
 * Asks whether to restore, then backs up the current data. If that fails, it asks again.
 * @returns the key of that backup, if one was made
 * @throws {Failure} `interrupted` unless the user agrees; with `--yes`, the error of a backup that was allowed and
 * failed
 */
export async function obtainConsent({ ask, backUp, log, signal }: ConsentInput): Promise<string | undefined> {
  await ask?.({ prompt: 'Type "restore" to replace the data', expected: 'restore', otherwise });
  if (backUp === undefined) return undefined;
  try {
    log('backing up the current data');
    const key = await backUp();
    log(`the current data is in ${key}`);
    return key;
  } catch (error) {
    signal.throwIfAborted();
    const failure = asFailure(error);
    const what = 'the current data could not be backed up';
    if (ask === undefined && !NOT_ALLOWED.has(failure.code)) {
      throw new Failure(failure.code, words`${what}, so ${otherwise}: ${failure.words}`, {
        hint: sentences(failure.hintWords, 'To restore without that backup, add --skip-backup.'),
        cause: failure,
      });
    }
    log(warning(words`${what}, so this restore cannot be undone: ${describeFailure(failure)}`));
    await ask?.({ prompt: 'Type "no undo" to restore anyway', expected: 'no undo', otherwise });
    return undefined;
  }
}

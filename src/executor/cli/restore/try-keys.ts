/** Tries the user's keys on a backup, before a restore replaces data with it. */
import { NO_KEYS, WRONG_KEYS } from '../../../api/unseal-keys.ts';
import { asFailure, type Failure } from '../../../base/failure.ts';
import { flag, sentences, type Words, words } from '../../../base/words.ts';
import type { BackupOpener, TriedKeys } from '../../operations/open-backup.ts';
import type { RestoreInput } from '../../operations/restore/restore.ts';
import { isDamage } from '../../repository/object-faults.ts';
import { backupOpener } from '../backup-opener.ts';
import type { CommandInput } from '../command.ts';

/** What became of the keys of a restore. */
export interface KeyTrial {
  /** Present if they open the backup. The opener keeps them, and does not ask again. */
  readonly opened?: TriedKeys & { readonly opener: BackupOpener };
  /** The result in a sentence. */
  readonly words: Words;
}

/**
 * Tries the keys that were given or, for a forced restore on a terminal, entered. A restore without any keys continues.
 * @throws {Failure} `restore-refused` if they do not open the backup; `config` if those of the command line cannot be
 * tried
 */
export async function tryKeys(
  input: CommandInput,
  { facts, repository: reader, side }: RestoreInput,
): Promise<KeyTrial> {
  const { options, signal } = input;
  const isShamir = side.sealType === 'shamir';
  const mayAsk = (options.force === true || hasKeyFlag(input)) && options.yes !== true;
  try {
    const opener = backupOpener(input, { mayAsk });
    const opened = { ...(await opener.tryKeys({ facts, reader })), opener };
    return {
      opened,
      words: `The ${isShamir ? 'unseal keys that you gave open' : 'seal that you gave opens'} the backup.`,
    };
  } catch (error) {
    signal.throwIfAborted();
    return { words: whyNotTried(input, asFailure(error), isShamir) };
  }
}

/**
 * Variables and the configuration file also have the keys of rehearsals, which need not be at hand for a restore.
 * @throws {Failure} if the failure has to stop the restore
 */
function whyNotTried(input: CommandInput, failure: Failure, isShamir: boolean): Words {
  if (isDamage(failure) || failure.code === 'interrupted') throw failure;
  if (isWrong(failure) || hasKeyFlag(input) || wasEntered(input, failure)) throw refusal(failure);
  if (failure.reason !== NO_KEYS) return words`No keys were tried: ${failure.words}.`;
  const [keys, setting] = isShamir ? ['unseal keys', 'unseal-keys-file'] : ['seal', 'seal-file'];
  return words`No keys were tried. To try your ${keys} on the backup first, add ${flag(setting)}.`;
}

function hasKeyFlag({ flags = {} }: CommandInput): boolean {
  return (flags.sealFile ?? flags.unsealKeysFile) !== undefined;
}

function isWrong({ code, reason }: Failure): boolean {
  return code === 'rehearsal-failed' || reason === WRONG_KEYS;
}

/** Without any setting, only what was typed at the prompt can be at fault. */
function wasEntered({ settings }: CommandInput, { reason }: Failure): boolean {
  return reason !== NO_KEYS && (settings.sealFile ?? settings.unsealKeysFile) === undefined;
}

function refusal(failure: Failure): Failure {
  return failure.with({
    code: isWrong(failure) ? 'restore-refused' : failure.code,
    message: words`nothing was restored: ${failure.words}`,
    hint: sentences(failure.hintWords, 'A restore without any keys does not try them.'),
    cause: failure,
  });
}

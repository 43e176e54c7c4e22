/** Tries the user's keys on a backup, before a restore replaces data with it. */
import { NO_KEYS, WRONG_KEYS } from '../../../api/unseal-keys.ts';
import type { VerifiedArchive } from '../../../archive/archive.ts';
import { asFailure, type Failure } from '../../../base/failure.ts';
import { flag, sentences, type Words, words } from '../../../base/words.ts';
import { requireSignedSums } from '../../../reader/signed-sums.ts';
import { isUnloadable } from '../../../sandbox/unloadable.ts';
import type { BackupOpener, TriedKeys } from '../../operations/open-backup.ts';
import type { RestoreInput } from '../../operations/restore/restore.ts';
import { isDamage } from '../../repository/object-faults.ts';
import { backupOpener } from '../backup-opener.ts';
import type { CommandInput } from '../command.ts';

/** What became of the keys of a restore. */
export interface KeyTrial {
  /** Present if the keys open the backup. The opener keeps them, and does not ask again. */
  readonly opened?: TriedKeys & { readonly opener: BackupOpener };
  /** Set if a variable or the configuration file names keys that could not be tried. */
  readonly isUnavailable?: true;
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
    return withoutTrial(input, asFailure(error), isShamir);
  }
}

/**
 * Checks the signed checksums of a verified backup with the keys that have opened it. With `--force`, no server does.
 * A sandbox that has tried the keys has checked them already.
 * @throws {Failure} `snapshot-unproven`
 */
export function requireSigned({ opened }: KeyTrial, archive: VerifiedArchive): void {
  if (opened?.proven !== undefined) requireSignedSums(archive, opened.proven.input.keys);
}

/**
 * The result for keys that have not opened the backup. Variables and the configuration file also have the keys of
 * rehearsals, which need not be at hand for a restore. So those keys stop it only if they were tried.
 * @throws {Failure} if the failure has to stop the restore
 */
function withoutTrial(input: CommandInput, failure: Failure, isShamir: boolean): KeyTrial {
  if (isDamage(failure) || failure.code === 'interrupted') throw failure;
  const [keys, setting] = isShamir ? ['unseal keys', 'unseal-keys-file'] : ['seal', 'seal-file'];
  const wasTried = failure.reason === WRONG_KEYS || isUnloadable(failure);
  if (wasTried || hasKeyFlag(input) || wasEntered(input, failure)) throw refusal(failure, howToSkip(input, isShamir));
  if (failure.reason !== NO_KEYS) return { isUnavailable: true, words: words`No keys were tried: ${failure.words}.` };
  return { words: words`No keys were tried. To try your ${keys} on the backup first, add ${flag(setting)}.` };
}

function hasKeyFlag({ flags = {} }: CommandInput): boolean {
  return (flags.sealFile ?? flags.unsealKeysFile) !== undefined;
}

/** Whether the keys that failed were typed at the prompt. Without any setting, no others can be at fault. */
function wasEntered({ settings }: CommandInput, { reason }: Failure): boolean {
  return reason !== NO_KEYS && (settings.sealFile ?? settings.unsealKeysFile) === undefined;
}

/** Names the setting that has led to the trial, where the user has written it. */
function howToSkip({ settings: { sealFile, unsealKeysFile } }: CommandInput, isShamir: boolean): Words {
  if ((sealFile ?? unsealKeysFile) === undefined) return 'A restore without any keys does not try them.';
  const usesKeys = unsealKeysFile !== undefined && (isShamir || sealFile === undefined);
  return words`To restore without this test, remove ${flag(usesKeys ? 'unseal-keys-file' : 'seal-file')}.`;
}

function refusal(failure: Failure, wayToSkip: Words): Failure {
  const { code, reason } = failure;
  return failure.with({
    code: code === 'rehearsal-failed' || reason === WRONG_KEYS ? 'restore-refused' : code,
    message: words`nothing was restored: ${failure.words}`,
    hint: sentences(failure.hintWords, wayToSkip),
    cause: failure,
  });
}

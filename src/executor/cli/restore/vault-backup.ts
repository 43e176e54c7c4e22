/** The way back to Vault after a move to OpenBao, whose backups Vault cannot take. */
import type { Misfit } from '../../../archive/fit.ts';
import { Failure } from '../../../base/failure.ts';
import { toCandidate } from '../../../history/candidates.ts';
import { latestOfVault } from '../../../history/products.ts';
import { LATEST, notesOnOffered } from '../../repository/select.ts';
import type { BackupSource } from '../backup-source.ts';
import { withChoice } from '../choice.ts';
import type { Command, CommandInput } from '../command.ts';

const INTO_VAULT: Misfit = 'OpenBaoIntoVault';

/** For `catch`: if `latest` is refused because the servers run Vault, the hint offers the newest backup of Vault. */
export function offerVaultBackup(
  { repository, selector }: BackupSource,
  command: Command,
  input: CommandInput,
): (error: unknown) => Promise<never> {
  return async (error) => {
    if (!(error instanceof Failure) || error.reason !== INTO_VAULT || selector.wanted !== LATEST) throw error;
    // A store that fails now must not hide the refusal.
    const catalogue = await repository?.list(input.signal).catch(() => undefined);
    const backup = catalogue && latestOfVault(catalogue.backups, selector.now, selector);
    if (catalogue === undefined || backup === undefined) throw error;
    const about = ['the newest backup that Vault made', ...notesOnOffered(catalogue, backup)];
    const candidate = toCandidate({ key: backup.key, backup, about }, backup, ['all that was written after it']);
    throw withChoice(error, { candidates: [candidate] }, command, input);
  };
}

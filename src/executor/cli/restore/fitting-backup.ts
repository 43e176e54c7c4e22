/** The way back to an earlier version, or to Vault: neither takes the backups that were made after the move. */
import { programName } from '../../../api/product.ts';
import { LOST_BY_ROLLING_BACK } from '../../../api/version-backups.ts';
import { UnfitBackup } from '../../../archive/describe-fit.ts';
import type { Misfit } from '../../../archive/fit.ts';
import { toCandidate } from '../../../history/candidates.ts';
import { doubtsAbout, latestForProgram } from '../../../history/products.ts';
import { LATEST, type ResolvedBackup } from '../../repository/select.ts';
import type { BackupSource } from '../backup-source.ts';
import { withChoice } from '../choice.ts';
import type { Command, CommandInput } from '../command.ts';

const OF_THE_PROGRAM: ReadonlySet<string | undefined> = new Set<Misfit>(['OpenBaoIntoVault', 'NewerVersion']);

/** For `catch`: if a backup is refused for the program of the servers, the hint offers the newest one that fits. */
export function offerFittingBackup(
  { repository, selector }: BackupSource,
  { manifest: refused }: ResolvedBackup,
  command: Command,
  input: CommandInput,
): (error: unknown) => Promise<never> {
  return async (error) => {
    if (!(error instanceof UnfitBackup) || !OF_THE_PROGRAM.has(error.reason)) throw error;
    // A store that fails now must not hide the refusal.
    const catalogue = await repository?.list(input.signal).catch(() => undefined);
    if (catalogue === undefined) throw error;
    const own = catalogue.backups.filter(
      ({ cluster }) => selector.wanted === LATEST || cluster.id === refused?.cluster.id,
    );
    const backup = latestForProgram(own, error.servers, selector.now, selector);
    if (backup === undefined) throw error;
    const maker =
      error.reason === 'NewerVersion' ? programName(error.servers.product, backup.openbao.version) : 'Vault';
    const doubts = doubtsAbout(catalogue, backup, selector).map(({ message }) => message);
    const about = [`the newest backup that ${maker} made`, ...doubts];
    const candidate = toCandidate({ key: backup.key, backup, about }, backup, [LOST_BY_ROLLING_BACK]);
    throw withChoice(error, { candidates: [candidate] }, command, { ...input, argument: LATEST });
  };
}

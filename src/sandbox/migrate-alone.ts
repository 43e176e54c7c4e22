import { explainFor } from './explain.ts';
import { type MigratedSeal, migrateSeal, type MigrationInput } from './migrate-seal.ts';
import { type ConfinementInput, confineNetwork } from './no-network.ts';
import { createWorkFolder, sweepWorkFolders } from './work-folder.ts';

/**
 * Runs {@link migrateSeal} without a sandbox after it. Its server gets only the keys of the backup.
 * @throws {Failure} as {@link migrateSeal}; `config` if this machine cannot run a temporary server
 */
export async function migrateAlone(
  input: Omit<MigrationInput, 'confine' | 'isQuick'> & ConfinementInput,
): Promise<MigratedSeal> {
  try {
    await sweepWorkFolders(input.folder);
    await using work = await createWorkFolder(input.folder);
    const { withNetwork } = await confineNetwork({ ...input, folder: work.path });
    return await migrateSeal({ ...input, folder: work.path, confine: withNetwork, isQuick: true });
  } catch (error) {
    return explainFor(input)(error);
  }
}

import { asFailure, Failure } from '../../base/failure.ts';
import { parseObjectKey } from '../../snapshot/keys.ts';
import type { BackupManifest } from '../../snapshot/manifest.ts';
import { openRepository } from '../config/repository.ts';
import { latestBackup } from '../repository/latest.ts';
import { isDamage } from '../repository/object-faults.ts';
import type { Repository } from '../repository/repository.ts';
import { olderHint, selectBackup, type SelectedBackup } from '../repository/select.ts';
import { selectorOf } from './backup-selector.ts';
import type { CommandInput, CommandResult } from './command.ts';

/**
 * Runs a command on the backup that its command line names. Warnings about the selection go into the report as `notes`, and the
 * error for a damaged backup names the next older one.
 */
export async function withBackup(
  input: CommandInput,
  use: (backup: SelectedBackup, repository: Repository) => Promise<CommandResult>,
): Promise<CommandResult> {
  const selector = selectorOf(input);
  const notes: string[] = [];
  const warn = (warning: string): void => {
    notes.push(warning);
    selector.warn?.(warning);
  };
  await using repository = await openRepository(input.settings);
  let key = selector.wanted;
  try {
    const backup = await selectBackup(repository, { ...selector, warn }, input.signal);
    ({ key } = backup);
    const result = await use(backup, repository);
    return notes.length === 0 ? result : { ...result, data: { ...result.data, notes } };
  } catch (error) {
    const older = isDamage(error) ? await findOlder(repository, key, input) : undefined;
    if (older === undefined) throw error;
    const { code, message, hint } = asFailure(error);
    const withKey = message.includes(key) ? message : `${key}: ${message}`;
    throw new Failure(code, withKey, { hint: olderHint(older, hint), cause: error });
  }
}

/** The backup of the same cluster before `key`; undefined if there is none, or the store cannot be listed. */
async function findOlder(
  repository: Repository,
  key: string,
  { now, signal }: CommandInput,
): Promise<BackupManifest | undefined> {
  const parts = parseObjectKey(key);
  if (parts === undefined) return undefined;
  const catalogue = await repository
    .at(parts)
    .list(signal)
    .catch(() => undefined);
  const older = catalogue?.backups.filter(
    (each) => each.key < key && each.cluster.id.startsWith(parts.clusterId),
  );
  return latestBackup(older ?? [], now());
}

import { Failure, type FailureCode } from '../../base/failure.ts';
import { clusterPrefix, parseObjectKey } from '../../snapshot/keys.ts';
import type { BackupManifest } from '../../snapshot/manifest.ts';
import type { ObjectStore } from '../../stores/store.ts';
import { storeOf } from '../config/server.ts';
import { latestBackup, readCatalogue } from '../repository/catalogue.ts';
import { selectorOf, selectBackup, olderHint, type SelectedBackup } from '../repository/select.ts';
import type { CommandInput, CommandResult } from './command.ts';

/** Failures that concern one backup, so that an older one may help. */
const OF_THE_BACKUP: ReadonlySet<FailureCode> = new Set([
  'snapshot-unproven',
  'not-a-backup',
  'object-missing',
  'object-archived',
]);

/**
 * Runs a command on the backup that its command line names. Warnings about the choice go into the report as `notes`, and the
 * error for a damaged backup names the next older one.
 */
export async function withBackup(
  input: CommandInput,
  use: (backup: SelectedBackup, store: ObjectStore) => Promise<CommandResult>,
): Promise<CommandResult> {
  const choice = selectorOf(input);
  const notes: string[] = [];
  const warn = (warning: string): void => {
    notes.push(warning);
    choice.warn?.(warning);
  };
  const store = await storeOf(input.settings);
  let key = choice.wanted;
  try {
    const backup = await selectBackup(store, { ...choice, warn }, input.signal);
    ({ key } = backup);
    const result = await use(backup, store);
    return notes.length === 0 ? result : { ...result, data: { ...result.data, notes } };
  } catch (error) {
    if (!(error instanceof Failure) || !OF_THE_BACKUP.has(error.code)) throw error;
    const older = await findOlder(store, key, input);
    if (older === undefined) throw error;
    const message = error.message.includes(key) ? error.message : `${key}: ${error.message}`;
    throw new Failure(error.code, message, { hint: olderHint(older, error.hint), cause: error });
  } finally {
    store.close();
  }
}

/** The backup of the same cluster before `key`; undefined if there is none, or the store cannot be listed. */
async function findOlder(
  store: ObjectStore,
  key: string,
  { now, signal }: CommandInput,
): Promise<BackupManifest | undefined> {
  const parts = parseObjectKey(key);
  if (parts === undefined) return undefined;
  const catalogue = await readCatalogue(store, clusterPrefix(parts), signal).catch(() => undefined);
  const older = catalogue?.backups.filter(
    (each) => each.key < key && each.cluster.id.startsWith(parts.clusterId),
  );
  return latestBackup(older ?? [], now());
}

import { keyIn, withKey } from '../../archive/backup-names.ts';
import { parseObjectKey } from '../../archive/keys.ts';
import type { BackupManifest } from '../../archive/manifest.ts';
import { asFailure, type Failure } from '../../base/failure.ts';
import type { Words } from '../../base/words.ts';
import { latestBackup } from '../../history/latest.ts';
import { isUnloadable } from '../../sandbox/unloadable.ts';
import { isDamage } from '../repository/object-faults.ts';
import type { Repository } from '../repository/repository.ts';
import { type BackupQuery, notesOnOffered, olderHint, type ResolvedBackup } from '../repository/select.ts';
import type { SnapshotReader } from '../repository/snapshot-reader.ts';
import { type BackupSource, openSource, selectFrom } from './backup-source.ts';
import type { CommandInput, CommandResult } from './command.ts';
import { nameIn } from './command-words.ts';

/**
 * Runs a command on the backup that its command line names. Warnings about the selection go into the report as `notes`,
 * and the error for a damaged backup names the next older one.
 */
export async function withBackup(
  input: CommandInput,
  use: (backup: ResolvedBackup, reader: SnapshotReader, source: BackupSource) => Promise<CommandResult>,
  replacing: Pick<BackupQuery, 'refusal' | 'addresses' | 'askServers'> = {},
): Promise<CommandResult> {
  await using source = await openSource(input);
  const { selector, repository } = source;
  const notes: Words[] = [];
  const warn = (warning: Words): void => {
    notes.push(warning);
    selector.warn?.(warning);
  };
  let key = selector.wanted;
  try {
    const backup = await selectFrom({ ...source, selector: { ...selector, ...replacing, warn } }, input.signal);
    ({ key } = backup);
    const result = await use(backup, source.reader, source);
    const { verdict } = backup;
    return {
      ...result,
      data: { ...result.data, ...(verdict && { verdict }), ...(notes.length > 0 && { notes }) },
    };
  } catch (error) {
    if (!isDamage(error)) throw error;
    throw await withNextOlder(asFailure(error), key, { repository, selector: { ...selector, warn } }, input);
  }
}

/** For `catch`: the error for a backup that does not load names the next older one. */
export function ifUnloadable(source: BackupSource, input: CommandInput): (error: unknown) => Promise<never> {
  return async (error) => {
    const failure = asFailure(error);
    const key = isUnloadable(failure) ? keyIn(failure) : undefined;
    throw key === undefined ? error : await withNextOlder(failure, key, source, input);
  };
}

/** Adds the backup before `key` to the hint of a failure, if there is one. */
export async function withNextOlder(
  failure: Failure,
  key: string,
  { repository, selector }: Pick<BackupSource, 'repository' | 'selector'>,
  input: CommandInput,
): Promise<Failure> {
  const older = repository && (await findOlder(repository, key, input));
  if (older === undefined) return failure;
  for (const warning of older.warnings) selector.warn?.(warning);
  return (keyIn(failure) === undefined ? withKey(key, failure) : failure).with({
    hint: olderHint(older.manifest, failure.hintWords, nameIn(input.settings, older.manifest.key)),
    cause: failure,
  });
}

/** The backup of the same cluster before `key`; undefined if there is none, or the store cannot be listed. */
async function findOlder(
  repository: Repository,
  key: string,
  { now, signal }: CommandInput,
): Promise<{ readonly manifest: BackupManifest; readonly warnings: Words[] } | undefined> {
  const parts = parseObjectKey(key);
  if (parts === undefined) return undefined;
  const catalogue = await repository
    .at(parts)
    .list(signal)
    .catch(() => undefined);
  const older = catalogue?.backups.filter((each) => each.key < key) ?? [];
  const manifest = latestBackup(
    older.filter(({ cluster }) => cluster.id.startsWith(parts.clusterId)),
    now(),
  );
  return catalogue && manifest && { manifest, warnings: notesOnOffered(catalogue, manifest) };
}

import { realpathSync, statSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import type { Settings } from '../../api/settings.ts';
import { withKey } from '../../archive/backup-names.ts';
import type { BackupFacts } from '../../archive/facts.ts';
import { parseObjectKey } from '../../archive/keys.ts';
import { isShortId } from '../../archive/short-id.ts';
import { asFailure, Failure } from '../../base/failure.ts';
import { shellWord } from '../../base/shell.ts';
import { words } from '../../base/words.ts';
import { hasStore, openRepository } from '../config/repository.ts';
import { missingSetting } from '../config/settings.ts';
import { readSnapshotFacts } from '../inspect/snapshot-facts.ts';
import type { SearchedBackup } from '../operations/open-backup.ts';
import { resolveShortId } from '../repository/find-by-id.ts';
import type { Repository } from '../repository/repository.ts';
import { type BackupQuery, LATEST, type ResolvedBackup, selectBackup } from '../repository/select.ts';
import { fileReader, selectFile, type SnapshotReader, unwrapping } from '../repository/snapshot-reader.ts';
import { backupSelectorOf } from './backup-selector.ts';
import type { CommandInput } from './command.ts';

/** Where the backup that a command line names is read from: a store, or a file on this machine. */
export interface BackupSource extends AsyncDisposable {
  readonly selector: BackupQuery;
  readonly reader: SnapshotReader;
  /** The store's repository; undefined for a file. */
  readonly repository: Repository | undefined;
}

/**
 * Opens the source of the backup that `input.argument` names. A path that begins with `./` or `../` is a file. Any
 * other name is the file or the object that exists.
 * @throws {Failure} `config` if both exist
 */
export async function openSource(input: CommandInput): Promise<BackupSource> {
  const { argument, settings } = input;
  const selector = backupSelectorOf(input);
  const file = {
    selector,
    reader: fileReader(),
    repository: undefined,
    [Symbol.asyncDispose]: async () => {},
  };
  // A resource must not be able to name the files of its pod, which include credentials.
  const mayBeFile = argument !== LATEST && settings.jobName === undefined;
  if (mayBeFile && isPath(argument, settings)) return withoutAsOf(file, input);
  await using resources = new AsyncDisposableStack();
  const repository = (await input.sharedRepository?.open()) ?? resources.use(await openRepository(settings));
  if (mayBeFile && (await isOnlyFile(repository, input))) return withoutAsOf(file, input);
  const kept = resources.move();
  const reader = selector.withoutManifest ? unwrapping(repository) : repository;
  return { selector, reader, repository, [Symbol.asyncDispose]: () => kept.disposeAsync() };
}

function withoutAsOf(file: BackupSource, { argument, options }: CommandInput): BackupSource {
  if (options.asOf === undefined) return file;
  throw new Failure('config', `--as-of works only with a bucket, but ${argument} is a file`, {
    hint: 'Remove --as-of.',
  });
}

/**
 * Whether a name is a file, as far as that is known without the store. A key may be written with a slash at its start.
 */
function isPath(name: string, settings: Settings): boolean {
  if (/^\.\.?(\/|$)/.test(name)) return true;
  if (hasStore(settings)) return isAbsolute(name) && isFile(name);
  if (isAbsolute(name) || isFile(name)) return true;
  const missing = missingSetting('bucket');
  throw missing.with({
    message: words`${missing.words}, and there is no file ${name}`,
    hint: words`Correct the path. If it is a backup in a store: ${missing.hintWords ?? ''}`,
  });
}

async function isOnlyFile(repository: Repository, input: CommandInput): Promise<boolean> {
  const { argument: name, settings, signal } = input;
  // The key of one of our backups means the same snapshot everywhere.
  if (!isFile(name) || parseObjectKey(name) !== undefined) return false;
  const key = await storedKeyOf(repository, name, signal);
  if (key === undefined) return true;
  if (settings.provider === 'file' && realpathSync(name) === realpathSync(join(settings.bucket ?? '', key)))
    return false;
  throw new Failure(
    'config',
    `${name} can mean two snapshots: a file in this folder, or an object in ${repository.url}`,
    {
      hint: `Write ${shellWord(`./${name}`)} for the file, or ${shellWord(`/${key}`)} for the object.`,
    },
  );
}

/** The object that a key or a short ID names; undefined if there is none. */
async function storedKeyOf(repository: Repository, name: string, signal: AbortSignal): Promise<string | undefined> {
  if (!isShortId(name)) return (await repository.exists(name, signal)) ? name : undefined;
  return resolveShortId(repository, name, signal).catch((error: unknown) => {
    if (asFailure(error).code !== 'object-missing') throw error;
    return undefined;
  });
}

/** Whether a path leads to a regular file. */
export function isFile(path: string): boolean {
  try {
    return statSync(path).isFile();
  } catch {
    return false;
  }
}

/**
 * Finds the backup in its source.
 * @throws {Failure} as {@link selectBackup}
 */
export function selectFrom({ repository, selector }: BackupSource, signal: AbortSignal): Promise<ResolvedBackup> {
  return repository === undefined
    ? selectFile(selector.wanted, selector.warn)
    : selectBackup(repository, selector, signal);
}

/** The manifest of a backup, or else what its beginning shows. */
export async function readBackupFacts(
  { reader }: BackupSource,
  { key, manifest }: ResolvedBackup,
  signal: AbortSignal,
): Promise<BackupFacts> {
  try {
    return manifest ?? (await readSnapshotFacts(key, await reader.read(key, signal)));
  } catch (error) {
    throw withKey(key, asFailure(error));
  }
}

/**
 * The backups to open, one after the other.
 * @param inRepository finds them if they need a manifest; a file or a foreign snapshot is the only candidate
 */
export async function* candidatesOf(
  source: BackupSource,
  inRepository: (repository: Repository) => AsyncIterable<SearchedBackup>,
  signal: AbortSignal,
): AsyncGenerator<SearchedBackup> {
  const { repository, selector } = source;
  if (repository !== undefined && (selector.wanted === LATEST || !selector.withoutManifest))
    yield* inRepository(repository);
  else yield { manifest: await readBackupFacts(source, await selectFrom(source, signal), signal), skipped: [] };
}

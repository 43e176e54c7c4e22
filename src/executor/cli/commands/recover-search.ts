import type { Found } from '../../../api/recovered-folder.ts';
import type { OpenedBackup } from '../../../archive/opened-backup.ts';
import { locate } from '../../inspect/locate.ts';
import { followingMoves } from '../../operations/moved-mounts.ts';
import type { BackupOpener, WithBackup } from '../../operations/open-backup.ts';
import { backupOfOtherServers, backupsToSearch, findPreRestore } from '../../operations/recover/backups.ts';
import { type FindRollback, rollbacksIn } from '../../operations/recover/discarded.ts';
import { searchFolder, searchSecret } from '../../operations/recover/recover.ts';
import { requireNoOlderSandbox } from '../../operations/recover/sandbox-fit.ts';
import type { SearchInput } from '../../operations/recover/search.ts';
import { LATEST } from '../../repository/select.ts';
import { candidatesOf, openSource } from '../backup-source.ts';
import type { CommandInput } from '../command.ts';
import { ifUnloadable } from '../with-backup.ts';

/** Looks for a path from the root namespace: in one backup, or else in those that the flags select. */
export type PathSearch = (path: string, backup?: string) => Promise<Found>;

/** The search of a command line. */
export function searchOf(input: CommandInput, opener: BackupOpener): PathSearch {
  return (path, backup) => {
    const only = backup === undefined ? {} : { backup, before: undefined, fallback: undefined };
    return searchSource({ ...input, options: { ...input.options, ...only } }, opener, path);
  };
}

async function searchSource(input: CommandInput, opener: BackupOpener, path: string): Promise<Found> {
  const { options, log, signal } = input;
  const { backup, fallback, secretVersion } = options;
  await using source = await openSource({ ...input, argument: typeof backup === 'string' ? backup : LATEST });
  const { repository, reader, selector } = source;
  const last = typeof fallback === 'string' ? fallback : undefined;
  const backups = candidatesOf(source, (stored) => backupsToSearch(stored, selector, last, signal), signal);
  const open = followingMoves((facts, scope, read) => opener.open({ facts, reader }, scope, read), log);
  const withBackup: WithBackup = (facts, scope, read) =>
    open(facts, scope, async (opened) => {
      if (opened.sandbox !== undefined && !(await isOnlyForFile(opened, path, options))) requireNoOlderSandbox(opened);
      return read(opened);
    });
  const findReplaced: SearchInput['findReplaced'] = async (mayHave) =>
    repository && (await findPreRestore(repository, selector, signal, mayHave));
  const isNamed = selector.wanted !== LATEST;
  let rollbackOf: FindRollback | undefined;
  const findRolledBack: SearchInput['findRolledBack'] = async ({ key }) => {
    try {
      rollbackOf ??= repository && rollbacksIn(await repository.list(signal));
      return rollbackOf?.(key);
    } catch (error) {
      // A named backup needs no permission to list the bucket.
      if (isNamed && !signal.aborted) return undefined;
      throw error;
    }
  };
  const findOfOtherServers: SearchInput['findOfOtherServers'] = async ({ key }) =>
    repository && !isNamed ? backupOfOtherServers(await repository.list(signal), selector, key) : undefined;
  const search = { backups, withBackup, findReplaced, findRolledBack, findOfOtherServers, isNamed, log };
  const version = typeof secretVersion === 'string' ? Number(secretVersion) : undefined;
  const found: Promise<Found> =
    options.recursive === true ? searchFolder(search, path) : searchSecret(search, path, version);
  return await found.catch(ifUnloadable(source, input));
}

/**
 * Whether the path is in a KV engine and goes to `--file`, so that the version of the sandbox does not matter. Any
 * version returns the values of a secret. Only its settings could be lost, and a file has none.
 */
async function isOnlyForFile(backup: OpenedBackup, path: string, { file }: CommandInput['options']): Promise<boolean> {
  return file !== undefined && 'location' in (await locate(backup, path));
}

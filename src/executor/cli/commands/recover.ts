import { doubtAboutSecret, flagsFor, withholdDoubtful, type CommandFor } from '../../../recovery/doubts.ts';
import { describeWriteBack } from '../../../recovery/kv-commands.ts';
import { namespaceIn, secretPath } from '../../../recovery/kv-path.ts';
import { chooseVersion, describeSecret, warningsAbout } from '../../../recovery/versions.ts';
import type { Found, RecoveredFolder } from '../../../api/recovered-folder.ts';
import { requireFolderFlags, type FolderFlags } from '../../../recovery/recover-folder.ts';
import { Failure, type FailureCode } from '../../../base/failure.ts';
import { writePrivateFile } from '../../../base/new-file.ts';
import type { BackupOpener, WithBackup } from '../../operations/open-backup.ts';
import { searchFolder, searchSecret } from '../../operations/recover/recover.ts';
import { backupsToSearch, findPreRestore } from '../../operations/recover/backups.ts';
import { rollbackOf } from '../../operations/recover/discarded.ts';
import type { Catalogue } from '../../repository/catalogue.ts';
import type { SearchInput } from '../../operations/recover/search.ts';
import { LATEST } from '../../repository/select.ts';
import { backupOpener, withNotesOf } from '../backup-opener.ts';
import { LATEST_SETTINGS, WITHOUT_MANIFEST } from '../backup-selector.ts';
import { candidatesOf, openSource } from '../backup-source.ts';
import { repeatWith } from '../choice.ts';
import {
  LOCATION_SETTINGS,
  OPEN_SETTINGS,
  SERVER_SETTINGS,
  STORE_SETTINGS,
  type Command,
  type CommandInput,
  type CommandResult,
} from '../command.ts';
import { ifUnloadable } from '../with-backup.ts';

/** `recover`: gets a secret or a folder out of a backup. */
export const recoverCommand: Command = {
  name: 'recover',
  summary: 'get a secret, a folder or a KV engine out of a backup',
  details:
    'Opens the latest backup that has the path, with --seal-file or unseal keys. For one secret, it shows the versions ' +
    'without their values, and writes one to --file. With --recursive, it shows a plan, asks, and writes to the server at --address. ' +
    'The path is relative to BAO_NAMESPACE.',
  argument: { name: 'path', description: 'path of the secret or folder, as bao kv get takes it' },
  settings: [
    ...STORE_SETTINGS,
    ...LOCATION_SETTINGS,
    ...LATEST_SETTINGS,
    ...OPEN_SETTINGS,
    ...SERVER_SETTINGS,
  ],
  options: [
    {
      flags: '--recursive',
      description: 'recover every secret below the path, and enable its engine if that is gone',
    },
    {
      flags: '--overwrite',
      description: 'with --recursive: also write secrets that have changed since the backup',
    },
    { flags: '--yes', description: 'with --recursive: do not ask' },
    {
      flags: '--other-cluster',
      description: 'with --yes: overwrite secrets although the backup is of another cluster',
    },
    {
      flags: '--before <time>',
      description: 'only backups that were finished before it, such as 2026-12-18T09:30:00Z',
    },
    {
      flags: '--backup <backup>',
      description: 'only this backup: its ID or name, or the path of a snapshot file',
    },
    WITHOUT_MANIFEST,
    {
      flags: '--fallback <backup>',
      description: 'a backup to search last, if the others do not have the secret',
    },
    {
      flags: '--secret-version <number>',
      description: 'version to write, also from an older backup; default: the latest',
    },
    { flags: '--file <path>', description: 'new file to write the values to, as JSON' },
    {
      flags: '--for <key>',
      description: 'encrypt the secret for the program that gave this key: kubectl openbao recover',
      isHidden: true,
    },
    {
      flags: '--envelope <format>',
      description: 'with --for: the format of the encrypted secret, jwe',
      isHidden: true,
    },
  ],
  examples: [
    {
      comment: 'Save a secret from a snapshot file',
      command:
        'backup-executor recover secret/app/db --backup ./any.snap --seal-file=/etc/openbao/openbao.hcl --file db.json',
    },
    {
      comment: 'Find a secret as it was before it was overwritten',
      command:
        'backup-executor recover secret/app/db --config bao.yaml --seal-file=/etc/openbao/openbao.hcl --before 2026-12-18T09:30:00Z',
    },
    {
      comment: 'Bring back a secrets engine that was disabled',
      command:
        'backup-executor recover secret/ --recursive --config bao.yaml --seal-file=/etc/openbao/openbao.hcl --token-file admin.token',
    },
  ],
  asks: (options) => options.recursive === true && options.file === undefined,
  run: async (input) => {
    const flags = input.options as FolderFlags;
    requireFolderFlags(flags);
    if (flags.yes === true && flags.recursive !== true) {
      throw new Failure('config', '--yes: works only with --recursive', {
        hint: 'One secret is not written to the server. Use --file=NEW-FILE instead, and run the command that it prints.',
      });
    }
    const opener = backupOpener(input);
    const search = (path: string): Promise<Found> => searchSource(input, opener, path);
    if (flags.recursive !== true || input.options.for !== undefined)
      return withNotesOf(opener, await runRecover(input, search, repeated(input)));
    const path = secretPath(namespaceIn(input.env), input.argument);
    // Only this needs the client of the live server.
    const { runRecoverFolder } = await import('./recover-folder.ts');
    const find = async (): Promise<RecoveredFolder> => {
      const result = await search(path);
      if ('folder' in result) return result.folder;
      throw failureOf(result);
    };
    const searchIn = (backup: string): Promise<Found> =>
      searchSource(
        { ...input, options: { ...input.options, backup, before: undefined, fallback: undefined } },
        opener,
        path,
      );
    const result = await runRecoverFolder(input, flags, find, { searchIn, commandFor: repeated(input) });
    return withNotesOf(opener, result);
  },
};

/** The user's command with a choice. */
function repeated(input: CommandInput): CommandFor {
  return (choice) => {
    const argument = choice.path?.slice(namespaceIn(input.env).length) ?? input.argument;
    const options = { ...input.options, secretVersion: choice.version?.toString() };
    return repeatWith(choice.backup, recoverCommand, { ...input, argument, options }) ?? flagsFor(choice);
  };
}

function failureOf(result: Found): Failure {
  if (!('miss' in result)) return new Failure('internal', 'the search has found another kind of entry');
  const { code, message, hint } = result.miss.failure;
  return new Failure(code as FailureCode, message, { hint });
}

/**
 * Reads the command line of `recover`, and presents what `search` finds. A doubt about the value is the failure of the result.
 * @throws {Failure} `config`, or why the secret was not found
 */
export async function runRecover(
  { argument, options, env }: Pick<CommandInput, 'argument' | 'options' | 'env'>,
  search: (path: string) => Promise<Found>,
  commandFor = flagsFor,
): Promise<CommandResult> {
  if (typeof options.for === 'string') {
    requireJwe(options.envelope);
    const { encryptorFor } = await import('../../../recovery/envelope.ts');
    const encrypt = await encryptorFor(options.for);
    // The plugin has applied its user's namespace. A miss is encrypted too: the plugin decides who may see it.
    const envelope = await encrypt(withholdDoubtful(await search(secretPath('', argument)), options));
    return { data: { envelope }, text: 'Add --output=json to get the secret.' };
  }
  const result = await search(secretPath(namespaceIn(env), argument));
  if (!('secret' in result)) throw failureOf(result);
  const { secret } = result;
  const { file } = options;
  const version = chooseVersion(secret, options.secretVersion);
  const notes = warningsAbout(secret);
  const data = { recovered: { key: secret.backup }, ...(notes.length > 0 && { notes }) };
  const shown = describeSecret(secret);
  const failure = doubtAboutSecret(secret, options, commandFor);
  if (failure !== undefined) return { data, text: shown, failure };
  if (typeof file !== 'string') return { data, text: `${shown}\n\nTo get the values, add --file=NEW-FILE.` };
  writePrivateFile(file, version.data);
  return { data, text: `${shown}\n\n${file}: written.\n${describeWriteBack(secret, file)}` };
}

/** Plugins that do not name a format can neither read JWE nor escape the path that they write to. */
function requireJwe(format: unknown): void {
  if (format === 'jwe') return;
  const isOlder = format === undefined;
  throw new Failure(
    'config',
    `the kubectl plugin is ${isOlder ? 'older' : 'newer'} than the backup executor of this cluster`,
    {
      hint: 'Install the plugin of the same version as the executor.',
    },
  );
}

async function searchSource(input: CommandInput, opener: BackupOpener, path: string): Promise<Found> {
  const { options, log, signal } = input;
  const { backup, fallback, secretVersion } = options;
  await using source = await openSource({ ...input, argument: typeof backup === 'string' ? backup : LATEST });
  const { repository, reader, selector } = source;
  const last = typeof fallback === 'string' ? fallback : undefined;
  const backups = candidatesOf(source, (stored) => backupsToSearch(stored, selector, last, signal), signal);
  const withBackup: WithBackup = (facts, scope, read) => opener.open({ facts, reader }, scope, read);
  const findReplaced: SearchInput['findReplaced'] = async (mayHave) =>
    repository && (await findPreRestore(repository, selector, signal, mayHave));
  const isNamed = selector.wanted !== LATEST;
  let history: Catalogue | undefined;
  const findRolledBack: SearchInput['findRolledBack'] = async ({ key }) => {
    try {
      return repository && rollbackOf((history ??= await repository.list(signal)), key);
    } catch (error) {
      // A named backup needs no permission to list the bucket.
      if (isNamed && !signal.aborted) return undefined;
      throw error;
    }
  };
  const search = { backups, withBackup, findReplaced, findRolledBack, isNamed, log };
  const version = typeof secretVersion === 'string' ? Number(secretVersion) : undefined;
  const found: Promise<Found> =
    options.recursive === true ? searchFolder(search, path) : searchSecret(search, path, version);
  return await found.catch(ifUnloadable(source, input));
}

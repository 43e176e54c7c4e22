import { describeWriteBack } from '../../../recovery/kv-commands.ts';
import { namespaceIn, secretPath } from '../../../recovery/kv-path.ts';
import { chooseVersion, describeSecret, warningsAbout } from '../../../recovery/versions.ts';
import type { SearchResult } from '../../../api/recovered.ts';
import { Failure, type FailureCode } from '../../../base/failure.ts';
import { writePrivateFile } from '../../../base/private-file.ts';
import { SANDBOX_SETTINGS, sandboxSettings } from '../../config/sandbox.ts';
import { sandboxOpener } from '../../operations/open-backup.ts';
import { searchSecret } from '../../operations/recover.ts';
import { backupsToSearch, findPreRestore } from '../../operations/recover-backups.ts';
import { LATEST } from '../../repository/select.ts';
import { LATEST_SETTINGS, WITHOUT_MANIFEST } from '../backup-selector.ts';
import { candidatesOf, openSource } from '../backup-source.ts';
import {
  LOCATION_SETTINGS,
  STORE_SETTINGS,
  type Command,
  type CommandInput,
  type CommandResult,
} from '../command.ts';
import { sandboxSettingsFor } from '../container-command.ts';

/** `recover`: gets one secret out of a backup. */
export const recoverCommand: Command = {
  name: 'recover',
  summary: 'get one secret out of a backup',
  details:
    'Opens the latest backup in a sandbox (an OpenBao without a network), shows the versions of the secret without their values, and ' +
    'writes one of them to --file. If the secret is not there, older backups are tried. The path is relative to BAO_NAMESPACE.',
  argument: { name: 'path', description: 'path of the secret, as bao kv get takes it' },
  settings: [...STORE_SETTINGS, ...LOCATION_SETTINGS, ...LATEST_SETTINGS, ...SANDBOX_SETTINGS],
  options: [
    {
      flags: '--before <time>',
      description: 'only backups that were finished before it, such as 2026-12-18T09:30:00Z',
    },
    {
      flags: '--backup <key>',
      description: 'only this backup: its key or ID, or the path of a snapshot file',
    },
    WITHOUT_MANIFEST,
    {
      flags: '--fallback <key>',
      description: 'a backup to search last, if the others do not have the secret',
    },
    { flags: '--secret-version <number>', description: 'version to write; default: the latest' },
    { flags: '--file <path>', description: 'new file to write the values to, as JSON' },
    {
      flags: '--for <key>',
      description: 'encrypt the secret for the program that gave this key: kubectl openbao recover',
    },
    { flags: '--envelope <format>', description: 'with --for: the format of the encrypted secret, jwe' },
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
  ],
  run: (input) => runRecover(input, (path) => searchSource(input, path)),
};

/**
 * Reads the command line of `recover`, and presents what `search` finds.
 * @throws {Failure} `config`, or why the secret was not found
 */
export async function runRecover(
  { argument, options, env }: Pick<CommandInput, 'argument' | 'options' | 'env'>,
  search: (path: string) => Promise<SearchResult>,
): Promise<CommandResult> {
  if (typeof options.for === 'string') {
    requireJwe(options.envelope);
    const { encryptorFor } = await import('../../../recovery/envelope.ts');
    const encrypt = await encryptorFor(options.for);
    // The plugin has applied its user's namespace. A miss is encrypted too: the plugin decides who may see it.
    const envelope = await encrypt(await search(secretPath('', argument)));
    return { data: { envelope }, text: 'Add --output=json to get the secret.' };
  }
  const result = await search(secretPath(namespaceIn(env), argument));
  if ('miss' in result) {
    const { code, message, hint } = result.miss.failure;
    throw new Failure(code as FailureCode, message, hint === undefined ? {} : { hint });
  }
  const { secret } = result;
  const { file } = options;
  const version = chooseVersion(secret, options.secretVersion);
  const notes = warningsAbout(secret);
  const data = { recovered: { key: secret.backup }, ...(notes.length > 0 && { notes }) };
  const shown = describeSecret(secret);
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

async function searchSource(input: CommandInput, path: string): Promise<SearchResult> {
  const { settings, options, env, log, signal } = input;
  // Fail early if a setting is wrong.
  sandboxSettings(settings, env);
  const { backup, fallback } = options;
  await using source = await openSource({ ...input, argument: typeof backup === 'string' ? backup : LATEST });
  const { repository, reader, selector } = source;
  const last = typeof fallback === 'string' ? fallback : undefined;
  const backups = candidatesOf(source, (stored) => backupsToSearch(stored, selector, last, signal), signal);
  const withSandbox = sandboxOpener(reader, sandboxSettingsFor(input), signal);
  const findReplaced = async () => repository && (await findPreRestore(repository, selector, signal));
  return await searchSecret({ backups, withSandbox, findReplaced, log }, path);
}

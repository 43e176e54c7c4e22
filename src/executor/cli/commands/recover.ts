import type { Miss } from '../../../api/recovered.ts';
import type { Found } from '../../../api/recovered-folder.ts';
import { Failure, type FailureCode, unlessInterrupted } from '../../../base/failure.ts';
import { type CommandFor, flagsFor } from '../../../recovery/common/doubts.ts';
import { applyChoice, RECOVER_FLAGS, type RecoverFlags, requireRecoverFlags } from '../../../recovery/common/flags.ts';
import { namespaceIn, secretPath } from '../../../recovery/common/paths.ts';
import { mayBeItem } from '../../../recovery/kinds/kinds.ts';
import { findEarlierPath, searchAcrossMove } from '../../../recovery/live/moved-engine.ts';
import type { LiveSession } from '../../../recovery/live/permissions.ts';
import { withAsOf } from '../as-of.ts';
import { backupOpener, withNotesOf } from '../backup-opener.ts';
import { LATEST_SETTINGS, WITHOUT_MANIFEST } from '../backup-selector.ts';
import { repeatWith } from '../choice.ts';
import {
  type Command,
  type CommandInput,
  type CommandResult,
  LOCATION_SETTINGS,
  OPEN_SETTINGS,
  SERVER_SETTINGS,
  STORE_SETTINGS,
} from '../command.ts';
import { SharedRepository } from '../shared-repository.ts';
import { runRecoverFolder } from './recover-folder.ts';
import type { RecoverRun } from './recover-run.ts';
import { type PathSearch, searchOf } from './recover-search.ts';
import { runRecoverSecret } from './recover-secret.ts';

/** `recover`: gets secrets or other items out of a backup. */
export const recoverCommand: Command = {
  name: 'recover',
  summary: 'get secrets, policies, keys, a CA or roles out of a backup',
  details:
    'Opens the latest backup that has the path, with --seal-file or unseal keys. ' +
    'For one secret, it shows the versions ' +
    'without their values. For other paths, and with --to or --recursive, ' +
    'it shows what the server at --address has, asks, and writes there. ' +
    'With --file, it needs no server. Paths are relative to BAO_NAMESPACE.',
  argument: {
    kind: 'path',
    description: 'path of a secret or folder, as bao kv get takes it, or of a policy, key or role',
  },
  settings: [...STORE_SETTINGS, ...LOCATION_SETTINGS, ...LATEST_SETTINGS, ...OPEN_SETTINGS, ...SERVER_SETTINGS],
  options: [
    ...Object.values({
      ...RECOVER_FLAGS,
      backup: {
        ...RECOVER_FLAGS.backup,
        description: 'only this backup: its ID or name, or the path of a snapshot file',
      },
    }),
    WITHOUT_MANIFEST,
    {
      flags: '--fallback <backup>',
      description: 'a backup to search last, if the others do not have the secret',
    },
    {
      flags: '--for <key>',
      description: 'encrypt the secret for the program that gave this key: kubectl openbao recover',
      isHidden: true,
    },
  ],
  examples: [
    {
      comment: 'Bring back a secret that was deleted',
      command:
        'backup-executor recover secret/app/db --to secret/app/db --config bao.yaml ' +
        '--seal-file=/etc/openbao/openbao.hcl --token-file admin.token',
    },
    {
      comment: 'Save a secret from a snapshot file',
      command:
        'backup-executor recover secret/app/db --backup ./any.snap --seal-file=/etc/openbao/openbao.hcl --file db.json',
    },
    {
      comment: 'Bring back a secrets engine that was disabled',
      command:
        'backup-executor recover secret/ --recursive --config bao.yaml ' +
        '--seal-file=/etc/openbao/openbao.hcl --token-file admin.token',
    },
  ],
  asks: (options, path) => writesToServer(options) || (mayBeItem(path) && options.file === undefined),
  run: async (given) => {
    await using sharedRepository = new SharedRepository(given.settings);
    const input = { ...given, sharedRepository };
    requireFlags(input.options, { mayBeItem: mayBeItem(input.argument) });
    const opener = backupOpener(input);
    return withNotesOf(opener, await runRecover(input, searchOf(input, opener), repeated(input)));
  },
};

function requireFlags(flags: RecoverFlags, { mayBeItem }: { readonly mayBeItem: boolean }): void {
  requireRecoverFlags(flags, { mayBeItem });
  if (flags.yes !== true || flags.recursive === true || flags.to !== undefined || mayBeItem) return;
  throw new Failure('config', '--yes: works only with --recursive or --to', {
    hint: 'To write one secret to the server, add --to with its path.',
  });
}

function writesToServer({ recursive, to, file }: CommandInput['options']): boolean {
  return (recursive === true || to !== undefined) && file === undefined;
}

/** The user's command with a choice. */
function repeated(input: CommandInput): CommandFor {
  return (choice) => {
    const { path, ...changes } = applyChoice(
      choice,
      { ...input.options, path: input.argument },
      namespaceIn(input.env),
    );
    const typed = { ...input, argument: path, options: { ...input.options, ...changes } };
    return repeatWith('resolveDoubt', choice.backup, withAsOf(recoverCommand), typed) ?? flagsFor(choice);
  };
}

/**
 * Searches for the path of a command line, and hands what it finds to the code for that sort of result.
 * @throws {Failure} `config`, or why the path was not found
 */
export async function runRecover(
  input: CommandInput,
  search: PathSearch,
  commandFor = flagsFor,
): Promise<CommandResult> {
  const { argument, options, env } = input;
  // The plugin has applied its user's namespace.
  if (typeof options.for === 'string') return encryptForPlugin(options.for, () => search(secretPath('', argument)));
  const path = secretPath(namespaceIn(env), argument);
  // Only a write needs the client of the live server.
  const withLive = writesToServer(options) ? (await import('../live-server.ts')).liveServerOf(input) : undefined;
  const { found, flags, searched } = await searchAcrossMove({
    path,
    typed: argument,
    flags: options,
    search,
    findEarlier: (miss) => askForEarlierPath(input, path, miss),
  });
  const searchIn = (backup: string): Promise<Found> => search(searched, backup);
  return handOver({ input: { ...input, options: flags }, withLive, commandFor, searchIn }, found);
}

/**
 * Asks the live server which path the backups have for a mount that was moved since. Only a run that would write asks.
 * If the request fails, the miss is still the result.
 */
async function askForEarlierPath(input: CommandInput, path: string, miss: Miss): Promise<string | undefined> {
  if (miss.mounts === undefined || recoverCommand.asks?.(input.options, input.argument) !== true) return undefined;
  const { liveServerOf } = await import('../live-server.ts');
  return Promise.try(() => liveServerOf(input)(({ live }) => findEarlierPath(live, path, miss, input.log))).catch(
    unlessInterrupted,
  );
}

async function handOver(run: RecoverRun, found: Found): Promise<CommandResult> {
  if ('folder' in found) return runRecoverFolder(run, found.folder);
  if ('items' in found) return (await import('./recover-items.ts')).runRecoverItems(run, found.items);
  if ('secret' in found) {
    requireFlags(run.input.options, { mayBeItem: false });
    return runRecoverSecret(run, found.secret);
  }
  throw await failureOfMiss(run.input, found.miss);
}

/** How long a miss waits for the live server, which may be down. */
const ASK_LIVE_MS = 5_000;

/** The failure for a miss. Its ways back depend on whether the mount still exists, if the live server says that. */
async function failureOfMiss(input: CommandInput, miss: Miss): Promise<Failure> {
  const { code, message, hint } = miss.failure;
  const failure = new Failure(code as FailureCode, message, { hint });
  if (miss.unrecoverable === undefined) return failure;
  const { withOtherWays } = await import('../../../recovery/ways/offers.ts');
  const explain = (session?: LiveSession): Promise<Failure> =>
    withOtherWays(failure, miss, input.options, { session, namespace: namespaceIn(input.env) });
  if (input.options.file !== undefined) return explain();
  const { liveServerOf } = await import('../live-server.ts');
  const signal = AbortSignal.any([input.signal, AbortSignal.timeout(ASK_LIVE_MS)]);
  return Promise.try(() => liveServerOf({ ...input, signal })(explain)).catch(() => explain());
}

/** Searches, and encrypts the result for the plugin. A miss is encrypted too: the plugin decides who may see it. */
async function encryptForPlugin(key: string, find: () => Promise<Found>): Promise<CommandResult> {
  const { encryptorFor } = await import('../../../recovery/common/envelope.ts');
  const encrypt = await encryptorFor(key);
  const envelope = await encrypt(await find());
  return { data: { envelope }, text: 'Add --output=json to get the secret.' };
}

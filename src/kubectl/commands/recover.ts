import type { Command } from 'commander';
import { adviceAfterRecovery } from '../../advice/on-backups.ts';
import type { Candidate } from '../../api/candidates.ts';
import type { Found } from '../../api/recovered-folder.ts';
import type { Miss, RecoveredSecret, RecoveredVersion } from '../../api/recovered.ts';
import { unsealKeySource } from '../../api/unseal-keys.ts';
import { asFailure, Failure } from '../../base/failure.ts';
import type { HelpText } from '../../base/help.ts';
import { describeEarlierTarget } from '../../health/earlier-targets.ts';
import type { BackupStatus } from '../../health/history.ts';
import { doubtAboutSecret, flagsFor, type CommandFor } from '../../recovery/doubts.ts';
import { createOneTimeKey } from '../../recovery/envelope.ts';
import { apiPath, folderPath, namespaceIn, secretPath } from '../../recovery/kv-path.ts';
import { writeVersion } from '../../recovery/recover-secret.ts';
import { chooseVersion, describeSecret } from '../../recovery/versions.ts';
import { hiddenFolder } from '../../recovery/live/folder-access.ts';
import { liveLocation } from '../../recovery/live/mounts.ts';
import type { LiveServer } from '../../recovery/live/server.ts';
import {
  recoverFolder,
  requireFolderFlags,
  type FolderFlags,
  type FolderOutcome,
} from '../../recovery/recover-folder.ts';
import { readPermissions, type Permissions } from '../../recovery/live/permissions.ts';
import { execInSandboxPod } from '../jobs/exec-executor.ts';
import { copyOption, keyWith, type CopyFlag } from '../jobs/use-copy.ts';
import { failureFrom, type Progress } from '../jobs/wait-for-job.ts';
import { withLiveServer } from '../live/session.ts';
import { logAttention } from '../render/attention.ts';
import { findAppliedCluster } from '../state/find-cluster.ts';
import {
  asOfFlags,
  asOfOption,
  backupFlags,
  sandboxOption,
  unsealKeysOption,
  type AsOfFlag,
  type OpenFlags,
} from './flags.ts';
import { clusterArgument, newCommand, type Context } from './context.ts';
import { administratorLogin } from './recover-login.ts';
import { repeatCommand } from './repeat.ts';

/** The flags of `recover`. */
export interface RecoverOptions extends AsOfFlag, CopyFlag, FolderFlags, OpenFlags {
  readonly before?: string | undefined;
  readonly backup?: string | undefined;
}

/** The JSON output of `recover`. It has no values. */
export interface Recovered extends Omit<
  RecoveredSecret,
  | 'versions'
  | 'metadata'
  | 'mountId'
  | 'clusterId'
  | 'mountRequiresCas'
  | 'name'
  | 'isUndisputed'
  | 'isRestoredSearched'
> {
  readonly versions: readonly (Omit<RecoveredVersion, 'data'> & { readonly keys: readonly string[] })[];
  /** Whether a version was written to the running OpenBao or to a file. */
  readonly written: boolean;
}

/** The terminal that `recover` works with. */
export interface Terminal extends Progress {
  readonly process: Pick<NodeJS.Process, 'env' | 'stdin' | 'stderr'>;
}

/** The backups of a cluster. */
export interface BackupSource {
  /** Runs the executor and returns its report. */
  readonly runExecutor: (args: readonly [string, ...string[]]) => Promise<Readonly<Record<string, unknown>>>;
  /** While retention is held: name of the last backup that has the lost data. */
  readonly lastGood?: string | undefined;
  /** The user's command with a choice that ends a doubt. */
  readonly commandFor?: CommandFor;
  /** Called if the search ends without the secret. */
  readonly onMiss?: () => void;
  /** Called once a whole engine is back in the live server, with whether it had to be enabled. */
  readonly onEngineRecovered?: (isNew: boolean) => void;
}

const HELP: HelpText = {
  details:
    'Shows what the backup has, without values, and asks before it writes to the running OpenBao. Uses your own token: that of bao login, or BAO_TOKEN. Without one, it logs in as the administrator.',
  examples: [
    {
      comment: 'Recover a folder that was deleted',
      command: 'kubectl openbao recover secret/app/ --recursive',
    },
    {
      comment: 'Recover a secret as it was before it was overwritten',
      command: 'kubectl openbao recover secret/app/db --before 2026-12-18T09:30:00Z',
    },
  ],
};

/** `kubectl openbao recover`. The user's token goes to the live server only. */
export function recoverCommand({ connect, output, process, log, signal }: Context): Command {
  return newCommand('recover', 'recover a secret, a folder or a KV engine from a backup', HELP)
    .argument('<PATH>', 'path of the secret or folder, as for bao kv get')
    .addArgument(clusterArgument())
    .option('--recursive', 'recover every secret below PATH, and enable its engine if that is gone')
    .option('--overwrite', 'with --recursive: also write secrets that have changed since the backup')
    .option(
      '--before <time>',
      'use a backup from before a time, such as 2026-12-18T09:30:00Z; default: the latest that has PATH',
    )
    .option('--backup <ID>', 'ID or name of the backup to use')
    .addOption(asOfOption())
    .addOption(copyOption())
    .addOption(unsealKeysOption())
    .addOption(sandboxOption())
    .option('--secret-version <number>', 'version to recover, also from an older backup; default: the latest')
    .option('--file <path>', 'write its values to a new JSON file instead of OpenBao')
    .option('--yes', 'do not ask for confirmation')
    .option('--other-cluster', 'with --yes: overwrite secrets although the backup is of another cluster')
    .action(async (path: string, name: string | undefined, options: RecoverOptions, command: Command) => {
      requireFolderFlags(options);
      const unsealKeys = unsealKeySource(options.unsealKeysFile, process, { log, signal });
      const access = await connect('change');
      const cluster = await findAppliedCluster(access, name, { log, signal });
      const inCopy = (key: string | undefined) => key && keyWith(cluster, options, key);
      const repeatWith: CommandFor = ({ backup, version, path: other }) => {
        const operand = other?.slice(namespaceIn(process.env).length) ?? path;
        const changes = {
          backup,
          before: undefined,
          secretVersion: version?.toString() ?? options.secretVersion,
        };
        return repeatCommand(command, access, [operand, cluster.metadata.name], changes);
      };
      const commandFor = ({ key, id = key }: Candidate): string => repeatWith({ backup: id });
      const source: BackupSource = {
        runExecutor: (args) =>
          execInSandboxPod(access, cluster, args, {
            log,
            signal,
            copy: options.copy,
            sandbox: options.sandbox,
            unsealKeys,
            commandFor,
          }),
        commandFor: repeatWith,
        lastGood: inCopy(cluster.status?.backup?.retentionHeld?.lastGood),
        onMiss: () => notSearched(cluster.status?.backup?.earlierTargets).forEach((line) => log(line)),
        onEngineRecovered: (isNew) => logAttention(adviceAfterRecovery(cluster, isNew), access, log),
      };
      const findLogin = () => administratorLogin(access, cluster, { log, signal });
      const given = { ...options, backup: inCopy(options.backup), path };
      await withLiveServer(access, cluster, { env: process.env, log, signal, findLogin }, async (live) => {
        if (options.recursive !== true) {
          output(await recoverInto(live, source, given, { process, log, signal }));
          return;
        }
        const { report, failure } = await recoverFolderInto(live, source, given, { process, log, signal });
        output(report);
        if (failure !== undefined) throw failure;
      });
    });
}

/** Lets the executor search the backups, and decrypts its result. */
async function search(
  live: LiveServer,
  source: BackupSource,
  options: RecoverOptions & { readonly path: string },
): Promise<{ readonly path: string; readonly permissions: Permissions; readonly result: Found }> {
  const path = secretPath(live.namespace, options.path);
  const flags = [
    ...(options.recursive === true ? ['--recursive'] : []),
    ...searchFlags(options, source),
    ...(options.secretVersion === undefined ? [] : [`--secret-version=${options.secretVersion}`]),
    ...asOfFlags(options),
  ];
  const permissions = await readPermissions(live);
  const key = await createOneTimeKey();
  // Older executors refuse --envelope at once. They do not escape paths, so they could return another secret.
  const report = await source
    .runExecutor(['recover', `--for=${key.publicKey}`, '--envelope=jwe', ...flags, '--', path])
    .catch((error: unknown) => {
      if (asFailure(error).code === 'object-missing') source.onMiss?.();
      throw error;
    });
  const sent = await key.decrypt(report.envelope);
  const result = ('miss' in sent ? sent.withheld : undefined) ?? sent;
  if ('miss' in result) source.onMiss?.();
  return { path, permissions, result };
}

function notSearched(earlier: BackupStatus['earlierTargets'] = []): string[] {
  if (earlier.length === 0) return [];
  return [
    ...earlier.map((each) => `Not searched: ${describeEarlierTarget(each)}`),
    'For one in the present bucket, add --backup=NAME. For another bucket, see docs/back-up/backups.md#change-the-bucket.',
  ];
}

/**
 * Recovers a folder or a whole KV engine, as far as the token may.
 * @throws {Failure} only before anything is written
 */
export async function recoverFolderInto(
  live: LiveServer,
  source: BackupSource,
  options: RecoverOptions & { readonly path: string },
  terminal: Terminal,
): Promise<FolderOutcome> {
  const { path, permissions, result } = await search(live, source, { ...options, recursive: true });
  const searchIn = async (backup: string): Promise<Found> =>
    (await search(live, source, { ...options, recursive: true, backup, before: undefined })).result;
  if ('folder' in result) {
    const { commandFor = flagsFor } = source;
    const outcome = await recoverFolder(
      { live, permissions, searchIn, commandFor },
      result.folder,
      options,
      terminal,
    );
    const { engineAction } = outcome.report;
    if (outcome.failure === undefined && engineAction !== undefined && result.folder.name === '')
      source.onEngineRecovered?.(engineAction === 'enable');
    return outcome;
  }
  if (!('miss' in result))
    throw new Failure('internal', 'the backup executor sent a secret instead of a folder');
  const miss = await withLivePaths(live, result.miss);
  if (miss.listPath === undefined) throw await failureFor(miss, path, permissions);
  throw (await permissions.allow('list', miss.listPath))
    ? failureFrom(miss.failure)
    : hiddenFolder(`${path}/`);
}

/**
 * Recovers one secret. Nothing of the backup is shown until the live server confirms that the token may read it.
 * @throws {Failure} `server-forbidden` if it may not, whether or not the backup has the secret; `object-missing` for a doubt about the value
 */
export async function recoverInto(
  live: LiveServer,
  source: BackupSource,
  options: RecoverOptions & { readonly path: string },
  terminal: Terminal,
): Promise<Recovered> {
  const { path, permissions, result } = await search(live, source, options);
  if ('folder' in result)
    throw new Failure('internal', 'the backup executor sent a folder instead of a secret');
  if ('miss' in result) throw await failureFor(await withLivePaths(live, result.miss), path, permissions);
  const { secret } = result;
  await permissions.requireRead(apiPath(await liveLocation(live, secret), 'data'), path);
  terminal.log(`\n${describeSecret(secret)}`);
  const version = chooseVersion(secret, options.secretVersion);
  const doubt = doubtAboutSecret(secret, options, source.commandFor ?? flagsFor);
  if (doubt !== undefined) throw doubt;
  const written = await writeVersion({ live, permissions }, secret, version, { ...options, ...terminal });
  const { namespace, mount, engine, backup, made, damaged, moved, rolledBackTo, destroyedVersion } = secret;
  const versions = secret.versions.map(({ data, ...one }) => ({ ...one, keys: Object.keys(data) }));
  return {
    path,
    namespace,
    mount,
    engine,
    backup,
    made,
    damaged,
    moved,
    rolledBackTo,
    destroyedVersion,
    unreadableVersions: secret.unreadableVersions,
    lostIn: secret.lostIn,
    passedOver: secret.passedOver,
    created: secret.created,
    earlier: secret.earlier,
    versions,
    written,
  };
}

function searchFlags(options: RecoverOptions, { lastGood }: BackupSource): string[] {
  const flags = backupFlags(options);
  return flags.length === 0 && lastGood !== undefined ? [`--fallback=${lastGood}`] : flags;
}

/** A miss with the API paths that the live server has for it. */
async function withLivePaths(live: LiveServer, miss: Miss): Promise<Miss> {
  if (miss.location === undefined) return miss;
  const location = await liveLocation(live, miss.location);
  const listPath = miss.listPath && folderPath(location);
  return { ...miss, readPath: apiPath(location, 'data'), listPath };
}

/** The failure for a miss, with only the details that the token may see. */
async function failureFor(
  { failure, readPath, listPath }: Miss,
  path: string,
  permissions: Permissions,
): Promise<Failure> {
  if (listPath !== undefined && (await permissions.allow('list', listPath))) return failureFrom(failure);
  if (readPath !== undefined) await permissions.requireRead(readPath, path);
  if (listPath === undefined) return failureFrom(failure);
  return new Failure('config', `${path}: is not a secret in the backups that were searched`, {
    hint: 'Give the full path of one secret, or add --recursive for a folder.',
  });
}

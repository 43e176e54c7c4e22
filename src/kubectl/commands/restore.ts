import type { Command } from 'commander';
import { action, commandOf } from '../../advice/actions.ts';
import type { ChoiceView } from '../../api/candidates.ts';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { OpenBaoRestore, RestoreChoice } from '../../api/restore.ts';
import { unsealKeySource } from '../../api/unseal-keys.ts';
import { isShortId } from '../../archive/short-id.ts';
import { asFailure, Failure } from '../../base/failure.ts';
import type { HelpText } from '../../base/help.ts';
import type { Stored } from '../../kube/object.ts';
import { OpenBaoRestores } from '../../model/restores.ts';
import { type PartialFlags, selectsPart } from '../../recovery/common/partial-flags.ts';
import { type Access } from '../connection/access.ts';
import { keyHandOver } from '../jobs/hand-over-keys.ts';
import { copyOption } from '../jobs/use-copy.ts';
import { describeLoginProofs } from '../render/both-logins.ts';
import { type SelectionFlags } from '../state/choose-backup.ts';
import { findRepeated, orderedRestores } from '../state/earlier-restores.ts';
import { findAppliedCluster, listClusters } from '../state/find-cluster.ts';
import { listIfAllowed } from '../state/if-allowed.ts';
import { requireSameOperator } from '../state/operator.ts';
import { clusterArgument, type Context, newCommand } from './context.ts';
import { addWaitOption, asOfOption } from './flags.ts';
import { repeatCommand } from './repeat.ts';
import { requireAllGiven } from './restore-needs.ts';
import { orderRestore, type RestoreSite } from './restore-order.ts';
import {
  addPartialOptions,
  orderPartialRestore,
  type PartialRestoreFlags,
  partialSpecOf,
  withTypedKeys,
} from './restore-partial.ts';
import { untilRestored } from './restore-wait.ts';

const HELP: HelpText = {
  details:
    'Shows what will be replaced and asks first. Then it creates an OpenBaoRestore.\n' +
    'While that has not ended, the same command joins it.\n' +
    'A single argument that is the name of a cluster is CLUSTER, not BACKUP.',
  examples: [
    {
      comment: 'Restore the last backup before an accident',
      command: 'kubectl openbao restore --before 2026-12-18T09:30:00Z --wait',
    },
    {
      comment: 'Restore a backup by its ID from list',
      command: 'kubectl openbao restore kqzmtbxw --wait',
    },
    {
      comment: 'Bring back lost engines, logins and policies, and keep later writes',
      command: 'kubectl openbao restore kqzmtbxw --only-missing --wait',
    },
    {
      comment: 'Restore the cluster bao, waiting at most half an hour',
      command: 'kubectl openbao restore bao --backup kqzmtbxw --wait=30m',
    },
  ],
};

/** `kubectl openbao restore`. */
export function restoreCommand(context: Context): Command {
  const { connect, log, signal } = context;
  return addWaitOption(
    addPartialOptions(newCommand('restore', 'restore a backup: all data, or only what was lost', HELP)),
    'wait until the cluster serves the data of the backup',
  )
    .argument('[BACKUP]', 'ID or name of the backup; default: latest')
    .addArgument(clusterArgument())
    .option('--backup <ID>', 'ID or name of the backup, in place of BACKUP')
    .option('--before <time>', 'use the latest backup before a time, such as 2026-12-18T09:30:00Z')
    .addOption(asOfOption())
    .option('--token-secret <name>', 'Secret with an OpenBao token that may restore; needed for external servers')
    .option('--force', 'for external servers: restore a backup with other unseal keys, or of another seal or version')
    .addOption(copyOption())
    .option('--yes', 'do not ask for confirmation')
    .action(async (_first: unknown, _second: unknown, flags: PartialRestoreFlags, command: Command) => {
      const unsealKeys = unsealKeySource(flags.unsealKeysFile, context.process, context);
      const access = await connect('change');
      const clusters = (await listClusters(access, access.namespace)).map(({ metadata }) => metadata.name);
      const { name, ...named } = readOperands(command.args, flags, clusters, access);
      const options = { ...flags, ...named };
      const cluster = await findAppliedCluster(access, name, { log, signal });
      requireSameOperator(cluster);
      const view = viewOf(command, access, cluster.metadata.name, options);
      const restores = await listIfAllowed(access, OpenBaoRestores, []);
      const selected = partialSpecOf(options, context.process.env);
      const partial = selected && withTypedKeys(selected, cluster, options, context.process);
      requireAllGiven(access, cluster, { ...options, partial });
      const repeated = findRepeated(orderedRestores(cluster, restores), { ...options, partial }, new Date());
      if (repeated !== undefined)
        log(`OpenBaoRestore ${repeated.metadata.name} is this restore, and has not ended. No second one is started.`);
      const handOver = partial?.typedUnsealKeys ? keyHandOver(access, unsealKeys) : undefined;
      const found = { access, cluster, restores, view, handOver };
      const ordered =
        repeated ??
        (await (partial
          ? orderPartialRestore(context, found, options, partial)
          : orderRestore(context, found, options)));
      if (ordered !== undefined) await reportRestore(context, found, ordered, options);
    });
}

/** Waits for a restore if the flags ask for that, and says what is left to do. */
async function reportRestore(
  { output, log, signal }: Context,
  { access, cluster, view, handOver }: RestoreSite,
  ordered: Stored<OpenBaoRestore>,
  flags: PartialRestoreFlags,
): Promise<void> {
  // Its Job gets the keys from this command.
  const isWaiting = flags.wait === true || handOver !== undefined;
  const adviseDeletion = (): void => {
    for (const line of describeSpentSecrets(cluster, { ...flags, wait: isWaiting }, access.typed)) log(line);
  };
  const restore = isWaiting
    ? await untilRestored(access, ordered, { ...flags, log, signal, view, handOver }).catch((error: unknown) => {
        // After any other error, the restore may still need its Secrets.
        if (['restore-refused', 'restore-unsettled'].includes(asFailure(error).code)) adviseDeletion();
        throw error;
      })
    : ordered;
  if (isWaiting && ordered.spec?.partial === undefined) log(`\n${describeLoginProofs(cluster, access.typed)}`);
  adviseDeletion();
  output({ restore: restore.metadata.name, ...restore.status });
}

/** The advice to delete the Secrets that the flags name, except those that the cluster uses too. */
function describeSpentSecrets(
  { spec }: Pick<OpenBaoCluster, 'spec'>,
  { tokenSecret, unsealKeysSecret, wait }: PartialRestoreFlags,
  typed: readonly string[],
): string[] {
  // Many fields refer to Secrets, so any mention of the name counts.
  const isSpent = (name: string): boolean => !JSON.stringify(spec ?? {}).includes(JSON.stringify(name));
  const names = [...new Set([tokenSecret, unsealKeysSecret])].filter((name) => name !== undefined).filter(isSpent);
  if (names.length === 0) return [];
  const when = wait === true ? 'Unless you restore again' : 'Once the restore has ended';
  const commands = names.map((name) => `  ${commandOf(action('deleteSecret', { name }), typed)}`);
  return [`\n${when}, delete what you have stored for it:`, ...commands];
}

/**
 * How `restore` shows its candidates. Each gets the user's own command, with that backup in place of whatever selected
 * one.
 */
function viewOf(command: Command, access: Access, cluster: string, flags: SelectionFlags & PartialFlags): ChoiceView {
  const { copy, asOf } = flags;
  return {
    isPartial: selectsPart(flags),
    now: new Date(),
    commandFor: ({ key, id = key, copy: store = copy }: NonNullable<RestoreChoice['candidates']>[number]) =>
      repeatCommand('restoreCandidate', command, access, {
        operands: [cluster],
        changes: { backup: id, before: undefined, copy: store },
      }),
    listCommand: commandOf(action('listBackups', { cluster, copy, asOf }), access.typed),
  };
}

/**
 * Distinguishes BACKUP from CLUSTER. An ID and `latest` are valid names too, so a single argument is the backup only if
 * no cluster has that name.
 * @param clusters the names of those in the namespace
 * @returns the cluster's name and the backup, each undefined for the default
 * @throws {Failure} `config` with the command to type, if the arguments could mean something else
 */
export function readOperands(
  [first, second]: readonly string[],
  { backup }: SelectionFlags,
  clusters: readonly string[],
  access: Pick<Access, 'typed'>,
): { readonly name: string | undefined; readonly backup: string | undefined } {
  const isCluster = (word: string): boolean => clusters.includes(word) || !looksLikeBackup(word);
  if (first === undefined || (second === undefined && (backup !== undefined || isCluster(first))))
    return { name: first, backup };
  requireOnlyBackup(first, backup);
  if (second === undefined || !isCluster(first)) return { name: second, backup: unlessLatest(first) };
  const [name, other] = clusters.includes(first) ? [first, second] : [second, first];
  const restore = action('restore', { cluster: name, backup: unlessLatest(other) });
  throw new Failure(
    'config',
    `nothing was restored, because ${first} may not be a backup, and BACKUP comes before CLUSTER`,
    {
      hint: `For the cluster ${name}, run this with your other flags: ${commandOf(restore, access.typed)}`,
    },
  );
}

/** The backup's name, or undefined for `latest`, which is the default, with all of its checks. */
function unlessLatest(backup: string): string | undefined {
  return backup === 'latest' ? undefined : backup;
}

const LOCAL_PATH = /^\.{0,2}\//;

/**
 * Whether an operand looks like a backup. A path counts, so that its refusal is about files. `obc/bao` does not: it is
 * a mistyped cluster.
 */
function looksLikeBackup(word: string): boolean {
  return word === 'latest' || isShortId(word) || word.endsWith('.snap') || LOCAL_PATH.test(word);
}

function requireOnlyBackup(argument: string, flag: string | undefined): void {
  if (flag !== undefined)
    throw new Failure('config', '--backup: the backup is also given as an argument', {
      hint: 'Remove one of them.',
    });
  if (!LOCAL_PATH.test(argument)) return;
  throw new Failure('config', `${argument}: the plugin restores from the bucket, not from a file`, {
    hint: 'Upload the snapshot to the bucket of the cluster, and give its name there with --backup.',
  });
}

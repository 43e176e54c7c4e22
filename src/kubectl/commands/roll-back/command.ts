import { type Command, Option } from 'commander';
import { commandForUser } from '../../../advice/actions.ts';
import { wayBackTo } from '../../../advice/on-upgrades.ts';
import type { OpenBaoCluster } from '../../../api/cluster/resource.ts';
import { LIVE } from '../../../api/preview.ts';
import { nameOf } from '../../../archive/backup-names.ts';
import { Failure } from '../../../base/failure.ts';
import type { HelpText } from '../../../base/help.ts';
import { itemList } from '../../../base/layout.ts';
import { confirm } from '../../../base/prompt.ts';
import { joinWords, type Words, words } from '../../../base/words.ts';
import type { Stored } from '../../../kube/object.ts';
import { unreadableResult } from '../../jobs/exec-executor.ts';
import { resolveBackupName } from '../../jobs/list.ts';
import { warnIfInterrupted } from '../../jobs/wait-for-job.ts';
import { findAppliedCluster } from '../../state/find-cluster.ts';
import { backUpNow } from '../backup.ts';
import { clusterCommand, type Context } from '../context.ts';
import { proveWayBack, refusedVersion, requireRollBackPossible, type RollBackWaivers } from './checks.ts';
import { recreateCluster, untilRolledBack } from './recreate.ts';

const HELP: HelpText = {
  details:
    'Set spec.version back first. The command asks, verifies the backup of that version, and backs up the upgraded ' +
    'data. Then it creates the cluster again from that backup, with the same name, address and CA.',
  examples: [{ comment: 'Go back to the version in the spec of bao', command: 'kubectl openbao roll-back bao' }],
};

interface RollBackFlags extends RollBackWaivers {
  readonly backup?: string;
  readonly yes?: boolean;
}

/** The JSON output of `roll-back`. */
interface RolledBack {
  readonly cluster: string;
  readonly version: string;
  /** Name of the backup that the cluster has started with. */
  readonly restored: string;
  /** Name of the last backup of the upgraded data. */
  readonly upgraded: string | undefined;
  /** The PersistentVolumes with the upgraded data. */
  readonly keptDisks: readonly string[];
}

/** `kubectl openbao roll-back`. */
export function rollBackCommand(context: Context): Command {
  const deleteDisks = new Option('--delete-disks', 'leave the upgraded disks to their reclaim policy');
  return clusterCommand('roll-back', 'go back to the version before an upgrade', HELP)
    .option('--backup <name>', 'ID or name of the backup; default: the newest of that version')
    .option('--skip-backup', 'for a cluster that is down: do not back up the upgraded data')
    .addOption(deleteDisks.conflicts('skipBackup'))
    .option('--yes', 'do not ask for confirmation')
    .action(async (name: string | undefined, flags: RollBackFlags) => {
      const result = await rollBack(context, name, flags);
      context.output(result, () => describeResult(result));
    });
}

async function rollBack(
  { connect, process, log, signal }: Context,
  given: string | undefined,
  flags: RollBackFlags,
): Promise<RolledBack> {
  const progress = { log, signal };
  const access = await connect('change');
  const cluster = await findAppliedCluster(access, given, progress);
  const { name } = cluster.metadata;
  const version = refusedVersion(cluster);
  await requireRollBackPossible(access, cluster, flags, signal);
  const key = await resolveBackupName(
    access,
    cluster,
    { keyOrId: flags.backup ?? newestOf(cluster, version) },
    progress,
  );
  const plan = describePlan({ name, version, key }, flags);
  const question = {
    prompt: `${plan}\nType the name of the cluster to go on`,
    expected: name,
    otherwise: 'nothing was changed',
  };
  if (flags.yes === true) log(plan);
  else await confirm(question, process, signal);

  await proveWayBack(access, cluster, { key, version }, progress);
  // Retention could delete the backup to go back to, and afterwards that of the upgraded data.
  const backUp = async (of: Stored<OpenBaoCluster>): Promise<string> =>
    (await backUpNow(access, of, { ...progress, wait: true, deletesNothing: true })).key ?? unreadableResult();
  const upgraded = flags.skipBackup === true ? cluster.status?.backup?.lastSuccess?.key : await backUp(cluster);
  signal.throwIfAborted();
  log(`replacing ${name}. If this command is cut off, apply your manifest with spec.initFrom.source.key: ${key}`);
  const recreation = { client: access.client, cluster, key, keepsDisks: flags.deleteDisks !== true };
  const keptDisks = await recreateCluster(recreation);
  const what = 'the cluster is still starting. Back up once it is ready';
  await backUp(await warnIfInterrupted(progress, what, (waiting) => untilRolledBack(recreation, waiting)));
  return { cluster: name, version, restored: key, upgraded: upgraded === key ? undefined : upgraded, keptDisks };
}

function newestOf({ metadata, status = {} }: Stored<OpenBaoCluster>, version: string): string {
  const key = wayBackTo(version, status)?.key;
  if (key !== undefined) return key;
  throw new Failure('config', `--backup is missing, and the status knows no backup of ${version}`, {
    hint: words`Name one from before the upgrade: ${commandForUser('listBackups', { cluster: metadata.name })}`,
  });
}

function describePlan(
  { name, version, key }: Readonly<Record<'name' | 'version' | 'key', string>>,
  { skipBackup, deleteDisks }: RollBackWaivers,
): string {
  const items = [
    `It gets the data of ${key}, and loses all later writes. Tokens and passwords that were revoked since work again.`,
    skipBackup === true ? 'The upgraded data is NOT backed up first.' : 'The upgraded data is backed up first.',
    deleteDisks === true
      ? 'Its disks are NOT kept, so writes after that backup are lost.'
      : 'Its disks are kept. Only they have the writes after the last backup.',
    'It is down until the backup is restored. Its name, address and CA stay.',
    'The OpenBaoCluster is deleted and created again, with initFrom: {}. Suspend any sync from Git first.',
  ];
  return itemList(`${name} goes back to OpenBao ${version}:`, items, 0).join('\n');
}

function describeResult({ cluster, version, restored, upgraded, keptDisks }: RolledBack): Words {
  const later = (backup: string): Words[] => [
    `The backup ${backup} has later writes, and stays until you delete it. To see them, and how each comes back:`,
    words`  ${commandForUser('compare', { cluster, backups: [backup, LIVE] })}`,
  ];
  const lines = [
    `${cluster} runs OpenBao ${version} with the data of ${nameOf(restored)}, and has made a backup.`,
    ...(upgraded === undefined ? [] : later(nameOf(upgraded))),
    ...(keptDisks.length === 0 ? [] : [`The upgraded disks stay until you delete them: ${keptDisks.join(', ')}`]),
  ];
  return joinWords(lines, '\n');
}

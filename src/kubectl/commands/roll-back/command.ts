import { type Command, Option } from 'commander';
import { commandForUser } from '../../../advice/actions.ts';
import { describeOffer, wordOffer } from '../../../advice/advice.ts';
import { offerWayBack, wayBackTo } from '../../../advice/on-upgrades.ts';
import type { OpenBaoCluster } from '../../../api/cluster/resource.ts';
import { LIVE } from '../../../api/preview.ts';
import { nameOf } from '../../../archive/backup-names.ts';
import { asFailure, Failure } from '../../../base/failure.ts';
import type { HelpText } from '../../../base/help.ts';
import { itemList } from '../../../base/layout.ts';
import { confirm } from '../../../base/prompt.ts';
import { forReader, joinWords, sentences, warning, type Words, words } from '../../../base/words.ts';
import type { Stored } from '../../../kube/object.ts';
import type { Access } from '../../connection/access.ts';
import { unreadableResult } from '../../jobs/exec-executor.ts';
import { resolveBackupName } from '../../jobs/list.ts';
import type { CommandProgress } from '../../jobs/wait-for-job.ts';
import { findAppliedCluster, findCluster, listClusters, severalClusters } from '../../state/find-cluster.ts';
import { requireSameOperator } from '../../state/operator.ts';
import { backUpNow } from '../backup.ts';
import { clusterCommand, type Context } from '../context.ts';
import { beginRollBack, isUntouched, type RollBackOrder } from './begin.ts';
import { proveWayBack, refusedVersion, requireRollBackPossible, type RollBackWaivers } from './checks.ts';
import { requireNewVolumes } from './new-volumes.ts';
import { deleteRecord, howToFinish, listRollBacks, type RecordedRollBack } from './record.ts';
import { recreateCluster } from './recreate.ts';
import { untilRolledBack } from './start.ts';

const HELP: HelpText = {
  details:
    'Set spec.version back first. The command asks, verifies the backup of that version, and backs up the upgraded ' +
    'data. Then it creates the cluster again from that backup, with the same name, address and CA. ' +
    'If it is cut off, the same command finishes it.',
  examples: [{ comment: 'Go back to the version in the spec of bao', command: 'kubectl openbao roll-back bao' }],
};

interface RollBackFlags extends RollBackWaivers {
  readonly backup?: string | undefined;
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

async function rollBack(context: Context, given: string | undefined, flags: RollBackFlags): Promise<RolledBack> {
  const { connect, log, signal } = context;
  const access = await connect('change');
  const { name, cluster, earlier } = await findSubject(access, given);
  if (earlier !== undefined && isToBeFinished(earlier, cluster))
    return finish(access, await resume(context, earlier, flags), context);
  const applied = await findAppliedCluster(access, name, { log, signal });
  requireSameOperator(applied);
  const backup = flags.backup ?? (earlier?.successor === undefined ? earlier?.key : undefined);
  const order = await prepare(context, access, applied, { ...flags, backup });
  signal.throwIfAborted();
  log(`replacing ${name}. If this command is cut off, run it again`);
  return finish(access, await beginRollBack(access, { ...order, earlier }, signal), context);
}

/** The cluster that a user means, and its record. One that a roll-back has deleted counts too. */
async function findSubject(
  access: Access,
  given: string | undefined,
): Promise<{ name: string; cluster: Stored<OpenBaoCluster> | undefined; earlier: RecordedRollBack | undefined }> {
  const records = await listRollBacks(access.client, access.namespace);
  const clusters = await listClusters(access, access.namespace);
  const names = [...new Set([...clusters.map(({ metadata }) => metadata.name), ...records.map(({ ref }) => ref.name)])];
  if (given === undefined && names.length > 1) throw severalClusters(access.namespace, names);
  const name = given ?? names[0] ?? (await findCluster(access, given)).metadata.name;
  const cluster = clusters.find(({ metadata }) => metadata.name === name);
  return { name, cluster, earlier: records.find(({ ref }) => ref.name === name) };
}

/**
 * Whether a recorded roll-back goes on. One that has deleted nothing starts over, since the cluster has served
 * meanwhile. One whose cluster was upgraded again is history.
 */
function isToBeFinished(rollBack: RecordedRollBack, cluster: Stored<OpenBaoCluster> | undefined): boolean {
  if (rollBack.successor === undefined) return !isUntouched(cluster, rollBack);
  return (
    cluster?.metadata.uid === rollBack.successor && (cluster.status?.version ?? rollBack.version) === rollBack.version
  );
}

/** Checks, asks, and backs up the upgraded data. */
async function prepare(
  context: Context,
  access: Access,
  cluster: Stored<OpenBaoCluster>,
  flags: RollBackFlags,
): Promise<RollBackOrder> {
  const { log, signal } = context;
  const progress = { log, signal };
  const { name } = cluster.metadata;
  const version = refusedVersion(cluster);
  await requireRollBackPossible(access, cluster, flags, signal);
  const unseen = await requireNewVolumes(access.client, cluster);
  if (unseen !== undefined) log(warning(`you may not list ${unseen}, so check yourself that new volumes can be had.`));
  const keyOrId = flags.backup ?? newestOf(cluster, version, flags);
  const key = await resolveBackupName(access, cluster, { keyOrId }, progress);
  await askToGoOn(context, name, describePlan({ name, version, key }, flags), flags);
  await proveWayBack(access, cluster, { key, version }, progress);
  const last =
    flags.skipBackup === true ? cluster.status?.backup?.lastSuccess?.key : await backUp(access, cluster, progress);
  return { cluster, version, key, upgraded: last === key ? undefined : last, keepsDisks: flags.deleteDisks !== true };
}

/** Asks again before the claims are deleted: somebody else may have begun the roll-back. */
async function resume(context: Context, rollBack: RecordedRollBack, flags: RollBackFlags): Promise<RecordedRollBack> {
  const { ref, version, key, successor } = rollBack;
  if (flags.backup !== undefined && flags.backup !== key && flags.backup !== nameOf(key)) {
    throw new Failure('config', `--backup: the roll-back of ${ref.name} has begun with ${key}`, {
      hint: howToFinish(rollBack),
    });
  }
  if (successor !== undefined) return rollBack;
  const keepsDisks = rollBack.keepsDisks && flags.deleteDisks !== true;
  const plan =
    `The roll-back of ${ref.name} to OpenBao ${version} was cut off. It continues with the data of ${key}. ` +
    `The upgraded disks are ${keepsDisks ? 'kept' : 'NOT kept'}.`;
  await askToGoOn(context, ref.name, plan, flags);
  return { ...rollBack, keepsDisks };
}

async function askToGoOn(
  { process, log, signal }: Context,
  name: string,
  plan: string,
  { yes }: RollBackFlags,
): Promise<void> {
  const prompt = `${plan}\nType the name of the cluster to go on`;
  if (yes === true) log(plan);
  else await confirm({ prompt, expected: name, otherwise: 'nothing was changed' }, process, signal);
}

/** Creates the cluster again, waits for its data, and backs it up. */
async function finish(access: Access, begun: RecordedRollBack, { log, signal }: CommandProgress): Promise<RolledBack> {
  const progress = { log, signal };
  try {
    const rollBack = begun.successor === undefined ? await recreateCluster(access, begun, signal) : begun;
    await backUp(access, await untilRolledBack(access, rollBack, progress), progress);
    await deleteRecord(access, rollBack);
  } catch (error) {
    const failure = asFailure(error);
    throw failure.with({ hint: sentences(failure.hintWords, howToFinish(begun)) });
  }
  const { ref, version, key, upgraded, keepsDisks, claims } = begun;
  const keptDisks = keepsDisks ? claims.flatMap(({ volume }) => volume ?? []) : [];
  return { cluster: ref.name, version, restored: key, upgraded, keptDisks };
}

/** Retention could delete the backup to go back to, and afterwards that of the upgraded data. */
async function backUp(access: Access, cluster: Stored<OpenBaoCluster>, progress: CommandProgress): Promise<string> {
  return (
    (await backUpNow(access, cluster, { ...progress, wait: true, deletesNothing: true })).key ?? unreadableResult()
  );
}

function newestOf({ metadata, status = {} }: Stored<OpenBaoCluster>, version: string, flags: RollBackFlags): string {
  const wayBack = wayBackTo(version, status);
  if (wayBack?.doubt !== undefined) {
    const offer = offerWayBack(metadata.name, wayBack, flags.skipBackup === true);
    throw new Failure('config', `--backup is missing, and the newest backup of ${version} may not have the live data`, {
      hint: forReader(({ flagsFor }) => String(describeOffer(wordOffer(offer, flagsFor?.('kubectl') ?? [])))),
    });
  }
  if (wayBack !== undefined) return wayBack.key;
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
    'The OpenBaoCluster is deleted, and created again as it is.',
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

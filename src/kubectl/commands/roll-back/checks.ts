/** All that has to hold before a cluster is rolled back. Nothing here changes the cluster. */
import { commandForUser } from '../../../advice/actions.ts';
import { conditionOf } from '../../../advice/subject.ts';
import { DEVICE_SEAL } from '../../../api/cluster/rehearsal.ts';
import type { OpenBaoCluster } from '../../../api/cluster/resource.ts';
import { programName } from '../../../api/product.ts';
import type { ReportedResult } from '../../../api/report.ts';
import { differ } from '../../../archive/fit.ts';
import { Failure } from '../../../base/failure.ts';
import { isOlder } from '../../../base/version.ts';
import { words } from '../../../base/words.ts';
import { ConfigMap, type CronJob, PersistentVolume, PersistentVolumeClaim, Service } from '../../../kube/kinds.ts';
import type { Kind, KubeObject, Stored } from '../../../kube/object.ts';
import type { Verb } from '../../../kube/request.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { clusterNameIn, hasEnded, OpenBaoRestores } from '../../../model/restores.ts';
import { shownSpecOf, shownVersionOf } from '../../../model/shown-spec.ts';
import type { Access } from '../../connection/access.ts';
import { adHocJob, stampOf } from '../../jobs/ad-hoc-job.ts';
import { runForReport } from '../../jobs/check.ts';
import { unreadableResult } from '../../jobs/exec-executor.ts';
import { withCopy } from '../../jobs/use-copy.ts';
import { type CommandProgress, jobFailure } from '../../jobs/wait-for-job.ts';
import { findBackupCronJob, findRehearsalCronJob } from '../../state/cron-jobs.ts';

type Cluster = Stored<OpenBaoCluster>;

/** The flags that give up one of the two copies of the upgraded data. */
export interface RollBackWaivers {
  readonly skipBackup?: boolean;
  readonly deleteDisks?: boolean;
}

/**
 * The version to go back to.
 * @throws {Failure} `config` unless the operator refuses the version of the present spec
 */
export function refusedVersion(cluster: Cluster): string {
  const { name, generation } = cluster.metadata;
  const spec = shownSpecOf(cluster);
  const refusal = conditionOf({ cluster }, 'Upgraded', 'False');
  const wanted = shownVersionOf(spec);
  if (refusal?.reason === 'Downgrade' && refusal.observedGeneration === generation && !spec.paused && wanted)
    return wanted;
  throw new Failure('config', `the operator has not refused the version of ${name}, so there is nothing to roll back`, {
    hint:
      `It runs ${cluster.status?.version ?? 'no version yet'}. If you have rolled back to that, it is done. ` +
      'Otherwise set spec.version back in the manifest, and apply that. The operator must run, without spec.paused.',
  });
}

/** @throws {Failure} `config` if the roll-back could not be finished */
export async function requireRollBackPossible(
  access: Access,
  cluster: Cluster,
  { skipBackup, deleteDisks }: RollBackWaivers,
  signal: AbortSignal,
): Promise<void> {
  const { name, namespace } = cluster.metadata;
  if (skipBackup !== true && cluster.status?.leader === undefined) {
    throw new Failure('config', `${name} has no leader that serves, so the upgraded data cannot be backed up`, {
      hint: 'Add --skip-backup. Only the disks, which are kept, then have the writes since the last backup.',
    });
  }
  const restores = await access.client.list(OpenBaoRestores, { namespace }, signal);
  const running = restores.find((restore) => clusterNameIn(restore) === name && !hasEnded(restore));
  if (running !== undefined)
    throw new Failure('config', `the OpenBaoRestore ${running.metadata.name} has not ended`, { hint: 'Wait for it.' });
  const requireRight = async (verb: Verb, kind: Kind<KubeObject>, otherwise = ''): Promise<void> => {
    if (await access.client.isAllowed(verb, [kind], namespace, signal)) return;
    throw new Failure('config', `you may not ${verb} ${kind.plural}`, { hint: `Ask for that permission.${otherwise}` });
  };
  for (const verb of ['patch', 'delete', 'create'] as const) await requireRight(verb, OpenBaoClusters);
  for (const verb of ['list', 'create', 'patch', 'delete'] as const) await requireRight(verb, ConfigMap);
  await requireRight('patch', Service);
  await requireRight('delete', PersistentVolumeClaim);
  if (deleteDisks !== true) await requireRight('patch', PersistentVolume, ' Or give up the disks with --delete-disks.');
}

const DEADLINE_SECONDS = 3_600;

/**
 * Verifies the backup, and opens it with the seal of the cluster.
 * @throws {Failure} that of the executor; `config` if it is of other data, or of a later version
 */
export async function proveWayBack(
  access: Access,
  cluster: Cluster,
  { key, version }: Readonly<Record<'key' | 'version', string>>,
  progress: CommandProgress,
): Promise<void> {
  const { name } = cluster.metadata;
  const run = async (cronJob: Stored<CronJob>, command: string): Promise<ReportedResult> => {
    const args = [command, '--output=json', '--', key];
    const job = adHocJob(cronJob, `${name}-verify-${stampOf(new Date())}`, DEADLINE_SECONDS, { args });
    const outcome = await runForReport(access, withCopy(job, cluster, {}), progress);
    const failure = jobFailure(outcome);
    if (failure !== undefined) throw failure;
    return outcome.report ?? {};
  };
  const { verified = unreadableResult() } = await run(await findBackupCronJob(access, cluster), 'verify');
  const { product, openbaoVersion: made, clusterId } = verified;
  const hint = words`Name a backup from before the upgrade: ${commandForUser('listBackups', { cluster: name })}`;
  if (differ(clusterId, cluster.status?.clusterId))
    throw new Failure('config', `--backup: ${key} has the data of another cluster`, { hint });
  if (product === 'vault' || made === undefined || isOlder(version, made)) {
    const maker = programName(product, made ?? 'of an unknown version');
    throw new Failure('config', `--backup: ${key} was made by ${maker}, which ${version} may not read`, { hint });
  }
  // This command decrypts only the beginning of a backup.
  if (shownSpecOf(cluster).unseal.type !== DEVICE_SEAL)
    await run(await findRehearsalCronJob(access, cluster), 'read-audit-devices');
}

import { unlistedExit } from '../../src/base/testing/exit-codes.ts';
import { contentOf } from '../machine/files.ts';
import type { Choice } from '../model/probes.ts';
import type { Scene } from '../model/scene.ts';
import { KubernetesSite } from '../world/kubernetes-site.ts';
import type { Run } from '../world/observations.ts';
import { listsAll, MONITORING } from '../world/site.ts';
import type { Checker, Violated } from './checker.ts';

const HEALTH_METRIC = /^openbao_cluster_condition\{(?=.*"BackupHealthy").*status="(\w+)".*\} 1$/m;

/** All programs give the same verdict: on which backup is the latest, and on whether backups are healthy. */
export const sameVerdict: Checker = {
  name: 'same-verdict',
  start(scene, violated) {
    const { site, ask } = scene;
    let hasChanged = false;
    let lastRun: Run | undefined;
    return {
      observe(observation) {
        hasChanged ||= observation.type === 'object' || observation.type === 'restore';
        const run = observation.type === 'run' ? observation.run : undefined;
        if (run !== undefined) compareExitCode(run, violated);
        // The Jobs of the CronJob have no further argument.
        if (run?.program === 'executor' && run.args[0] === 'backup') lastRun = run.args.length === 1 ? run : undefined;
      },
      async afterStep() {
        if (site instanceof KubernetesSite && lastRun !== undefined && isOfPresentCluster(site, lastRun))
          compareHealth(site, lastRun, violated);
        lastRun = undefined;
        if (!hasChanged || !isComparable(scene)) return;
        hasChanged = false;
        if (!(site instanceof KubernetesSite))
          await compareChoices(scene, 'restore', await ask.restoredByExecutor(), violated);
        else if ((await ask.status())?.state === 'healthy')
          await compareChoices(scene, 'plugin', await ask.restoredByPlugin(), violated);
      },
    };
  },
};

function compareExitCode({ program, args, exitCode, report }: Run, violated: Violated): void {
  if (program === 'operator') return;
  const [command = ''] = args;
  const unlisted = unlistedExit(program === 'plugin' ? 'kubectl openbao' : 'backup-executor', args, exitCode);
  if (unlisted !== undefined) violated('unlisted-exit-code', unlisted);
  if (exitCode === 0 && report?.failure !== undefined)
    violated('exit-code', `${command} reports ${report.failure.code}, but exits with 0`);
}

/**
 * Whether the programs have to agree now. Two programs may rightly differ while the store is broken, or while the
 * status is behind what others have done to it.
 */
function isComparable({ site, model }: Scene): boolean {
  const isCurrent = !(site instanceof KubernetesSite) || site.hasListedSince(model.changedOutsideAt);
  return isCurrent && listsAll(site.bucket) && model.damaged.size === 0;
}

async function compareChoices({ ask }: Scene, who: string, other: Choice, violated: Violated): Promise<void> {
  if (other.key === undefined) return;
  const verified = await ask.verified();
  const takes = `${who} takes ${other.key}`;
  if (verified.key === undefined) violated(`${who}-takes-refused`, `${takes}, but verify latest refuses`);
  else if (verified.key !== other.key)
    violated(`${who}-takes-other`, `${takes}, but verify latest takes ${verified.key}`);
  else if (verified.hasDoubt && !other.hasDoubt)
    violated(
      `${who}-without-doubt`,
      `${takes} without a warning, but verify latest reports that its data was discarded`,
    );
}

/** Whether a run is of the present cluster, which may have been created again since. */
function isOfPresentCluster({ resource }: KubernetesSite, { process }: Run): boolean {
  return process.launch.env.BACKUP_ORIGIN === resource?.metadata.uid;
}

/** Compares the health in the metrics file of a run with the condition that the operator made of that run's report. */
function compareHealth(site: KubernetesSite, { files, report }: Run, violated: Violated): void {
  const [, inFile] = HEALTH_METRIC.exec(String(contentOf(files, MONITORING.BACKUP_METRICS_FILE))) ?? [];
  const condition = site.condition('BackupHealthy');
  if (inFile === undefined || condition === undefined || site.operator === undefined) return;
  // The operator also knows of keys and schedules, which a run does not.
  const isAboutRun = condition.status === 'True' || report?.failure !== undefined;
  if (isAboutRun && inFile !== condition.status)
    violated(
      'metrics-file',
      `for one report, BackupHealthy is ${inFile} in the metrics file, and ${condition.status} in the status`,
    );
}

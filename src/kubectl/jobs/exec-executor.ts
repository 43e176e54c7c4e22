import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { readReport } from '../../api/report.ts';
import { Failure, FAILURES } from '../../base/failure.ts';
import { EXECUTOR } from '../../model/backup/job-failure.ts';
import { namesOf } from '../../model/names.ts';
import { CronJob, Job } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { kubectlCommand, type Access } from '../connection/access.ts';
import { runKubectl } from '../connection/kubectl.ts';
import { failureFrom, adHocJob, untilRuns } from './wait-for-job.ts';
import { stampOf } from '../render/text.ts';

/** For people who wait, and how they stop it. */
export interface Progress {
  readonly log: (line: string) => void;
  readonly signal: AbortSignal;
}

/** Milliseconds after which a pod that cannot start is given up. */
const START_TIMEOUT = 120_000;
/** Seconds that the pod lives at most. */
const SECONDS = 1_800;

/** The entrypoint of the image. */
const PROGRAM = ['/app/node', '--no-use-env-proxy', '/app/backup-executor.mjs'];
/** Idles until SIGTERM. */
const IDLE = [
  '/app/node',
  '--eval',
  "process.once('SIGTERM', () => process.exit()); setInterval(Date, 60_000)",
];

/**
 * Runs a command of the executor in a pod that is made as those of rehearsals, which know how to open a backup.
 *
 * The command is not that of the pod but runs beside it, by `kubectl exec`: what a pod itself prints is kept in logs, which many people
 * and programs read.
 * @returns the report of the command
 * @throws {Failure} that of the command, or `config` where rehearsals are not turned on
 */
export async function execInSandboxPod(
  access: Access,
  cluster: Stored<OpenBaoCluster>,
  [command, ...args]: readonly [string, ...string[]],
  { log: tell, signal }: Progress,
): Promise<Readonly<Record<string, unknown>>> {
  const cronJob = await findRehearsal(access, cluster);
  const name = `${cluster.metadata.name}-recover-${stampOf(new Date())}`;
  const made = adHocJob(cronJob, name, SECONDS, { command: IDLE, args: [] });
  const job = await access.client.create(Job, made, signal);
  try {
    const pod = await untilRuns(access, job, {
      log: (line) => tell(`Job ${name}: ${line}`),
      signal,
      startTimeout: START_TIMEOUT,
    });
    tell('opening the backup');
    const { code, output, errors } = await runKubectl(
      // The report of the pod must not have the one of this command.
      [
        ...['exec', pod, `--container=${EXECUTOR}`, ...access.flags, '--'],
        ...PROGRAM,
        command,
        '--output=json',
        '--report-file=/dev/null',
        ...args,
      ],
      signal,
    );
    const report = readReport(output);
    if (code === 0 && report !== undefined) return report;
    throw report?.failure === undefined ? noReport(code, errors) : failureFrom(report.failure);
  } finally {
    await access.client.delete(Job, { namespace: job.metadata.namespace, name }, { uid: job.metadata.uid });
  }
}

/** Why `kubectl exec` has ended without a report of the executor. */
function noReport(code: number, errors: string): Failure {
  // The executor exits with this code, and without a report, for a command or flag that it does not know.
  const [says = ''] = errors.trim().split('\n');
  return new Failure('config', `kubectl exec: ${says || 'it ended without an answer'}`, {
    hint:
      code === FAILURES.config.exit
        ? 'The backup executor of the cluster is older than this plugin: upgrade the operator and spec.backup.executorImage, or use the plugin of that version.'
        : 'You need the right to create pods/exec in this namespace.',
  });
}

async function findRehearsal(access: Access, cluster: Stored<OpenBaoCluster>): Promise<Stored<CronJob>> {
  const { namespace, rehearsal: name } = namesOf(cluster);
  const cronJob = await access.client.get(CronJob, { namespace, name });
  if (cronJob !== undefined) return cronJob;
  const patch = '{"spec":{"backup":{"rehearsal":{}}}}';
  const command = `patch openbaocluster ${cluster.metadata.name} --type=merge --patch='${patch}'`;
  throw new Failure(
    'config',
    `spec.backup.rehearsal of ${cluster.metadata.name} is not set: it says how backups are opened`,
    {
      hint: `Turn rehearsals on, also without a schedule: ${kubectlCommand(access, command)}`,
    },
  );
}

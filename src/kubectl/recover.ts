import type { OpenBaoCluster } from '../api/cluster/resource.ts';
import {
  chooseVersion,
  describeSecret,
  OneTimeKey,
  readLetter,
  type RecoveredSecret,
  type RecoveredVersion,
} from '../api/recovered.ts';
import { readReport } from '../api/report.ts';
import { confirm } from '../base/prompt.ts';
import { Failure } from '../base/failure.ts';
import { trimSlashes } from '../base/paths.ts';
import { writePrivateFile } from '../base/private-file.ts';
import { EXECUTOR } from '../controller/model/job-failure.ts';
import { namesOf } from '../controller/model/names.ts';
import { CronJob, Job } from '../kube/kinds.ts';
import type { Stored } from '../kube/object.ts';
import { kubectlCommand, type Access } from './access.ts';
import { runKubectl } from './kubectl.ts';
import {
  capabilitiesAt,
  readPresent,
  requireReader,
  withLiving,
  writeBack,
  type Living,
  type Present,
} from './living.ts';
import { failureFrom, jobByHand, untilRuns } from './run-job.ts';
import { stampOf } from './text.ts';

/** For people who wait, and how they stop it. */
export interface Waiting {
  readonly tell: (line: string) => void;
  readonly signal: AbortSignal;
}

/** Milliseconds after which a pod that cannot start is given up. */
const PATIENCE = 120_000;
/** Seconds that the pod lives at most. */
const SECONDS = 1_800;

/** Where the images have the program. */
const PROGRAM = ['/app/node', '/app/backup-executor.mjs'];
/** Does nothing until it is told to end. */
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
export async function runBesideCopy(
  access: Access,
  cluster: Stored<OpenBaoCluster>,
  args: readonly string[],
  { tell, signal }: Waiting,
): Promise<Readonly<Record<string, unknown>>> {
  const cronJob = await findRehearsal(access, cluster);
  const name = `${cluster.metadata.name}-recover-${stampOf(new Date())}`;
  const made = jobByHand(cronJob, name, SECONDS, { command: IDLE, args: [] });
  const job = await access.client.create(Job, made, signal);
  try {
    const pod = await untilRuns(access, job, {
      tell: (line) => tell(`Job ${name}: ${line}`),
      signal,
      patience: PATIENCE,
    });
    tell('opening the backup');
    const { code, output, errors } = await runKubectl(
      // The report of the pod must not have the one of this command.
      [
        ...['exec', pod, `--container=${EXECUTOR}`, ...access.flags, '--'],
        ...PROGRAM,
        ...args,
        '--output=json',
        '--report-file=/dev/null',
      ],
      signal,
    );
    const report = readReport(output);
    if (code === 0 && report !== undefined) return report;
    throw report?.failure === undefined ? noReport(errors) : failureFrom(report.failure);
  } finally {
    await access.client.delete(Job, { namespace: job.metadata.namespace, name }, { uid: job.metadata.uid });
  }
}

/** Why `kubectl exec` has ended without a report of the executor. */
function noReport(errors: string): Failure {
  const [says = ''] = errors.trim().split('\n');
  return new Failure('config', `kubectl exec: ${says || 'it ended without an answer'}`, {
    hint: errors.includes('unknown command')
      ? 'The backup executor of the cluster is older than this plugin: upgrade the operator.'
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

/** What is to be brought back, and where to. */
export interface RecoverOptions {
  readonly before?: string;
  readonly backup?: string;
  readonly secretVersion?: string;
  readonly file?: string;
  readonly yes?: boolean;
}

/** What came out of `recover`, for programs: no values. */
export interface Recovered extends Omit<RecoveredSecret, 'versions'> {
  readonly versions: readonly (Omit<RecoveredVersion, 'data'> & { readonly keys: readonly string[] })[];
  /** Whether a version was written to the running OpenBao or to a file. */
  readonly written: boolean;
}

/** How `recover` works, and with whom. */
export interface Recovering extends Waiting {
  readonly process: Pick<NodeJS.Process, 'env' | 'stdin' | 'stderr'>;
}

/**
 * Brings one secret back from a backup, with the user's own token.
 *
 * The token goes to the living OpenBao only. The secret comes encrypted for a key that only this process has: it is opened when the
 * living OpenBao has said that the user may read it.
 */
export function recover(
  access: Access,
  cluster: Stored<OpenBaoCluster>,
  options: RecoverOptions & { readonly path: string },
  { process, tell, signal }: Recovering,
): Promise<Recovered> {
  return withLiving(access, cluster, { env: process.env, signal }, async (living) => {
    const path = living.namespace + trimSlashes(options.path);
    // A token that is not valid is noticed here, and not when the backup is open.
    await capabilitiesAt(living, living.namespace, options.path);
    const key = new OneTimeKey();
    const args = ['recover', path, `--for=${key.publicKey}`, ...flagsOf(options)];
    const letter = readLetter((await runBesideCopy(access, cluster, args, { tell, signal })).letter);
    await requireReader(living, letter.secret);
    const secret = key.open(letter);
    tell(`\n${describeSecret(secret)}`);
    const version = chooseVersion(secret, options.secretVersion);
    const written = await bringBack(living, secret, version, { ...options, process, tell, signal });
    return {
      ...secret,
      versions: secret.versions.map(({ data, ...one }) => ({ ...one, keys: Object.keys(data) })),
      written,
    };
  });
}

function flagsOf({ before, backup }: RecoverOptions): string[] {
  return [
    ...(before === undefined ? [] : [`--before=${before}`]),
    ...(backup === undefined ? [] : [`--backup=${backup}`]),
  ];
}

async function bringBack(
  living: Living,
  secret: RecoveredSecret,
  version: RecoveredVersion,
  { file, yes = false, process, tell, signal }: RecoverOptions & Recovering,
): Promise<boolean> {
  const name = version.version === undefined ? 'the value in the backup' : `version ${version.version}`;
  if (file !== undefined) {
    writePrivateFile(file, version.data);
    tell(`\n${file}: has ${name}`);
    return true;
  }
  const present = await readPresent(living, secret);
  tell(`\n${describePresent(present)}`);
  if (!yes) {
    if (!process.stdin.isTTY) {
      tell(`Nothing was written. To bring ${name} back, add --yes; to get its values, --file.`);
      return false;
    }
    const asks = `Type yes to make ${name} the latest one there`;
    await confirm({ asks, answer: 'yes', otherwise: 'nothing was written' }, process, signal);
  }
  const made = await writeBack(living, secret, version, present);
  tell(`${secret.path}: ${name} is back${made === undefined ? '' : ` as version ${made}`}`);
  return true;
}

function describePresent({ version, data }: Present): string {
  if (data !== undefined) {
    const number = version === undefined ? '' : ` version ${version}`;
    return `The running OpenBao has${number}: ${Object.keys(data).join(', ')}`;
  }
  return version === undefined || version === 0
    ? 'The running OpenBao does not have this secret.'
    : `In the running OpenBao it was deleted after version ${version}.`;
}

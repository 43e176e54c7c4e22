import type { ChoiceView } from '../../api/candidates.ts';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { allowedDataMs } from '../../api/data-time.ts';
import { LIVE_INPUT } from '../../api/preview.ts';
import { readReport, type ReportedResult } from '../../api/report.ts';
import { forOwnVersion, OWN_VERSION, versionFailure } from '../../api/same-version.ts';
import type { UnsealKeySource } from '../../api/unseal-keys.ts';
import { Failure } from '../../base/failure.ts';
import { note } from '../../base/words.ts';
import { latestBackupBytes } from '../../health/history.ts';
import { EXECUTOR, executorIn, KILLED } from '../../health/job-failure.ts';
import { lacksCallerFlag } from '../../health/other-version.ts';
import type { Stored } from '../../kube/object.ts';
import { withNextProgram } from '../../model/sandbox-programs.ts';
import type { Access } from '../connection/access.ts';
import type { CuedInput } from '../connection/cued-input.ts';
import { runKubectl } from '../connection/kubectl.ts';
import type { TakeLine } from '../connection/taken-lines.ts';
import { choiceHint } from '../state/candidates.ts';
import { findRehearsalCronJob } from '../state/cron-jobs.ts';
import { adHocJob, stampOf, withJob } from './ad-hoc-job.ts';
import { type CopyFlag, withCopy } from './use-copy.ts';
import { type CommandProgress, failureFrom, untilRuns, untilTurnOf } from './wait-for-job.ts';

/** Milliseconds to wait for the pod to start. */
const START_TIMEOUT_MS = 120_000;
/** The pod's deadline, with a small backup. */
const DEADLINE_SECONDS = 1_800;

/** The entrypoint of the image. */
const PROGRAM = ['/app/node', '--no-use-env-proxy', '/app/backup-executor.mjs'];
/** Idles until SIGTERM. */
const IDLE = ['/app/node', '--eval', "process.once('SIGTERM', () => process.exit()); setInterval(Date, 60_000)"];

/** How a command runs in the pod. */
export interface ExecOptions extends CommandProgress, CopyFlag {
  readonly unsealKeys: UnsealKeySource;
  /** Whether the executor is to read the backup in a sandbox. */
  readonly sandbox?: boolean | undefined;
  /** For the rehearsal of an upgrade: gives the new image for the present one. */
  readonly nextImage?: ((image: string) => string) | undefined;
  /** The user's command with a candidate in place of `latest`. */
  readonly commandFor: ChoiceView['commandFor'];
  /** Takes a snapshot of the live data, for a command that asks for one. */
  readonly liveSnapshot?: CuedInput['rest'] | undefined;
  /** Takes the lines in which the command reports its progress, while it runs. */
  readonly takeProgress?: TakeLine;
}

/**
 * Runs a command of the executor in a pod from the rehearsal template, which can open a backup.
 *
 * The pod idles and the command runs through `kubectl exec`, so that its output does not end up in the pod's log.
 * Unseal keys are sent only if the backup needs them, and through standard input: Kubernetes audits the command line.
 * @returns the report of the command
 * @throws {Failure} that of the command, or `config` for external servers without `spec.backup.rehearsal`
 */
export async function execInSandboxPod(
  access: Access,
  cluster: Stored<OpenBaoCluster>,
  [command, ...args]: readonly [string, ...string[]],
  { log, signal, copy, unsealKeys, sandbox, nextImage, commandFor, liveSnapshot, takeProgress }: ExecOptions,
): Promise<ReportedResult> {
  const cronJob = await findRehearsalCronJob(access, cluster);
  // The name of a Job has at most 63 characters.
  const name = `${cluster.metadata.name.slice(0, 44)}-recover-${stampOf(new Date())}`;
  const seconds = DEADLINE_SECONDS + allowedDataMs(latestBackupBytes(cluster.status?.backup), 'rehearsal') / 1_000;
  const manifest = adHocJob(cronJob, name, seconds, { command: IDLE, args: [] });
  const spec = nextImage && manifest.spec ? withNextProgram(manifest.spec, nextImage) : manifest.spec;
  const wanted = withCopy({ ...manifest, spec }, cluster, { copy });
  const wait = { log, signal, startTimeout: START_TIMEOUT_MS };
  await untilTurnOf(access, wanted, wait);
  return withJob(access, wanted, signal, async (job) => {
    const pod = await untilRuns(access, job, wait);
    log('opening the backup');
    const exec = async (keys?: readonly string[]) => {
      const { flag, input } = executorStdin(keys, liveSnapshot) ?? {};
      const [stdin, file] = flag === undefined ? [[], []] : [['--stdin'], [flag]];
      const target = ['exec', pod, ...stdin, `--container=${EXECUTOR}`, ...access.flags, '--', ...PROGRAM];
      // Keep the report out of the pod's termination message.
      const flags = ['--output=json', '--report-file=/dev/null', ...file, ...(sandbox ? ['--sandbox'] : [])];
      const ended = await runKubectl(
        [...target, ...forOwnVersion([command, ...flags, ...args])],
        signal,
        input,
        takeProgress,
      );
      const report = readReport(ended.output);
      for (const text of report?.sandboxNotes ?? []) log(note(text));
      return { ...ended, report };
    };
    const first = await exec();
    const needed = first.report?.unsealKeysNeeded;
    const given = needed === undefined ? undefined : await unsealKeys(needed);
    const { code, report, errors } = given === undefined ? first : await exec(given.keys);
    if (hasResult(code, report)) return report;
    const image = executorIn(manifest)?.image;
    const view = { now: new Date(), commandFor };
    throw (report && reportedFailure(report, view)) ?? failureWithoutReport(code, errors, image);
  });
}

/** Whether a run has a result to show. A rehearsal that has read a backup has one even if it fails. */
function hasResult(code: number, report: ReportedResult | undefined): report is ReportedResult & { ok: boolean } {
  return (
    report !== undefined && (code === 0 || report.upgradeRehearsal !== undefined || Boolean(report.rehearsal?.level))
  );
}

/** The standard input of the executor, and the flag that makes it read that; undefined if it needs none. */
export function executorStdin(
  keys: readonly string[] | undefined,
  liveSnapshot: ExecOptions['liveSnapshot'],
): { readonly flag: string; readonly input: string | CuedInput } | undefined {
  if (liveSnapshot === undefined) return keys && { flag: '--unseal-keys-file=-', input: keys.join('\n') };
  const { flag, cue } = LIVE_INPUT;
  return { flag, input: { first: `${keys?.join(' ') ?? ''}\n`, cue, rest: liveSnapshot } };
}

/** The failure in a report. Its candidates get the reader's commands: the executor does not know the user's flags. */
export function reportedFailure({ failure, verdict }: ReportedResult, view: ChoiceView): Failure | undefined {
  if (failure === undefined) return undefined;
  const reported = failureFrom(failure);
  return verdict?.candidates?.length ? reported.with({ hint: choiceHint(verdict, view) }) : reported;
}

/** @throws {Failure} `internal`, for a report that lacks the result of its command */
export function unreadableResult(): never {
  throw new Failure('internal', 'the backup executor sent no result that this plugin can read');
}

/** Explains a `kubectl exec` that ended without a report. */
export function failureWithoutReport(code: number, errors: string, image = ''): Failure {
  if (lacksCallerFlag(errors)) return versionFailure([`the executor ${image}`, undefined], ['the plugin', OWN_VERSION]);
  const [firstLine = ''] = errors.trim().split('\n');
  // eslint-disable-next-line local/no-command-texts -- It names what has failed.
  return new Failure('config', `kubectl exec: ${firstLine || 'it ended without a report'}`, {
    hint:
      code === KILLED
        ? 'The executor was killed: its pod was deleted, reached its deadline, or ran out of memory. ' +
          'Continue a long search with --before, or raise the limits in spec.backup.rehearsal.resources.'
        : 'Check that you may create pods/exec in this namespace.',
  });
}

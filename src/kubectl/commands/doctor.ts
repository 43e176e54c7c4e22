import type { Command } from 'commander';
import { onlySuggestsDoctor, wordAdvice, type WordedAdvice } from '../../advice/advice.ts';
import { pendingInit } from '../../advice/on-init.ts';
import { sealKeyProblem } from '../../advice/on-seal-keys.ts';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { Reason } from '../../api/reasons.ts';
import type { ReportedResult } from '../../api/report.ts';
import { FAILURES } from '../../base/failure.ts';
import type { HelpText } from '../../base/help.ts';
import { joinWords, warning, type Words } from '../../base/words.ts';
import { isFailing } from '../../health/copies.ts';
import { type JobOutcome, problemOf } from '../../health/job-outcome.ts';
import { LIST_BACKUPS } from '../../health/losses.ts';
import { isRefusal } from '../../kube/failure.ts';
import type { Stored } from '../../kube/object.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { shownSpecOf } from '../../model/shown-spec.ts';
import type { Access } from '../connection/access.ts';
import { adviceOnBucket, contradictsStatus, missingBackup } from '../diagnosis/bucket.ts';
import { adviceOnNotify } from '../diagnosis/notify.ts';
import { attentionIn, type Unchecked, uncheckedIn } from '../diagnosis/overview.ts';
import { checkCopies, checkJob, type CopyCheck, runForReport } from '../jobs/check.ts';
import { type CommandProgress, jobFailure } from '../jobs/wait-for-job.ts';
import { describeAttention, noteUnchecked } from '../render/attention.ts';
import { describeCheck, describeCopyCheck, describeFailedCheck } from '../render/check.ts';
import { type ClusterState, readClusterState } from '../state/cluster-state.ts';
import { findBackupCronJob } from '../state/cron-jobs.ts';
import { findAppliedCluster } from '../state/find-cluster.ts';
import { clusterCommand, type Context } from './context.ts';
import { type OperatorFlags, operatorNamespaceOption } from './flags.ts';

/** The JSON output of `doctor`. */
export interface DoctorResult {
  /** The report of `backup-executor check`; undefined if there is none. */
  readonly check: ReportedResult | undefined;
  /** Why the Job failed, if it did. */
  readonly failure: JobOutcome['failure'];
  readonly exitCode: number;
  /** Absent for a cluster without copies. */
  readonly copies?: readonly CopyCheck[];
  readonly attention: readonly WordedAdvice[];
  readonly unchecked: readonly Unchecked[];
}

const HELP: HelpText = {
  details:
    'Runs a temporary Job, which writes a small object to the bucket and deletes it, and one more for each copy. ' +
    'Fails if the latest backup or its seal key is gone. If the bucket differs from the status, it annotates the ' +
    'cluster so that the operator lists the bucket again.\nAs in backup-executor, it can also be called check.',
  examples: [
    {
      comment: 'Find out why backups of the cluster bao fail',
      command: 'kubectl openbao doctor bao -n vault',
    },
  ],
};

/** `kubectl openbao doctor`. */
export function doctorCommand({ connect, output, process, log, signal }: Context): Command {
  return clusterCommand('doctor', 'test the login, bucket and seal key of backups, and print the smallest policy', HELP)
    .alias('check')
    .addOption(operatorNamespaceOption())
    .option('--send-test-failure', 'report a made-up failure to the failureUrl of spec.backup.notifySecretRef')
    .action(
      async (
        name: string | undefined,
        { operatorNamespace, sendTestFailure }: OperatorFlags & { sendTestFailure?: boolean },
      ) => {
        const access = await connect('change');
        const cluster = await findAppliedCluster(access, name, { log, signal });
        const state = await readClusterState(access, cluster, { operatorNamespace, now: new Date() });
        const outcome = await checkBackups(access, cluster, sendTestFailure ? ['--send-test-failure'] : [], {
          log,
          signal,
        });
        const copies = outcome === undefined ? [] : await checkCopies(access, cluster, { log, signal });
        const result = doctorResult(state, outcome, await adviceOnNotify(access.client, state), copies);
        output(result, () => describeDoctorResult(result));
        process.exitCode = result.exitCode;
        if (outcome !== undefined) await requestListing(access, cluster, outcome, { log, signal });
      },
    );
}

/** Runs `check` in a Job. Undefined without `spec.backup` or data, and if the pod would wait for a Secret forever. */
async function checkBackups(
  access: Access,
  cluster: Stored<OpenBaoCluster>,
  flags: readonly string[],
  progress: CommandProgress,
): Promise<JobOutcome | undefined> {
  if (shownSpecOf(cluster).backup === undefined || hasReason(cluster, 'SecretNotUsable')) return undefined;
  if (pendingInit({ cluster }) !== undefined) return undefined;
  return runForReport(
    access,
    checkJob(await findBackupCronJob(access, cluster), cluster.metadata.name, flags),
    progress,
  );
}

/** Combines the state of a cluster with the outcome of its check. */
export function doctorResult(
  state: ClusterState,
  outcome: JobOutcome | undefined,
  more: readonly WordedAdvice[] = [],
  copies: readonly CopyCheck[] = [],
): DoctorResult {
  const unchecked = uncheckedIn(state);
  const { report } = outcome ?? {};
  return {
    check: report,
    failure: outcome && problemOf(outcome),
    exitCode: exitCodeOf(state, outcome) || exitCodeOfCopies(state, copies),
    ...(copies.length > 0 && { copies }),
    attention: [
      ...adviceOnBucket(state.cluster, report ?? {}, state),
      ...attentionIn(state)
        .filter((advice) => !onlySuggestsDoctor(advice))
        .map((advice) => wordAdvice(advice, state.typed)),
      ...more,
    ],
    unchecked,
  };
}

function exitCodeOf(state: ClusterState, outcome: JobOutcome | undefined): number {
  if (outcome === undefined) return FAILURES.config.exit;
  const failure = jobFailure(outcome);
  if (failure !== undefined) return failure.exitCode;
  const { report = {} } = outcome;
  if ((report.inventory?.unusable ?? missingBackup(state.cluster, report)) !== undefined)
    return FAILURES['object-missing'].exit;
  return sealKeyProblem(state) !== undefined || hasReason(state.cluster, 'NotApplied') ? FAILURES.config.exit : 0;
}

/**
 * The exit code for the copies, from their checks and the status. A copy can fail although its store works, such as for
 * a damaged backup.
 */
function exitCodeOfCopies({ cluster }: ClusterState, checks: readonly CopyCheck[]): number {
  const isAnyFailing = cluster.status?.backup?.copies?.some(({ reason }) => isFailing(reason)) === true;
  return checks.find(({ exitCode }) => exitCode !== 0)?.exitCode ?? (isAnyFailing ? FAILURES.config.exit : 0);
}

function hasReason({ status }: OpenBaoCluster, wanted: Reason): boolean {
  return status?.conditions?.some(({ reason }) => reason === wanted) === true;
}

/** Has the operator list the bucket now, if the check contradicts the status. `status` is not healthy until it has. */
export async function requestListing(
  { client }: Pick<Access, 'client'>,
  cluster: Stored<OpenBaoCluster>,
  { report = {}, ended }: JobOutcome,
  { log, signal }: CommandProgress,
): Promise<void> {
  if (!contradictsStatus(cluster, report)) return;
  const { namespace, name, uid } = cluster.metadata;
  // The Job's end is a time of the cluster's clock, like the one that it is compared with.
  const metadata = { uid, annotations: { [LIST_BACKUPS]: ended.toISOString() } };
  try {
    await client.patch(OpenBaoClusters, { namespace, name }, { metadata }, signal);
    log('The bucket differs from the status: the operator was asked to list it again.');
  } catch (error) {
    if (!isRefusal(error, 'Forbidden')) throw error;
    log(
      warning(
        `you may not patch the OpenBaoCluster ${name}, so its status stays wrong until the operator's next listing.`,
      ),
    );
  }
}

/** Formats the result for a terminal. */
export function describeDoctorResult(
  { check, failure, copies = [], attention, unchecked }: DoctorResult,
  now = new Date(),
): Words {
  const withoutFindings =
    failure === undefined
      ? 'Login and bucket were not tested: spec.backup is not set, its Secret is unusable, or the cluster has no data.'
      : describeFailedCheck(failure);
  const hasFindings = check !== undefined && (check.findings !== undefined || failure === undefined);
  return joinWords(
    [
      ...(hasFindings ? describeCheck(check) : [withoutFindings]),
      ...copies.flatMap(describeCopyCheck),
      ...unchecked.flatMap((what) => ['', noteUnchecked(what)]),
      ...describeAttention(attention, now),
    ],
    '\n',
  );
}

import type { BackupSpec } from '../../../api/cluster/backup.ts';
import type { UpgradeSpec } from '../../../api/cluster/upgrade.ts';
import { sentence } from '../../../base/failure.ts';
import type { Job } from '../../../kube/kinds.ts';
import type { KubeManifest } from '../../../kube/object.ts';
import { executorJob, placementOf, podMetadata, UNPRIVILEGED } from '../../manifests/executor-pod.ts';
import { hasBackup } from '../../../model/backup/history.ts';
import { runsOf, type Run } from '../../model/backup-runs.ts';
import { targetUrl, TARGET } from '../../../model/backup/target.ts';
import type { ClusterContext } from '../../model/context.ts';
import type { Outcome } from '../../../model/backup/job-outcome.ts';
import {
  API_PORT,
  certificateOf,
  hostOf,
  labelsOf,
  memberNames,
  type ClusterNames,
} from '../../../model/names.ts';
import { executorInput } from '../backup/objects.ts';
import { endSidecars, hasSameDigest, replaceJob, withDigest } from '../write-jobs.ts';

/** How far the pre-upgrade backup is, without which no upgrade begins. */
export type Snapshot =
  | { readonly state: 'due' | 'under way' | 'proven' }
  /** `isRetryDue`: whether it is time for another try. */
  | { readonly state: 'failed'; readonly why: string; readonly isRetryDue: boolean };

/** Milliseconds for which a snapshot is new enough to begin with: an operator may have to start in between. */
const FRESH = 3 * 60_000;
/** Milliseconds after which one that failed is tried again; doubled with each failure, up to {@link LONGEST_RETRY_INTERVAL}. */
const RETRY_INTERVAL = 15_000;
const LONGEST_RETRY_INTERVAL = 5 * 60_000;

/** What a snapshot is made for. */
export interface Occasion {
  /** Image that members have before the upgrade. Where it leads to may still change. */
  readonly given: string;
  /** The backup Jobs that there are. */
  readonly runs: readonly Run[];
}

/** How far the snapshot is. One that was made before another upgrade, or long ago, does not count. */
export function findSnapshot(ctx: ClusterContext, backup: BackupSpec, { given, runs }: Occasion): Snapshot {
  const run = snapshotRun(ctx, runs);
  if (run === undefined || !hasSameDigest(run.job, snapshotJob(ctx, backup, given))) return { state: 'due' };
  const { outcome } = run;
  if (outcome === undefined) return { state: 'under way' };
  const age = ctx.operator.now().getTime() - outcome.ended.getTime();
  if (hasBackup(outcome)) return { state: age < FRESH ? 'proven' : 'due' };
  const why = outcome.failure === undefined ? 'the reason is not known' : sentence(outcome.failure);
  return { state: 'failed', why, isRetryDue: isCounted(ctx, outcome) && age >= pauseAfter(ctx) };
}

/** Whether the status knows of a run: the next one takes its place. */
function isCounted({ cluster }: ClusterContext, { uid }: Outcome): boolean {
  return cluster.status?.backup?.countedJobs?.includes(uid) === true;
}

function pauseAfter({ cluster }: ClusterContext): number {
  const failures = cluster.status?.backup?.consecutiveFailures ?? 1;
  return Math.min(RETRY_INTERVAL * 2 ** (failures - 1), LONGEST_RETRY_INTERVAL);
}

/** Begins a snapshot, in place of one that is of no use. */
export async function takeSnapshot(
  ctx: ClusterContext,
  backup: BackupSpec,
  { given, runs }: Occasion,
): Promise<void> {
  await replaceJob(ctx, snapshotJob(ctx, backup, given), snapshotRun(ctx, runs)?.job);
}

/** Key of the last snapshot that was made before an upgrade, as long as its Job is there. */
export function snapshotKey(ctx: ClusterContext, runs: readonly Run[]): string | undefined {
  return snapshotRun(ctx, runs)?.outcome?.report?.backup?.key;
}

/** The run that made the last one, or makes one now. */
function snapshotRun({ names }: ClusterContext, runs: readonly Run[]): Run | undefined {
  return runs.find(({ job }) => job.metadata.name === names.preUpgrade);
}

function snapshotJob(ctx: ClusterContext, backup: BackupSpec, given: string): KubeManifest<Job> {
  const { names } = ctx;
  const job = {
    metadata: {
      name: names.preUpgrade,
      namespace: names.namespace,
      labels: labelsOf(names.cluster, 'backup'),
      annotations: { [TARGET]: targetUrl(backup.target) },
    },
    spec: executorJob(executorInput(ctx, backup), 'backup', '--kind=pre-upgrade'),
  };
  return withDigest(job, given);
}

type Hook = NonNullable<UpgradeSpec['blueGreen']['verification']['prePromotionHook']>;

/** How far the user's own check is. */
export type Verdict =
  { readonly state: 'under way' | 'passed' } | { readonly state: 'failed'; readonly why: string };

/**
 * Runs the user's check on new members, once for each set of them.
 * @param names of the new members
 * @param occasion differs from that of members that had these names before
 */
export async function runPrePromotionHook(
  ctx: ClusterContext,
  hook: Hook,
  { names, occasion }: { readonly names: ClusterNames; readonly occasion: string },
): Promise<Verdict> {
  const job = withDigest(hookJob(ctx, hook, names), occasion);
  const [run] = runsOf(ctx, 'verification');
  if (run === undefined || !hasSameDigest(run.job, job)) {
    await replaceJob(ctx, job, run?.job);
    return { state: 'under way' };
  }
  await endSidecars(ctx, [run]);
  const { outcome } = run;
  if (outcome === undefined) return { state: 'under way' };
  if (outcome.succeeded) return { state: 'passed' };
  return { state: 'failed', why: outcome.failure === undefined ? 'it failed' : sentence(outcome.failure) };
}

function hookJob({ spec }: ClusterContext, hook: Hook, names: ClusterNames): KubeManifest<Job> {
  const { image, command, args, timeoutSeconds } = hook;
  const [member = ''] = memberNames(names.members, 1);
  const labels = labelsOf(names.cluster, 'verification');
  const secretName = certificateOf(names, spec);
  return {
    metadata: { name: names.verification, namespace: names.namespace, labels },
    spec: {
      backoffLimit: 0,
      template: {
        metadata: podMetadata(spec.backup, { labels }),
        spec: {
          restartPolicy: 'Never',
          automountServiceAccountToken: false,
          activeDeadlineSeconds: timeoutSeconds,
          securityContext: UNPRIVILEGED,
          containers: [
            {
              name: 'verification',
              image,
              command,
              args,
              env: [
                { name: 'BAO_ADDR', value: `https://${hostOf(names, member)}:${API_PORT}` },
                { name: 'BAO_CACERT', value: '/var/run/openbao/ca/ca.crt' },
              ],
              securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
              terminationMessagePolicy: 'FallbackToLogsOnError',
              volumeMounts: [{ name: 'ca', mountPath: '/var/run/openbao/ca', readOnly: true }],
            },
          ],
          volumes: [{ name: 'ca', secret: { secretName, items: [{ key: 'ca.crt', path: 'ca.crt' }] } }],
          ...placementOf(spec),
          imagePullSecrets: spec.imagePullSecrets,
        },
      },
    },
  };
}

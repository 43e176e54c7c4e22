import type { BackupSpec } from '../../../api/cluster/backup.ts';
import { ACCEPTED_DIFFERENCES } from '../../../api/cluster/upgrade.ts';
import { sentence } from '../../../base/failure.ts';
import { hasBackup } from '../../../health/history.ts';
import { TARGET, targetUrl } from '../../../health/target.ts';
import { type Backoff, steadyBackoffDelay } from '../../../kube/backoff.ts';
import type { Job } from '../../../kube/kinds.ts';
import type { KubeManifest } from '../../../kube/object.ts';
import { labelsOf } from '../../../model/names.ts';
import { executorJob } from '../../manifests/executor-pod.ts';
import { isCounted, type Run } from '../../model/backup-runs.ts';
import type { ReadContext } from '../../model/context.ts';
import { hasSameDigest, withDigest } from '../../model/job-digest.ts';
import { executorInput } from '../backup/objects.ts';

/** The state of the pre-upgrade backup. */
export type PreUpgradeBackup =
  | { readonly state: 'due' | 'running' | 'verified' }
  /** `isRetryDue`: whether it is time for another try. */
  | { readonly state: 'failed'; readonly why: string; readonly isRetryDue: boolean };

/** Milliseconds for which a snapshot is recent enough to start the upgrade. It allows for a restart of the operator. */
const FRESH_MS = 3 * 60_000;
/** The pauses before a pre-upgrade backup that failed is tried again. */
const RETRY_BACKOFF: Backoff = { first: 15_000, longest: 5 * 60_000 };

/** What a snapshot is made for. */
export interface Occasion {
  /** Image of the members before the upgrade. The target image may still change. */
  readonly imageBefore: string;
  /** The existing backup runs. */
  readonly runs: readonly Run[];
}

/** The state of the pre-upgrade backup. One that is old, or was made for another upgrade, does not count. */
export function findSnapshot(ctx: ReadContext, backup: BackupSpec, occasion: Occasion): PreUpgradeBackup {
  const run = currentSnapshotRun(ctx, backup, occasion);
  if (run === undefined) return { state: 'due' };
  const { outcome } = run;
  if (outcome === undefined) return { state: 'running' };
  const age = ctx.operator.now().getTime() - outcome.ended.getTime();
  if (hasBackup(outcome)) return { state: isFreshOutcome(ctx, outcome) ? 'verified' : 'due' };
  const why = outcome.failure === undefined ? 'the reason is not known' : sentence(outcome.failure);
  return { state: 'failed', why, isRetryDue: isCounted(ctx, outcome) && age >= retryDelay(ctx) };
}

/** The pre-upgrade run, unless it was made for another upgrade or with other settings. */
export function currentSnapshotRun(
  ctx: ReadContext,
  backup: BackupSpec,
  { imageBefore, runs }: Occasion,
): Run | undefined {
  const run = snapshotRun(ctx, runs);
  return run !== undefined && hasSameDigest(run.job, preUpgradeJob(ctx, backup, imageBefore)) ? run : undefined;
}

/** Whether a Job has ended so recently that the next step of an upgrade may rest on it. */
export function isFreshOutcome({ operator }: ReadContext, { ended }: { readonly ended: Date }): boolean {
  return operator.now().getTime() - ended.getTime() < FRESH_MS;
}

/** Milliseconds after which a failed pre-upgrade backup is tried again. */
function retryDelay({ cluster }: ReadContext): number {
  const failures = cluster.status?.backup?.consecutiveFailures ?? 1;
  return steadyBackoffDelay(failures, RETRY_BACKOFF);
}

/** Key of the last snapshot that was made before an upgrade, as long as its Job is there. */
export function snapshotKey(ctx: ReadContext, runs: readonly Run[]): string | undefined {
  return snapshotRun(ctx, runs)?.outcome?.report?.backup?.key;
}

/** The current or last pre-upgrade run. */
export function snapshotRun({ names }: ReadContext, runs: readonly Run[]): Run | undefined {
  return runs.find(({ job }) => job.metadata.name === names.preUpgrade);
}

/**
 * The Job that makes the pre-upgrade backup.
 * @param imageBefore image of the members before the upgrade
 */
export function preUpgradeJob(ctx: ReadContext, backup: BackupSpec, imageBefore: string): KubeManifest<Job> {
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
  // An acceptance asks for another backup and rehearsal: the data may have changed since those that a person has read.
  const accepted = ctx.spec.upgrade.rehearse ? ctx.cluster.metadata.annotations?.[ACCEPTED_DIFFERENCES] : undefined;
  return withDigest(job, imageBefore + (accepted ?? ''));
}

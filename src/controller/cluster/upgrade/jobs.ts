import type { BackupSpec } from '../../../api/cluster/backup.ts';
import type { UpgradeSpec } from '../../../api/cluster/upgrade.ts';
import { sentence } from '../../../base/failure.ts';
import { Job } from '../../../kube/kinds.ts';
import type { KubeManifest } from '../../../kube/object.ts';
import { API_PORT, certificateOf, type ClusterNames, labelsOf, memberHost, memberNames } from '../../../model/names.ts';
import { placementOf, podMetadata } from '../../manifests/executor-pod.ts';
import { podSecurity } from '../../manifests/security-context.ts';
import { type Run, runsOf } from '../../model/backup-runs.ts';
import type { ClusterContext } from '../../model/context.ts';
import { hasSameDigest, withDigest } from '../../model/job-digest.ts';
import { endSidecars, replaceJob } from '../write-jobs.ts';
import type { UpgradePlan } from './plan.ts';
import { type Occasion, preUpgradeJob, snapshotRun } from './snapshot.ts';

/** Starts the pre-upgrade backup, replacing an unusable one. */
export async function takeSnapshot(
  ctx: ClusterContext,
  backup: BackupSpec,
  { imageBefore, runs }: Occasion,
): Promise<void> {
  await replaceJob(ctx, preUpgradeJob(ctx, backup, imageBefore), snapshotRun(ctx, runs)?.job);
}

/**
 * Starts the rehearsal of an upgrade, and deletes one that is no longer wanted: other rehearsals wait for a pod that
 * runs, and alerts go on for a Job that has failed, as one with accepted differences has.
 */
export async function advanceRehearsal(ctx: ClusterContext, plan: UpgradePlan): Promise<void> {
  const { obstacle, rehearsal } = plan;
  const [run] = runsOf(ctx, 'upgrade-rehearsal');
  if (rehearsal !== undefined && obstacle?.does === 'rehearse') return replaceJob(ctx, rehearsal.job, run?.job);
  if (run === undefined) return;
  const { metadata } = run.job;
  if (isUnwanted(run, plan)) await ctx.operator.client.delete(Job, metadata, { uid: metadata.uid }, ctx.signal);
  else if (run.outcome !== undefined) await endSidecars(ctx, [run]);
}

function isUnwanted({ job, outcome }: Run, { obstacle, rehearsal }: UpgradePlan): boolean {
  if (outcome === undefined) return rehearsal === undefined || !hasSameDigest(job, rehearsal.job);
  return !outcome.succeeded && (rehearsal ?? obstacle) === undefined;
}

type Hook = NonNullable<UpgradeSpec['blueGreen']['verification']['prePromotionHook']>;

/** The state of the pre-promotion hook. */
export type HookState = { readonly state: 'running' | 'passed' } | { readonly state: 'failed'; readonly why: string };

/**
 * Runs the pre-promotion hook, once for each set of new members.
 * @param names of the new members
 * @param occasion distinguishes the set from earlier ones with the same names
 */
export async function runPrePromotionHook(
  ctx: ClusterContext,
  hook: Hook,
  { names, occasion }: { readonly names: ClusterNames; readonly occasion: string },
): Promise<HookState> {
  const job = withDigest(hookJob(ctx, hook, names), occasion);
  const [run] = runsOf(ctx, 'verification');
  if (run === undefined || !hasSameDigest(run.job, job)) {
    await replaceJob(ctx, job, run?.job);
    return { state: 'running' };
  }
  await endSidecars(ctx, [run]);
  const { outcome } = run;
  if (outcome === undefined) return { state: 'running' };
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
          securityContext: podSecurity(spec),
          containers: [
            {
              name: 'verification',
              image,
              command,
              args,
              env: [
                { name: 'BAO_ADDR', value: `https://${memberHost(names, member)}:${API_PORT}` },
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

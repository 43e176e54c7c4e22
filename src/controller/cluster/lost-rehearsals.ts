import { Pod } from '../../kube/kinds.ts';
import { jobsOf } from '../model/backup-runs.ts';
import type { ClusterContext } from '../model/context.ts';
import { lossOf } from '../../model/backup/job-failure.ts';
import { selectorOf } from '../../model/names.ts';

/**
 * Force-deletes rehearsal pods on lost nodes once their Job is gone. The scheduler counts a terminating pod for anti-affinity, so it
 * would block every later rehearsal and `recover`. This is safe even if the pod still runs: it writes only to its own volume.
 */
export async function deleteLostRehearsalPods(ctx: ClusterContext): Promise<void> {
  const { operator, names, signal } = ctx;
  const selector = Object.entries(selectorOf(names.cluster, 'rehearsal'));
  const jobs = new Set(jobsOf(ctx, 'rehearsal').map(({ metadata }) => metadata.uid));
  for (const pod of operator.pods.list(names.namespace)) {
    const { uid, labels = {} } = pod.metadata;
    const isOurs = selector.every(([name, value]) => labels[name] === value);
    const hasJob = jobs.has(labels['batch.kubernetes.io/controller-uid'] ?? '');
    if (isOurs && !hasJob && lossOf(pod, operator.now()) !== undefined)
      await operator.client.delete(Pod, pod.metadata, { uid, gracePeriodSeconds: 0 }, signal);
  }
}

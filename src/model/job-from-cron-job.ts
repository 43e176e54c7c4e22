import { controllerReference } from '../kube/apply.ts';
import type { CronJob, Job } from '../kube/kinds.ts';
import type { KubeManifest, Stored } from '../kube/object.ts';

/**
 * A Job from the template of a CronJob, as `kubectl create job --from=cronjob/…` creates it. The CronJob owns it, but
 * must not control it yet: Kubernetes warns about each running Job of a CronJob that it has not started itself.
 * @param isManual whether a user has requested it, which Kubernetes records in an annotation
 */
export function jobFromCronJob(cronJob: Stored<CronJob>, name: string, { isManual = true } = {}): KubeManifest<Job> {
  const { metadata, spec } = cronJob.spec.jobTemplate;
  const manual = isManual && { 'cronjob.kubernetes.io/instantiate': 'manual' };
  return {
    metadata: {
      name,
      namespace: cronJob.metadata.namespace,
      labels: metadata?.labels,
      annotations: { ...metadata?.annotations, ...manual },
      // Blocking would need a right on cronjobs/finalizers under OwnerReferencesPermissionEnforcement.
      ownerReferences: [{ ...controllerReference(cronJob), controller: false, blockOwnerDeletion: false }],
    },
    spec,
  };
}

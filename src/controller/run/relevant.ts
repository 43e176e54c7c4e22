import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { OpenBaoRestore } from '../../api/restore.ts';
import { isTrue } from '../../kube/conditions.ts';
import type { Job, PersistentVolumeClaim, Pod, StatefulSet } from '../../kube/kinds.ts';
import type { KubeObject, Stored } from '../../kube/object.ts';
import { isReady, startProblemOf } from '../../model/members.ts';
import { clusterNameIn } from '../../model/restores.ts';

// The parts of watched objects that a reconcile reads. Other changes start none: most updates of a pod or Job that
// starts or ends change only counters and addresses. A reconcile that begins to read another field needs it here too.

/** Everything that was applied. Kubernetes owns the rest. */
export function ofApplied(object: Stored<KubeObject>): object {
  const metadata = {
    ...object.metadata,
    resourceVersion: undefined,
    managedFields: undefined,
    finalizers: undefined,
  };
  return { ...object, metadata, status: undefined };
}

/** A cluster as its reconcile reads it: with the stored status, except messages and the summary of the members. */
export function ofCluster(cluster: Stored<OpenBaoCluster>): object {
  const { status = {} } = cluster;
  const summary = {
    members: undefined,
    replicas: undefined,
    readyReplicas: undefined,
    leader: undefined,
    sealed: undefined,
  };
  const conditions = status.conditions?.map((condition) => ({ ...condition, message: undefined }));
  return { ...ofApplied(cluster), status: { ...status, ...summary, conditions } };
}

/** What a reconcile reads of a StatefulSet. Readiness is read from the pods themselves. */
export function ofStatefulSet(set: Stored<StatefulSet>): object {
  const { observedGeneration, updateRevision, replicas } = set.status ?? {};
  return { ...ofApplied(set), observedGeneration, updateRevision, replicas };
}

/**
 * What a reconcile reads of a claim. A claim matters when it is bound, while it grows, and when its deletion begins:
 * its member is replaced then.
 */
export function ofClaim({ metadata, spec, status }: Stored<PersistentVolumeClaim>): object {
  const messages = status?.conditions?.map(({ message }) => message);
  const { uid, deletionTimestamp } = metadata;
  return { uid, deletionTimestamp, volume: spec?.volumeName, capacity: status?.capacity, messages };
}

/** What a reconcile reads of a Job. Its progress is read from its pod. */
export function ofJob({ metadata, spec, status }: Stored<Job>): object {
  const { uid, labels, annotations } = metadata;
  const conditions = (['Complete', 'Failed', 'Suspended'] as const).filter((type) => isTrue(status?.conditions, type));
  return { uid, labels, annotations, suspend: spec?.suspend, startTime: status?.startTime, conditions };
}

/** What a reconcile reads of a pod. A container that waits matters only if it has a problem. */
export function ofPod(pod: Stored<Pod>): object {
  const { uid, labels, annotations, deletionTimestamp } = pod.metadata;
  const { phase, reason, conditions, containerStatuses = [] } = pod.status ?? {};
  const containers = containerStatuses
    .filter(({ state }) => state?.waiting === undefined)
    .map(({ name, ready, state, restartCount }) => ({ name, ready, state, restartCount }));
  const problem = startProblemOf(pod);
  const isDisrupted = isTrue(conditions, 'DisruptionTarget');
  return {
    uid,
    labels,
    annotations,
    deletionTimestamp,
    phase,
    reason,
    containers,
    problem,
    isDisrupted,
    ready: isReady(pod),
  };
}

/** What the reconcile of a cluster reads of a restore: it waits for the restore, but does not follow its progress. */
export function ofRestore(restore: Stored<OpenBaoRestore>): object {
  return { cluster: clusterNameIn(restore), phase: restore.status?.phase };
}

/** What the reconcile of a restore reads of it. The next step depends on its stored status, but not on the message. */
export function ofOwnRestore({ metadata, status }: Stored<OpenBaoRestore>): object {
  const { uid, generation, deletionTimestamp, finalizers } = metadata;
  return {
    uid,
    generation,
    deletionTimestamp,
    finalizers,
    status: { ...status, message: undefined, conditions: undefined },
  };
}

/** What the reconcile of a restore reads of its cluster: it waits for the cluster to be ready and not paused. */
export function ofRestoredCluster({ metadata, status }: Stored<OpenBaoCluster>): object {
  const { uid, generation, deletionTimestamp } = metadata;
  return {
    uid,
    generation,
    deletionTimestamp,
    initialized: status?.initialized,
    ready: isTrue(status?.conditions, 'Ready'),
  };
}

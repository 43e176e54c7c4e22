import { isDeepStrictEqual } from 'node:util';
import type { ClusterStatus } from '../../api/cluster/status.ts';
import type { Finding } from '../../api/condition.ts';
import { mergeConditions } from '../../kube/conditions.ts';
import type { EventDetails } from '../../kube/events.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import type { ClusterContext } from '../model/context.ts';

/** A change of a cluster's status. */
export interface StatusUpdate {
  /** Fields to replace. One that is undefined is removed, and one that is left out stays. */
  readonly fields?: ClusterStatus;
  readonly findings: readonly Finding[];
  /** The transitions that this change stands for. */
  readonly events?: readonly EventDetails[];
}

/**
 * Stores the status of a cluster if it has changed. This is the only place that does. Events are recorded afterwards:
 * if the write fails, the next reconcile finds the same transitions.
 * @returns the status as it is stored
 */
export async function writeStatus(
  { operator, cluster, signal }: Pick<ClusterContext, 'operator' | 'cluster' | 'signal'>,
  { fields, findings, events = [] }: StatusUpdate,
): Promise<ClusterStatus> {
  const before = cluster.status ?? {};
  const { generation } = cluster.metadata;
  const conditions = mergeConditions(before.conditions ?? [], findings, { now: operator.now(), generation });
  // The round trip drops undefined fields, as the request does.
  const status = JSON.parse(
    JSON.stringify({ ...before, ...fields, observedGeneration: generation, conditions }),
  ) as ClusterStatus;
  if (isDeepStrictEqual(before, status)) return status;
  // The next reconcile may start before the watch delivers this write, and would count the same runs again.
  operator.clusters.learn(await operator.client.applyStatus(OpenBaoClusters, cluster.metadata, status, signal));
  for (const event of events) operator.events.record(cluster, event);
  return status;
}

import { action } from '../../advice/actions.ts';
import type { Advice } from '../../advice/advice.ts';
import { GRACE_PERIOD_MS } from '../../advice/subject.ts';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { specOwnersOf, type Stored } from '../../kube/object.ts';
import type { ClusterState } from '../state/cluster-state.ts';

/** Why the status of a cluster may not describe the present. */
export type Staleness = 'OperatorDown' | 'OperatorAbsent' | 'GenerationNotObserved' | 'NotUpdated';

/**
 * Milliseconds after a scheduled backup by which a running operator has moved `nextRun`: it resyncs every ten minutes.
 */
const UPDATE_TIMEOUT_MS = 15 * 60_000;

/** Why the status is stale; undefined if nothing shows that it is. */
export function stalenessOf({ cluster, operator, now }: ClusterState): Staleness | undefined {
  if (operator.state === 'down') return 'OperatorDown';
  if (operator.state === 'absent') return 'OperatorAbsent';
  const { observedGeneration = -1, backup } = cluster.status ?? {};
  if (observedGeneration < cluster.metadata.generation) return 'GenerationNotObserved';
  // The only sign of a stopped operator for users who may not see its Deployment.
  const isOverdue = now.getTime() - Date.parse(backup?.nextRun ?? '') > UPDATE_TIMEOUT_MS;
  return isOverdue && operator.state === 'unknown' ? 'NotUpdated' : undefined;
}

/** Advice on a stale status. A change within the grace period needs none. */
export function adviceOnStaleness(state: ClusterState): Advice[] {
  const { cluster, operator, now } = state;
  const logs = [action('showOperatorLog', {})];
  const effect = 'This status is stale, and no change or restore is processed.';
  if (operator.state === 'down') {
    const { namespace, name } = operator;
    return [
      {
        says:
          `The operator is down: the Deployment ${name} in the namespace ${namespace} has ` +
          `no available pod, or its pod has lost the lease. ${effect}`,
        actions: [
          action('describeOperator', { deployment: name, namespace }),
          action('showOperatorLog', { namespace }),
        ],
      },
    ];
  }
  const staleness = stalenessOf(state);
  if (staleness === 'OperatorAbsent') {
    const says =
      'No operator is installed for this namespace. ' +
      `${effect} Install its Helm chart, or add the namespace to watchNamespaces.`;
    return [{ says, actions: [] }];
  }
  if (staleness === 'NotUpdated') {
    const says = 'The operator has not updated this status since the last scheduled backup: it may be down.';
    return [{ says, actions: logs }];
  }
  if (staleness === undefined || now.getTime() - lastChange(cluster) < GRACE_PERIOD_MS) return [];
  const says = 'The operator has not processed the current spec: it does not run, or serves other namespaces.';
  return [{ says, actions: logs }];
}

/** When the spec was last written, in milliseconds since the epoch. */
function lastChange(cluster: Stored<OpenBaoCluster>): number {
  const { creationTimestamp } = cluster.metadata;
  const writes = specOwnersOf(cluster);
  return Math.max(Date.parse(creationTimestamp), ...writes.map(({ time = creationTimestamp }) => Date.parse(time)));
}

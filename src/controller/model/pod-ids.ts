import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { ClusterSpec } from '../../api/cluster/spec.ts';
import type { OperatorSettings } from './settings.ts';

type Cluster = Pick<OpenBaoCluster, 'status'>;

/**
 * Whether the platform assigns the user and groups of a cluster's pods. A cluster that has already run with fixed IDs
 * keeps them, so that an upgrade of the operator restarts no member.
 */
export function hasAssignedIds({ status = {} }: Cluster, { platform }: OperatorSettings): boolean {
  const hasRun = status.initialized === true || status.backup?.lastSuccess !== undefined;
  return platform === 'openshift' && (status.assignedIds === true || !hasRun);
}

/** A spec that leaves all IDs to a platform that assigns them, unless it has its own. */
export function withPodIds(spec: ClusterSpec, cluster: Cluster, settings: OperatorSettings): ClusterSpec {
  return hasAssignedIds(cluster, settings) ? { ...spec, podSecurityContext: spec.podSecurityContext ?? {} } : spec;
}

import type { ClusterSpec } from '../../api/cluster/spec.ts';
import { type ClusterNames, selectorOf, ZONE } from '../../model/names.ts';

/**
 * The default CPU request of a member: as much as the operator's Jobs request. Without any, a busy node starves the
 * leader until it loses its elections.
 */
const CPU_REQUEST = '100m';

const NODE = 'kubernetes.io/hostname';

/** The resources and affinity of members: those of the spec, or the defaults. */
export function memberPlacement(
  names: ClusterNames,
  { resources, affinity }: ClusterSpec,
): Pick<ClusterSpec, 'resources' | 'affinity'> {
  return { resources: withCpu(resources), affinity: affinity ?? apart(names) };
}

/** Adds the default CPU request, unless there is a request or a limit: Kubernetes takes a limit for the request too. */
function withCpu(resources: ClusterSpec['resources']): ClusterSpec['resources'] {
  const { requests, limits } = (resources ?? {}) as Partial<Record<string, { readonly cpu?: unknown }>>;
  const isSet = requests?.cpu !== undefined || limits?.cpu !== undefined;
  return isSet ? resources : { ...resources, requests: { ...requests, cpu: CPU_REQUEST } };
}

/**
 * An affinity that spreads members over nodes and zones. It is only preferred: a requirement would keep three members
 * from starting on fewer of them.
 */
function apart(names: ClusterNames): ClusterSpec['affinity'] {
  const labelSelector = { matchLabels: selectorOf(names.cluster, 'server') };
  return {
    podAntiAffinity: {
      preferredDuringSchedulingIgnoredDuringExecution: [NODE, ZONE].map((topologyKey) => ({
        weight: 100,
        podAffinityTerm: { labelSelector, topologyKey },
      })),
    },
  };
}

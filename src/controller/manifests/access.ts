import type { ServiceSpec } from '../../api/cluster/network.ts';
import type { ClusterSpec } from '../../api/cluster/spec.ts';
import type { PodDisruptionBudget, Role, RoleBinding, Service, ServiceAccount } from '../../kube/kinds.ts';
import type { KubeManifest } from '../../kube/object.ts';
import { API_PORT, type ClusterNames, labelsOf, memberHost, RAFT_PORT, selectorOf } from '../../model/names.ts';
import { ACTIVE } from '../../model/server-pod.ts';

const metadata = (names: ClusterNames, name: string) => ({
  name,
  namespace: names.namespace,
  labels: labelsOf(names.cluster, 'server'),
});

/** Gives every member a DNS name, also before it is ready: members have to find each other to become ready. */
export function internalService(names: ClusterNames): KubeManifest<Service> {
  return {
    metadata: metadata(names, names.internal),
    spec: {
      clusterIP: 'None',
      publishNotReadyAddresses: true,
      selector: selectorOf(names.cluster, 'server'),
      ports: [
        { name: 'api', port: API_PORT, targetPort: 'api' },
        { name: 'raft', port: RAFT_PORT, targetPort: 'raft' },
      ],
    },
  };
}

/** Every name by which a member is reached, also those that may come later. Its certificate needs them all. */
export function certificateHosts(names: ClusterNames, { tls, network }: ClusterSpec): string[] {
  const { cluster, namespace, internal } = names;
  return [
    memberHost(names, '*'),
    ...[cluster, internal].flatMap((service) => [`${service}.${namespace}.svc`, `${service}.${namespace}`, service]),
    `${cluster}.${namespace}.svc.cluster.local`,
    'localhost',
    '127.0.0.1',
    ...(network.services ?? []).map(({ name }) => `${cluster}-${name}.${namespace}.svc`),
    ...tls.extraNames,
  ];
}

/** Labels that OpenBao itself puts on the members that a Service selects. */
const LED_TO = {
  Leader: { [ACTIVE]: 'true' },
  Standbys: { [ACTIVE]: 'false' },
  All: {},
} as const;

/** The Services that the spec describes. The first one selects the leader, and is named like the cluster. */
export function clientServices(names: ClusterNames, { network }: ClusterSpec): KubeManifest<Service>[] {
  const { service, services = [] } = network;
  return [
    clientService(names, names.cluster, { service }),
    ...services.map((one) =>
      clientService(names, `${names.cluster}-${one.name}`, { service: one, members: one.members }),
    ),
  ];
}

function clientService(
  names: ClusterNames,
  name: string,
  { service, members = 'Leader' }: { readonly service: ServiceSpec; readonly members?: keyof typeof LED_TO },
): KubeManifest<Service> {
  return {
    metadata: { ...metadata(names, name), annotations: service.annotations },
    spec: {
      type: service.type,
      selector: { ...selectorOf(names.cluster, 'server'), ...LED_TO[members] },
      ports: [{ name: 'api', port: API_PORT, targetPort: 'api' }],
      loadBalancerClass: service.loadBalancerClass,
      loadBalancerSourceRanges: service.loadBalancerSourceRanges,
      externalTrafficPolicy: service.externalTrafficPolicy,
      ipFamilies: service.ipFamilies,
      ipFamilyPolicy: service.ipFamilyPolicy,
    },
  };
}

/**
 * Lets node drains take one member at a time; none for a single member, which would block drains forever. Members that
 * are not ready, such as sealed ones, serve no requests and may always go. But while data is being restored the leader
 * is silent: it keeps its protection then.
 */
export function disruptionBudget(
  names: ClusterNames,
  { replicas, isBeingRestored }: { readonly replicas: number; readonly isBeingRestored: boolean },
): KubeManifest<PodDisruptionBudget> | undefined {
  if (replicas === 1) return undefined;
  return {
    metadata: metadata(names, names.cluster),
    spec: {
      maxUnavailable: 1,
      selector: { matchLabels: selectorOf(names.cluster, 'server') },
      unhealthyPodEvictionPolicy: isBeingRestored ? 'IfHealthyBudget' : 'AlwaysAllow',
    },
  };
}

/** The members' identity, with the right to put labels on their own pods and on nothing else. */
export function memberAccount(
  names: ClusterNames,
  { serviceAccountTemplate }: ClusterSpec,
  members: readonly string[],
): {
  readonly account: KubeManifest<ServiceAccount>;
  readonly role: KubeManifest<Role>;
  readonly binding: KubeManifest<RoleBinding>;
} {
  const own = metadata(names, names.cluster);
  const { metadata: template = {} } = serviceAccountTemplate ?? {};
  return {
    account: {
      metadata: {
        ...own,
        annotations: template.annotations,
        labels: { ...template.labels, ...own.labels },
      },
    },
    role: {
      metadata: metadata(names, names.cluster),
      rules: [
        {
          apiGroups: [''],
          resources: ['pods'],
          resourceNames: members,
          verbs: ['get', 'update', 'patch'],
        },
      ],
    },
    binding: {
      metadata: metadata(names, names.cluster),
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: names.cluster },
      subjects: [{ kind: 'ServiceAccount', name: names.cluster, namespace: names.namespace }],
    },
  };
}

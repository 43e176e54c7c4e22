import { isIPv6 } from 'node:net';
import type { ClusterSpec } from '../../api/cluster/spec.ts';
import { type Desired, desired } from '../../kube/apply.ts';
import { type EndpointSlice, NetworkPolicy } from '../../kube/kinds.ts';
import type { KubeManifest, Stored } from '../../kube/object.ts';
import { API_PORT, type ClusterNames, labelsOf, RAFT_PORT, selectorOf } from '../../model/names.ts';

type PolicySpec = NonNullable<NetworkPolicy['spec']>;
type Peer = NonNullable<NonNullable<PolicySpec['ingress']>[number]['from']>[number];
type Egress = NonNullable<PolicySpec['egress']>[number];

/** What the policies of a cluster depend on besides its spec. */
export interface NetworkInput {
  readonly names: ClusterNames;
  readonly spec: ClusterSpec;
  /** Namespace of the operator. */
  readonly home: string;
  readonly kubernetes: KubernetesApi;
}

/**
 * Where the Kubernetes API is. Some networks look at policies before the address of a Service is replaced by that of an
 * endpoint, such as the VPC CNI of AWS, and others after it, such as Calico: both have to be allowed, each with its
 * port.
 */
export interface KubernetesApi {
  /** The address that pods use: its Service, or what the platform has put in its place. */
  readonly called?: { readonly addresses: readonly string[]; readonly port: number } | undefined;
  /** The endpoints of the Service. */
  readonly endpoints: Stored<EndpointSlice> | undefined;
}

const tcp = (...ports: readonly number[]) => ports.map((port) => ({ protocol: 'TCP', port }));

/**
 * Egress to the cluster's DNS at any address, since some clusters have it on each node. Behind port 53 of its Service
 * it listens on 5353 with OpenShift, and on 8053 with Gardener.
 */
const DNS: Egress = {
  ports: [53, 5353, 8053].flatMap((port) => ['UDP', 'TCP'].map((protocol) => ({ protocol, port }))),
};

/**
 * With profile Hardened the network of a cluster is closed but for what it needs and `spec.network.allow` lists. Three
 * policies enforce that: one for members, one for the pods of backups and restores, and one for rehearsals.
 */
function networkPolicies(input: NetworkInput): KubeManifest<NetworkPolicy>[] {
  const { names, spec, home } = input;
  const { clients = [], storage = [], members = [] } = spec.network.allow ?? {};
  const { isolated } = spec.network;
  const ofJobs = [...storage, ...notifyRules(spec)] as Egress[];
  const { 'app.kubernetes.io/component': server, ...whole } = selectorOf(names.cluster, 'server');
  const allMembers = { podSelector: { matchLabels: selectorOf(names.cluster, 'server') } };
  const allPods = { podSelector: { matchLabels: whole } };
  const operator: Peer = {
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': home } },
    podSelector: { matchLabels: { 'app.kubernetes.io/component': 'controller' } },
  };
  const metadata = (name: string): KubeManifest<NetworkPolicy>['metadata'] => ({
    name,
    namespace: names.namespace,
    labels: labelsOf(names.cluster, 'server'),
  });
  return [
    {
      metadata: metadata(names.cluster),
      spec: {
        ...allMembers,
        policyTypes: ['Ingress', 'Egress'],
        ingress: [
          { from: [allMembers], ports: tcp(RAFT_PORT) },
          { from: [allPods, operator, ...(clients as Peer[])], ports: tcp(API_PORT) },
        ],
        egress: [
          DNS,
          { to: [allMembers], ports: tcp(API_PORT, RAFT_PORT) },
          ...toKubernetes(input),
          ...(isolated ? [] : (members as Egress[])),
        ],
      },
    },
    {
      metadata: metadata(names.backup),
      spec: {
        podSelector: {
          matchLabels: whole,
          matchExpressions: [
            {
              key: 'app.kubernetes.io/component',
              operator: 'NotIn',
              values: [server ?? '', 'rehearsal', 'isolation'],
            },
          ],
        },
        policyTypes: ['Ingress', 'Egress'],
        egress: [DNS, { to: [allMembers], ports: tcp(API_PORT) }, ...ofJobs],
      },
    },
    {
      metadata: metadata(names.rehearsal),
      spec: {
        // A partial restore needs the seal too, and reaches the members by the policy above.
        podSelector: {
          matchLabels: whole,
          matchExpressions: [
            { key: 'app.kubernetes.io/component', operator: 'In', values: ['rehearsal', 'partial-restore'] },
          ],
        },
        policyTypes: ['Ingress', 'Egress'],
        // The members themselves are out of reach, and what their seal needs is not.
        egress: [DNS, ...ofJobs, ...(members as Egress[])],
      },
    },
  ];
}

function notifyRules({ network }: ClusterSpec): readonly object[] {
  return network.allow?.notify ?? [];
}

/**
 * Lets the members of an isolated cluster reach only each other, DNS and the Kubernetes API. It also applies to the pod
 * that checks whether that is enforced.
 */
function isolationPolicy(input: NetworkInput): KubeManifest<NetworkPolicy> {
  const { names } = input;
  const { 'app.kubernetes.io/component': server = '', ...whole } = selectorOf(names.cluster, 'server');
  const members = { podSelector: { matchLabels: selectorOf(names.cluster, 'server') } };
  return {
    metadata: {
      name: names.isolated,
      namespace: names.namespace,
      labels: labelsOf(names.cluster, 'server'),
    },
    spec: {
      podSelector: {
        matchLabels: whole,
        matchExpressions: [{ key: 'app.kubernetes.io/component', operator: 'In', values: [server, 'isolation'] }],
      },
      policyTypes: ['Egress'],
      egress: [DNS, { to: [members], ports: tcp(API_PORT, RAFT_PORT) }, ...toKubernetes(input)],
    },
  };
}

/** Whether a cluster has any network policy. */
export function hasPolicies({ profile, network }: ClusterSpec): boolean {
  return profile === 'Hardened' || network.isolated;
}

/** The network policies of a cluster. */
export function networkObjects(input: NetworkInput): Desired[] {
  const { profile, network } = input.spec;
  return [
    ...(profile === 'Hardened' ? networkPolicies(input) : []),
    ...(network.isolated ? [isolationPolicy(input)] : []),
  ].map((policy) => desired(NetworkPolicy, policy));
}

/** Egress to the Kubernetes API, where members have the tokens of logins reviewed, and put labels on their pods. */
function toKubernetes({ kubernetes: { called, endpoints } }: NetworkInput): Egress[] {
  const behind = (endpoints?.endpoints ?? []).flatMap(({ addresses }) => addresses);
  const ports = (endpoints?.ports ?? []).map(({ port }) => port ?? 443);
  return [...(called ? egressTo(called.addresses, [called.port]) : []), ...egressTo(behind, ports)];
}

function egressTo(addresses: readonly string[], ports: readonly number[]): Egress[] {
  const to = [...addresses]
    .sort()
    .map((address) => ({ ipBlock: { cidr: `${address}/${isIPv6(address) ? 128 : 32}` } }));
  return to.length === 0 ? [] : [{ to, ports: tcp(...ports) }];
}

/** Why backups cannot reach any store; undefined if they can. */
export function storageBlocked({ profile, network }: ClusterSpec): string | undefined {
  if (profile !== 'Hardened' || network.allow?.storage?.length) return undefined;
  return (
    'spec.network.allow.storage is empty, so profile Hardened lets backups reach no store: list its addresses there, ' +
    'and those of what gives backups an identity'
  );
}

/** The hint for an unreachable store: a network policy may block egress from backups. */
export function storageHint(spec: ClusterSpec): string | undefined {
  if (spec.profile !== 'Hardened') return undefined;
  return storageBlocked(spec) ?? 'Profile Hardened lets backups reach only what spec.network.allow.storage lists';
}

import { isIPv4 } from 'node:net';
import type { Namespace, NetworkPolicy, Pod, Service } from '../../../src/kube/kinds.ts';
import type { Stored } from '../../../src/kube/object.ts';

/** The objects that NetworkPolicies refer to. */
export interface Network {
  readonly policies: readonly Stored<NetworkPolicy>[];
  readonly pods: readonly Stored<Pod>[];
  readonly namespaces: readonly Stored<Namespace>[];
  readonly services: readonly Stored<Service>[];
}

/**
 * Which address of a connection to a Service egress rules see: its own, as with the VPC CNI of AWS, or that of the
 * endpoint that takes its place, as with Calico. Kubernetes leaves that to the network.
 */
export type EgressSees = 'Service' | 'endpoint';

type PolicySpec = NonNullable<NetworkPolicy['spec']>;
type Selector = NonNullable<PolicySpec['podSelector']>;
type Labels = Readonly<Record<string, string>> | undefined;
/** An ingress or egress rule. */
interface Rule {
  readonly peers: readonly Peer[] | undefined;
  readonly ports: NonNullable<PolicySpec['ingress']>[number]['ports'];
}
type Peer = NonNullable<NonNullable<PolicySpec['ingress']>[number]['from']>[number];

/** Reject instead of drop: a dropped connection is retried for minutes. */
const REFUSED = 'reject with icmpx admin-prohibited';

/** Where the kernel looks at each direction. The address of a Service is replaced in `prerouting`, at priority -100. */
const HOOKS: Readonly<Record<EgressSees, Record<string, { priority: number; jumps: readonly string[] }>>> = {
  Service: {
    prerouting: { priority: -101, jumps: ['Egress'] },
    forward: { priority: -1, jumps: ['Ingress'] },
  },
  endpoint: {
    forward: { priority: -1, jumps: ['Egress', 'Ingress'] },
    // The API server listens on the node itself.
    input: { priority: -1, jumps: ['Egress'] },
  },
};

/** What each direction calls the pod that a policy selects, and the one at the other end. */
const WAYS = {
  Egress: { own: 'saddr', other: 'daddr' },
  Ingress: { own: 'daddr', other: 'saddr' },
} as const;

/**
 * The nftables rules that enforce NetworkPolicies on one node, as
 * https://kubernetes.io/docs/concepts/services-networking/network-policies/ specifies: a selected pod may do only what
 * some policy allows, per direction, and responses pass. IPv4 only, and no named ports.
 * @param table replaces the one of this name
 */
export function policyRules(table: string, network: Network, egressSees: EgressSees): string {
  const chains = (['Egress', 'Ingress'] as const).map((direction) => {
    const { own } = WAYS[direction];
    const lines = network.pods.flatMap((pod) => {
      const selecting = network.policies.filter((policy) => selects(policy, direction, pod));
      if (selecting.length === 0 || !pod.status?.podIP) return [];
      const self = `ip ${own} ${pod.status.podIP}`;
      const allowed = selecting.flatMap((policy) =>
        rulesOf(policy, direction).flatMap((rule) => matches(rule, direction, { policy, network })),
      );
      return [...new Set(allowed).values()].map((match) => `${self} ${match} return`).concat(`${self} ${REFUSED}`);
    });
    return [`chain ${direction} {`, ...lines, '}'].join('\n');
  });
  return [
    `table inet ${table} {}`,
    `delete table inet ${table}`,
    `table inet ${table} {`,
    ...chains,
    ...Object.entries(HOOKS[egressSees]).map(
      ([hook, { priority, jumps }]) =>
        `chain ${hook} { type filter hook ${hook} priority ${priority}; ct state established,related accept; ` +
        `${jumps.map((chain) => `jump ${chain}; `).join('')}}`,
    ),
    '}',
  ].join('\n');
}

function selects({ metadata, spec }: Stored<NetworkPolicy>, direction: string, pod: Stored<Pod>): boolean {
  return (
    pod.spec?.hostNetwork !== true &&
    pod.metadata.namespace === metadata.namespace &&
    spec?.policyTypes?.includes(direction) === true &&
    fits(spec.podSelector, pod.metadata.labels)
  );
}

function rulesOf({ spec }: NetworkPolicy, direction: keyof typeof WAYS): Rule[] {
  return direction === 'Egress'
    ? (spec?.egress ?? []).map(({ to, ports }) => ({ peers: to, ports }))
    : (spec?.ingress ?? []).map(({ from, ports }) => ({ peers: from, ports }));
}

function matches(
  { peers, ports }: Rule,
  direction: keyof typeof WAYS,
  around: { readonly policy: Stored<NetworkPolicy>; readonly network: Network },
): string[] {
  const addresses = peers?.flatMap((peer) => addressesOf(peer, around));
  if (addresses?.length === 0) return [];
  const { other } = WAYS[direction];
  const to = addresses === undefined ? '' : `ip ${other} { ${addresses.join(', ')} } `;
  if (ports === undefined || ports.length === 0) return [to];
  return ports.map(({ protocol = 'TCP', port, endPort }) => {
    if (typeof port !== 'number') throw new Error(`the port ${String(port)} of a policy has no number`);
    return `${to}${protocol.toLowerCase()} dport ${port}${endPort === undefined ? '' : `-${endPort}`}`;
  });
}

function addressesOf(
  { ipBlock, namespaceSelector, podSelector }: Peer,
  { policy, network }: { readonly policy: Stored<NetworkPolicy>; readonly network: Network },
): string[] {
  if (ipBlock?.except !== undefined) throw new Error('ipBlock.except is not known here');
  if (ipBlock !== undefined) return [ipBlock.cidr];
  const isMeant = ({ metadata }: Stored<Namespace>): boolean =>
    namespaceSelector === undefined
      ? metadata.name === policy.metadata.namespace
      : fits(namespaceSelector, metadata.labels);
  const names = new Set(network.namespaces.filter(isMeant).map(({ metadata }) => metadata.name));
  const pods = network.pods.filter(
    ({ metadata }) => names.has(metadata.namespace ?? '') && fits(podSelector, metadata.labels),
  );
  // Networks that see the address of a Service take it for one of its pods.
  const services = network.services.filter(
    ({ metadata, spec }) =>
      spec?.selector !== undefined &&
      pods.some(
        (pod) =>
          pod.metadata.namespace === metadata.namespace &&
          fits({ matchLabels: { ...spec.selector } }, pod.metadata.labels),
      ),
  );
  return [...pods.map(({ status }) => status?.podIP), ...services.map(({ spec }) => spec?.clusterIP)].filter(
    (address): address is string => address !== undefined && isIPv4(address),
  );
}

function fits(selector: Selector | undefined, labels: Labels): boolean {
  const { matchLabels = {}, matchExpressions = [] } = selector ?? {};
  return (
    Object.entries(matchLabels).every(([name, value]) => labels?.[name] === value) &&
    matchExpressions.every(({ key, operator, values = [] }) => {
      const value = labels?.[key];
      const isListed = value !== undefined && values.includes(value);
      const results: Readonly<Record<string, boolean>> = {
        In: isListed,
        NotIn: !isListed,
        Exists: value !== undefined,
        DoesNotExist: value === undefined,
      };
      return results[operator] === true;
    })
  );
}

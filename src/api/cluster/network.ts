import * as z from 'zod';
import { goDuration, nonEmptyText, shaped, textMap, withRules } from '../schema.ts';

/** A list whose items Kubernetes checks. */
const listOf = (description: string) =>
  z
    .array(z.record(z.string(), z.unknown()).meta({ 'x-kubernetes-preserve-unknown-fields': true }))
    .max(64)
    .optional()
    .describe(description);

const allow = z.object({
  clients: listOf('Clients that can connect to OpenBao: peers as in a NetworkPolicy, such as {namespaceSelector: {}}.'),
  storage: listOf(
    'Egress rules of backups and restores, as in a NetworkPolicy: for the object store and its identity service.',
  ),
  notify: listOf(
    'Egress rules of backups, copies and rehearsals, as in a NetworkPolicy: for the URLs in notifySecretRef.',
  ),
  members: listOf('Egress rules of members, as in a NetworkPolicy: for the seal, auth methods and secrets engines.'),
});

const BYTE = '(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])';
const IPV4 = `${BYTE}(\\.${BYTE}){3}`;
const IPV6 = '[0-9a-fA-F]*:[0-9a-fA-F:]*:[0-9a-fA-F:.]*';
const BITS4 = '([12]?[0-9]|3[0-2])';
const BITS6 = '(1[01][0-9]|12[0-8]|[1-9]?[0-9])';

const range = shaped(
  new RegExp(`^(${IPV4}/${BITS4}|${IPV6}/${BITS6})$`),
  'is not a range of addresses: write it like 10.0.0.0/8, or 203.0.113.7/32 for a single one',
  50,
);

/** Whether a Service is a load balancer. In lists, fields have no defaults. */
const isBalanced = (service: string): string => `(has(${service}.type) && ${service}.type == 'LoadBalancer')`;
const classOf = (service: string): string => `(has(${service}.loadBalancerClass) ? ${service}.loadBalancerClass : '')`;

/** Fields of a Service that Kubernetes has under the same names. */
const serviceFields = {
  type: z
    .enum(['ClusterIP', 'NodePort', 'LoadBalancer'])
    .default('ClusterIP')
    .describe('ClusterIP can be reached only inside the Kubernetes cluster.'),
  annotations: textMap('Annotations of the Service, such as settings of a load balancer.'),
  loadBalancerClass: nonEmptyText('LoadBalancer: its class, if there are several.').max(316).optional(),
  loadBalancerSourceRanges: z
    .array(range)
    .max(64)
    .optional()
    .describe('LoadBalancer: client addresses to allow, such as 203.0.113.0/24. The default is all.'),
  externalTrafficPolicy: z
    .enum(['Cluster', 'Local'])
    .optional()
    .describe('NodePort and LoadBalancer: with Local, OpenBao sees the addresses of its clients.'),
  ipFamilies: z
    .array(z.enum(['IPv4', 'IPv6']))
    .min(1)
    .max(2)
    .optional()
    .describe('IP families of the Service, the primary one first.'),
  ipFamilyPolicy: z
    .enum(['SingleStack', 'PreferDualStack', 'RequireDualStack'])
    .optional()
    .describe('Whether to use both IP families.'),
};

const SERVICE_RULES = [
  {
    rule: `${isBalanced('self')} || !(has(self.loadBalancerClass) || has(self.loadBalancerSourceRanges))`,
    message: 'loadBalancerClass and loadBalancerSourceRanges are only for type LoadBalancer',
  },
  {
    rule: "(has(self.type) && self.type != 'ClusterIP') || !has(self.externalTrafficPolicy)",
    message: 'externalTrafficPolicy is only for types NodePort and LoadBalancer',
  },
  {
    rule: `!${isBalanced('self')} || !${isBalanced('oldSelf')} || ${classOf('self')} == ${classOf('oldSelf')}`,
    message: 'loadBalancerClass cannot change while type is LoadBalancer: set type to ClusterIP first, then set both',
  },
] as const;

const service = withRules(z.object(serviceFields), ...SERVICE_RULES);

const further = withRules(
  z.object({
    name: withRules(
      shaped(
        /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/,
        'may contain only lowercase letters, digits and -, with no - at the beginning or end',
        17,
      ).describe(
        'Suffix of the name of the Service, such as public for bao-public. The certificate includes that name.',
      ),
      {
        rule: "self != 'internal'",
        message: 'the Service <cluster>-internal already exists: members use it to find each other',
      },
    ),
    members: z
      .enum(['Leader', 'Standbys', 'All'])
      .default('Leader')
      .describe(
        'Members behind the Service. The default is Leader. ' +
          'Standbys forward requests that they cannot serve to the leader.',
      ),
    ...serviceFields,
  }),
  ...SERVICE_RULES,
);

/** Addresses or CIDR ranges of proxies that OpenBao trusts. */
const proxies = (description: string) =>
  z
    .array(
      shaped(
        new RegExp(`^(${IPV4}(/${BITS4})?|${IPV6}(/${BITS6})?)$`),
        'is neither an address nor a range of them: write it like 10.0.0.5 or 10.0.0.0/8',
        50,
      ),
    )
    .min(1)
    .max(64)
    .optional()
    .describe(description);

const listener = withRules(
  z.object({
    unauthenticatedMetricsAccess: z
      .boolean()
      .optional()
      .describe(
        'Allow Prometheus, and anyone else who can reach OpenBao, to read /v1/sys/metrics without a token. ' +
          'Metrics contain ' +
          'names of mounts and namespaces, but no secrets.',
      ),
    maxRequestSize: z
      .int()
      .min(65_536)
      .max(1_073_741_824)
      .optional()
      .describe('Maximum size of a request in bytes. The default is 33554432. Restores are not limited.'),
    maxRequestDuration: withRules(goDuration('Maximum duration of a request. The default is 90s.').optional(), {
      rule: "duration(self) >= duration('10s')",
      message: 'must be 10s or more: the operator and logins of backups need that time',
    }),
    tlsMinVersion: z
      .enum(['tls12', 'tls13'])
      .optional()
      .describe('Minimum TLS version for clients. The default is tls12.'),
    proxyProtocolAuthorizedAddrs: proxies(
      'Load balancers that send the client address with the PROXY protocol. Others connect as usual.',
    ),
    xForwardedForAuthorizedAddrs: proxies(
      'Proxies whose X-Forwarded-For header is trusted for the client address. It is ignored from others.',
    ),
    xForwardedForHopSkips: z
      .int()
      .min(0)
      .max(16)
      .optional()
      .describe('Addresses to skip at the end of X-Forwarded-For: one for each additional proxy.'),
  }),
  {
    rule: 'has(self.xForwardedForAuthorizedAddrs) || !has(self.xForwardedForHopSkips)',
    message: 'xForwardedForHopSkips is only for xForwardedForAuthorizedAddrs',
  },
);

/** `spec.network` of an OpenBaoCluster. */
export const networkSchema = z.object({
  service: service
    .default({ type: 'ClusterIP' })
    .describe('Service for the leader. Add external host names to tls.extraNames.'),
  services: z
    .array(further)
    .max(8)
    .optional()
    .meta({
      description: 'Additional Services, such as one for external clients, or for reads from standbys.',
      'x-kubernetes-list-type': 'map',
      'x-kubernetes-list-map-keys': ['name'],
    }),
  isolated: z
    .boolean()
    .default(false)
    .describe(
      'Let members reach only each other, DNS and the Kubernetes API, regardless of network.allow.members. ' +
        'Set it before you restore ' +
        'a backup of a cluster that is still in use: ' +
        'the restored cluster would revoke its leases and change its passwords.',
    ),
  allowSharedLeases: z
    .boolean()
    .optional()
    .describe(
      'Restore the backup of a cluster that still exists without isolated, ' +
        'since that cluster is stopped, or this one cannot reach its databases and other systems.',
    ),
  listener: listener.optional().describe('Settings of the OpenBao listener, named as in OpenBao.'),
  allow: allow
    .optional()
    .describe(
      'Profile Hardened: traffic to allow besides the cluster itself, the operator, DNS and the Kubernetes API.',
    ),
});

/** A Service as a spec describes it. */
export type ServiceSpec = z.output<typeof service>;

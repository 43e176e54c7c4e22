import { merge, SMALLEST } from '../../src/api/testing/examples.ts';

/** An admission rule: its name, an accepted cluster, a refused one, and the error message. */
export type Rule = [rule: string, allowed: unknown, refused: unknown, message: string];

const spec = (changes: unknown): unknown => merge(SMALLEST, { spec: changes });
const service = (changes: object): unknown => spec({ network: { service: changes } });
const listener = (changes: object): unknown => spec({ network: { listener: changes } });
const mounted = (mount: object): unknown =>
  spec({ volumes: [{ name: 'keys', secret: { secretName: 'keys' } }], volumeMounts: [mount] });

/** The rules for what members carry, how they are reached, and where their first data comes from. */
export const MEMBER_RULES: readonly Rule[] = [
  [
    'names of resources',
    spec({ resources: { requests: { cpu: 1 }, claims: [{ name: 'a' }] } }),
    spec({ resources: { request: { cpu: 1 } } }),
    'spec.resources.request: field not declared',
  ],
  [
    'fields of a toleration',
    spec({ tolerations: [{ key: 'a', operator: 'Exists', value: '', effect: '' }] }),
    spec({ tolerations: [{ key: 'a', efect: 'NoSchedule' }] }),
    'spec.tolerations[0].efect: field not declared',
  ],
  [
    'effect of a toleration',
    spec({ tolerations: [{ key: 'a', effect: 'NoExecute', tolerationSeconds: 30 }] }),
    spec({ tolerations: [{ key: 'a', effect: 'NoSchedul' }] }),
    'supported values: "NoSchedule"',
  ],
  [
    'timing of Raft',
    spec({ raft: { performanceMultiplier: 5 } }),
    spec({ raft: { performanceMultiplier: 11 } }),
    'less than or equal to 10',
  ],
  [
    'class of a load balancer',
    service({
      type: 'LoadBalancer',
      loadBalancerClass: 'a',
      loadBalancerSourceRanges: ['10.0.0.0/8', 'fd00::/8'],
    }),
    service({ loadBalancerClass: 'a' }),
    'are only for type LoadBalancer',
  ],
  [
    'addresses that a load balancer lets in',
    service({ type: 'LoadBalancer', loadBalancerSourceRanges: ['203.0.113.7/32'] }),
    service({ type: 'LoadBalancer', loadBalancerSourceRanges: ['203.0.113.7'] }),
    'or 203.0.113.7/32 for a single one',
  ],
  [
    'addresses of clients',
    service({ type: 'NodePort', externalTrafficPolicy: 'Local', ipFamilies: ['IPv4'] }),
    service({ externalTrafficPolicy: 'Local' }),
    'is only for types NodePort and LoadBalancer',
  ],
  [
    'further Services',
    spec({ network: { services: [{ name: 'reads', members: 'Standbys' }] } }),
    spec({ network: { services: [{ name: 'internal' }] } }),
    'the Service <cluster>-internal already exists',
  ],
  [
    'a further load balancer',
    spec({ network: { services: [{ name: 'a', type: 'LoadBalancer', loadBalancerClass: 'a' }] } }),
    spec({ network: { services: [{ name: 'a', loadBalancerClass: 'a' }] } }),
    'are only for type LoadBalancer',
  ],
  [
    'proxies',
    listener({ xForwardedForAuthorizedAddrs: ['10.0.0.5', '::1', 'fd00::/8'], xForwardedForHopSkips: 1 }),
    listener({ proxyProtocolAuthorizedAddrs: ['proxy.example.com'] }),
    'is neither an address nor a range of them',
  ],
  [
    'hops need proxies',
    listener({ unauthenticatedMetricsAccess: true }),
    listener({ xForwardedForHopSkips: 1 }),
    'is only for xForwardedForAuthorizedAddrs',
  ],
  [
    'long requests',
    listener({ maxRequestDuration: '5m', maxRequestSize: 65_536 }),
    listener({ maxRequestDuration: '500ms' }),
    'must be 10s or more',
  ],
  ...['POD_NAME', 'BAO_API_ADDR', 'VAULT_RAFT_PATH', 'BAO_STATIC_SEAL_CURRENT_KEY'].map((name): Rule => [
    `variables of members: no ${name}`,
    spec({ env: [{ name: 'GOMEMLIMIT', valueFrom: { resourceFieldRef: { resource: 'limits.memory' } } }] }),
    spec({ env: [{ name, value: 'x' }] }),
    'the operator sets this variable itself',
  ]),
  ...['/', '/openbao', '/openbao/data', '/openbao/data/plugins', '/tmp/', '/var/run/secrets/kubernetes.io'].map(
    (mountPath): Rule => [
      `folders of members: not ${mountPath}`,
      mounted({ name: 'keys', mountPath: '/openbao/keys' }),
      mounted({ name: 'keys', mountPath }),
      'OpenBao itself needs this folder',
    ],
  ),
  [
    'mounts have a volume',
    mounted({ name: 'keys', mountPath: '/usr/lib/softhsm', subPath: 'lib', readOnly: true }),
    mounted({ name: 'other', mountPath: '/openbao/keys' }),
    'each of volumeMounts must have the name of one of volumes',
  ],
  [
    'names of volumes',
    spec({ volumes: [{ name: 'audit', emptyDir: { sizeLimit: '1Gi' } }] }),
    spec({ volumes: [{ name: 'data', emptyDir: {} }] }),
    'members already have a volume with this name',
  ],
  [
    'names of containers',
    spec({ sidecars: [{ name: 'ship', image: 'ship', resources: { limits: { memory: '64Mi' } } }] }),
    spec({ sidecars: [{ name: 'openbao', image: 'ship' }] }),
    'OpenBao runs in the container openbao',
  ],
  [
    'containers have names of their own',
    spec({ initContainers: [{ name: 'a', image: 'a' }], sidecars: [{ name: 'b', image: 'a' }] }),
    spec({ initContainers: [{ name: 'a', image: 'a' }], sidecars: [{ name: 'a', image: 'a' }] }),
    'sidecars and initContainers must have different names',
  ],
  [
    'ports of sidecars',
    spec({ sidecars: [{ name: 'a', image: 'a', ports: [{ name: 'metrics', containerPort: 9_100 }] }] }),
    spec({ sidecars: [{ name: 'a', image: 'a', ports: [{ containerPort: 8_200 }] }] }),
    'OpenBao uses the ports 8200 (api) and 8201 (raft)',
  ],
  [
    'initFrom has a location',
    { ...SMALLEST, spec: { initFrom: { source: { target: { bucket: 'old' } } } } },
    { ...SMALLEST, spec: { initFrom: {} } },
    'set backup.target or initFrom.source.target',
  ],
  [
    'initFrom is not for external servers',
    spec({ initFrom: { ifNone: 'Initialize' } }),
    spec({ initFrom: {}, external: { addresses: ['https://bao:8200'] } }),
    'with external, create an OpenBaoRestore',
  ],
];

import { expect, test } from '@jest/globals';
import { clusterSpecSchema } from '../../api/cluster/spec.ts';
import { merge, SMALLEST } from '../../api/testing/examples.ts';
import type { EndpointSlice, NetworkPolicy } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { namesOf } from '../../model/names.ts';
import { type KubernetesApi, networkObjects } from './network-policies.ts';

type Egress = NonNullable<NonNullable<NetworkPolicy['spec']>['egress']>;

const endpoints = (addresses: string[], port: number) =>
  ({ endpoints: [{ addresses }], ports: [{ port }] }) as unknown as Stored<EndpointSlice>;

const HARDENED = { profile: 'Hardened', replicas: 3, unseal: { acceptKeyInSecret: true } };

/** The policies of a cluster, by their names. */
function policiesOf(given: object, kubernetes: KubernetesApi = { endpoints: undefined }) {
  const names = namesOf({ metadata: { name: 'bao', namespace: 'team', uid: '', generation: 1 } });
  const spec = clusterSpecSchema.parse(merge(SMALLEST.spec, given));
  const objects = networkObjects({ names, spec, home: 'openbao-system', kubernetes });
  return Object.fromEntries(objects.map(({ object }) => [object.metadata.name, (object as NetworkPolicy).spec]));
}

/** What members may reach, where the Kubernetes API is there. */
function egressOf(kubernetes: KubernetesApi): Egress {
  return policiesOf(HARDENED, kubernetes).bao?.egress ?? [];
}

const to = (port: number, ...cidrs: string[]) => ({
  to: cidrs.map((cidr) => ({ ipBlock: { cidr } })),
  ports: [{ protocol: 'TCP', port }],
});

test.each([
  ['its Service and its endpoints', ['10.96.0.1'], ['172.18.0.3', '172.18.0.2'], ['172.18.0.2/32', '172.18.0.3/32']],
  ['the same with IPv6', ['fd00::1'], ['fd01::2'], ['fd01::2/128']],
])('members reach the Kubernetes API by %s', (_what, addresses, behind, cidrs) => {
  const egress = egressOf({ called: { addresses, port: 443 }, endpoints: endpoints(behind, 6443) });
  const service = `${addresses[0] ?? ''}${addresses[0]?.includes(':') ? '/128' : '/32'}`;
  expect(egress).toEqual(expect.arrayContaining([to(443, service), to(6443, ...cidrs)]));
});

test('names are looked up on the port of the DNS Service, and on those behind it on OpenShift and Gardener', () => {
  const egress = egressOf({ endpoints: undefined });
  const dns = [53, 5353, 8053].flatMap((port) => [
    { protocol: 'UDP', port },
    { protocol: 'TCP', port },
  ]);
  expect(egress[0]).toEqual({ ports: dns });
});

test('members of an isolated cluster reach no database, whatever the spec allows them', () => {
  const database = { ports: [{ port: 5432 }] };
  const network = { isolated: true, allow: { members: [database] } };
  const hardened = policiesOf({ ...HARDENED, network });
  expect(Object.keys(hardened)).toEqual(['bao', 'bao-backup', 'bao-rehearsal', 'bao-isolated']);
  for (const name of ['bao', 'bao-isolated']) expect(hardened[name]?.egress).not.toContainEqual(database);
  // The pod that checks the network must have the policy of members alone.
  const components = (operator: string, ...values: string[]) => ({
    podSelector: {
      matchExpressions: [{ key: 'app.kubernetes.io/component', operator, values }],
    },
  });
  expect(hardened['bao-backup']).toMatchObject(components('NotIn', 'server', 'rehearsal', 'isolation'));
  expect(policiesOf({ network })).toEqual({
    'bao-isolated': expect.objectContaining({ policyTypes: ['Egress'] }),
  });
  expect(hardened['bao-isolated']).toMatchObject(components('In', 'server', 'isolation'));
  expect(policiesOf({})).toEqual({});
});

test('the pods of copies reach only DNS, the members and the stores that are allowed', () => {
  const storage = [to(443, '192.0.2.0/24')];
  const { podSelector, egress } = policiesOf({ ...HARDENED, network: { allow: { storage } } })['bao-backup'] ?? {};
  expect(podSelector?.matchExpressions).toMatchObject([
    { operator: 'NotIn', values: expect.not.arrayContaining(['copy']) },
  ]);
  expect(egress?.slice(2)).toEqual(storage);
});

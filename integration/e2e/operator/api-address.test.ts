import { expect, test } from '@jest/globals';
import { messageOf } from '../../../src/base/failure.ts';
import { NetworkPolicy, Service } from '../../../src/kube/kinds.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { ManagedCluster, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { PolicyEnforcer } from '../harness/policy-enforcer.ts';

const space = shared(() => TestNamespace.create('api-address'));
// Other suites test policies where the network sees the address of the endpoint, as most do.
const enforcer = shared(() => PolicyEnforcer.start(space().name, 'Service'));
const bao = shared(() =>
  ManagedCluster.start(space(), 'bao', {
    profile: 'Hardened',
    replicas: 3,
    unseal: { acceptKeyInSecret: true },
  }),
);

/** Whether a member gets a new connection to the Kubernetes API. The response does not matter. */
async function reachesApi(): Promise<boolean> {
  const ask = ['bao', 'status', '-tls-skip-verify', '-address=https://kubernetes.default.svc'];
  return !/dial tcp/.test(
    await space()
      .kubectl('exec', 'bao-0', '--', ...ask)
      .catch(messageOf),
  );
}

test('a Hardened cluster works where the network sees the address of the Service, but not without the rule for it', async () => {
  expect(enforcer()).toBeDefined();
  await untilCondition(space(), 'bao', { type: 'OperatorAccess', status: 'True' });
  expect(await reachesApi()).toBe(true);

  const { client, name: namespace } = space();
  const service = await client.get(Service, { namespace: 'default', name: 'kubernetes' });
  const address = `${service?.spec?.clusterIP ?? ''}/32`;
  await bao().change({ paused: true });
  await untilCondition(space(), 'bao', { type: 'Reconciling', status: 'False', reason: 'Paused' });
  const rules = (await client.get(NetworkPolicy, { namespace, name: 'bao' }))?.spec?.egress ?? [];
  const others = rules.filter(({ to = [] }) => !to.some(({ ipBlock }) => ipBlock?.cidr === address));
  expect(others).toHaveLength(rules.length - 1);
  await client.patch(NetworkPolicy, { namespace, name: 'bao' }, { spec: { egress: others } });
  await until('members cannot reach the API server', async () => !(await reachesApi()));
});

import { expect, test } from '@jest/globals';
import { mapValues } from '../../base/map-values.ts';
import { Secret, StatefulSet } from '../../kube/kinds.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';
import type { ContainerVariable } from './proxy.ts';

const PROXY = { name: 'HTTPS_PROXY', value: 'http://proxy:3128' };
const TRANSIT = { type: 'transit', credentialsSecretRef: { name: 'own' } };
const from = (key: string) => ({ secretKeyRef: { name: 'own', key } });

/** A cluster beside the Secret `own`. */
async function clusterOf(spec: object, own: Record<string, string> = {}): Promise<OperatorFixture> {
  const kube = new OperatorFixture();
  kube.putSealKey('bao');
  kube.put(Secret, { metadata: { name: 'own' }, stringData: own });
  await change(kube, spec);
  return kube;
}

async function change(kube: OperatorFixture, spec: object): Promise<void> {
  kube.putCluster('bao', spec, { initialized: true });
  await kube.reconcile('bao');
}

const templateIn = (kube: OperatorFixture) => kube.get(StatefulSet, 'bao')?.spec?.template;
const serverIn = (kube: OperatorFixture) => ({ ...templateIn(kube)?.spec?.containers[0] });

/** The hosts in NO_PROXY and in no_proxy, after the expansion that a kubelet makes. */
function exceptionsIn(kube: OperatorFixture): (string[] | undefined)[] {
  const { env = [], envFrom } = serverIn(kube);
  const own = mapValues(kube.get(Secret, 'own')?.data ?? {}, (text) => atob(text));
  const known = new Map(Object.entries({ KUBERNETES_SERVICE_HOST: '10.96.0.1', ...(envFrom && own) }));
  const expand = ({ value = '', valueFrom }: ContainerVariable): string =>
    own[valueFrom?.secretKeyRef?.key ?? ''] ??
    value.replaceAll(/\$\((\w+)\)/g, (whole, other: string) => known.get(other) ?? whole);
  for (const variable of env) known.set(variable.name, expand(variable));
  return ['NO_PROXY', 'no_proxy'].map((name) => known.get(name)?.split(','));
}

function expectExceptions(kube: OperatorFixture, ...own: string[]): void {
  const ours = ['localhost', '127.0.0.1', 'kubernetes.default.svc', '10.96.0.1', `.${kube.namespace}.svc`];
  const list: unknown = expect.arrayContaining([...own, ...ours]);
  expect(exceptionsIn(kube)).toEqual([list, list]);
}

test.each([
  PROXY,
  { ...PROXY, name: 'https_proxy' },
  { ...PROXY, name: 'HTTP_PROXY' },
  { name: 'http_proxy', valueFrom: from('proxy') },
])('members with the proxy %j reach the addresses of the operator directly', async (proxy) => {
  expectExceptions(await clusterOf({ env: [proxy] }));
});

test.each([
  { env: [PROXY, { name: 'NO_PROXY', value: 'a,b' }] },
  { env: [{ name: 'no_proxy', value: 'a,b' }, PROXY] },
  { env: [PROXY, { name: 'NO_PROXY', valueFrom: from('NO_PROXY') }] },
  {
    env: [PROXY, { name: 'NO_PROXY', valueFrom: from('NO_PROXY') }, { name: 'no_proxy', value: '$(NO_PROXY)' }],
  },
  { env: [PROXY], unseal: TRANSIT },
])('the exceptions of the user are kept in %j', async (spec) => {
  expectExceptions(await clusterOf(spec, { NO_PROXY: 'a,b' }), 'a', 'b');
});

test('a proxy in the credentials of the seal counts too, and members stay as they are while that Secret is missing', async () => {
  const kube = await clusterOf({ unseal: TRANSIT }, { https_proxy: 'http://me:password@proxy', no_proxy: 'a' });
  expectExceptions(kube, 'a');
  const before = templateIn(kube);
  expect(JSON.stringify(before)).not.toContain('password');
  kube.delete(Secret, 'own');
  await kube.reconcile('bao');
  expect(templateIn(kube)).toEqual(before);
});

test.each([{}, { unseal: TRANSIT }, { env: [{ ...PROXY, value: '' }] }])(
  'members of %j have no proxy, and get no exceptions',
  async (spec) => {
    expect(exceptionsIn(await clusterOf(spec, { VAULT_TOKEN: 'token' }))).toEqual([undefined, undefined]);
  },
);

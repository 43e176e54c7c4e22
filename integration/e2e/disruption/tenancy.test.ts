import { afterAll, expect, test } from '@jest/globals';
import { RoleBinding } from '../../../src/kube/kinds.ts';
import { OpenBaoTenants } from '../../../src/provisioner/tenant.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { applyCluster, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { installOperator, operatorSpace, RELEASE } from '../harness/release.ts';

const CONTROLLER = `--as=system:serviceaccount:${RELEASE.namespace}:${RELEASE.name}`;
const READY = { type: 'Ready', status: 'True' } as const;

const space = shared(() => TestNamespace.create('tenancy'));
const home = shared(operatorSpace);

afterAll(() => installOperator());

test('rights and quota are removed even if the tenant was deleted while the provisioner was down', async () => {
  const { apiVersion, kind } = OpenBaoTenants;
  const spec = { quota: { pods: '9' } };
  await space().applyText(JSON.stringify({ apiVersion, kind, metadata: { name: 'gone' }, spec }));
  await space().kubectl('wait', '--for=condition=Ready', 'openbaotenant/gone', '--timeout=60s');
  const scale = (replicas: number): Promise<string> =>
    home().kubectl('scale', `deployment/${RELEASE.name}-provisioner`, `--replicas=${replicas}`);
  const pods = 'app.kubernetes.io/component=provisioner';
  await scale(0);
  await home().kubectl('wait', '--for=delete', 'pod', `--selector=${pods}`, '--timeout=60s');
  await space().kubectl('delete', 'openbaotenant/gone');
  await scale(1);
  await until('rights and quota are gone', async () => {
    const given = '--selector=app.kubernetes.io/managed-by=openbao-provisioner';
    return (await space().kubectl('get', 'rolebindings,resourcequotas', given, '--output=name')) === '';
  });
});

test('where tenants are required, a cluster waits for one and reports it', async () => {
  // The cluster is served at first; the upgrade then revokes the automatic rights.
  await applyCluster(space(), 'bao', { replicas: 1 });
  await untilCondition(space(), 'bao', READY);
  await installOperator('tenancy=Required');
  await until('the old rights are gone', async () => {
    const ref = { namespace: space().name, name: `${RELEASE.name}-tenant` };
    return (await space().client.get(RoleBinding, ref)) === undefined;
  });
  await space().kubectl('annotate', 'openbaocluster/bao', 'test=look-again');
  const { message } = await untilCondition(space(), 'bao', {
    type: 'Stalled',
    status: 'True',
    reason: 'NoTenant',
  });
  expect(message).toContain(`${space().name}. Create an OpenBaoTenant there`);
  const { apiVersion, kind } = OpenBaoTenants;
  await space().applyText(JSON.stringify({ apiVersion, kind, metadata: { name: 'us' }, spec: {} }));
  await untilCondition(space(), 'bao', READY);
});

test('an operator for a single namespace serves that one, without rights elsewhere', async () => {
  await installOperator('tenancy=SingleNamespace');
  try {
    await applyCluster(home(), 'single', { replicas: 1, deletionPolicy: 'Delete' });
    await untilCondition(home(), 'single', READY);
    for (const what of ['openbaoclusters', 'pods', 'secret/any']) {
      await expect(space().kubectl('get', what, CONTROLLER)).rejects.toThrow('Forbidden');
    }
  } finally {
    await home().kubectl('delete', 'openbaocluster/single', '--ignore-not-found');
  }
});

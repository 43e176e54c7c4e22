import { expect, test } from '@jest/globals';
import { DEFAULT_AUDIENCE } from '../../../src/api/audience.ts';
import type { TenantStatus } from '../../../src/api/tenant.ts';
import { ResourceQuota, RoleBinding } from '../../../src/kube/kinds.ts';
import { OpenBaoTenants } from '../../../src/provisioner/tenant.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import type { NamespaceAccess } from '../harness/access.ts';
import { applyCluster, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { operatorSpace, RELEASE } from '../harness/release.ts';

const ROLE = `${RELEASE.name}-tenant`;
const CONTROLLER = `--as=system:serviceaccount:${RELEASE.namespace}:${RELEASE.name}`;
const PROVISIONER = `${CONTROLLER}-provisioner`;

const space = shared(() => TestNamespace.create('tenants'));
const home = shared(operatorSpace);

/** Applies a tenant and returns its status. */
async function applyTenant(where: NamespaceAccess, name: string, spec: object): Promise<TenantStatus | undefined> {
  const { apiVersion, kind } = OpenBaoTenants;
  await where.applyText(JSON.stringify({ apiVersion, kind, metadata: { name }, spec }));
  const { status } = await where.until(
    OpenBaoTenants,
    name,
    'has been looked at',
    (tenant) => tenant.status?.observedGeneration === tenant.metadata.generation,
  );
  return status;
}

/** Resolves when the controller has its rights in a namespace, or has them no more. */
async function untilRights(namespace: string, areThere: boolean): Promise<void> {
  await until(`the controller ${areThere ? 'has' : 'has no'} rights in ${namespace}`, async () => {
    const binding = await space().client.get(RoleBinding, { namespace, name: ROLE });
    return (binding !== undefined) === areThere;
  });
}

test('the controller may do nothing in a namespace without a cluster or tenant, not even read', async () => {
  for (const [verb, what] of [
    ['get', 'secret/any'],
    ['get', 'pods'],
    ['get', 'configmaps'],
    ['delete', 'pod/any'],
  ] as const) {
    await expect(space().kubectl(verb, what, CONTROLLER)).rejects.toThrow('Forbidden');
  }
  const everywhere = space().kubectl('get', 'secrets', '--all-namespaces', CONTROLLER);
  await expect(everywhere).rejects.toThrow('Forbidden');
});

test('a tenant gets the audience that its roles have to bind, and the controller may work there', async () => {
  expect(await applyTenant(space(), 'own', {})).toMatchObject({ audience: DEFAULT_AUDIENCE });
  await space().kubectl('wait', '--for=condition=Ready', 'openbaotenant/own', '--timeout=60s');
  await expect(space().kubectl('get', 'pods', CONTROLLER)).resolves.toBeDefined();
  // Secrets can be read only by their names.
  await expect(space().kubectl('get', 'secrets', CONTROLLER)).rejects.toThrow('Forbidden');
  // Taken away by hand, they come back.
  await space().kubectl('delete', `rolebinding/${ROLE}`);
  await untilRights(space().name, true);
  await space().kubectl('delete', 'openbaotenant/own');
  await untilRights(space().name, false);
});

test('who may edit a namespace may run clusters there, but is not the one who makes tenants', async () => {
  await space().kubectl('create', 'rolebinding', 'ada', '--clusterrole=edit', '--user=ada');
  await space().kubectl('create', 'rolebinding', 'bob', '--clusterrole=view', '--user=bob');
  for (const what of ['openbaoclusters', 'openbaorestores']) {
    const response = await space().kubectl('auth', 'can-i', 'create', what, '--as=ada');
    expect(response).toContain('yes');
  }
  await expect(space().kubectl('delete', 'openbaotenant/any', '--as=ada')).rejects.toThrow('Forbidden');
  await expect(space().kubectl('get', 'openbaoclusters', '--as=bob')).rejects.toThrow('Forbidden');
});

test('a tenant does not get the namespace of another one', async () => {
  const status = await applyTenant(space(), 'greedy', { targetNamespace: 'kube-system' });
  expect(status?.audience).toBeUndefined();
  expect(status?.conditions).toContainEqual(
    expect.objectContaining({ type: 'Ready', status: 'False', reason: 'ForeignNamespace' }),
  );
  await expect(space().kubectl('get', 'pods', '--namespace=kube-system', CONTROLLER)).rejects.toThrow('Forbidden');
});

test('quotas from the namespace of the operator apply to a tenant, and are deleted with it', async () => {
  const { name } = space();
  const quota = { 'count/openbaoclusters.openbao.org': '1' };
  try {
    // The owners of the namespace may have a tenant of the same name, which changes nothing.
    await applyTenant(space(), name, { quota: { 'count/openbaoclusters.openbao.org': '100' } });
    await applyTenant(home(), name, { targetNamespace: name, quota });
    await space().until(ResourceQuota, `openbao-${name}`, 'counts', ({ status }) => status?.used !== undefined);
    await applyCluster(space(), 'first', { paused: true });
    await expect(applyCluster(space(), 'second', { paused: true })).rejects.toThrow('exceeded quota');
    const many = applyTenant(home(), name, { targetNamespace: name, quota: { pods: 'many' } });
    await expect(many).rejects.toThrow('spec.quota.pods');
  } finally {
    for (const namespace of [RELEASE.namespace, name]) {
      await home().client.delete(OpenBaoTenants, { namespace, name });
    }
  }
  await until('the quota is gone', async () => {
    const labels = 'app.kubernetes.io/managed-by=openbao-provisioner';
    return (await space().client.list(ResourceQuota, { namespace: name, labels })).length === 0;
  });
});

test('without a tenant the controller has its rights as long as there is a cluster', async () => {
  await applyCluster(space(), 'first', { paused: true });
  await untilCondition(space(), 'first', { type: 'Reconciling', reason: 'Paused', status: 'False' });
  await space().kubectl('delete', 'openbaocluster', '--all');
  await untilRights(space().name, false);
});

test('the provisioner can give these rights and no others, and has none of them itself', async () => {
  const give = (role: string): Promise<string> =>
    space().kubectl(
      ...['create', 'rolebinding', 'mine', `--clusterrole=${role}`, '--user=me', '--dry-run=server'],
      PROVISIONER,
    );
  await expect(give(ROLE)).resolves.toContain('created');
  await expect(give('cluster-admin')).rejects.toThrow('is forbidden');
  await expect(space().kubectl('get', 'secret/any', PROVISIONER)).rejects.toThrow('Forbidden');
  await expect(space().kubectl('get', 'pods', PROVISIONER)).rejects.toThrow('Forbidden');
});

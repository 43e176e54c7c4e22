import { expect, test } from '@jest/globals';
import { ApiFixture } from '../../simulation/kubernetes/api-fixture.ts';
import { API_VERSION } from '../api/cluster/resource.ts';
import type { OpenBaoTenant } from '../api/tenant.ts';
import { ResourceQuota } from '../kube/kinds.ts';
import { type Stored, stored } from '../kube/object.ts';
import { Grants } from './grants.ts';
import { OpenBaoTenants } from './tenant.ts';

const GRANTEE = { role: 'tenant', account: 'controller', operatorNamespace: 'openbao-system' };

function tenantIn(namespace: string, pods: string): Stored<OpenBaoTenant> {
  const metadata = { name: 'team-a', namespace, generation: 1 };
  return stored(OpenBaoTenants, { apiVersion: API_VERSION, metadata, spec: { quota: { pods } } });
}

/** Applies the quotas of these tenants, and returns the result. */
async function limit(
  ...tenants: Stored<OpenBaoTenant>[]
): Promise<{ readonly limits: Record<string, unknown>; readonly refused: readonly string[] }> {
  const kube = new ApiFixture('team-a');
  // The existing quota has an extra limit.
  const labels = { 'app.kubernetes.io/managed-by': 'openbao-provisioner' };
  const metadata = { namespace: 'team-a', name: 'openbao-team-a', labels };
  await kube.client.apply(ResourceQuota, { metadata, spec: { hard: { pods: '2', services: '1' } } });
  const limits: Record<string, unknown> = {};
  kube.afterWrite = ({ name }) => (limits[name] = kube.get(ResourceQuota, name)?.spec?.hard);
  const grants = new Grants(kube.client, GRANTEE);
  const refused = await grants.limit('team-a', tenants, new AbortController().signal);
  return { limits, refused: [...refused.keys()].map(({ metadata }) => metadata.namespace) };
}

test('the owners of a namespace cannot replace a quota of the operator by one of the same name', async () => {
  const { limits, refused } = await limit(tenantIn('team-a', '1000'), tenantIn('openbao-system', '2'));
  expect(Object.entries(limits)).toEqual([
    ['openbao-team-a', { pods: '2' }],
    ['own-openbao-team-a', { pods: '1000' }],
  ]);
  expect(refused).toEqual([]);
});

test('a rejected quota does not block the others', async () => {
  for (const [broken, well] of [
    ['team-a', 'openbao-system'],
    ['openbao-system', 'team-a'],
  ] as const) {
    const { limits, refused } = await limit(tenantIn(broken, '1.5'), tenantIn(well, '2'));
    expect(Object.values(limits)).toEqual([{ pods: '2' }]);
    expect(refused).toEqual([broken]);
  }
});

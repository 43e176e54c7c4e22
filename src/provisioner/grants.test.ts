import { expect, test } from '@jest/globals';
import { API_VERSION } from '../api/cluster/resource.ts';
import type { OpenBaoTenant } from '../api/tenant.ts';
import type { KubeClient } from '../kube/client.ts';
import { KubeFailure } from '../kube/failure.ts';
import { ResourceQuota } from '../kube/kinds.ts';
import { stored, type Stored } from '../kube/object.ts';
import { Grants } from './grants.ts';
import { OpenBaoTenants } from './tenant.ts';

const GRANTEE = { role: 'tenant', account: 'controller', home: 'openbao-system' };

function tenantIn(namespace: string, pods: string): Stored<OpenBaoTenant> {
  const metadata = { name: 'team-a', namespace, generation: 1 };
  return stored(OpenBaoTenants, { apiVersion: API_VERSION, metadata, spec: { quota: { pods } } });
}

/** Applies the quotas of these tenants, and returns the result. */
async function limit(
  ...tenants: Stored<OpenBaoTenant>[]
): Promise<{ readonly limits: Record<string, string | undefined>; readonly refused: readonly string[] }> {
  const limits: Record<string, string | undefined> = {};
  // The existing quota has an extra limit.
  const hard = { pods: '2', services: '1' };
  const labels = { 'app.kubernetes.io/managed-by': 'openbao-provisioner' };
  const metadata = { namespace: 'team-a', name: 'openbao-team-a', labels };
  const before = stored(ResourceQuota, { metadata, spec: { hard } });
  const client = {
    list: () => Promise.resolve([before]),
    delete: () => Promise.resolve(true),
    apply: (_kind: unknown, quota: ResourceQuota) => {
      const pods = quota.spec?.hard?.pods;
      if (pods === 'none') return Promise.reject(KubeFailure.refused('apply', { reason: 'Invalid' }));
      limits[quota.metadata?.name ?? ''] = pods;
      return Promise.resolve();
    },
  };
  const grants = new Grants(client as unknown as KubeClient, GRANTEE);
  const refused = await grants.limit('team-a', tenants, new AbortController().signal);
  return { limits, refused: [...refused.keys()].map(({ metadata }) => metadata.namespace) };
}

test('the owners of a namespace cannot replace a quota of the operator by one of the same name', async () => {
  const { limits, refused } = await limit(tenantIn('team-a', '1000'), tenantIn('openbao-system', '2'));
  expect(Object.entries(limits)).toEqual([
    ['openbao-team-a', '2'],
    ['own-openbao-team-a', '1000'],
  ]);
  expect(refused).toEqual([]);
});

test('a rejected quota does not block the others', async () => {
  for (const [broken, well] of [
    ['team-a', 'openbao-system'],
    ['openbao-system', 'team-a'],
  ] as const) {
    const { limits, refused } = await limit(tenantIn(broken, 'none'), tenantIn(well, '2'));
    expect(Object.values(limits)).toEqual(['2']);
    expect(refused).toEqual([broken]);
  }
});

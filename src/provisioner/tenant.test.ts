import { expect, test } from '@jest/globals';
import { API_VERSION } from '../api/cluster/resource.ts';
import type { OpenBaoTenant } from '../api/tenant.ts';
import type { Stored } from '../kube/object.ts';
import { tenantStatus } from './tenant.ts';

const AROUND = {
  operatorNamespace: 'openbao-system',
  audience: 'bao',
  now: new Date('2026-01-02T03:04:05Z'),
};

function tenantIn(namespace: string, targetNamespace?: string): Stored<OpenBaoTenant> {
  return {
    apiVersion: API_VERSION,
    kind: 'OpenBaoTenant',
    metadata: {
      name: 'team',
      namespace,
      generation: 2,
      uid: 'u',
      resourceVersion: '1',
      creationTimestamp: '2026-01-01T00:00:00Z',
    },
    spec: targetNamespace === undefined ? {} : { targetNamespace },
  };
}

test.each([
  ['team-a', undefined, 'team-a'],
  ['team-a', 'team-a', 'team-a'],
  ['openbao-system', 'team-a', 'team-a'],
])('a tenant in %s that asks for %s gets %s, and its status has the audience', (namespace, target, served) => {
  const status = tenantStatus(tenantIn(namespace, target), AROUND);
  expect(status).toMatchObject({ observedGeneration: 2, audience: 'bao' });
  expect(status.conditions?.find(({ type }) => type === 'Ready')).toMatchObject({
    status: 'True',
    message: `OpenBaoClusters in ${served} are served`,
  });
});

test('a tenant does not get the namespace of another one', () => {
  const status = tenantStatus(tenantIn('team-a', 'team-b'), AROUND);
  expect(status).not.toHaveProperty('audience');
  expect(status.conditions?.map(({ type, status: is }) => [type, is])).toEqual([
    ['Ready', 'False'],
    ['Stalled', 'True'],
  ]);
});

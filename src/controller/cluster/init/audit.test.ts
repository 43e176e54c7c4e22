import { expect, test } from '@jest/globals';
import { PersistentVolumeClaim } from '../../../kube/kinds.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { OpenBaoRestores } from '../../../model/restores.ts';
import { reconcileRestore } from '../../restore/reconcile.ts';
import type { OperatorFixture } from '../../testing/operator-fixture.ts';
import { change, find, KEY, started } from './testing/searches.ts';
import { condition, reason } from './testing/waiting.ts';

const DEVICE = { path: 'file', type: 'file', digest: '0', file: '/var/log/bao/audit.log' };
const VOLUME = {
  volumes: [{ name: 'log', emptyDir: {} }],
  volumeMounts: [{ name: 'log', mountPath: '/var/log/bao' }],
};

const step = (kube: OperatorFixture) => reconcileRestore(kube.operator, 'team/bao-init', new AbortController().signal);

/** A new cluster whose restore has found an audit device without a volume. */
async function waiting(): Promise<OperatorFixture> {
  const kube = await started();
  await kube.reconcile('bao');
  const status = { phase: 'Preparing', key: KEY, audit: { devices: [DEVICE] } };
  kube.put(OpenBaoRestores, { ...kube.get(OpenBaoRestores, 'bao-init'), status } as never);
  await step(kube);
  await kube.reconcile('bao');
  return kube;
}

test('AUDIT-1: initFrom waits for the volume of an audit device without a limit, and keeps its placeholder', async () => {
  const kube = await waiting();
  kube.later(120);
  await step(kube);
  await kube.reconcile('bao');
  expect(condition(kube)).toMatchObject({
    status: 'False',
    reason: 'AuditDeviceMisfit',
    message: expect.stringContaining('Mount a writable volume at /var/log/bao'),
  });
  expect(condition(kube, 'Stalled')).toMatchObject({ status: 'True', reason: 'InitBlocked' });
  expect(kube.get(OpenBaoClusters, 'bao')?.status?.initFrom?.backup).toBe(KEY);
  expect(kube.get(PersistentVolumeClaim, 'data-bao-0')).toBeDefined();
});

test.each([
  ['has the volume', VOLUME, 'Restoring'],
  ['names another backup', { initFrom: { source: { key: KEY.replace('1218', '1217') } } }, 'Searching'],
])('it starts over with a new placeholder once the spec %s', async (_what, spec, next) => {
  const kube = await waiting();
  change(kube, { spec });
  await step(kube);
  expect(kube.get(OpenBaoRestores, 'bao-init')?.status?.phase).toBe('Pending');
  await kube.reconcile('bao');
  expect(kube.get(PersistentVolumeClaim, 'data-bao-0')).toBeUndefined();
  await kube.reconcile('bao');
  await find(kube);
  expect([kube.get(OpenBaoRestores, 'bao-init'), reason(kube)]).toEqual([undefined, next]);
});

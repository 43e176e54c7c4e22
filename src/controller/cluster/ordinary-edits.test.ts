import { expect, test } from '@jest/globals';
import { PersistentVolumeClaim, Secret, StatefulSet } from '../../kube/kinds.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';

const BAO = { namespace: 'team', name: 'bao' };

async function running(): Promise<OperatorFixture> {
  const kube = new OperatorFixture();
  kube.putSealKey('bao');
  kube.putCluster('bao', { replicas: 1 }, { initialized: true });
  await kube.serveAlone('bao');
  return kube;
}

const statusOf = (kube: OperatorFixture) => kube.get(OpenBaoClusters, 'bao')?.status;
const conditionOf = (kube: OperatorFixture, wanted: string) =>
  statusOf(kube)?.conditions?.find(({ type }) => type === wanted);

test('the storage class in use is in the status, and writing it into the spec leaves the StatefulSet as it is', async () => {
  const kube = await running();
  const claim = kube.get(PersistentVolumeClaim, 'data-bao-0');
  kube.put(PersistentVolumeClaim, { ...claim, spec: { ...claim?.spec, storageClassName: 'standard' } } as never);
  await kube.reconcile('bao');
  expect(statusOf(kube)?.storageClasses).toEqual({ storage: 'standard' });
  const before = kube.get(StatefulSet, 'bao');
  kube.api.patch(OpenBaoClusters, BAO, { spec: { storage: { storageClassName: 'standard' } } });
  await kube.reconcile('bao');
  expect([kube.get(StatefulSet, 'bao'), conditionOf(kube, 'Stalled')?.status]).toEqual([before, 'False']);
});

test.each([
  [false, 'True'],
  ['false', 'True'],
  [0, 'True'],
  [true, 'False'],
  ['true', 'False'],
])('disable_mlock: %j stalls the cluster before a member is touched: %s', async (value, stalled) => {
  const kube = await running();
  const before = kube.get(StatefulSet, 'bao')?.metadata.generation;
  kube.api.patch(OpenBaoClusters, BAO, { spec: { configuration: { disable_mlock: value } } });
  await kube.reconcile('bao');
  expect(conditionOf(kube, 'Stalled')?.status).toBe(stalled);
  expect(kube.get(StatefulSet, 'bao')?.metadata.generation === before).toBe(stalled === 'True');
});

test.each([
  [{}, 'info'],
  [{ configuration: { log_level: 'debug' } }, 'debug'],
  [{ env: [{ name: 'BAO_LOG_LEVEL', value: 'trace' }] }, undefined],
])('with %j, the set-up ends by setting the log level %s', async (spec, level) => {
  const kube = new OperatorFixture();
  kube.putCluster('bao', { replicas: 1, ...spec });
  await kube.reconcile('bao');
  const file = Buffer.from(kube.get(Secret, 'bao-bootstrap')?.data?.['server.json'] ?? '', 'base64').toString();
  expect(file).toContain('revoke-self');
  expect(/"path": "sys\/loggers".*?"level": "(\w+)".*revoke-self/s.exec(file)?.[1]).toBe(level);
});

test('a member that is down is not blamed on the network', async () => {
  const kube = await running();
  kube.putMember('bao', 'bao-0', { ready: false, labels: { 'openbao-sealed': 'true' } });
  kube.openbao.serve([]);
  kube.operator.maintenanceSchedule.forget(kube.get(OpenBaoClusters, 'bao')?.metadata as never);
  await kube.reconcile('bao');
  expect(conditionOf(kube, 'OperatorAccess')).toMatchObject({ status: 'False', reason: 'NoLeader' });
  expect(conditionOf(kube, 'OperatorAccess')?.message).not.toMatch(/network|DNS/);
});

import { expect, test } from '@jest/globals';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { endJob } from '../../testing/end-job.ts';
import { OperatorFixture } from '../../testing/operator-fixture.ts';

const LAST = {
  key: 'team/bao/20200101T000000.000Z-manual-56153d23.snap',
  kind: 'manual',
  time: '2020-01-01T00:00:00Z',
  bytes: 1,
};

/** A cluster whose only member serves, with this in `status.backup`. */
async function serving(backup: object, ofSpec: object = {}): Promise<OperatorFixture> {
  const kube = new OperatorFixture();
  const spec = { replicas: 1, backup: { jwtAuthRole: 'backup', target: { bucket: 'backups' }, ...ofSpec } };
  kube.putSealKey('bao');
  kube.putCluster('bao', spec, { initialized: true, backup });
  await kube.serveAlone('bao');
  await kube.reconcile('bao');
  return kube;
}

const started = (kube: OperatorFixture): string[] =>
  kube.all().flatMap((name) => /^Job team\/(bao-members-.*)/.exec(name)?.[1] ?? []);
const before = (...members: string[]) => ({ lastSuccess: LAST, memberSet: { members } });

test.each([
  ['a blue/green upgrade', before('bao-green-0')],
  ['scaling', before('bao-0', 'bao-1', 'bao-2')],
])('INIT-12: one backup follows %s', async (_change, status) => {
  const kube = await serving(status);
  const [name = ''] = started(kube);
  expect(kube.get(OpenBaoClusters, 'bao')?.status?.backup?.memberSet?.members).toEqual(['bao-0']);
  endJob(kube, name, { failure: { code: 'no-leader', message: 'no leader' } });
  await kube.reconcile('bao');
  expect(started(kube)).toEqual([name]);
});

test.each<[string, object, object?]>([
  ['the members are the same', before('bao-0')],
  ['the operator sees the members for the first time', { lastSuccess: LAST }],
  ['the cluster has no backup', { memberSet: { members: ['bao-green-0'] } }],
  ['backups are suspended', before('bao-green-0'), { suspend: true }],
])('none starts if %s', async (_why, status, ofSpec = {}) => {
  expect(started(await serving(status, ofSpec))).toEqual([]);
});

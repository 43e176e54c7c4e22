import { expect, jest, test } from '@jest/globals';
import { ApiFixture } from '../../../simulation/kubernetes/api-fixture.ts';
import { CronJob } from '../../kube/kinds.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';

const DOUBTED = { latest: 'new.snap', doubt: { reason: 'OtherCluster', alternative: 'old.snap' } };
const runForReport = jest.fn((): unknown => undefined);
jest.unstable_mockModule('./check.ts', () => ({ runForReport }));
const { withWholeVerdict } = await import('./list.ts');

const lastSuccess = { key: 'new.snap', kind: 'manual', time: '2026-12-18T09:00:00Z', bytes: 1 };

test.each([
  ['has no verdict', { lastSuccess }, DOUBTED, DOUBTED],
  ['lacks candidates', { lastSuccess, verdict: { latest: 'new.snap', moreCandidates: 2 } }, DOUBTED, DOUBTED],
  ['has no verdict, and neither has the executor', { lastSuccess }, undefined, undefined],
  ['has a whole verdict', { lastSuccess, verdict: { latest: 'new.snap' } }, DOUBTED, { latest: 'new.snap' }],
  ['knows no backup', {}, DOUBTED, undefined],
])('the verdict on latest if the status %s', async (_how, backup, listed, expected) => {
  const kube = new ApiFixture();
  const spec = { backup: { target: { bucket: 'backups' } } };
  const cluster = kube.put(OpenBaoClusters, { metadata: { name: 'bao' }, spec, status: { backup } });
  const template = { spec: { containers: [{ name: 'executor' }] } };
  kube.put(CronJob, { metadata: { name: 'bao-backup' }, spec: { jobTemplate: { spec: { template } } } });
  runForReport.mockReturnValue(Promise.resolve({ succeeded: true, report: { verdict: listed } }));
  const log = jest.fn();
  const access = { client: kube.client, namespace: 'team', typed: [] };
  const judged = await withWholeVerdict(access as never, cluster, { log, signal: new AbortController().signal });
  expect([judged.status?.backup?.verdict, log.mock.calls]).toEqual([expected, []]);
});

import { expect, test } from '@jest/globals';
import { API_VERSION } from '../../api/cluster/resource.ts';
import type { Condition } from '../../api/condition.ts';
import { merge } from '../../api/testing/examples.ts';
import { CronJob, Job } from '../../kube/kinds.ts';
import { OpenBaoRestores } from '../../model/restores.ts';
import { endJob } from '../testing/end-job.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';

const SHORTEST = { replicas: 1, backup: { schedule: '0 3 * * *', target: { bucket: 'backups' } } };
const EMPTY = { inventory: { count: 0, bytes: 0 }, recent: [] };
const TIME = '2026-12-18T09:00:00Z';

/** A cluster that serves, and whose bucket is being listed. */
async function serving(spec: object = {}, login: 'True' | 'False' = 'True'): Promise<OperatorFixture> {
  const kube = new OperatorFixture();
  const condition: Condition = {
    type: 'BackupLogin',
    status: login,
    reason: 'RoleFits',
    message: '',
    lastTransitionTime: TIME,
  };
  kube.putSealKey('bao');
  kube.putCluster('bao', merge(SHORTEST, spec), { initialized: true, conditions: [condition] });
  await kube.serveAlone('bao');
  return kube;
}

const firstBackups = (kube: OperatorFixture): string[] =>
  kube.all().flatMap((name) => /^Job team\/(bao-first-.*)/.exec(name)?.[1] ?? []);

async function afterListing(kube: OperatorFixture, report: object): Promise<string[]> {
  endJob(kube, 'bao-inventory', report);
  await kube.reconcile('bao');
  return firstBackups(kube);
}

test('the first backup starts with the default role once the location is known to be empty, and is not repeated', async () => {
  const kube = await serving();
  expect(firstBackups(kube)).toEqual([]);
  const [name = ''] = await afterListing(kube, EMPTY);
  const { suspend, template } = kube.get(Job, name)?.spec ?? {};
  expect(suspend).toBe(false);
  expect(template?.spec?.containers[0]?.env).toContainEqual({ name: 'BAO_JWT_ROLE', value: 'backup' });
  endJob(kube, name, { failure: { code: 'no-leader', message: 'no leader' } });
  const failed = kube.get(Job, name);
  await kube.reconcile('bao');
  expect(firstBackups(kube)).toEqual([name]);
  expect(kube.get(Job, name)).toMatchObject({
    metadata: { uid: failed?.metadata.uid },
    status: failed?.status,
  });
});

test.each([
  ['has the backups of a predecessor', { inventory: { count: 2, bytes: 9 } }],
  ['may not be listed', { failure: { code: 'store-forbidden', message: 'denied' } }],
  ['does not respond', { failure: { code: 'store-unreachable', message: 'timeout' } }],
])('none starts if the location %s', async (_what, report) => {
  expect(await afterListing(await serving(), report)).toEqual([]);
});

test.each([{ jwtAuthRole: 'backup' }, { suspend: true }, { schedule: undefined }])(
  'none starts with %p',
  async (backup) => {
    expect(await afterListing(await serving({ backup }), EMPTY)).toEqual([]);
  },
);

test('none starts while backups cannot log in', async () => {
  expect(await afterListing(await serving({}, 'False'), EMPTY)).toEqual([]);
});

test('none starts while a restore is pending', async () => {
  const kube = await serving();
  const restore = { apiVersion: API_VERSION, kind: 'OpenBaoRestore', metadata: { name: 'in' } };
  kube.put(OpenBaoRestores, { ...restore, spec: { cluster: 'bao' } });
  expect(await afterListing(kube, EMPTY)).toEqual([]);
});

test('before the first backup, a CronJob that does not run has the pod that opens a backup', async () => {
  const { suspend, jobTemplate } = (await serving()).get(CronJob, 'bao-rehearsal')?.spec ?? {};
  expect(suspend).toBe(true);
  expect(jobTemplate?.spec?.template.spec?.containers[0]?.args?.[0]).toBe('rehearse');
  expect((await serving({ backup: { rehearsal: {} } })).get(CronJob, 'bao-reader')).toBeUndefined();
});

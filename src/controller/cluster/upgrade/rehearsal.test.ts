import { describe, expect, test } from '@jest/globals';
import { ACCEPTED_DIFFERENCES } from '../../../api/cluster/upgrade.ts';
import { findCondition } from '../../../api/condition.ts';
import { executorIn } from '../../../health/job-failure.ts';
import { CronJob, Job, StatefulSet } from '../../../kube/kinds.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { jobFromCronJob } from '../../../model/job-from-cron-job.ts';
import { imageIn } from '../../../model/server-pod.ts';
import { RunningCluster } from '../../testing/running-cluster.ts';

const JOB = 'bao-upgrade-rehearsal';
const GAINED = { kind: 'AccessGained', subject: 'kv/*', after: 'now allows read', policies: ['p'], who: ['entity u'] };
const DIFFER = { code: 'answers-differ', exitCode: 46, message: 'answers differ' };

const rehearsedKey = (kube: RunningCluster) => executorIn(kube.get(Job, JOB) ?? {})?.args?.at(-1);
const upgraded = ({ cluster }: RunningCluster) => findCondition(cluster.status?.conditions, 'Upgraded');
const newestImage = (kube: RunningCluster) =>
  imageIn(kube.get(StatefulSet, 'bao-green') ?? kube.get(StatefulSet, 'bao'));

/** The simulation has one version of OpenBao, so a test gives the result. With a digest, three answers differ. */
function finds(kube: RunningCluster, digest?: string, fields: object = {}): void {
  kube.changeReport = (report) => {
    if ((report.command as unknown) !== 'rehearse') return report;
    const found = digest ? { count: 3, differences: [GAINED], digest } : { count: 0, differences: [], digest: '0' };
    const upgradeRehearsal = { key: rehearsedKey(kube), from: 'old', to: 'new', ...found, ...fields };
    return { upgradeRehearsal, ...(digest && { failure: DIFFER }) };
  };
}

function accept({ api, cluster }: RunningCluster, digest: string): void {
  api.patch(OpenBaoClusters, cluster.metadata, { metadata: { annotations: { [ACCEPTED_DIFFERENCES]: digest } } });
}

describe.each(['RollingUpdate', 'BlueGreen'])('a rehearsed %s', (strategy) => {
  async function upgrading(times: number, digest?: string, fields?: object): Promise<RunningCluster> {
    const kube = await new RunningCluster().start({ version: '2.6.3', upgrade: { strategy, rehearse: true } });
    finds(kube, digest, fields);
    kube.change({ version: '2.6.4' });
    await kube.run(times);
    return kube;
  }

  test('begins once its pre-upgrade backup has passed with both images', async () => {
    const kube = await upgrading(2);
    const images = kube.get(Job, JOB)?.spec?.template.spec?.initContainers?.map(({ image }) => image);
    expect([newestImage(kube), images]).toEqual(['openbao:2.6.3', ['openbao:2.6.3', 'openbao:2.6.4']]);
    await kube.run(14);
    const backup = rehearsedKey(kube);
    expect(kube.cluster.status?.upgrade).toMatchObject({
      phase: 'Complete',
      snapshot: backup,
      rehearsal: { backup, count: 0 },
    });
  });

  test('waits with its differences, and is rehearsed again only after a backup by hand', async () => {
    const kube = await upgrading(4, 'aa');
    const first = rehearsedKey(kube);
    finds(kube);
    await kube.run(10);
    expect([newestImage(kube), rehearsedKey(kube), upgraded(kube)?.reason]).toEqual([
      'openbao:2.6.3',
      first,
      'AnswersDiffer',
    ]);
    expect(upgraded(kube)?.message).toMatch(/policy p; affects entity u\n- 2 more.*accepted-differences=aa/s);
    kube.api.create(Job, jobFromCronJob(kube.get(CronJob, 'bao-backup') as never, 'by-hand'));
    await kube.run(8);
    expect([newestImage(kube), rehearsedKey(kube) === first]).toEqual(['openbao:2.6.4', false]);
  });

  test.each([4, 12])(
    'accepts the differences that were shown %d rounds ago, and none that came since',
    async (rounds) => {
      const kube = await upgrading(rounds, 'aa');
      finds(kube, 'bb');
      accept(kube, 'aa');
      await kube.run(6);
      expect([newestImage(kube), kube.cluster.status?.upgrade?.rehearsal?.digest]).toEqual(['openbao:2.6.3', 'bb']);
      accept(kube, 'bb');
      await kube.run(1);
      expect(newestImage(kube)).toBe('openbao:2.6.3');
      await kube.run(16);
      expect([newestImage(kube), kube.get(Job, JOB)]).toEqual(['openbao:2.6.4', undefined]);
      expect(kube.cluster.status?.upgrade).toMatchObject({ phase: 'Complete', rehearsal: { digest: 'bb' } });
    },
  );

  test('takes no result for the version that was wanted before', async () => {
    const kube = await upgrading(2);
    finds(kube, 'aa');
    kube.change({ version: '2.6.5' });
    await kube.run(5);
    expect([newestImage(kube), upgraded(kube)?.reason]).toEqual(['openbao:2.6.3', 'AnswersDiffer']);
  });

  test.each([{ key: 'another.snap' }, { from: undefined }, { count: 'unreadable' }])(
    'takes no result with %p',
    async (fields) => {
      const kube = await upgrading(5, undefined, fields);
      expect([newestImage(kube), upgraded(kube)?.reason]).toEqual(['openbao:2.6.3', 'NotRehearsed']);
    },
  );

  test('neither begins nor backs up again at once if the report of its backup is lost', async () => {
    const kube = await upgrading(0);
    kube.changeReport = () => ({});
    await kube.run(1);
    const { uid } = kube.get(Job, 'bao-pre-upgrade')?.metadata ?? {};
    await kube.run(3);
    expect([newestImage(kube), upgraded(kube)?.reason]).toEqual(['openbao:2.6.3', 'SnapshotFailed']);
    expect(kube.get(Job, 'bao-pre-upgrade')?.metadata.uid).toBe(uid);
  });

  test('ends its rehearsal when the version is set back', async () => {
    const kube = await upgrading(1);
    await kube.reconcile('bao');
    expect(kube.get(Job, JOB)).toBeDefined();
    kube.change({ version: '2.6.3' });
    await kube.reconcile('bao');
    expect([kube.get(Job, JOB), kube.cluster.status?.upgrade]).toEqual([undefined, undefined]);
  });
});

test.each([
  [false, 1],
  [true, 0],
])(
  'an upgrade with preUpgradeSnapshot: %s warns %d times that it has no fresh backup',
  async (preUpgradeSnapshot, count) => {
    const kube = await new RunningCluster().start({ version: '2.6.3', upgrade: { preUpgradeSnapshot } });
    kube.change({ version: '2.6.4' });
    await kube.run(6);
    expect(kube.events.filter(({ reason }) => reason === 'UpgradeWithoutBackup')).toHaveLength(count);
  },
);

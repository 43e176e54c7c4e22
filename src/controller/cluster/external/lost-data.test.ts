import { expect, test } from '@jest/globals';
import { wordAdvice } from '../../../advice/advice.ts';
import { attentionFor, hintsFor } from '../../../advice/attention.ts';
import { adviceSubject } from '../../../advice/subject.ts';
import { findCondition } from '../../../api/condition.ts';
import { OPENED_WITH_KEYS } from '../../../health/opened-with-keys.ts';
import { CronJob, Job, Pod } from '../../../kube/kinds.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { OpenBaoRestores } from '../../../model/restores.ts';
import { endJob } from '../../testing/end-job.ts';
import { OperatorFixture } from '../../testing/operator-fixture.ts';

const SERVERS = ['openbao-1', 'openbao-0'];
const OLD_ID = 'aaaaaaaa-0000';
const NEW_ID = 'bbbbbbbb-0000';
const time = '2026-12-18T03:00:00.000Z';
const key = 'team/backups/20261218T030000.000Z-scheduled-aaaaaaaa.snap';
const latest = { key, kind: 'scheduled', time, bytes: 1 };
const HISTORY = { lastSuccess: latest, recent: [latest], count: 1 };

function external(backup: object | undefined, sealType = 'shamir'): OperatorFixture {
  const kube = new OperatorFixture();
  const addresses = SERVERS.map((server) => `https://${server}.openbao-internal:8200`);
  const target = { bucket: 'backups' };
  const spec = {
    tls: undefined,
    external: { addresses },
    backup: { authPath: 'kubernetes', jwtAuthRole: 'b', target },
  };
  kube.putCluster('backups', spec, { backup, clusterId: backup && OLD_ID });
  kube.openbao.domain = 'openbao-internal';
  kube.openbao.intercept = ({ path }) =>
    path === 'sys/seal-status' ? { body: { type: sealType, version: '2.6.2' } } : undefined;
  for (const name of SERVERS) {
    kube.put(Pod, { metadata: { name } });
    kube.openbao.start(name);
  }
  return kube;
}

function serve(kube: OperatorFixture, clusterId: string): void {
  kube.openbao.serve(SERVERS.toSorted(), { foreign: true });
  for (const server of SERVERS) kube.openbao.override(server, 'sys/health', { cluster_id: clusterId });
}

async function settled(kube: OperatorFixture) {
  for (let times = 0; times < 3; times += 1) await kube.reconcile('backups');
  const cluster = kube.get(OpenBaoClusters, 'backups');
  if (cluster === undefined) throw new Error('the cluster is gone');
  const restores = kube.operator.restores.list('team');
  const subject = adviceSubject({ cluster, pods: [], restores, unseen: [], now: kube.operator.now() });
  return {
    status: cluster.status ?? {},
    attention: attentionFor(subject).map((advice) => wordAdvice(advice, [])),
    hints: hintsFor(subject, false).flatMap((advice) => wordAdvice(advice, []).commands),
  };
}

const FROM_THE_TOKEN = [
  'kubectl create secret generic restore-login --from-literal=token=… ' +
    '--dry-run=client --output=yaml | kubectl apply --filename=-',
  'kubectl openbao restore backups --token-secret=restore-login --force --wait',
  'kubectl delete pod openbao-0',
  'kubectl exec -it openbao-0 -- bao operator unseal',
  'kubectl openbao backup backups --wait',
];

test('EXTERNAL-1: empty servers beside backups need attention at once, and all steps are printed', async () => {
  const { attention, status } = await settled(external(HISTORY));
  expect(status).toMatchObject({ initialized: false, backup: { summary: { state: 'PredecessorBackups' } } });
  expect(status.backup?.summary?.message).toContain('operator init');
  expect(attention.map(({ commands }) => commands)).toEqual([
    [
      'kubectl exec -it openbao-0 -- bao operator init -key-shares=1 -key-threshold=1',
      'kubectl exec -it openbao-0 -- bao operator unseal',
      ...FROM_THE_TOKEN,
    ],
  ]);
});

test('servers that unseal themselves are neither unsealed nor forced', async () => {
  const { attention } = await settled(external(HISTORY, 'transit'));
  expect(attention[0]?.commands.join('\n')).toMatch(/operator init\n.*secret.*\n.*restore-login --wait\n.*delete pod/);
  expect(attention[0]?.commands.join()).not.toMatch(/unseal|force/);
});

test('nobody is told to initialize a server while another one may have the data', async () => {
  const kube = external(HISTORY);
  kube.openbao.stop('openbao-1');
  const { attention, status } = await settled(kube);
  expect(status.external?.isEmpty).toBeUndefined();
  expect(attention.flatMap(({ commands }) => commands).join()).not.toContain('init');
});

test.each([
  [0, []],
  [1, [expect.stringMatching(/^the servers are empty/)]],
])('a new OpenBaoCluster beside empty servers lists its bucket, which has %i backups', async (count, expected) => {
  const kube = external(undefined);
  await settled(kube);
  expect(kube.get(Job, 'backups-inventory')?.spec?.template.spec?.containers[0]?.args).toContain('list');
  const recent = count === 0 ? [] : [{ ...latest, started: time, finished: time, sha256: 'ab', provenBy: 'read-back' }];
  endJob(kube, 'backups-inventory', { inventory: { count, bytes: count }, recent });
  expect((await settled(kube)).attention.map(({ says }) => says)).toEqual(expected);
});

test('EXTERNAL-1: servers with another cluster ID need attention, until their data is back', async () => {
  const kube = external(HISTORY);
  serve(kube, NEW_ID);
  const replaced = await settled(kube);
  expect(replaced.status.backup?.summary?.state).toBe('PredecessorBackups');
  expect(replaced.attention[0]?.commands).toEqual([...FROM_THE_TOKEN, FROM_THE_TOKEN.at(-1)]);
  expect(findCondition(replaced.status.conditions, 'PredecessorBackups')?.message).toContain('--force --wait');

  for (const server of SERVERS) kube.openbao.override(server, 'sys/health', { cluster_id: OLD_ID });
  expect(findCondition((await settled(kube)).status.conditions, 'PredecessorBackups')?.reason).toBe('Settled');
});

test('data that a restore has brought from another cluster is no alarm', async () => {
  const kube = external(HISTORY);
  const status = { phase: 'Completed', startTime: time, key: key.replace('aaaaaaaa', 'bbbbbbbb') } as const;
  kube.put(OpenBaoRestores, { metadata: { name: 'move' }, spec: { cluster: 'backups' }, status });
  serve(kube, NEW_ID);
  const { predecessor, lastSuccess } = (await settled(kube)).status.backup ?? {};
  expect([predecessor, lastSuccess]).toEqual([undefined, undefined]);
});

test.each(['pre-restore', 'scheduled'])(
  'after a restore, a %s backup of the empty servers is no success',
  async (kind) => {
    const ofEmpty = { ...latest, kind, key: `team/backups/20261218T040000.000Z-${kind}-bbbbbbbb.snap` };
    const kube = external({ lastSuccess: ofEmpty, recent: [ofEmpty, latest], count: 2 });
    const status = { phase: 'Completed', startTime: time, key } as const;
    kube.put(OpenBaoRestores, { metadata: { name: 'back' }, spec: { cluster: 'backups' }, status });
    serve(kube, OLD_ID);
    expect((await settled(kube)).status.backup?.lastSuccess).toEqual(latest);
  },
);

test('EXTERNAL-3: the status keeps when unseal keys last opened a backup, and hints at that until they have', async () => {
  const kube = external(HISTORY);
  serve(kube, OLD_ID);
  const annotate = async (value: string | null) => {
    const metadata = { annotations: { [OPENED_WITH_KEYS]: value } };
    await kube.client.patch(OpenBaoClusters, { namespace: 'team', name: 'backups' }, { metadata });
    const { status, hints } = await settled(kube);
    return [status.backup?.openedWithKeys, hints];
  };
  const opened = { time, backup: key, level: 4 };
  const unproven = [undefined, ['kubectl openbao rehearse backups']];
  for (const wrong of [{ ...opened, time: 'today' }, { ...opened, backup: key.replace('aaaaaaaa', 'cccccccc') }, 7])
    expect(await annotate(JSON.stringify(wrong))).toEqual(unproven);
  expect(kube.get(CronJob, 'backups-reader')).toBeDefined();
  expect(await annotate(JSON.stringify(opened))).toEqual([opened, []]);
  expect(await annotate(null)).toEqual([opened, []]);
});

import { describe, expect, test } from '@jest/globals';
import { BACKUP_ALARMS } from '../../api/backup-state.ts';
import type { ClusterStatus } from '../../api/cluster/status.ts';
import { type Condition, findCondition } from '../../api/condition.ts';
import { CLUSTER_CONDITIONS, type ConditionType } from '../../api/reasons.ts';
import { Failure } from '../../base/failure.ts';
import { ConfigMap } from '../../kube/kinds.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { rollBackRecord } from '../../model/roll-back.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';
import { RunningCluster } from '../testing/running-cluster.ts';
import { carriedOver } from './carry-over.ts';

const SINCE = '2026-12-01T00:00:00.000Z';
const TYPES = Object.keys(CLUSTER_CONDITIONS) as ConditionType[];
const BACKUP = { target: { bucket: 'backups' } };

function stored(type: string, status: Condition['status']): Condition {
  const [reason] = Object.keys(CLUSTER_CONDITIONS[type as ConditionType].reasons);
  return { type, status, reason, message: 'earlier', lastTransitionTime: SINCE, observedGeneration: 1 } as Condition;
}

const statusOf = (kube: OperatorFixture): ClusterStatus => kube.get(OpenBaoClusters, 'bao')?.status ?? {};
const conditionOf = (kube: OperatorFixture, type: ConditionType) => findCondition(statusOf(kube).conditions, type);

/** A cluster with these conditions, whose spec has changed since. */
function changed(spec: object, status: ClusterStatus): OperatorFixture {
  const kube = new OperatorFixture();
  kube.putSealKey('bao');
  const { metadata } = kube.putCluster('bao', { backup: BACKUP, ...spec }, { initialized: true, ...status });
  kube.api.patch(OpenBaoClusters, metadata, { spec: { backup: { schedule: '0 3 * * *' } } });
  return kube;
}

function withoutPermissions(kube: OperatorFixture): void {
  Object.assign(kube.operator.namespaces, { watch: () => Promise.resolve(false) });
  kube.later(1);
}

function failToApply({ operator }: OperatorFixture): void {
  Object.assign(operator.applier, { apply: () => Promise.reject(new Failure('internal', 'a webhook times out')) });
}

function recordRollBack(kube: OperatorFixture, uid: string): void {
  const rollBack = { version: '2.6.3', key: 'old.snap', keepsDisks: true, claims: [] };
  const cluster = { uid, generation: 2, spec: {} };
  kube.api.create(ConfigMap, rollBackRecord({ namespace: 'team', name: 'bao' }, { ...rollBack, cluster }));
}

describe.each<[string, object, ((kube: OperatorFixture) => unknown)?]>([
  ['runs', {}],
  ['is paused', { paused: true }],
  ['has a setting that is refused', { configuration: { disable_mlock: false } }],
  ['has external servers', { tls: undefined, external: { addresses: ['https://other:8200'] } }],
  ['is rolled back', {}, (kube) => recordRollBack(kube, 'cluster-bao')],
  ['waits for the roll-back of another', {}, (kube) => recordRollBack(kube, 'other')],
  ['is not served', {}, withoutPermissions],
  [
    'keeps failing',
    {},
    async (kube) => {
      failToApply(kube);
      await kube.reconcile('bao').catch(() => undefined);
      kube.later(3);
    },
  ],
])('a cluster that %s', (_what, spec, prepare = () => undefined) => {
  test.each(['True', 'False', 'Unknown'] as const)('renews or removes each condition that was %s', async (status) => {
    const foreign = { ...stored('Ready', status), type: 'OfALaterRelease' } as unknown as Condition;
    const kube = changed(spec, { leader: 'gone', conditions: [...TYPES.map((type) => stored(type, status)), foreign] });
    await prepare(kube);
    await kube.reconcile('bao').catch(() => undefined);

    const { conditions = [], leader } = statusOf(kube);
    expect(conditions.filter(({ observedGeneration }) => observedGeneration !== 2)).toEqual([]);
    expect(leader).toBeUndefined();
    const unchecked = conditions.filter(({ type, message }) => message === 'earlier' && type !== 'Stalled');
    expect(unchecked.map(({ type }) => type)).not.toContain('Upgraded');
    expect(unchecked.filter(({ lastTransitionTime }) => lastTransitionTime !== SINCE)).toEqual([]);
  });
});

test('a cluster that cannot be observed keeps its alarms with their times, and nothing green', async () => {
  const alarms = [
    ...BACKUP_ALARMS,
    { type: 'OperatorAccess', status: 'False' },
    { type: 'CertificatesValid', status: 'False' },
  ] as const;
  const alarmed = changed({}, { conditions: alarms.map(({ type, status }) => stored(type, status)) });
  const good = alarms.map(({ type, status }) => stored(type, status === 'True' ? 'False' : 'True'));
  const green = changed({}, { conditions: good, backup: { summary: { state: 'Healthy', message: '' } } });
  for (const kube of [alarmed, green]) {
    withoutPermissions(kube);
    await kube.reconcile('bao');
  }

  for (const { type, status } of alarms) {
    expect(conditionOf(alarmed, type)).toMatchObject({ status, lastTransitionTime: SINCE });
    expect(conditionOf(green, type)).toBeUndefined();
  }
  expect(statusOf(green).backup?.summary).toBeUndefined();
});

test.each([
  ['LoginRefused', []],
  ['RightsMissing', []],
  ['NoLeader', ['Available']],
] as const)('what is left of an available emergency login if the access is %s: %j', (reason, left) => {
  const findings = [{ type: 'OperatorAccess', status: 'False', reason, message: '' }] as const;
  const carried = carriedOver([stored('EmergencyLoginReady', 'True')], { generation: 1, findings, isBlind: false });
  expect(carried.map((each) => each.reason)).toEqual(left);
});

test('Initialized follows a change of the spec', async () => {
  const kube = changed(
    { initFrom: {} },
    { conditions: [{ ...stored('Initialized', 'True'), reason: 'Restored' } as Condition] },
  );
  await kube.reconcile('bao');
  expect(conditionOf(kube, 'Initialized')).toMatchObject({ status: 'True', reason: 'Restored', observedGeneration: 2 });
});

test('a cluster that serves is Initialized once it gets initFrom', async () => {
  const kube = await new RunningCluster().start();
  kube.change({ initFrom: {} });
  await kube.run(1);
  expect(conditionOf(kube, 'Initialized')).toMatchObject({ status: 'True', reason: 'HadData' });
});

test('a hold that has ended is gone, also before the first backup', async () => {
  const kube = changed({}, { conditions: [stored('RetentionHeld', 'True')] });
  await kube.reconcile('bao');
  expect(conditionOf(kube, 'RetentionHeld')).toBeUndefined();
});

test('reconciles that fail are reported after two minutes, and only while they do', async () => {
  const kube = await new RunningCluster().start();
  const apply = kube.operator.applier.apply.bind(kube.operator.applier);
  failToApply(kube);
  const stalledAfter = async (milliseconds: number): Promise<string | undefined> => {
    await kube.pass(milliseconds);
    await kube.reconcile('bao').catch(() => undefined);
    return conditionOf(kube, 'Stalled')?.status;
  };

  expect([await stalledAfter(0), await stalledAfter(60_000), await stalledAfter(70_000)]).toEqual([
    'False',
    'False',
    'True',
  ]);
  expect(conditionOf(kube, 'Stalled')?.message).toContain('a webhook times out');
  expect(conditionOf(kube, 'Ready')?.status).toBe('True');

  Object.assign(kube.operator.applier, { apply });
  expect(await stalledAfter(1_000)).toBe('False');
  failToApply(kube);
  expect(await stalledAfter(1_000)).toBe('False');
});

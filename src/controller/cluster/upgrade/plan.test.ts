import { describe, expect, test } from '@jest/globals';
import semver from 'semver';
import { clusterSpecSchema } from '../../../api/cluster/spec.ts';
import { merge, SMALLEST } from '../../../api/testing/examples.ts';
import { Job, Pod, StatefulSet } from '../../../kube/kinds.ts';
import { HEARTBEATS_DIFFER } from '../../../model/image-version.ts';
import { labelsOf, namesOf } from '../../../model/names.ts';
import type { ClusterContext } from '../../model/context.ts';
import { member } from '../../testing/member.ts';
import { OperatorFixture } from '../../testing/operator-fixture.ts';
import { missingHeartbeats, obstacleTo, planUpgrade, type UpgradeSituation } from './plan.ts';

const [OLD, NEW, NEWEST] = ['2.4.0', '2.4.1', '2.4.2'].map((version) => `openbao/openbao:${version}`);
const METADATA = { name: 'bao', namespace: 'team', uid: 'uid', generation: 1 };
const leader = member(0, { active: true });
const broken = member(1, { image: NEW ?? '', ready: false, problem: 'ImagePullBackOff' });

/** Three members that run 2.4.0 and are to run 2.4.1. */
const judge = (more: Partial<UpgradeSituation> = {}) =>
  obstacleTo({
    cluster: { metadata: METADATA },
    wanted: NEW ?? '',
    imageBefore: OLD ?? '',
    members: [leader, member(1), member(2)],
    replicas: 3,
    lastVersion: '2.4.0',
    snapshot: undefined,
    hasSnapshot: false,
    backup: undefined,
    mounts: undefined,
    ...more,
  });

test('an upgrade begins at once where no snapshot is wanted', () => {
  expect(judge()).toBeUndefined();
});

describe('UPG-1: where a snapshot is wanted, no member is replaced', () => {
  test('before it is made and verified', () => {
    const reason = 'Snapshot';
    expect(judge({ snapshot: { state: 'due' } })).toMatchObject({ reason, does: 'snapshot' });
    expect(judge({ snapshot: { state: 'running' } })).toMatchObject({ reason, does: 'pause' });
    expect(judge({ snapshot: { state: 'verified' } })).toBeUndefined();
  });

  test('while it fails, and it is tried again when it is time', () => {
    const failed = { state: 'failed', why: 'the store is down' } as const;
    const reason = 'SnapshotFailed';
    expect(judge({ snapshot: { ...failed, isRetryDue: false } })).toMatchObject({
      reason,
      does: 'stay',
    });
    expect(judge({ snapshot: { ...failed, isRetryDue: true } })).toMatchObject({
      reason,
      does: 'snapshot',
    });
    expect(judge({ snapshot: { ...failed, isRetryDue: true } })?.message).toContain('the store is down');
  });

  test('while another backup is made', () => {
    const found = judge({ snapshot: { state: 'due' }, backup: 'bao-backup-1' });
    expect(found).toMatchObject({ reason: 'BackupRunning', does: 'pause' });
  });
});

describe('a cluster that is not well', () => {
  test('is not upgraded, but may be repaired', () => {
    const members = [leader, member(1), member(2, { ready: false, problem: 'no node fits' })];
    const found = judge({ members });
    expect(found).toMatchObject({ reason: 'MembersMissing', does: 'replace' });
    expect(found?.message).toContain('bao-2: no node fits');
  });

  test('without a leader waits for one, since the snapshot needs one', () => {
    const members = [member(0), member(1), member(2)];
    expect(judge({ members, snapshot: { state: 'due' } })).toMatchObject({ reason: 'NoLeader' });
    expect(judge({ members })).toBeUndefined();
  });
});

describe('an upgrade that makes no progress', () => {
  const members = [leader, broken, member(2)];
  const halfDone = { imageBefore: NEW ?? '', members, snapshot: { state: 'due' } } as const;

  test('can be reverted at once while the old version leads', () => {
    expect(judge({ ...halfDone, wanted: OLD ?? '' })).toBeUndefined();
  });

  test('can lead to another version, with a snapshot of its own', () => {
    expect(judge({ ...halfDone, wanted: NEWEST ?? '' })).toMatchObject({
      reason: 'Snapshot',
      does: 'snapshot',
    });
  });

  test('continues at once with the same release from another registry', () => {
    expect(judge({ ...halfDone, wanted: `mirror/${NEW ?? ''}` })).toBeUndefined();
  });

  test('can be reverted, or continue, where the only member is down', () => {
    const alone = { ...halfDone, members: [broken], replicas: 1 };
    expect(judge({ ...alone, wanted: OLD ?? '' })).toBeUndefined();
    expect(judge({ ...alone, wanted: NEWEST ?? '' })).toMatchObject({ reason: 'NoLeader' });
    expect(judge({ ...alone, wanted: NEWEST ?? '', hasSnapshot: true })).toBeUndefined();
  });
});

test('data that a newer version has written are not given to an older one', () => {
  const members = [member(0), member(1, { active: true, version: '2.4.1' }), member(2, { version: '2.4.1' })];
  // As with an executor that reports no versions.
  const upgrade = { phase: 'Members', from: '2.4.0', to: '2.4.1', started: '', snapshot: 'before.snap' } as const;
  const cluster = { metadata: METADATA, status: { backup: {}, upgrade } };
  const found = judge({ wanted: OLD ?? '', imageBefore: NEW ?? '', members, cluster });
  expect(found).toMatchObject({ reason: 'Downgrade', does: 'replace' });
  expect(found?.message).toContain('roll-back bao --backup=before.snap');
});

describe('new members whose heartbeats are incompatible with the old ones', () => {
  const { since, until } = HEARTBEATS_DIFFER;
  const { major, minor, patch } = semver.parse(until) ?? { major: 0, minor: 0, patch: 0 };
  const before = `${major}.${minor - 1}.0`;
  const last = `${major}.${minor}.${patch - 1}`;
  const found = (version: string, next: string) => {
    const members = [member(0, { active: true, version })];
    return missingHeartbeats({ wanted: `openbao:${next}`, members, lastVersion: undefined });
  };

  test.each([since, last])('are refused with the fix: %s', (next) => {
    expect(found(before, next)).toMatchObject({
      reason: 'BlueGreenImpossible',
      message: expect.stringMatching(`RollingUpdate, or spec.version to ${until}`),
    });
  });

  test.each([
    [before, until],
    [since, last],
    [before, `${before}-ubi`],
  ])('may come where they do: from %s to %s', (version, next) => {
    expect(found(version, next)).toBeUndefined();
  });
});

const metadata = { name: 'bao', namespace: 'team', uid: '', generation: 1 };
const nothing = { list: () => [], get: () => undefined };
const setOf = (version: string) => ({
  metadata: { annotations: { 'openbao.org/image': `openbao:${version}` } },
  spec: { replicas: 3 },
});

/** A cluster with the strategy BlueGreen, and with the sets of members that are given by their versions. */
function blueGreen(wanted: string, active: string, other?: string): ClusterContext {
  return {
    operator: {
      settings: { openbaoImage: 'openbao', openbaoDigests: {} },
      now: () => new Date(),
      pods: nothing,
      jobs: nothing,
      claims: nothing,
    },
    cluster: { metadata },
    names: namesOf({ metadata }),
    sets: { active: setOf(active), other: other && setOf(other) },
    spec: clusterSpecSchema.parse({ version: wanted, upgrade: { strategy: 'BlueGreen' } }),
  } as unknown as ClusterContext;
}

test.each<[string, string, object]>([
  ['2.4.0', '2.4.1', { bringsNewSet: true }],
  // Those of before, which have just stepped down.
  ['2.4.1', '2.4.0', { bringsNewSet: false, obstacle: { reason: 'Downgrade' } }],
])('where members of %s lead, those of %s beside them take over only if they are newer', (now, wanted, is) => {
  const ctx = blueGreen(wanted, now, wanted);
  const members = [member(0, { active: true, version: now })];
  expect(planUpgrade(ctx, members, true)).toMatchObject(is);
});

test('members are replaced in place only where all of them are down for long, not during an election', () => {
  const ctx = blueGreen('2.4.1', '2.4.0');
  const members = (change: object) => [0, 1, 2].map((ordinal) => member(ordinal, { ready: false, ...change }));
  const during = planUpgrade(ctx, members({}), true);
  expect(during).toMatchObject({ image: 'openbao:2.4.0', bringsNewSet: true });
  const after = planUpgrade(ctx, members({ idle: true }), true);
  expect(after).toMatchObject({ image: 'openbao:2.4.1', bringsNewSet: false });
});

test('no member is replaced while a backup that an earlier cluster of this name has begun reads from it', async () => {
  const kube = new OperatorFixture();
  kube.putSealKey('bao');
  kube.putCluster('bao', merge(SMALLEST.spec, { replicas: 1 }), { initialized: true });
  kube.putVolume('bao', 'bao-0');
  await kube.reconcile('bao');
  kube.putMember('bao', 'bao-0', { ready: true, labels: { 'controller-revision-hash': 'old' } });
  const set = { namespace: 'team', name: 'bao' };
  kube.api.patchStatus(StatefulSet, set, { updateRevision: 'new' });

  const labels = labelsOf('bao', 'backup');
  kube.put(Job, { metadata: { name: 'early', uid: 'early', labels }, spec: { template: {} } });
  const podLabels = { ...labels, 'batch.kubernetes.io/controller-uid': 'early' };
  kube.put(Pod, { metadata: { name: 'early-x', labels: podLabels }, status: { phase: 'Running' } });
  await kube.reconcile('bao');
  expect(kube.get(Pod, 'bao-0')).toBeDefined();

  kube.delete(Job, 'early');
  await kube.reconcile('bao');
  expect(kube.get(Pod, 'bao-0')).toBeUndefined();
});

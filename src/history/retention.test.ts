import { describe, expect, test } from '@jest/globals';
import type { BackupManifest } from '../archive/manifest.ts';
import { aManifest } from '../archive/testing/manifest.ts';
import { inOrder } from './order.ts';
import type { RetentionPlan, RetentionPolicy } from './retention.ts';
import { type GivenBackups, planWithMarks } from './testing/past.ts';

const HOUR = 3_600_000;
const DAY = 24 * HOUR;
const NOW = new Date('2026-12-18T03:00:00Z');
const CLUSTER = aManifest().cluster;

function planOf(stored: Partial<GivenBackups>, policy: Partial<RetentionPolicy>): RetentionPlan {
  const verified = inOrder(stored.manifests ?? []).at(-1);
  const empty = { verified, manifests: [], withoutObject: [] };
  return planWithMarks({ ...empty, ...stored }, { abandonedAfter: DAY, ...policy }, NOW);
}

/** A backup by its place in the Raft log and its age in days; its key is `<index>@<age>`. */
function backup(index: number, age: number, changes: Partial<BackupManifest> = {}): BackupManifest {
  const started = new Date(NOW.getTime() - age * DAY);
  return aManifest({
    key: `${index}@${age}`,
    raft: { index, term: 3 },
    started,
    finished: started,
    ...changes,
  });
}

function deleted(manifests: BackupManifest[], policy: Partial<RetentionPolicy>): string[] {
  const plan = planOf({ manifests }, policy);
  expect([...plan.keep, ...plan.delete].map(({ key }) => key).sort()).toEqual(manifests.map(({ key }) => key).sort());
  return plan.delete.map(({ key }) => key);
}

describe('with five daily backups', () => {
  const five = [backup(50, 0), backup(40, 1), backup(30, 2), backup(20, 3), backup(10, 4)];

  test.each<[Partial<RetentionPolicy>, string[]]>([
    [{}, []],
    [{ maxCount: 0, maxAge: 0 }, []],
    [{ maxCount: 7 }, []],
    [{ maxCount: 2 }, ['10@4', '20@3', '30@2']],
    [{ maxAge: 2.5 * DAY }, ['10@4', '20@3']],
    [{ maxCount: 4, maxAge: 2.5 * DAY }, ['10@4', '20@3']],
    [{ maxCount: 2, maxAge: 3.5 * DAY }, ['10@4', '20@3', '30@2']],
    [{ maxAge: 1 }, ['10@4', '20@3', '30@2', '40@1']],
  ])('the policy %j deletes %j', (policy, keys) => {
    expect(deleted(five, policy)).toEqual(keys);
  });
});

test('the newest backup stays, however old', () => {
  expect(deleted([backup(10, 90), backup(20, 60)], { maxAge: DAY })).toEqual(['10@90']);
});

test('backups before upgrades and restores have their own counts, and one of each stays', () => {
  const before = (kind: BackupManifest['kind']): BackupManifest[] =>
    [1, 2, 3, 4].map((age) => backup(100 - age, age, { kind, key: `${kind}-${age}` }));
  const manifests = [...before('pre-upgrade'), ...before('pre-restore'), backup(10, 20), backup(9, 21)];
  expect(deleted(manifests, { maxCount: 1 })).toEqual(['9@21', 'pre-upgrade-4']);
  expect(deleted([...manifests, backup(101, 0)], { maxCount: 1 })).not.toContain('pre-restore-4');
  expect(deleted(manifests, { maxAge: HOUR })).not.toContain('pre-upgrade-1');
  expect(deleted(manifests, { maxAge: HOUR })).toContain('pre-upgrade-2');
});

test('with only an age as the limit, no number of upgrades deletes a younger backup', () => {
  const manifests = [1, 2, 3, 4, 5].map((age) =>
    backup(100 - age, age, { kind: 'pre-upgrade', key: `upgrade-${age}` }),
  );
  expect(deleted(manifests, { maxAge: 30 * DAY })).toEqual([]);
  expect(deleted(manifests, { maxAge: 30 * DAY, maxCount: 9 })).toEqual(['upgrade-4', 'upgrade-5']);
});

describe('when the clock or the log runs backwards', () => {
  test('backups made by a clock that is behind are not deleted before older ones', () => {
    const fromTheFuture = [backup(10, -30), backup(20, -31), backup(30, -32)];
    const since = [backup(40, 2), backup(50, 1), backup(60, 0)];
    expect(deleted([...fromTheFuture, ...since], { maxCount: 2 })).toEqual(['10@-30', '40@2']);
  });

  test('backups made after the restore of an old snapshot are not deleted before those of the lost history', () => {
    const lost = [backup(500, 6), backup(600, 5), backup(700, 4)];
    const since = [backup(310, 2), backup(320, 1), backup(330, 0)];
    expect(deleted([...lost, ...since], { maxCount: 2 })).toEqual(['310@2', '500@6']);
    expect(deleted([...lost, ...since, backup(701, -1)], { maxCount: 2 })).toContain('600@5');
  });

  test('of backups of an idle cluster, all at one index, the latest stay', () => {
    expect(deleted([backup(10, 1), backup(10, 2), backup(10, 3)], { maxCount: 1 })).toEqual(['10@2', '10@3']);
  });

  test('of two identical backups, one stays', () => {
    const twins = ['a', 'b'].map((key) => backup(10, 1, { key }));
    expect(deleted(twins, { maxCount: 1 })).toEqual(['a']);
  });
});

test('a rebuilt cluster leaves the backups of its predecessor alone, and gives that reason', () => {
  const old = [1, 2, 3].map((age) => backup(900, age, { cluster: { ...CLUSTER, id: 'old' }, key: `old-${age}` }));
  const plan = planOf({ manifests: [...old, backup(5, 0)] }, { maxCount: 1, maxAge: 1 });
  expect(plan.delete).toEqual([]);
  expect(plan.keep).toContainEqual({
    key: 'old-1',
    reasons: ['OtherCluster', 'Held', 'LostData'],
    because: 'belongs to another cluster that had this name (old)',
  });
});

test('a cluster that was restored elsewhere rotates out none of the backups of the live one', () => {
  const live = [backup(40, 2, { origin: 'a' }), backup(30, 3, { origin: 'a' })];
  const rehearsed = [backup(41, 1, { origin: 'b' }), backup(42, 0, { origin: 'b' })];
  const plan = planOf({ manifests: [...live, ...rehearsed] }, { maxCount: 1, maxAge: 1 });
  expect(plan.delete.map(({ key }) => key)).toEqual(['41@1']);
  const because = 'belongs to another origin, which may still exist';
  expect(plan.keep).toContainEqual({ key: '30@3', because, reasons: ['OtherOrigin'] });
});

test('only backups that are older than the verified one are deleted or counted', () => {
  const manifests = [backup(10, 4), backup(20, 3), backup(30, 2), backup(40, 1), backup(50, 0)];
  const keys = (verified?: BackupManifest) =>
    planOf({ manifests, verified }, { maxCount: 2 }).delete.map(({ key }) => key);
  expect(keys(manifests[2])).toEqual(['10@4']);
  expect(keys(undefined)).toEqual([]);
});

test('the last backup before an upgrade is not called the newest one once there are later backups', () => {
  const manifests = [backup(50, 0), backup(40, 1, { kind: 'pre-upgrade' })];
  expect(planOf({ manifests }, { maxCount: 1 }).keep).toMatchObject([
    { key: '40@1', because: 'no other backup is newer, apart from those that cannot replace it' },
    { key: '50@0', because: 'no other backup is newer' },
  ]);
});

test('each decision has its reason', () => {
  const manifests = [backup(50, 0), backup(40, 1), backup(30, 9), backup(20, 10)];
  const withoutObject = [2, 0].map((age) => ({ key: `json@${age}`, modified: backup(1, age).finished }));
  expect(planOf({ manifests, withoutObject }, { maxCount: 3, maxAge: 7 * DAY })).toEqual({
    keep: [
      { key: '40@1', because: 'is within the limits', reasons: ['WithinLimits'] },
      { key: '50@0', because: 'no other backup is newer', reasons: ['Newest', 'Verified'] },
      { key: 'json@0', because: 'its snapshot may still be on its way', reasons: ['SnapshotPending'] },
    ],
    delete: [
      { key: '20@10', because: '3 backups are newer, and the limit is 3', newer: '50@0' },
      { key: '30@9', because: 'is older than 168 h 00 min', newer: '50@0' },
      { key: 'json@2', because: 'its snapshot no longer exists' },
    ],
  });
});

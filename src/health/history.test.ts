import { describe, expect, test } from '@jest/globals';
import { clusterStatusSchema } from '../api/cluster/status.ts';
import type { ReportedBackup, ReportedResult } from '../api/report.ts';
import {
  afterInventory,
  afterRun,
  type BackupStatus,
  omittedBackups,
  statusFor,
  uncountedOutcomes,
} from './history.ts';
import type { JobOutcome } from './job-outcome.ts';

const HERE = 's3://here';
/** UID of the cluster. */
const US = 'uid';

function backup(key: string): ReportedBackup {
  return {
    key,
    kind: 'manual',
    bytes: 1_000,
    sha256: 'abc',
    provenBy: 'crc32',
    started: '2026-01-02T03:00:00.000Z',
    finished: '2026-01-02T03:00:02.500Z',
  };
}

function run(uid: string, overrides: Partial<JobOutcome> = {}): JobOutcome {
  const report = { backup: backup(uid), inventory: { count: 1, bytes: 1_000 }, recent: [backup(uid)] };
  const ended = new Date('2026-01-02T03:00:03Z');
  return {
    uid,
    job: `job-${uid}`,
    ended,
    succeeded: true,
    target: HERE,
    report,
    failure: undefined,
    ...overrides,
  };
}

const failed = (uid: string, code = 'store-login'): JobOutcome =>
  run(uid, {
    succeeded: false,
    report: undefined,
    // As the executor reports it: with more than the status has a place for.
    failure: { code, message: 'refused', exitCode: 21 } as JobOutcome['failure'],
  });

/** A status that the API server takes has no field beyond its schema. */
function expectFits(status: BackupStatus): void {
  const json = JSON.parse(JSON.stringify(status)) as BackupStatus;
  expect(clusterStatusSchema.parse({ backup: json }).backup).toEqual(json);
}

describe('the status after a run', () => {
  test('names the backup, its contents, and how long it took', () => {
    const status = afterRun({ consecutiveFailures: 2 }, run('a'), HERE);
    const made = { key: 'a', bytes: 1_000, seconds: 2.5, time: '2026-01-02T03:00:02.500Z' };
    expect(status).toMatchObject({ target: HERE, consecutiveFailures: 0, count: 1, lastSuccess: made });
    expect(status.recent).toEqual([status.lastSuccess]);
    expectFits(status);
  });

  test('names the member that gave the snapshot, if the executor reports it', () => {
    const source = { role: 'standby', address: 'https://bao-2:8200', more: 1 };
    const report = { backup: { ...backup('a'), leaderSeconds: 0, source }, recent: [backup('a')] };
    const status = afterRun({}, run('a', { report }), HERE);
    expect(status.lastSuccess?.source).toEqual({ role: 'standby', address: 'https://bao-2:8200' });
    expectFits(status);
    expect(afterRun(status, run('b'), HERE).lastSuccess).not.toHaveProperty('source');
  });

  test('that failed counts it, and keeps the newest backup', () => {
    const status = afterRun(afterRun({}, run('a'), HERE), failed('b'), HERE);
    expect(status).toMatchObject({
      consecutiveFailures: 1,
      lastSuccess: { key: 'a' },
      lastFailure: { job: 'job-b', code: 'store-login', message: 'refused' },
    });
    expectFits(status);
  });

  test('that could not delete old backups has both a backup and a failure', () => {
    const failure = { code: 'retention-failed', message: 'no' };
    const status = afterRun({}, run('a', { succeeded: false, failure }), HERE);
    expect(status).toMatchObject({ consecutiveFailures: 0, lastSuccess: { key: 'a' }, lastFailure: failure });
  });

  test('whose report was lost triggers a listing, and keeps what is known', () => {
    const status = afterRun(afterRun({}, run('a'), HERE), run('b', { report: undefined }), HERE);
    expect(status).toMatchObject({ target: undefined, consecutiveFailures: 0, lastSuccess: { key: 'a' } });
  });

  test('whose credentials may not list keeps the five newest that it has seen itself', () => {
    const blind = (uid: string): JobOutcome => run(uid, { report: { backup: backup(uid) } });
    const status = ['a', 'b', 'c', 'd', 'e', 'f'].reduce<BackupStatus>(
      (before, uid) => afterRun(before, blind(uid), HERE),
      {},
    );
    expect(status.recent?.map(({ key }) => key)).toEqual(['f', 'e', 'd', 'c', 'b']);
  });
});

test('each run is counted once, in the order in which runs have ended', () => {
  const late = run('late', { ended: new Date('2026-01-03') });
  const early = run('early');
  expect(uncountedOutcomes({}, [late, early])).toEqual([early, late]);
  expect(uncountedOutcomes({ countedJobs: ['early'] }, [late, early])).toEqual([late]);
});

describe('an inventory', () => {
  test('finds the backups of a cluster that is new here', () => {
    const newest = { ...backup('newest'), origin: US, sealKeyId: 'k1' };
    const report = { inventory: { count: 9, bytes: 9_000 }, recent: [newest, backup('older')] };
    const status = afterInventory({}, run('i', { report }), HERE, US);
    const lastSuccess = { key: 'newest', sealKeyId: 'k1' };
    expect(status).toMatchObject({ count: 9, lastSuccess, target: HERE });
    expect(status.lastAttemptTime).toBeUndefined();
    expectFits(status);
  });

  test('takes no backup of an earlier cluster for one of this cluster', () => {
    const earlier = { ...backup('newest'), origin: 'earlier' };
    const report = { inventory: { count: 4, bytes: 4_000 }, recent: [earlier] };
    const status = afterInventory({}, run('i', { report }), HERE, US);
    expect(status).toMatchObject({ count: 4, recent: [{ key: 'newest' }] });
    expect(status).not.toHaveProperty('lastSuccess');
  });

  test('that fails reports what is wrong with the target, until a backup was made there', () => {
    const status = afterInventory({}, failed('i'), HERE, US);
    expect(status).toMatchObject({ target: HERE, targetFailure: { code: 'store-login' } });
    expect(status.consecutiveFailures).toBeUndefined();
    expectFits(status);
    expect(afterRun(status, run('a'), HERE).targetFailure).toBeUndefined();
  });

  test('that a run has overtaken changes nothing', () => {
    const status = afterRun({}, run('a'), HERE);
    const none = run('i', { report: { inventory: { count: 0, bytes: 0 } } });
    expect(afterInventory(status, none, HERE, US)).toEqual(status);
    expect(afterInventory(status, failed('i'), HERE, US)).toEqual(status);
  });

  test('that may not list is no failure of the target', () => {
    const status = afterInventory({}, failed('i', 'store-forbidden'), HERE, US);
    expect(status).toMatchObject({ target: HERE, targetFailure: undefined });
  });
});

test('of another target only what is true of the cluster stays', () => {
  const status = statusFor(afterRun(afterRun({}, run('a'), HERE), failed('b'), HERE), 's3://there');
  expect(status).toMatchObject({
    consecutiveFailures: 1,
    lastFailure: { job: 'job-b' },
  });
  expect(status).not.toHaveProperty('lastSuccess');
  expect(status).not.toHaveProperty('recent');
  const stray = afterRun(status, run('c'), 's3://there');
  expect(stray).toMatchObject({ consecutiveFailures: 0 });
  expect(stray).not.toHaveProperty('lastSuccess');
});

test('an earlier target with backups is remembered, until it is the target again', () => {
  const moved = statusFor({ target: HERE, count: 2 }, 's3://there');
  expect(moved.earlierTargets).toEqual([{ target: HERE, count: 2 }]);
  const empty = { ...moved, target: 's3://there', count: 0 };
  expect(statusFor(empty, 's3://third').earlierTargets).toEqual(moved.earlierTargets);
  expect(statusFor(moved, HERE).earlierTargets).toBeUndefined();
});

test('with credentials that may only write, an earlier target is remembered by its last backup', () => {
  const before = { ...afterRun({ target: HERE }, run('a'), HERE), count: undefined, recent: undefined };
  expect(before.lastSuccess).toBeDefined();
  expect(statusFor(before, 's3://there').earlierTargets).toMatchObject([
    { target: HERE, latest: before.lastSuccess?.key },
  ]);
});

test('the latest backup has the same fields in lastSuccess and in recent', () => {
  const report = { backup: { ...backup('a'), rootKeyRead: true }, recent: [backup('a')] };
  const { lastSuccess, recent } = afterRun({}, run('a', { report }), HERE);
  expect(lastSuccess?.rootKeyRead).toBe(true);
  expect(recent).toEqual([lastSuccess]);
});

const known = ['d', 'c', 'b', 'a'].map((key) => ({ key }));
const recent = [{ key: 'e' }, { key: 'd' }] as ReportedBackup[];
const inventory = { count: 5, bytes: 0, oldest: 'a' };
const omitted = (report: ReportedResult, count = 4): string[] =>
  omittedBackups({ cut: true, recent, inventory, ...report }, { recent: known, count }).map(({ key }) => key);

test('backups that a cut report had no room for stay in the status', () => {
  expect(omitted({})).toEqual(['c', 'b', 'a']);
});

test('backups that may be gone do not', () => {
  expect(omitted({ cut: undefined })).toEqual([]);
  expect(omitted({ inventory: { ...inventory, deleted: 1 } })).toEqual([]);
  expect(omitted({ inventory: { ...inventory, count: 3, oldest: 'c' } }, 2)).toEqual(['c']);
});

test.each([
  ['runs were not counted', { recent: [{ key: 'h' }, { key: 'g' }] as ReportedBackup[] }, 8],
  ['one was deleted by hand', {}, 4],
])('if %s, the list gets no gap and no deleted backup', (_what, report, count) => {
  expect(omitted({ ...report, inventory: { ...inventory, count } })).toEqual([]);
});

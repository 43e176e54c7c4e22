import { expect, test } from '@jest/globals';
import { backupSchema } from '../api/cluster/backup.ts';
import type { ReportedRehearsal } from '../api/report.ts';
import type { SealKeys } from '../seal-keys/keys.ts';
import type { BackupMade, BackupStatus } from './history.ts';
import type { JobOutcome } from './job-outcome.ts';
import { afterRehearsal, type RehearsalStatus, restorableFinding } from './rehearsals.ts';

const present = (...ids: string[]): SealKeys => ({ state: 'present', ids });
const KEYS = present('k1');
const NOW = new Date('2026-12-20T12:00:00Z');
const newest: BackupMade = {
  key: 'team/bao/new.snap',
  kind: 'scheduled',
  time: '2026-12-20T03:00:10Z',
  bytes: 1_000,
  sealKeyId: 'k1',
};
const DONE: ReportedRehearsal = {
  key: newest.key,
  made: '2026-12-20T03:00:00Z',
  finished: '2026-12-20T05:00:00Z',
  level: 3,
  seconds: 12.34,
};

/** A rehearsal that has ended with this report. */
function ended(rehearsal: ReportedRehearsal, failure?: JobOutcome['failure']): JobOutcome {
  const report = { rehearsal };
  const succeeded = failure === undefined;
  const common = { uid: 'u', job: 'sunday', ended: NOW, target: undefined };
  return { ...common, succeeded, report, failure };
}

const opened = afterRehearsal({ lastSuccess: newest }, ended(DONE), KEYS);
const damaged = {
  code: 'snapshot-unproven',
  message: `${newest.key}: is cut off`,
  hint: 'Back up now.',
};

test('REH-3: a rehearsal reports the recovery time, the age of the data and the level that it has reached', () => {
  expect(opened).toEqual({
    time: DONE.finished,
    backup: newest.key,
    level: 3,
    sealKeyId: 'k1',
    sealKeyIds: ['k1'],
    backupsSince: 0,
    recoverySeconds: 12.34,
    dataAgeSeconds: 7_200,
    message: `${newest.key} was restored into a sandbox in 12.3 s`,
  });
});

test('one that fails keeps what the last success has shown, and reports why', () => {
  const failed = afterRehearsal({ rehearsal: opened }, ended({ ...DONE, damaged: [newest.key] }, damaged), KEYS);
  const lastFailure = { time: NOW.toISOString(), job: 'sunday', ...damaged, damaged: [newest.key] };
  expect(failed).toEqual({ ...opened, lastFailure });
  expect(afterRehearsal({ rehearsal: failed, lastSuccess: newest }, ended(DONE), KEYS)).toEqual(opened);
});

/** The condition of a cluster with these rehearsals. */
function findingFor(
  rehearsal: RehearsalStatus,
  {
    spec = {},
    sealKeys = KEYS,
    stuck,
    status = {},
    isPaused = false,
  }: {
    readonly spec?: object;
    readonly sealKeys?: SealKeys;
    readonly stuck?: string;
    readonly status?: BackupStatus;
    readonly isPaused?: boolean;
  } = {},
) {
  const backup = backupSchema.parse({ jwtAuthRole: 'backup', target: { bucket: 'b' }, rehearsal: spec });
  if (backup.rehearsal === undefined) throw new Error('has no rehearsals');
  const seen = { names: { namespace: 'team', cluster: 'bao' }, sealKeys, stuck, isPaused, now: NOW };
  return restorableFinding(backup, backup.rehearsal, { lastSuccess: newest, rehearsal, ...status }, seen);
}

const shamir: ReportedRehearsal = { ...DONE, level: 2, why: 'needs the unseal keys of the cluster' };
const failure = { time: NOW.toISOString(), job: 'sunday', code: 'store-login', message: 'refused' };

test.each([
  ['a sandbox was unsealed', 'True', 'Opened', findingFor(opened)],
  ['none has run', 'Unknown', 'NotRehearsed', findingFor({ backupsSince: 1 })],
  ['opening takes people', 'Unknown', 'NotOpened', findingFor(afterRehearsal({}, ended(shamir), KEYS))],
  ['the last one failed', 'False', 'RehearsalFailed', findingFor({ ...opened, lastFailure: failure })],
  [
    'the latest backup is damaged',
    'False',
    'BackupDamaged',
    findingFor({ ...opened, lastFailure: { ...failure, damaged: ['k'] } }),
  ],
  ['a pod cannot start', 'False', 'PodStuck', findingFor(opened, { stuck: 'no room' })],
  [
    'so many backups came since that another was due',
    'False',
    'TooOld',
    findingFor({ ...opened, backupsSince: 8 }, { spec: { afterBackups: 7 } }),
  ],
  ['one is missing', 'False', 'TooOld', findingFor({ ...opened, dueSince: '2026-12-20T10:00:00Z' })],
  [
    'a paused cluster starts none',
    'True',
    'Opened',
    findingFor({ ...opened, backupsSince: 8 }, { spec: { afterBackups: 7 }, isPaused: true }),
  ],
  ['one may still run', 'True', 'Opened', findingFor({ ...opened, dueSince: '2026-12-20T11:00:00Z' })],
  [
    'its schedule can never be kept',
    'False',
    'ScheduleNotValid',
    findingFor(opened, { spec: { schedule: '0 5 * * FRI-SUN' } }),
  ],
])('%s: %s, %s', (_what, status, reason, finding) => {
  expect(finding).toMatchObject({ type: 'BackupRestorable', status, reason });
});

test('REH-4: green ends when the seal key is lost or replaced, or the latest backups need another one', () => {
  expect(findingFor(opened, { sealKeys: { state: 'missing' } })).toMatchObject({
    status: 'False',
    reason: 'SealKeyMissing',
    message: expect.stringMatching(/the cluster has none.*Restart no member/),
  });
  expect(findingFor(opened, { sealKeys: present('k2') }).reason).toBe('SealKeyMissing');
  const status = { lastSuccess: { ...newest, sealKeyId: 'k2' } };
  expect(findingFor(opened, { sealKeys: present('k2', 'k1'), status })).toMatchObject({
    status: 'Unknown',
    reason: 'NotRehearsed',
    message: 'the latest backup needs seal key k2, and the last rehearsal was with k1. Rehearse again',
  });
});

test('a rehearsal that had the previous key does not count once that key is removed', () => {
  const withBoth = afterRehearsal({ lastSuccess: newest }, ended(DONE), present('k1', 'k0'));
  expect(findingFor(withBoth, { sealKeys: present('k1', 'k0') }).status).toBe('True');
  expect(findingFor(withBoth)).toMatchObject({ status: 'Unknown', reason: 'NotRehearsed' });
});

import { expect, test } from '@jest/globals';
import { backupListing } from '../../api/backup-rows.ts';
import { EXECUTOR } from '../../health/job-failure.ts';
import type { CronJob } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { reportInLog } from './check.ts';
import { listJob, readList, withMissingLatest } from './list.ts';

const key = 'security/prod/20261218T030000.000Z-scheduled-56153d23.snap';
const backup = { key, finished: '2026-12-18T03:00:01.000Z', kind: 'scheduled', bytes: 26_200 };
const listIn = (report: object): ReturnType<typeof readList> =>
  readList(reportInLog(`warning: careful\n${JSON.stringify(report, undefined, 2)}\n`));

test('the Job has the settings of backups, and no flag that an older executor refuses', () => {
  const env = [{ name: 'BACKUP_BUCKET', value: 'b' }];
  const containers = [{ name: EXECUTOR, args: ['backup'], env: [...env, { name: 'BACKUP_QUIET', value: 'false' }] }];
  const cronJob = {
    metadata: { name: 'bao-backup' },
    spec: { jobTemplate: { spec: { template: { spec: { containers } } } } },
  };
  expect(listJob(cronJob as unknown as Stored<CronJob>, 'bao').spec?.template.spec?.containers).toEqual([
    {
      name: EXECUTOR,
      args: ['list', '--output=json'],
      env: [...env, { name: 'BACKUP_QUIET', value: 'true' }],
    },
  ]);
});

test('the rows of the executor become a table with a header, which cannot control the terminal', () => {
  const rows = [{ id: 'pdmrkwfn', ...backup, raftIndex: 42, marks: ['latest', '\x1b[2J'] }];
  expect(String(backupListing(listIn({ rows }).backups, false)).split('\n')).toEqual([
    'ID        FINISHED (UTC)       KIND            SIZE  INDEX  KEY',
    `pdmrkwfn  2026-12-18 03:00:01  scheduled    26.2 kB  42     ${key}  (latest)  ( [2J)`,
  ]);
});

test('the report of an older executor gives rows too', () => {
  const damaged = key.replace('T03', 'T02');
  const report = {
    backups: [{ ...backup, raft: { index: 42 } }],
    unusable: [{ key: damaged, reason: 'damaged' }],
  };
  expect(listIn(report).backups).toMatchObject([
    { key: damaged, finished: '2026-12-18T02:00:00.000Z', marks: ['unusable: damaged'] },
    { id: 'pdmrkwfn', ...backup, raftIndex: 42 },
  ]);
});

test.each([undefined, { cut: true, backups: [] }, { recent: [] }])(
  '%j is an error, and not an empty bucket',
  (report) => {
    expect(() => readList(report)).toThrow('could not be read');
  },
);

test.each([
  ['T03', []],
  ['T02', []],
  ['T04', [expect.stringMatching(/T04.* is not in the bucket/)]],
])('a list up to T03 has a note only if the status has a later backup: %s', (hour, notes) => {
  const list = listIn({ rows: [{ id: 'pdmrkwfn', ...backup, marks: [] }] });
  const lastSuccess = { key: key.replace('T03', hour), kind: 'scheduled', time: '', bytes: 1 };
  expect(withMissingLatest(list, { status: { backup: { lastSuccess } } }).notes).toEqual(notes);
});

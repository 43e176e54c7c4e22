import { expect, test } from '@jest/globals';
import { backupListing } from '../../api/backup-rows.ts';
import { forOwnVersion } from '../../api/same-version.ts';
import { EXECUTOR } from '../../health/job-failure.ts';
import type { CronJob } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { reportInLog } from './check.ts';
import { listJob, readList, withMissingLatest } from './list.ts';

const key = 'security/prod/20261218T030000.000Z-scheduled-56153d23.snap';
const backup = { key, finished: '2026-12-18T03:00:01.000Z', kind: 'scheduled', bytes: 26_200 };
const listIn = (report: object): ReturnType<typeof readList> =>
  readList(reportInLog(`warning: careful\n${JSON.stringify(report, undefined, 2)}\n`));

test('the Job has the settings of backups, and asks for no manifests', () => {
  const env = [{ name: 'BACKUP_BUCKET', value: 'b' }];
  const containers = [{ name: EXECUTOR, args: ['backup'], env }];
  const cronJob = {
    metadata: { name: 'bao-backup' },
    spec: { jobTemplate: { spec: { template: { spec: { containers } } } } },
  };
  expect(listJob(cronJob as unknown as Stored<CronJob>, 'bao').spec?.template.spec?.containers).toEqual([
    { name: EXECUTOR, args: forOwnVersion(['list', '--output=json', '--quiet']), env },
  ]);
});

test('the rows of the executor become a table with a header, which cannot control the terminal', () => {
  const rows = [{ id: 'pdmrkwfn', ...backup, raftIndex: 42, marks: ['latest', '\x1b[2J'] }];
  expect(String(backupListing(listIn({ rows }).backups, false)).split('\n')).toEqual([
    'ID        FINISHED (UTC)       KIND            SIZE  INDEX  KEY',
    `pdmrkwfn  2026-12-18 03:00:01  scheduled    26.2 kB  42     ${key}  (latest)  ( [2J)`,
  ]);
});

test.each([undefined, { cut: true, rows: [] }, { recent: [] }])('%j is an error, and not an empty bucket', (report) => {
  expect(() => readList(report)).toThrow('could not be read');
});

test.each([
  ['T03', []],
  ['T02', []],
  ['T04', [expect.stringMatching(/T04.* is not in the bucket/)]],
])('a list up to T03 has a note only if the status has a later backup: %s', (hour, notes) => {
  const list = listIn({ rows: [{ id: 'pdmrkwfn', ...backup, marks: [] }] });
  const lastSuccess = { key: key.replace('T03', hour), kind: 'scheduled', time: '', bytes: 1 };
  expect(withMissingLatest(list, { status: { backup: { lastSuccess } } }).notes).toEqual(notes);
});

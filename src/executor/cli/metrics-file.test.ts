import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import type { ReportedResult } from '../../api/report.ts';
import type { Settings } from '../../api/settings.ts';
import { Failure, type FailureCode } from '../../base/failure.ts';
import { COMMANDS } from './commands.ts';
import type { EndedRun } from './ended-run.ts';
import { saveMetrics } from './metrics-file.ts';

let folder = '';
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'metrics-'))));
afterEach(() => rmSync(folder, { recursive: true }));

/** Writes the metrics that a command declares. */
async function save(command: string, settings: Settings, run: Partial<EndedRun>): Promise<void> {
  const { metrics, argument } = (await COMMANDS.get(command)?.()) ?? {};
  if (metrics === undefined) throw new Error(`${command} has no metrics`);
  const usual = {
    argument: argument?.default ?? '',
    options: {},
    data: {},
    failure: undefined,
    now: new Date(LATER),
  };
  await saveMetrics(join(folder, 'openbao.prom'), settings, metrics, { ...usual, ...run });
}

/** Ends a run, and returns the lines of the file, without the labels that all lines have. */
async function after(
  command: string,
  at: string,
  end: FailureCode | ReportedResult,
  more: Partial<EndedRun> = {},
): Promise<string[]> {
  const path = join(folder, 'openbao.prom');
  const failure = typeof end === 'string' ? new Failure(end, 'it failed') : undefined;
  const data = typeof end === 'string' ? undefined : end;
  await save(command, { cluster: 'bao' }, { data, failure, now: new Date(at), ...more });
  expect(readdirSync(folder)).toEqual(['openbao.prom']);
  return readFileSync(path, 'utf8')
    .split('\n')
    .filter((line) => line.startsWith('openbao_'))
    .map((line) => line.replace('namespace="default",name="bao"', '').replace('{,', '{'));
}

const day = (date: string): number => Date.parse(date) / 1_000;
const backup = {
  key: 'k',
  kind: 'manual',
  bytes: 5_000,
  sha256: '',
  started: '2026-12-02T03:00:00Z',
  finished: '2026-12-02T03:00:10Z',
  leaderSeconds: 2.5,
  provenBy: '',
};

test('a failed run keeps what is known of the last backup', async () => {
  await after('backup', '2026-12-02T03:00:11Z', { backup, inventory: { count: 7, bytes: 35_000 } });
  await after('backup', '2026-12-03T03:00:00Z', 'store-unreachable');
  expect(await after('backup', '2026-12-04T03:00:00Z', 'store-unreachable')).toEqual([
    'openbao_cluster_condition{type="BackupReady",status="False",reason="TargetNotUsable"} 1',
    'openbao_cluster_condition{type="RetentionHeld",status="False",reason="NotHeld"} 1',
    'openbao_cluster_condition{type="BackupHealthy",status="False",reason="LastRunFailed"} 1',
    `openbao_cluster_created_timestamp_seconds{} ${day('2026-12-02T03:00:11Z')}`,
    `openbao_backup_last_run_timestamp_seconds{} ${day('2026-12-04T03:00:00Z')}`,
    `openbao_backup_last_success_timestamp_seconds{} ${day('2026-12-02T03:00:10Z')}`,
    'openbao_backup_consecutive_failures{cause="store-unreachable"} 2',
    'openbao_backup_size_bytes{} 5000',
    'openbao_backup_duration_seconds{} 10',
    'openbao_backup_leader_hold_seconds{} 2.5',
    'openbao_backup_stored_copies{} 7',
    'openbao_backup_stored_bytes{} 35000',
    `openbao_backup_expected_timestamp_seconds{} ${day('2026-12-05T04:00:00Z')}`,
  ]);
});

test('retention that is held is reported until a run deletes again', async () => {
  const inventory = { count: 7, bytes: 35_000 };
  const held = { reason: 'EntriesLost' as const, message: '', key: 'k' };
  const isHeld = 'openbao_cluster_condition{type="RetentionHeld",status="True",reason="EntriesLost"} 1';
  expect(await after('backup', '2026-12-02T03:00:11Z', { backup, inventory, held })).toContain(isHeld);
  expect(await after('backup', '2026-12-03T03:00:00Z', 'store-unreachable')).toContain(isHeld);
  expect(await after('backup', '2026-12-04T03:00:00Z', { backup, inventory })).not.toContain(isHeld);
});

test('a check before the first run shows that there is no backup yet', async () => {
  expect(await after('check', '2026-12-01T00:00:00Z', {})).toEqual([
    'openbao_cluster_condition{type="BackupReady",status="True",reason="Ready"} 1',
    'openbao_cluster_condition{type="BackupHealthy",status="Unknown",reason="NoBackupYet"} 1',
    `openbao_cluster_created_timestamp_seconds{} ${day('2026-12-01')}`,
  ]);
});

test('a rehearsal sets BackupRestorable, and nothing that is about backup runs', async () => {
  const before = await after('backup', '2026-12-02T03:00:11Z', { backup });
  const added = async (end: FailureCode | ReportedResult): Promise<string[]> => {
    const lines = await after('rehearse', '2026-12-02T04:00:00Z', end);
    expect(lines).toEqual(expect.arrayContaining(before));
    return lines.filter((line) => !before.includes(line));
  };
  const failed = ['openbao_cluster_condition{type="BackupRestorable",status="False",reason="RehearsalFailed"} 1'];
  expect(await added('object-missing')).toEqual(failed);
  const finished = '2026-12-02T04:00:00Z';
  const rehearsal = { key: 'k', made: backup.started, finished, level: 4, seconds: 9 } as const;
  expect(await added({ rehearsal: { ...rehearsal, made: '2026-12-01T03:00:00Z' } })).toEqual(failed);
  expect(await added({ rehearsal: { ...rehearsal, level: 2 } })).toEqual(failed);
  expect(await added({ rehearsal })).toEqual([
    'openbao_cluster_condition{type="BackupRestorable",status="True",reason="Opened"} 1',
    `openbao_cluster_rehearsal_last_success_timestamp_seconds{} ${day(finished)}`,
    'openbao_cluster_rehearsal_duration_seconds{} 9',
    'openbao_cluster_rehearsal_data_age_seconds{} 3600',
    'openbao_cluster_rehearsal_level{} 4',
  ]);
});

const LATER = '2026-12-02T04:00:00Z';
const KEY = 'default/bao/20261202T030000.000Z-manual-1a2b3c4d.snap';
const health = (status: string, reason: string): string =>
  `openbao_cluster_condition{type="BackupHealthy",status="${status}",reason="${reason}"} 1`;

test('failed retention counts as one failure, and is not healthy, as in the operator', async () => {
  const more = { failure: new Failure('retention-failed', 'it failed') };
  await after('backup', LATER, { backup }, more);
  expect(await after('backup', LATER, { backup }, more)).toEqual(
    expect.arrayContaining([
      'openbao_backup_consecutive_failures{cause="retention-failed"} 1',
      health('False', 'LastRunFailed'),
    ]),
  );
  expect(await after('backup', LATER, 'store-login')).toContain(
    'openbao_backup_consecutive_failures{cause="store-login"} 1',
  );
});

test('the rehearsal of a file or of a mistyped name neither ends nor raises an alert', async () => {
  const passed = (key: string): Promise<string[]> =>
    after(
      'rehearse',
      LATER,
      { rehearsal: { key, made: LATER, finished: LATER, level: 4, seconds: 9 } },
      { argument: key },
    );
  const failed = await after('rehearse', LATER, 'snapshot-unproven', { argument: 'latest' });
  for (const key of ['any.snap', `./${KEY}`, `/mnt/${KEY}`, KEY.replace('bao', 'other')])
    expect(await passed(key)).toEqual(failed);
  const opened = await passed(KEY);
  expect(opened).toContainEqual(expect.stringContaining('reason="Opened"'));
  expect(await after('rehearse', LATER, 'object-missing', { argument: 'zzzzzzzz' })).toEqual(opened);
});

test.each([
  ['check', 'BackupMissing', { count: 0 }],
  ['check', 'BackupMissing', { newest: KEY.replace('1202', '1201') }],
  ['rehearse', 'BackupDamaged', { unusable: KEY }],
])('%s reports %s for %j, until the backup is back or a new one is made', async (command, reason, found) => {
  const sizes = { count: 1, bytes: 5_000 };
  const lose = (): Promise<string[]> => after(command, LATER, { inventory: { ...sizes, ...found } });
  await after('backup', LATER, { backup });
  expect(await lose()).toContain(health('False', reason));
  expect(await after('backup', LATER, 'store-login')).toContain(health('False', reason));
  expect(await after('backup', LATER, { backup })).toContain(health('True', 'Proven'));
  await lose();
  expect(await after('check', LATER, { inventory: { ...sizes, newest: KEY } })).toContain(health('True', 'Proven'));
});

test('without backups in the file, the rehearsal of an older backup does not end an alert', async () => {
  const older = KEY.replace('1202', '1201');
  const passed = async (key: string, found: object, more: Partial<EndedRun>): Promise<string | undefined> => {
    const rehearsal = { key, made: backup.started, finished: LATER, level: 4, seconds: 9 } as const;
    const lines = await after('rehearse', LATER, { rehearsal, inventory: { count: 2, bytes: 9, ...found } }, more);
    return lines.find((line) => line.includes('BackupRestorable'));
  };
  await after('rehearse', LATER, 'snapshot-unproven');
  expect(await passed(older, { newest: KEY }, { argument: older })).toContain('status="False"');
  expect(await passed(older, { newest: KEY }, { options: { before: '2026-12-02' } })).toContain('status="False"');
  expect(await passed(older, { newest: older, unusable: KEY }, { argument: older })).toContain('status="False"');
  expect(await passed(KEY, { newest: KEY }, { argument: KEY })).toContain('status="True"');
});

test.each(['check', 'rehearse', 'copy'])(
  '%s of another cluster does not end the alerts in the file',
  async (command) => {
    const path = join(folder, 'openbao.prom');
    await after('backup', LATER, 'store-login');
    const before = readFileSync(path, 'utf8');
    await expect(save(command, { cluster: 'other' }, {})).rejects.toThrow('it is about default/bao');
    expect(readFileSync(path, 'utf8')).toBe(before);
    await save('backup', { cluster: 'other' }, {});
    expect(readFileSync(path, 'utf8')).not.toContain('name="bao"');
  },
);

test.each([
  ['with a limit reports', { maxCount: 30 }, true],
  ['without limits tolerates', {}, false],
])('after a check without limits, a backup %s that the oldest is gone', async (_what, limits, isLoss) => {
  const path = join(folder, 'openbao.prom');
  const inventory = { count: 10, bytes: 9, pruned: 0, oldest: KEY.replace('1202', '1101') };
  const rest = { ...inventory, oldest: KEY.replace('1202', '1102') };
  await after('backup', LATER, { backup, inventory });
  await after('check', LATER, { inventory: { ...rest, count: 9 } });
  await save('backup', { cluster: 'bao', ...limits }, { data: { backup, inventory: rest } });
  expect(readFileSync(path, 'utf8').includes('openbao_backup_last_loss_timestamp_seconds')).toBe(isLoss);
});

test('a dry run does not end the alert of a copy', async () => {
  await after('copy', LATER, 'store-forbidden', { options: { to: 'offsite.yaml' } });
  expect(await after('copy', LATER, {}, { options: { to: 'offsite.yaml', dryRun: true } })).toEqual([
    'openbao_backup_copy_healthy{copy="offsite"} 0',
  ]);
});

/** The commands as people type them, on a folder with backups. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import type { ReportedResult } from '../../api/report.ts';
import { manifestKey } from '../../archive/keys.ts';
import { shortId } from '../../archive/short-id.ts';
import { pack, snapshotFiles } from '../../archive/testing/generate.ts';
import { WIDTH } from '../../base/layout.ts';
import { recordings, replay } from '../../openbao/testing/recordings.ts';
import { backup, LOCATION } from '../testing/backups.ts';
import { execute } from '../testing/command-line.ts';
import type { Command } from './command.ts';

const DAY = 86_400_000;
const folder = mkdtempSync(join(tmpdir(), 'commands-'));
afterAll(() => rmSync(folder, { recursive: true }));

const snapshot = Buffer.concat([...pack(snapshotFiles({ stateBytes: 2_000 }), 1)]);
const sha256 = createHash('sha256').update(snapshot).digest('hex');
const keys = [900, 899, 898, 500].map((days) => {
  const manifest = { ...backup(days * DAY), sha256, bytes: snapshot.length };
  const path = join(folder, 'first', manifest.key);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, snapshot);
  writeFileSync(manifestKey(path), JSON.stringify(manifest));
  return manifest.key;
});
const [oldest = '', second = ''] = keys;
mkdirSync(join(folder, 'second'));
writeFileSync(join(folder, 'to.yaml'), `provider: file\nbucket: ${folder}/second`);

const PLACE = [`--namespace=${LOCATION.namespace}`, `--cluster=${LOCATION.cluster}`];
const STORE = ['--provider=file', `--bucket=${folder}/first`, ...PLACE];
const RULES = ['--max-count=1', '--keep-yearly=3', '--keep-monthly=3', `--pin=${shortId(second)}`];

test.each([
  [['list', ...RULES]],
  [['verify', '--all']],
  [['prune', '--dry-run', ...RULES]],
  [['copy', '--dry-run', `--to=${folder}/to.yaml`]],
])('%j fits a terminal with IDs, and gives a pipe the full names', async (args) => {
  const { code, stdout } = await execute([...args, ...STORE], { isTerminal: true });
  expect(code).toBe(0);
  expect(stdout).toContain(shortId(oldest));
  expect(stdout.split('\n').filter((line) => line.length > WIDTH)).toEqual([]);
  expect((await execute([...args, ...STORE])).stdout).toContain(`  ${oldest}`);
});

test('in a pipe, list has the released columns', async () => {
  const { stdout } = await execute(['list', ...STORE]);
  expect(stdout).toMatch(/^ID {8}FINISHED \(UTC\) {7}KIND {12}SIZE {2}INDEX {2}KEY\n/);
});

test('on a terminal, check prints the policies only with --policy', async () => {
  const [[, recording] = ['', undefined]] = recordings();
  if (recording === undefined) throw new Error('no responses of OpenBao are recorded');
  await using server = await replay(recording, 'sealed');
  // The store is not opened, for lack of its credentials.
  const store = ['--bucket=backups', `--endpoint=${server.address}`, `--credentials-dir=${folder}/none`];
  const check = async (isTerminal: boolean, ...more: string[]): Promise<string> =>
    (
      await execute(['check', `--address=${server.address}`, ...store, ...PLACE, ...more], {
        isTerminal,
        env: { BAO_TOKEN: 's.token' },
      })
    ).stdout;
  expect(await check(true)).toMatch(/^[^{]*add --policy\.\n$/);
  expect(await check(true, '--policy')).toContain('s3:PutObject');
  expect(await check(false)).toContain('s3:PutObject');
});

const echo: Command['run'] = ({ argument }) => Promise.resolve({ data: {}, text: argument });

test.each(['verify', 'rehearse', 'restore'])('%s takes its backup as --backup too, but not two', async (name) => {
  const named = (...args: string[]): ReturnType<typeof execute> => execute([name, ...args], { run: echo });
  expect((await named()).stdout).toBe('latest\n');
  for (const args of [['a'], ['--backup=a'], ['a', '--backup', 'a']]) expect((await named(...args)).stdout).toBe('a\n');
  expect(await named('latest', '--backup=a')).toMatchObject({
    code: 2,
    stdout: '',
    stderr: expect.stringContaining('two backups'),
  });
});

test('an empty --backup is not latest', async () => {
  expect(await execute(['verify', '--backup=', ...STORE])).toMatchObject({
    stdout: '',
    stderr: expect.stringMatching(/^error/),
  });
});

test('--wait needs no duration, and a backup after it is refused', async () => {
  // No server is asked: the backup is looked for first.
  const restore = (...args: string[]): ReturnType<typeof execute> =>
    execute(['restore', '--address=http://localhost:1', ...STORE, ...args], {
      env: { BAO_TOKEN: 's.token' },
    });
  for (const wait of [['--wait'], ['--wait=1m'], ['--wait', '1m']])
    expect((await restore('bbbbbbbb', ...wait)).code).toBe(25);
  expect(await restore('--wait', 'bbbbbbbb')).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('--backup'),
  });
  expect((await execute(['backup', '--wait'], { run: echo })).code).toBe(0);
});

test('--scheduled reports no success for a run that passes over the latest backup', async () => {
  let calls = 0;
  await using receiver = createServer((_request, response) => response.end(String((calls += 1))));
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  const env = { REHEARSAL_SUCCESS_URL: `http://127.0.0.1:${(receiver.address() as AddressInfo).port}` };
  const rehearse = async (key: string, args: string[], more: ReportedResult = {}): Promise<string> => {
    const rehearsal = { key, made: '', finished: '', level: 3, seconds: 1 } as const;
    const data = { rehearsal, inventory: { count: 2, bytes: 1, newest: second }, ...more };
    const run = () => Promise.resolve({ data, text: '' });
    return (await execute(['rehearse', '--scheduled', ...args], { env, run })).stderr;
  };
  const refusal = /^warning: REHEARSAL_SUCCESS_URL was not called/;
  expect(await rehearse(oldest, [oldest])).toMatch(refusal);
  expect(await rehearse(oldest, ['--before=2026-01-01T00:00:00Z'])).toMatch(refusal);
  expect(await rehearse(second, [], { asOf: '2026-01-01T00:00:00Z' })).toMatch(refusal);
  expect(calls).toBe(0);
  await rehearse(second, []);
  await rehearse(second, [second]);
  expect(calls).toBe(2);
});

test.each([
  ['BACKUP_SUCCESS_URL', ['backup', '--kind=scheduled']],
  ['COPY_SUCCESS_URL', ['copy', '--scheduled']],
])('a scheduled run that chooses no backup calls %s', async (variable, args) => {
  await using receiver = createServer((_request, response) => response.end());
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  const env = { [variable]: `http://127.0.0.1:${(receiver.address() as AddressInfo).port}` };
  const run = () => Promise.resolve({ data: { inventory: { count: 2, bytes: 1, newest: second } }, text: '' });
  expect((await execute(args, { env, run })).stderr).toContain(`reported the success to ${variable}`);
});

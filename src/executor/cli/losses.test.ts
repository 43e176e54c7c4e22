import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { type ExecutorReport, readReport } from '../../api/report.ts';
import { execute } from '../testing/command-line.ts';
import { Folder } from '../testing/folder.ts';
import { describeRun } from './notify/message.ts';
import { fitReport, MAX_REPORT } from './report.ts';

const env = { BAO_TOKEN: 's.token', BAO_ADDR: 'https://prod-1:8200' };

async function listed(folder: Folder): Promise<ExecutorReport> {
  return JSON.parse((await execute(['list', ...folder.flags, '-o', 'json'])).stdout) as ExecutorReport;
}

/** The lines of the losses, without the times of their backups. */
const lossLines = (output: string): string[] =>
  output.split('\n').flatMap((line) => (line.startsWith('  - ') ? line.replace(/ of \d{4}-.* UTC/, '') : []));

test('an offer to accept names each lost engine once, with its kind, its size and the command that shows its path', async () => {
  using folder = new Folder();
  const contents = { entries: 116, engines: 3, list: 'x:other:90 k:branch:24:10:10 t:keys:2' };
  const good = folder.add(2, '', { contents });
  const bad = folder.add(1, 'other:90');
  const { stdout } = await execute(['list', ...folder.flags]);
  expect(lossLines(stdout)).toEqual([
    `  - the KV 2 engine with 10 secrets (UUID branch), last in backup ${good.id}`,
    `  - the transit engine with 2 keys (UUID keys), last in backup ${good.id}`,
  ]);
  expect(stdout).toContain(`\n    backup-executor compare ${good.id} ${bad.id} `);
  expect(stdout).toContain(`--accepted-backup=${bad.key}`);
});

test('an engine that only a mark still shows is named beside another of the same backup', async () => {
  using folder = new Folder();
  const good = folder.add(3, 'other:90 a:9 b:8');
  const bad = folder.add(1, 'other:90 b:8');
  const breaks = [{ kind: 'EntriesLost', firstBad: bad.key, keepsAll: false, engine: { id: 'b', hasVanished: false } }];
  folder.put(`${good.key}.keep`, JSON.stringify({ breaks }));
  expect((await listed(folder)).held?.losses?.map(({ engine }) => engine)).toEqual(['a', 'b']);
});

test('of 200 engines that are lost at once, each place names as many as fit, and the number of the others', async () => {
  using folder = new Folder();
  const many = Array.from({ length: 200 }, (_none, at) => `e${at}:5:1:1`).join(' ');
  folder.add(2, `other:9000 ${many}`);
  folder.add(1, 'other:9000');
  const report = await listed(folder);
  expect(new Set(report.held?.losses?.map(({ engine }) => engine)).size).toBe(200);

  const fitted = fitReport(report);
  const { losses = [], moreLosses = 0 } = readReport(fitted)?.held ?? {};
  expect([fitted.length <= MAX_REPORT, losses.length > 2, losses.length + moreLosses]).toEqual([true, true, 200]);

  const { text } = describeRun({ report, settings: {}, env: {}, scheduled: true, took: 0 });
  const [, more] =
    /; and (\d+) more\. To see the paths and the ways back: backup-executor compare \w+ \w+ --seal-file=FILE$/.exec(
      text,
    ) ?? [];
  expect(text.split('last in backup').length - 1 + Number(more)).toBe(200);

  const { stderr } = await execute(['restore', ...folder.flags], { env });
  expect(stderr).toContain('data of 190 more secrets engines');
  expect(stderr.split('\n').length).toBeLessThan(40);
});

test('a command that only reads warns once of all lost engines', async () => {
  using folder = new Folder();
  folder.add(2, 'other:90 a:24:10:10 b:9');
  folder.add(1, 'other:90');
  const { stderr } = await execute(['verify', ...folder.flags]);
  expect(stderr.match(/^warning: .*/gm)).toEqual([expect.stringContaining('1 more secrets engine(s)')]);
});

test('a break whose last good backup has vanished is reported until it is accepted, and refuses nothing', async () => {
  using folder = new Folder();
  const good = folder.add(3, 'other:90 a:9');
  const bad = folder.add(2, 'other:90');
  const breaks = [{ kind: 'EntriesLost', firstBad: bad.key, keepsAll: false, engine: { id: 'a', hasVanished: false } }];
  folder.put(`${good.key}.keep`, JSON.stringify({ breaks }));
  for (const key of [good.key, `${good.key}.json`]) rmSync(join(folder.path, key));
  const list = async (...more: string[]) => (await execute(['list', ...folder.flags, ...more])).stdout;
  expect(await list()).toContain(`UUID a, whose last backup ${good.id} is no longer in the store`);
  expect((await listed(folder)).verdict).toEqual({ latest: bad.key });
  expect(await list(`--accepted-backup=${bad.key}`)).not.toContain('Retention is held');
});

test.each([
  ['its own servers ends it', 'prod-1', 'other:90 a:9', false],
  ['other servers does not end it, whatever is written since', 'spare', 'other:90 a:9', true],
  ['its own servers does not end it if the data is not there', 'prod-1', 'other:90 a:2', true],
])('after the loss of a KV 1 engine, a restore without --take-over into %s', async (_what, server, after, isHeld) => {
  using folder = new Folder();
  const good = folder.add(4, 'other:90 a:9');
  const bad = folder.add(3, 'other:90');
  const breaks = [{ kind: 'EntriesLost', firstBad: bad.key, keepsAll: false, engine: { id: 'a', hasVanished: false } }];
  folder.put(`${good.key}.keep`, JSON.stringify({ breaks }));
  folder.restore(2, good.key, server);
  folder.add(1, after);
  expect((await listed(folder)).held !== undefined).toBe(isHeld);
});

test('the alarm for a lost engine says since when, and with keepLostFor list shows the loss without one', async () => {
  using folder = new Folder();
  const good = folder.add(3, 'other:90 a:9');
  folder.add(2, 'other:90');
  const list = async (): Promise<string> => (await execute(['list', ...folder.flags])).stdout;
  expect(await list()).toMatch(new RegExp(`Retention is held.*\n.*last in backup ${good.id} of \\d{4}-.* UTC\n`));
  folder.add(1, 'other:90', { keepLostSeconds: 30 * 86_400 });
  expect(await list()).toMatch(
    new RegExp(`\\(UUID a\\), last in backup ${good.id} of .*, which is kept until \\d{4}-`),
  );
  expect(await list()).not.toContain('Retention is held');
  expect(await listed(folder)).toMatchObject({ keptLosses: { losses: [{ engine: 'a' }] } });
});

test.each(['6m', '60m'])('--keep-lost-for=%s is refused, since months may be meant', async (age) => {
  using folder = new Folder();
  const { code, stderr } = await execute(['prune', ...folder.flags, '--max-count=1', `--keep-lost-for=${age}`]);
  expect([code, stderr]).toEqual([
    2,
    expect.stringContaining(`--keep-lost-for: "${age}" is refused, since m stands for minutes`),
  ]);
});

test('advice begins with the newest backup that has an engine, and the offer names the larger one too', async () => {
  using folder = new Folder();
  const peak = folder.add(3, 'other:90 app:14:5:5');
  const last = folder.add(2, 'other:90 app:13:4:5');
  folder.add(1, 'other:90');
  const { stdout } = await execute(['list', ...folder.flags]);
  expect(lossLines(stdout)).toEqual([
    `  - the KV 2 engine with 5 secrets (UUID app), last in backup ${last.id} (the older ${peak.id} has 1 secret more)`,
  ]);
  expect(stdout).toContain(`compare ${last.id}`);
  const { held, verdict } = await listed(folder);
  expect(held?.lastGood).toBe(last.key);
  const calledLast = verdict?.candidates?.filter(({ about }) => about.includes('the last backup'));
  expect(calledLast?.map(({ key }) => key)).toEqual([last.key]);
});

test('an offer and a candidate say when a count is back', async () => {
  using folder = new Folder();
  folder.add(3, 'other:90 a:1 kv:16:4:8');
  folder.add(2, 'other:90 kv:0:0:0');
  folder.add(1, 'other:90 a:1 kv:12:4:4');
  const { held, verdict } = await listed(folder);
  const expected = [/^the earlier versions .* has 4 secrets again/, /^the earlier state .* has 1 entry again/];
  for (const texts of [held?.losses?.map(({ what }) => what), verdict?.candidates?.[0]?.loses])
    expect(texts).toEqual(expected.map((pattern) => expect.stringMatching(pattern)));
});

test("after a clone's backup, accepting the cluster's next one gives up the clone's data", async () => {
  using folder = new Folder();
  folder.add(3, 'a:9');
  const clone = folder.add(2, 'a:9', { server: 'clone' });
  folder.add(1, 'a:9');
  expect(lossLines((await execute(['list', ...folder.flags])).stdout)).toEqual([
    `  - what was written only to the servers that made ${clone.id}, last in backup ${clone.id}`,
  ]);
});

test('an offer names the backups that only the hold keeps', async () => {
  using folder = new Folder();
  const first = folder.add(4, 'a:900');
  const second = folder.add(3, 'a:900');
  const good = folder.add(2, 'a:900');
  folder.add(1, '');
  const lines = lossLines((await execute(['list', ...folder.flags, '--max-count=1'])).stdout).join();
  for (const { id } of [first, second, good]) expect(lines).toContain(id);
});

test('without retention settings, the offer of list has the missing snapshots too', async () => {
  using folder = new Folder();
  rmSync(join(folder.path, folder.add(3, 'other:90 a:9').key));
  folder.add(2, 'other:90 a:9');
  folder.add(1, 'other:90');
  expect((await execute(['list', ...folder.flags])).stdout).toContain('whose snapshots are missing');
});

test('list says why there is a choice if a grown clone has made the newest backup', async () => {
  using folder = new Folder();
  folder.add(2, 'a:9');
  const raft = { index: 900, term: 1, members: ['clone@clone:8201'], membersIndex: 800 };
  folder.add(1, 'a:9', { server: 'clone', raft });
  expect((await execute(['list', ...folder.flags], { env })).stdout).toMatch(/may be of a clone[^]*Choose one/);
});

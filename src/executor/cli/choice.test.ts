import { expect, test } from '@jest/globals';
import type { ExecutorReport } from '../../api/report.ts';
import { aManifest } from '../../archive/testing/manifest.ts';
import { execute } from '../testing/command-line.ts';
import { Folder } from '../testing/folder.ts';

const env = { BAO_TOKEN: 's.token', BAO_ADDR: 'https://prod-1:8200' };
// No sandbox is started: the refusal comes first.
const sandbox = `--server-binary=${process.execPath}`;

async function refusal(folder: Folder, ...args: string[]) {
  const { code, stdout, stderr } = await execute([...args, ...folder.flags, '-o', 'json'], { env });
  const { candidates = [] } = (JSON.parse(stdout) as ExecutorReport).verdict ?? {};
  const commands = stderr.split('\n').filter((line) => line.startsWith('  backup-executor '));
  return { code, stderr, candidates, ids: candidates.map(({ id }) => id), commands };
}

test('of two losses on different days, the backup between them is a candidate too', async () => {
  using folder = new Folder();
  const sunday = folder.add(5, 'old:20 needed:6 other:90');
  folder.add(4, 'needed:6 other:90');
  const wednesday = folder.add(2, 'needed:6 other:90');
  const thursday = folder.add(1, 'other:90');
  const { code, candidates, ids, stderr } = await refusal(folder, 'restore');
  expect([code, ids]).toEqual([2, [thursday.id, wednesday.id, sunday.id]]);
  const old = expect.stringContaining('UUID old');
  const needed = expect.stringContaining('UUID needed');
  const later = expect.stringContaining(`written after it, up to ${thursday.id}`);
  expect(candidates.map(({ loses }) => loses)).toEqual([[old, needed], [old, later], [later]]);
  expect(stderr).toMatch(new RegExp(`^${sunday.id}: made [-\\d]+ [:\\d]+ UTC, 5 d ago$`, 'm'));
  expect(stderr).toContain('prod-1; read from https://prod-1:8200, which is one of the servers');
});

test('after a rollback and a test elsewhere, both restored backups are candidates, with the servers that got them', async () => {
  using folder = new Folder();
  const monday = folder.add(4, 'a:9');
  const tuesday = folder.add(3, 'a:9');
  const wednesday = folder.add(2, 'a:9');
  folder.restore(1.5, tuesday.key, 'prod-1');
  folder.restore(1, monday.key, 'spare');
  const { candidates, ids } = await refusal(folder, 'restore');
  expect(ids).toEqual([wednesday.id, tuesday.id, monday.id]);
  expect(candidates.map(({ about }) => about)).toEqual([
    expect.stringMatching(/^what latest means/),
    expect.stringMatching(/^restored at .* UTC into https:\/\/prod-1:8200$/),
    expect.stringMatching(
      /^restored at .* UTC into https:\/\/spare:8200, which is not where the newest backup was read from$/,
    ),
  ]);
  expect(candidates[0]?.loses).toEqual([tuesday, monday].map(({ id }) => expect.stringContaining(id)));
});

test('beside a clone, the candidates are the newest backup of each side, and say whose servers they are of', async () => {
  using folder = new Folder();
  folder.add(4, 'a:9');
  folder.add(3, 'a:9', { server: 'clone' });
  const own = folder.add(2, 'a:9');
  const ofClone = folder.add(1, 'a:9', { server: 'clone' });
  const { candidates, ids } = await refusal(folder, 'list');
  expect(ids).toEqual([ofClone.id, own.id]);
  expect(candidates.map(({ servers, loses }) => [servers, loses])).toEqual([
    [['clone'], [`what was written only to the servers of ${own.id}`]],
    [['prod-1'], [`what was written only to the servers of ${ofClone.id}`]],
  ]);
  const { stdout } = await execute(['list', ...folder.flags], { env });
  expect(stdout).toContain('https://clone:8200, which is none of the servers');
});

test('the command of a candidate repeats all that was typed, and changes only the backup', async () => {
  using folder = new Folder();
  const good = folder.add(3, 'a:9 b:50');
  const bad = folder.add(2, 'b:50');
  const typed = ['--dry-run', '--skip-backup', '--force', '--wait=9m', '--test'];
  const { commands } = await refusal(folder, 'restore', '--before', new Date().toISOString(), ...typed);
  expect(commands.map((command) => command.trim().split(' ').sort())).toEqual(
    [bad, good].map(({ id }) => ['backup-executor', 'restore', id, ...typed, ...folder.flags, '--output=json'].sort()),
  );
});

test.each([
  [['verify'], 'verify ID '],
  [['compare', 'latest', './old.snap', sandbox], 'compare ID ./old.snap '],
  [['browse', sandbox], 'browse --backup=ID '],
  [['recover', 'a b/c', '--recursive', sandbox], `recover 'a b/c' --backup=ID --recursive `],
])('%j offers the latest backup of each cluster in the same way', async (args, start) => {
  using folder = new Folder();
  const first = folder.add(3, 'a:9 b:9');
  const second = folder.add(2, '', { cluster: { ...aManifest().cluster, id: 'ffffffff-0000' } });
  const { code, ids, commands, candidates, stderr } = await refusal(folder, ...args);
  expect([code, ids, stderr]).toEqual([2, [second.id, first.id], expect.stringContaining('latest can mean')]);
  expect(candidates[0]?.about).toContain('it has no secrets');
  expect(commands).toEqual(ids.map((id) => expect.stringContaining(start.replace('ID', id ?? ''))));
});

test('a backup that is dated in the future has a verdict, although latest takes none', async () => {
  using folder = new Folder();
  const { key, id } = folder.add(-1, 'a:9');
  const { stdout } = await execute(['list', ...folder.flags, '-o', 'json']);
  expect(JSON.parse(stdout)).toMatchObject({ verdict: { latest: key, doubt: { reason: 'DatedInFuture' } } });
  const { code, ids, stderr } = await refusal(folder, 'restore');
  expect([code === 0, ids, stderr]).toEqual([false, [id], expect.stringContaining('which is in the future')]);
});

test('list shows the candidates with commands that change nothing', async () => {
  using folder = new Folder();
  const good = folder.add(3, 'a:9 b:50');
  const bad = folder.add(2, 'b:50');
  const { stdout } = await execute(['list', ...folder.flags, '--max-count=3']);
  expect(stdout.split('\n').filter((line) => line.startsWith('  backup-executor restore'))).toEqual(
    [bad, good].map(({ id }) => `  backup-executor restore ${id} --dry-run ${folder.flags.join(' ')}`),
  );
});

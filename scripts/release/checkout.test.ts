import { mkdir, mkdtempDisposable, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { run } from '../run.ts';
import { readRepositoryUrl, requireNoIgnoredChartFiles, requireUntouched, webUrlOf } from './checkout.ts';

test.each([
  ['https://git.example.com/team/operator.git', 'https://git.example.com/team/operator'],
  ['https://user:token@git.example.com:8443/team/operator/', 'https://git.example.com:8443/team/operator'],
  ['git@git.example.com:team/operator.git', 'https://git.example.com/team/operator'],
  ['ssh://git@git.example.com:2222/team/operator.git', 'https://git.example.com/team/operator'],
  ['../operator', undefined],
  ['file:///operator.git', undefined],
])('the web address of the remote %s is %s', (remote, url) => {
  expect(webUrlOf(remote)).toBe(url);
});

test('a GitHub workflow names its repository', async () => {
  const env = { GITHUB_SERVER_URL: 'https://git.example.com', GITHUB_REPOSITORY: 'team/operator' };
  expect(await readRepositoryUrl(env)).toBe('https://git.example.com/team/operator');
});

test('notices an edit that was undone, and an ignored file in the chart', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'checkout-'));
  const ignore = join(folder.path, '.gitignore');
  await writeFile(ignore, '*.log');
  await utimes(ignore, 1, 1);
  await run('git', ['init', '--quiet', folder.path]);
  await run('git', ['-C', folder.path, 'add', '.']);
  const since = new Date(2_000);
  await requireUntouched(since, folder.path);
  await requireNoIgnoredChartFiles(folder.path);

  await writeFile(ignore, '*.log');
  await expect(requireUntouched(since, folder.path)).rejects.toThrow(
    '.gitignore was written during this run',
  );
  await mkdir(join(folder.path, 'chart'));
  await writeFile(join(folder.path, 'chart/debug.log'), '');
  await expect(requireNoIgnoredChartFiles(folder.path)).rejects.toThrow('chart/debug.log');
});

import { cp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { Folder } from '../servers/folder.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { ExecutorHarness } from './harness.ts';

const openbao = shared(() => OpenBaoServer.start());
const folder = shared(() => Folder.start());

const countIn = async (harness: ExecutorHarness): Promise<number> => (await harness.snapshotKeys()).length;

async function configFile(content: string): Promise<string> {
  const path = join(folder().target(await folder().newBucket()).bucket, 'config.yaml');
  await writeFile(path, content);
  return path;
}

test('a retention rule that cannot be meant deletes nothing, and stops no backup', async () => {
  const harness = await ExecutorHarness.on(openbao(), folder());
  const config = await configFile('keep-montly: 12');
  for (const [slip, says] of [
    ['--max-age=6m', 'minutes, not months'],
    ['--keep-montly=12', 'Write --keep-monthly.'],
    [`--config=${config}`, 'Write keep-monthly.'],
  ] as const) {
    const run = await harness.run(['backup', '--max-count=1', slip]);
    expect(run).toMatchObject({ exitCode: 30, stderr: expect.stringContaining(says) });
    expect((await harness.run(['prune', '--max-count=1', slip])).exitCode).toBe(2);
  }
  expect(await countIn(harness)).toBe(3);

  const env = { BACKUP_RETENTION: '30', BACKUP_VERBOSE: 'yes' };
  const foreign = await harness.run(['backup', '--max-count=2', '--quiet'], { env });
  expect(foreign).toMatchObject({
    exitCode: 0,
    stderr: expect.stringMatching(/BACKUP_VERBOSE.*\n.*BACKUP_RETENTION/),
  });
  expect(await countIn(harness)).toBe(2);
});

test('RET-8: 60m is minutes with a warning, and deletes nothing beside a backup of ten times that age', async () => {
  const harness = await ExecutorHarness.on(openbao(), folder());
  const run = (...args: string[]) =>
    harness.run([...args, '--path-prefix=clusters/one', '--namespace=vault', '--cluster=bao', '--max-count=1']);
  const warned = {
    exitCode: 0,
    stderr: expect.stringMatching(/warning: --m..-age: "60m" counts as minutes/),
  };
  for (const age of ['--max-age=60m', '--max-age=60m', '--min-age=60m'])
    expect(await run('backup', age)).toMatchObject(warned);
  expect(await countIn(harness)).toBe(2);

  await cp(join(import.meta.dirname, '../released/862b518/store'), harness.bucket, { recursive: true });
  const stderr = expect.stringMatching(/ten times as old, so nothing is deleted[^]*60 months as 1800d/);
  expect(await run('backup', '--max-age=60m')).toMatchObject({ exitCode: 30, stderr });
  expect(await run('prune', '--max-age=60m')).toMatchObject({ exitCode: 2, stderr });
  expect((await run('check', '--max-age=60m')).stdout).toContain('ten times as old');
  expect(await countIn(harness)).toBe(7);
});

test('prune deletes nothing while a variable names another store than its file', async () => {
  const harness = await ExecutorHarness.on(openbao(), folder());
  await harness.run(['backup']);
  await harness.run(['backup']);
  const bucketOf = (name: string): string => folder().target(name).bucket;
  const offsite = await configFile(`provider: file\nbucket: ${bucketOf(await folder().newBucket())}\nmax-count: 1`);
  const used = `--bucket=${bucketOf(harness.bucket)}`;

  const verified = await harness.run(['verify', '--config', offsite]);
  expect(verified).toMatchObject({
    exitCode: 0,
    stderr: expect.stringMatching(`warning: .*another store.*${used}`),
  });
  expect((await harness.run(['prune', '--config', offsite])).exitCode).toBe(2);
  expect(await countIn(harness)).toBe(2);

  expect(await harness.run(['prune', '--config', offsite, used])).toMatchObject({ exitCode: 0, stderr: '' });
  expect(await countIn(harness)).toBe(1);
});

test('a prefix with a line break is refused before anything is stored', async () => {
  const harness = await ExecutorHarness.on(openbao(), folder());
  for (const command of ['backup', 'check']) {
    const run = await harness.run([command], { env: { BACKUP_PATH_PREFIX: 'prod\r' } });
    expect(run).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('"prod<U+000D>" has a line break'),
    });
  }
  expect(await harness.objects()).toEqual([]);
});

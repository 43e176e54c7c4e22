import { existsSync } from 'node:fs';
import { readFile, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import type { RecoveredSecret } from '../../src/api/recovered.ts';
import type { ClusterBackups, RecoverOptions } from '../../src/kubectl/commands/recover-search.ts';
import { encryptorFor } from '../../src/recovery/common/envelope.ts';
import { ExecutorHarness } from '../executor/harness.ts';
import { Folder } from '../servers/folder.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { runPlugin } from './plugin.ts';

const folder = shared(() => Folder.start());
// To plant what only a fault, or an earlier version of the server, leaves behind.
const live = shared(() =>
  OpenBaoServer.start({ config: { raw_storage_endpoint: true, disable_printable_check: true } }),
);
const at = (name: string): string => join(folder().address, name);
let admin = '';
let files = 0;

beforeAll(async () => {
  admin = await live().adminToken();
  const seal = [{ static: { current_key_id: 'test-key', current_key: live().sealKey } }];
  await writeFile(at('seal.json'), JSON.stringify({ seal }));
});

const put = (path: string, v: string) => live().write(path, { data: { v } });

async function valueAt(path: string): Promise<unknown> {
  const { status, body } = await live().request('GET', path);
  return status === 200 ? (JSON.parse(body.toString()) as { data: { data: { v: string } } }).data.data.v : status;
}

/** Enables a KV engine, and returns both programs with an empty store. */
async function begin(mount: string, version = '2') {
  await live().write(`sys/mounts/${mount}`, { type: 'kv', options: { version } });
  await until('the engine is ready', async () => (await live().request('GET', `${mount}/config`)).status !== 400);
  const harness = await ExecutorHarness.on(live(), folder());
  const run = (...args: string[]) => harness.run(args, { token: admin, env: { REHEARSAL_SEAL_FILE: at('seal.json') } });
  const executor = async (...args: string[]) => {
    const { exitCode, stdout, stderr } = await run(...args);
    return { exit: exitCode, output: stderr + stdout };
  };
  const runExecutor: ClusterBackups['runExecutor'] = async ([command, ...args]) =>
    JSON.parse((await run(command, '--output=json', ...args)).stdout) as Record<string, unknown>;
  return {
    executor,
    plugin: (path: string, options: RecoverOptions = {}) => plugin({ runExecutor }, path, options),
    backUp: async () => (await run('backup')).report?.backup?.key ?? '',
    cut: (key: string) => truncate(join(harness.bucket, key), 100),
    /** Runs `recover --file`. */
    save: async (...args: string[]) => {
      const file = at(`${(files += 1)}.json`);
      const result = await executor('recover', ...args, `--file=${file}`);
      const saved: unknown = existsSync(file) ? JSON.parse(await readFile(file, 'utf8')) : undefined;
      return { ...result, saved };
    },
  };
}

/** Runs the plugin with --yes. */
async function plugin(source: ClusterBackups, path: string, options: RecoverOptions) {
  const { exit, output } = await runPlugin({ address: live().addresses[0] ?? '', token: admin }, source, path, options);
  return { exit, output };
}

async function storedBelow(prefix: string): Promise<string[]> {
  const { keys } = (await live().read(`sys/raw/${prefix}?list=true`)) as { keys: string[] };
  const below = keys.map(async (key) => (key.endsWith('/') ? storedBelow(prefix + key) : [prefix + key]));
  return (await Promise.all(below)).flat();
}

/** Writes a version. @returns removes its values and leaves its metadata, as a cancelled delete does */
async function putDamageable(mount: string, name: string, value: string): Promise<() => Promise<unknown>> {
  const { uuid } = (await live().read(`sys/mounts/${mount}`)) as { uuid: string };
  const before = new Set(await storedBelow(`logical/${uuid}/`));
  await put(`${mount}/data/${name}`, value);
  const key = (await storedBelow(`logical/${uuid}/`)).find((each) => each.includes('/versions/') && !before.has(each));
  return () => live().request('DELETE', `sys/raw/${key}`);
}

const ends = (exit: number, pattern: RegExp | string) => ({ exit, output: expect.stringMatching(pattern) });

test('RECOVER-7: a destroyed latest version comes from the backup before, and without one nothing is written', async () => {
  const { backUp, save, executor, plugin } = await begin('gone');
  for (const value of ['retired', 'right']) await put('gone/data/db', value);
  await put('gone/data/brief', 'retired');
  await backUp();
  await put('gone/data/brief', 'never backed up');
  for (const name of ['db', 'brief']) await live().write(`gone/destroy/${name}`, { versions: [2] });
  const latest = await backUp();

  for (const flags of [[], ['--secret-version=2']])
    expect(await save('gone/db', ...flags)).toMatchObject({ exit: 0, saved: { v: 'right' } });
  expect(await plugin('gone/db')).toMatchObject({ exit: 0 });
  expect(await valueAt('gone/data/db')).toBe('right');

  expect(await plugin('gone/brief')).toEqual(ends(25, /was destroyed, and no backup/));
  expect(await valueAt('gone/data/brief')).toBe(404);
  const refused = await save('gone/brief');
  expect(refused).toMatchObject({ exit: 25, saved: undefined });
  const offered = /^ {2}backup-executor (recover .*--secret-version=1.*)$/m.exec(refused.output)?.[1] ?? '';
  expect(await executor(...offered.split(' '))).toEqual(ends(0, /: written/));
  expect(await plugin('gone/brief', { backup: latest })).toMatchObject({ exit: 0 });
  expect(await valueAt('gone/data/brief')).toBe('retired');
});

test('RECOVER-7: the plugin itself refuses a doubtful value that the executor has sent', async () => {
  await begin('older');
  const secret: RecoveredSecret = {
    path: 'older/db',
    namespace: '',
    mount: 'older/',
    engine: 2,
    name: 'db',
    metadata: {},
    backup: 'a.snap',
    made: '2026-12-18T03:00:00.000Z',
    damaged: [],
    destroyedVersion: 2,
    versions: [{ version: 1, deleted: false, data: { v: 'retired' } }],
  };
  const source: ClusterBackups = {
    runExecutor: async ([, key = '']) => ({
      envelope: await (await encryptorFor(key.slice('--for='.length)))({ secret }),
    }),
  };
  expect(await plugin(source, 'older/db', {})).toEqual(ends(25, /--before=2026[^]*--secret-version=1/));
  expect(await valueAt('older/data/db')).toBe(404);
  expect(await plugin(source, 'older/db', { secretVersion: '1' })).toMatchObject({ exit: 0 });
});

test('RECOVER-7: after a damaged backup, neither a secret nor a folder is written until the older one is named', async () => {
  const { backUp, cut, save, executor, plugin } = await begin('cut');
  await put('cut/data/app/db', 'retired');
  const older = await backUp();
  await put('cut/data/app/db', 'right');
  await cut(await backUp());
  await live().request('DELETE', 'cut/metadata/app/db');

  const refusal = ends(25, /nothing was written, because a newer backup is damaged[^]*--backup=/);
  for (const args of [['cut/app/db'], ['cut/app', '--recursive']])
    expect(await save(...args)).toEqual({ ...refusal, saved: undefined });
  expect(await executor('recover', 'cut/app', '--recursive', '--yes')).toEqual(refusal);
  expect(await plugin('cut/app', { recursive: true })).toEqual(refusal);
  expect(await valueAt('cut/data/app/db')).toBe(404);
  expect(await plugin('cut/app', { recursive: true, backup: older })).toMatchObject({ exit: 0 });
  expect(await valueAt('cut/data/app/db')).toBe('retired');
});

test('RECOVER-8: a version without values is passed over by name, in a backup and on the server', async () => {
  const { backUp, save, executor, plugin } = await begin('torn');
  const damages = [await putDamageable('torn', 'old', 'first')];
  await put('torn/data/old', 'second');
  await put('torn/data/db', 'retired');
  damages.push(await putDamageable('torn', 'db', 'right'));
  await put('torn/data/neighbour', 'kept');
  const good = await backUp();
  for (const damage of damages) await damage();
  await backUp();

  expect(await save('torn/db')).toMatchObject({ exit: 0, saved: { v: 'right' } });
  expect(await save('torn/old')).toEqual({ ...ends(0, /cannot be read: 1/), saved: { v: 'second' } });
  expect(await save('torn', '--recursive')).toEqual({
    ...ends(15, `1 secret more: db\\..*--backup=${good}[^]*1 secret: db \\(damaged in the backup\\)`),
    saved: { neighbour: { v: 'kept' }, old: { v: 'second' } },
  });

  await live().request('DELETE', 'torn/metadata/neighbour');
  const fromGood = ['recover', 'torn', '--recursive', '--yes', `--backup=${good}`];
  expect(await executor(...fromGood)).toEqual(ends(15, /fails to read 1 secret: db\n.*--overwrite/));
  expect([await valueAt('torn/data/neighbour'), await valueAt('torn/data/db')]).toEqual(['kept', 500]);
  expect(await executor(...fromGood, '--overwrite')).toMatchObject({ exit: 0 });
  expect(await valueAt('torn/data/db')).toBe('right');

  await (
    await putDamageable('torn', 'neighbour', 'lost')
  )();
  expect(await plugin('torn/neighbour')).toEqual(ends(0, /fails to read this secret[^]*is back/));
  expect(await valueAt('torn/data/neighbour')).toBe('kept');
});

test('RECOVER-8: what the API cannot address or return goes to a file, and is not written back', async () => {
  const { backUp, save, executor, plugin } = await begin('odd', '1');
  const empty = await backUp();
  for (const name of ['plain', 'a%09b', 'c%1B[2J']) await live().write(`odd/${name}`, { v: 'x' });
  await live().write('odd/last-run', { error: 'planted' });
  await backUp();
  await live().request('DELETE', 'sys/mounts/odd');

  const all = {
    plain: { v: 'x' },
    'a\tb': { v: 'x' },
    'c\u001B[2J': { v: 'x' },
    'last-run': { error: 'planted' },
  };
  expect(await save('odd', '--recursive')).toMatchObject({ exit: 0, saved: all });
  expect(await plugin('odd', { recursive: true, file: at('odd.json') })).toMatchObject({ exit: 0 });
  expect(JSON.parse(await readFile(at('odd.json'), 'utf8'))).toEqual(all);
  expect(await save('odd/last-run')).toMatchObject({ exit: 0, saved: all['last-run'] });

  const runs = [await executor('recover', 'odd', '--recursive', '--yes'), await plugin('odd', { recursive: true })];
  for (const run of runs) expect(run).toEqual(ends(15, /a%09b, .*\(.*unprintable.*last-run \(.*only key is "error"/));
  runs.push(await executor('recover', 'odd'), await executor('compare', empty, 'latest'), await plugin('odd/last-run'));
  expect(runs.at(-2)).toEqual(ends(0, /\+ odd\/a%09b/));
  expect(runs.at(-1)).toEqual(ends(15, /only key is "error".*--file/));
  for (const { output } of runs) expect(output.replaceAll('\n', '')).not.toMatch(/\p{Cc}|planted/u);
  expect(await live().read('odd?list=true')).toEqual({ keys: ['plain'] });
});

test('a backup that is more exact than the API shows no change in a secret that has none', async () => {
  const { backUp, executor, plugin } = await begin('exact');
  for (const name of ['same', 'deleted'])
    await live().request('POST', `exact/data/${name}`, '{"data":{"a":1.10,"b":9007199254740993}}');
  await backUp();
  await live().request('DELETE', 'exact/data/deleted');
  const recover = () => executor('recover', 'exact', '--recursive', '--yes');
  expect(await recover()).toEqual(ends(0, /1 deleted, to be written: deleted\n {2}1 the same: same/));
  expect(await recover()).toEqual(ends(0, /2 the same/));
  expect(await plugin('exact/same')).toEqual(ends(0, /Nothing was written/));
});

test('RECOVER-7: a version that a restore has discarded comes last, also if its number exists twice', async () => {
  const { backUp, save, executor } = await begin('twice');
  await live().write('twice/metadata/db', { max_versions: 2 });
  await put('twice/data/db', 'first');
  const restored = await backUp();
  for (const name of ['db', 'only']) await put(`twice/data/${name}`, 'bad');
  for (let count = 0; count < 3; count += 1) await backUp();
  expect(await executor('restore', restored, '--yes')).toMatchObject({ exit: 0 });

  expect(await save('twice/db')).toMatchObject({ exit: 0, saved: { v: 'first' } });
  expect(await save('twice/only')).toEqual({ ...ends(25, /has discarded this value/), saved: undefined });
  await put('twice/data/db', 'good');
  await backUp();
  for (const value of ['third', 'fourth']) await put('twice/data/db', value);
  await backUp();
  expect(await save('twice/db', '--secret-version=2')).toMatchObject({ exit: 0, saved: { v: 'good' } });
});

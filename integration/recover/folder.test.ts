import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import type { Found, RecoveredFolder } from '../../src/api/recovered-folder.ts';
import { aManifest } from '../../src/archive/testing/manifest.ts';
import { Failure } from '../../src/base/failure.ts';
import { parseExactJson } from '../../src/base/json.ts';
import type { CommandInput } from '../../src/executor/cli/command.ts';
import { runRecover } from '../../src/executor/cli/commands/recover.ts';
import { sandboxBackup } from '../../src/executor/inspect/sandbox-backup.ts';
import { searchFolder } from '../../src/executor/operations/recover/recover.ts';
import { OpenBaoNode } from '../../src/openbao/node.ts';
import { keysIn } from '../../src/recovery/common/paths.ts';
import type { FolderReport } from '../../src/recovery/kv/recover-folder.ts';
import { Folder } from '../servers/folder.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { type PluginRun, runPlugin } from './plugin.ts';

const { signal } = new AbortController();
const files = shared(() => Folder.start());
const bao = shared(async () => {
  const server = await OpenBaoServer.start();
  const node = new OpenBaoNode({ timeout: 30_000 }, server.addresses[0] ?? '');
  const close = async (): Promise<void> => {
    node.close();
    await server[Symbol.asyncDispose]();
  };
  const { clusterId = '' } = await node.health();
  return { node, clusterId, token: await server.adminToken(), [Symbol.asyncDispose]: close };
});

function call(method: string, path: string, body?: unknown): Promise<unknown> {
  return bao().node.request(method, path, { token: bao().token, body, exact: true });
}

const dataAt = async (path: string): Promise<unknown> =>
  ((await call('GET', path)) as { data: unknown } | undefined)?.data;
const put = (path: string, v: unknown) => call('POST', path, { data: { v } });
const valueAt = async (path: string): Promise<unknown> =>
  ((await dataAt(path)) as { data: { v: unknown } } | undefined)?.data.v;

async function enable(mount: string, version: 1 | 2, settings: object = {}, namespace = ''): Promise<void> {
  await call('POST', `${namespace}sys/mounts/${mount}`, {
    type: 'kv',
    options: { version: String(version) },
    ...settings,
  });
  const isReady = () =>
    call('GET', `${namespace}${mount}/config`).then(
      () => true,
      () => false,
    );
  await until('the engine has set up its storage', isReady);
}

async function fill(mount: string, names: readonly string[]): Promise<void> {
  await enable(mount, 2);
  for (const name of names) await put(`${mount}/data/${name}`, name);
}

/** What the executor finds in a backup that is made now. The server itself serves as the sandbox. */
function backUp(path: string): Promise<Found> {
  const opened = sandboxBackup({ ...bao(), signal }, { clusterId: bao().clusterId, time: new Date() });
  const input = { backups: [{ manifest: aManifest(), skipped: [] }], log: () => undefined };
  return searchFolder({ ...input, withBackup: (_manifest, _scope, read) => read(opened) }, path);
}

async function backUpFolder(path: string): Promise<RecoveredFolder> {
  const found = await backUp(path);
  if (!('folder' in found)) throw new Error('the folder was not found');
  return found.folder;
}

interface Run extends PluginRun {
  readonly token?: string;
  /** What the executor finds with `--backup=saved.snap`. */
  readonly saved?: Found;
}

/** Runs the plugin with the result of {@link backUp}. */
async function recover(
  path: string,
  found: Found,
  { token = bao().token, saved, ...options }: Run = {},
): Promise<{ exit: number; output: string; report?: FolderReport }> {
  const runExecutor = async (args: readonly string[]) => {
    const given = { for: args[1]?.slice('--for='.length), envelope: 'jwe' };
    const result = (args.includes('--backup=saved.snap') && saved) || found;
    const input = { argument: path, options: given, env: {} } as unknown as CommandInput;
    return (await runRecover(input, () => Promise.resolve(result))).data;
  };
  const server = { address: bao().node.address, token };
  const { report, ...result } = await runPlugin(server, { runExecutor }, path, {
    recursive: true,
    ...options,
  });
  return { ...result, ...(report && { report: report as FolderReport }) };
}

async function tokenWith(name: string, paths: Record<string, string[]>): Promise<string> {
  const path = Object.fromEntries(Object.entries(paths).map(([glob, capabilities]) => [glob, { capabilities }]));
  await call('POST', `sys/policies/acl/${name}`, { policy: JSON.stringify({ path }) });
  const response = await call('POST', 'auth/token/create', { policies: [name], no_parent: true });
  return (response as { auth: { client_token: string } }).auth.client_token;
}

test('RECOVER-1: only what is missing or deleted is written, unless --overwrite is given, and nothing is deleted', async () => {
  const names = ['missing', 'deleted', 'destroyed', 'same', 'changed', 'later', 'before'];
  await fill('plan', [...names.map((name) => `app/${name}`), 'app', 'apple/x']);
  await call('DELETE', 'plan/data/app/before');
  const found = await backUp('plan/app');
  for (const name of ['app/missing', 'app', 'apple/x']) await call('DELETE', `plan/metadata/${name}`);
  for (const name of ['changed', 'later', 'new']) await put(`plan/data/app/${name}`, 'newer');
  for (const name of ['deleted', 'later']) await call('DELETE', `plan/data/app/${name}`);
  await call('POST', 'plan/destroy/app/destroyed', { versions: [1] });
  const values = () => Promise.all([...names, 'new'].map((name) => valueAt(`plan/data/app/${name}`)));

  const untouched = await values();
  expect(await recover('plan/app/', found, { yes: false })).toMatchObject({
    exit: 2,
    output: expect.stringContaining('--yes'),
  });
  expect(await recover('plan/app/', found, { atPrompt: () => Promise.resolve('no') })).toMatchObject({
    exit: 3,
  });
  expect(await values()).toEqual(untouched);

  const { exit, output } = await recover('plan/app/', found);
  expect(output.split('\n')).toEqual(
    expect.arrayContaining([
      '  1 already deleted in the backup, not recovered: before',
      '  the secret plan/app is not in this folder: recover it without --recursive',
      '  1 missing, to be written: missing',
      '  2 deleted, to be written: deleted, destroyed',
      '  1 the same: same',
      '  1 changed since: changed',
      '  1 changed since, then deleted: later',
      expect.stringMatching(/^warning: 1 secret changed since.*: changed\..*add --overwrite/),
      expect.stringMatching(/not all is back.*: later.*add --overwrite.*bao kv undelete -versions=2 plan\/app\/later/),
    ]),
  );
  expect(exit).toBe(25);
  const back = ['app/missing', 'app/deleted', 'app/destroyed', 'app/same'];
  expect(await values()).toEqual([...back, 'newer', undefined, undefined, 'newer']);

  expect((await recover('plan/app/', found, { overwrite: true })).report).toMatchObject({
    written: 2,
    left: 0,
  });
  expect(await values()).toEqual([...back, 'app/changed', 'app/later', undefined, 'newer']);
  expect(keysIn(await call('LIST', 'plan/metadata/'))).toEqual(['app/']);
  expect(await dataAt('plan/metadata/app/same')).toMatchObject({ current_version: 1 });
});

test.each([1, 2] as const)(
  'RECOVER-1: in KV version %i, what changes after the plan is not overwritten',
  async (version) => {
    const mount = `race${version}`;
    const at = (name: string): string => `${mount}/${version === 2 ? 'data/' : ''}${name}`;
    await enable(mount, version);
    for (const name of ['a', 'b', 'c']) await put(at(name), 'old');
    const found = await backUp(mount);
    for (const name of ['a', 'c']) await call('DELETE', at(name).replace('/data/', '/metadata/'));
    await put(at('b'), 'planned');
    const atPrompt = async (): Promise<string> => {
      // In version 2, b gets the number that the plan has seen.
      await call('DELETE', at('b').replace('/data/', '/metadata/'));
      for (const name of ['a', 'b', 'b']) await put(at(name), 'meanwhile');
      return 'yes';
    };
    expect(await recover(mount, found, { overwrite: true, atPrompt })).toMatchObject({
      exit: 2,
      report: { written: 1, left: 2 },
      output: expect.stringContaining('2 secrets not written: a, b'),
    });
    expect(await Promise.all(['a', 'b', 'c'].map((name) => valueAt(at(name))))).toEqual([
      'meanwhile',
      'meanwhile',
      'old',
    ]);
  },
);

const UNTIDY = ['C#', 'C', 'a%20b', 'a b', 'q?x=1', 'y ', 'y', 'y/z', 'a,b', 'ü/🔑', 'f /x', '__proto__', 'data/x'];

test.each([1, 2] as const)(
  'RECOVER-2: a disabled engine of version %i comes back as it was, in a namespace, with any names and numbers',
  async (version) => {
    const namespace = `team${version}/`;
    const engine = `${namespace}apps/kv/`;
    const at = (name: string): string => `${engine}${version === 2 ? 'data/' : ''}${name}`;
    await call('POST', `sys/namespaces/team${version}`, {});
    const config = {
      default_lease_ttl: '90m',
      listing_visibility: 'unauth',
      audit_non_hmac_request_keys: ['k'],
    };
    await enable('apps/kv', version, { description: 'ours', local: true, config }, namespace);
    for (const name of UNTIDY) await put(at(name), [name, parseExactJson('9007199254740993')]);
    if (version === 2) {
      await call('POST', `${engine}config`, {
        max_versions: 4,
        cas_required: true,
        delete_version_after: '720h',
      });
      await call('POST', `${engine}metadata/C#`, { max_versions: 2, custom_metadata: { 'a=b': 'c' } });
    }
    const state = async () => {
      const { uuid, accessor, ...mount } = (await dataAt(`${namespace}sys/mounts/apps/kv`)) as Record<string, unknown>;
      expect([uuid, accessor]).not.toContain(undefined);
      const values = JSON.stringify(await Promise.all(UNTIDY.map((name) => valueAt(at(name)))));
      return { mount, values, config: await dataAt(`${engine}config`) };
    };
    const before = await state();
    const found = await backUp(engine.slice(0, -1));
    await call('DELETE', `${namespace}sys/mounts/apps/kv`);

    const { exit, output } = await recover(engine, found);
    expect({ exit, output }).toEqual({
      exit: 0,
      output: expect.stringContaining(`to be enabled as KV version ${version}`),
    });
    expect(await state()).toEqual(before);
    if (version === 1) expect(before.values).toContain('9007199254740993');
    else
      expect(await dataAt(`${engine}metadata/C#`)).toMatchObject({
        max_versions: 2,
        custom_metadata: { 'a=b': 'c' },
      });
    expect((await recover(engine, found)).report?.plan).toEqual({
      same: { count: UNTIDY.length, names: UNTIDY.toSorted() },
    });
  },
);

test('RECOVER-2: an engine that was enabled again gets its configuration only while it is empty', async () => {
  await fill('again', ['a']);
  await call('POST', 'again/config', { max_versions: 1 });
  const found = await backUp('again');
  await call('DELETE', 'sys/mounts/again');
  const token = await tokenWith('no-config', { 'again/data/*': ['read'], 'sys/mounts/again': ['update'] });
  expect((await recover('again', found, { token })).output).toContain('needs: path "again/config"');
  for (const [names, engineAction, versions] of [
    [['new'], 'differs', 0],
    [[], 'configure', 1],
  ] as const) {
    await call('DELETE', 'sys/mounts/again');
    await fill('again', names);
    expect(await recover('again', found)).toMatchObject({ exit: 0, report: { engineAction, written: 1 } });
    expect(await dataAt('again/config')).toMatchObject({ max_versions: versions });
  }
});

test('RECOVER-2: nothing is written over another engine, or to one that has moved or changed its version', async () => {
  await enable('taken', 1);
  await put('taken/a', 'a');
  const found = await backUp('taken');
  const writes: string[] = [];
  const refusal = async (run: Run = {}): Promise<string> => {
    const beforeRequest = (method: string, path: string): void => {
      if (!['GET', 'LIST'].includes(method) && path !== 'sys/capabilities-self') writes.push(`${method} ${path}`);
    };
    const { exit, output } = await recover('taken', found, { ...run, beforeRequest });
    expect(exit).not.toBe(0);
    return output;
  };
  await call('POST', 'sys/remount', { from: 'taken', to: 'moved' });
  await until('the engine has moved', async () => (await dataAt('moved/a').catch(() => undefined)) !== undefined);
  expect(await refusal()).toMatch(/was moved to moved\/.*bao secrets move moved\/ taken\//);
  await call('DELETE', 'sys/mounts/moved');
  await enable('taken', 2);
  expect(await refusal()).toContain('is KV version 2 now, but version 1 in the backup');
  await call('DELETE', 'sys/mounts/taken');
  await enable('taken/below', 1);
  expect(await refusal()).toContain('another secrets engine is in its place: taken/below/');
  await call('DELETE', 'sys/mounts/taken/below');
  const token = await tokenWith('no-mounts', { 'taken/*': ['read', 'list', 'create'] });
  expect(await refusal({ token })).toMatch(/--only=taken\/[^]*To enable it, the token's policy needs/);
  const atPrompt = () => call('POST', 'sys/mounts/taken', { type: 'totp' }).then(() => 'yes');
  expect(await refusal({ atPrompt })).toContain('taken/ of type totp');
  expect(writes).toEqual([]);

  expect((await recover('taken', await backUp('taken'))).output).toMatch(/of type totp[^]*--reset=taken\//);
});

test('RECOVER-2: nothing is written if the namespace is gone, not even to an engine that has its name', async () => {
  await call('POST', 'sys/namespaces/gone', {});
  await enable('kv', 2, {}, 'gone/');
  await put('gone/kv/data/a', 'old');
  const found = await backUp('gone/kv');
  await call('DELETE', 'sys/namespaces/gone');
  await until('the namespace is gone', async () => !keysIn(await call('LIST', 'sys/namespaces')).includes('gone/'));
  const refusal = { exit: 2, output: expect.stringContaining('gone/: the namespace is gone') };
  expect(await recover('gone/kv', found)).toEqual(refusal);
  await enable('gone', 1);
  await put('gone/kv/data/a', 'other');
  expect(await recover('gone/kv', found)).toEqual(refusal);
  expect(await valueAt('gone/kv/data/a')).toBe('other');
});

test('RECOVER-2: nothing is written to a namespace that has taken the path of the engine', async () => {
  await enable('tenant/kv', 1);
  await put('tenant/kv/a', 'ours');
  const found = await backUp('tenant/kv');
  await call('DELETE', 'sys/mounts/tenant/kv');
  await call('POST', 'sys/namespaces/tenant', {});
  await enable('kv', 1, {}, 'tenant/');
  expect(await recover('tenant/kv', found)).toEqual({
    exit: 2,
    output: expect.stringContaining('belongs to the namespace tenant/ now'),
  });
  expect(await valueAt('tenant/kv/a')).toBeUndefined();
});

test('RECOVER-1: a later version that was destroyed needs --overwrite, since a write can drop the one before it', async () => {
  await fill('rotated', ['a']);
  const found = await backUp('rotated');
  await call('POST', 'rotated/metadata/a', { max_versions: 2 });
  for (const value of ['good', 'bad']) await put('rotated/data/a', value);
  await call('POST', 'rotated/destroy/a', { versions: [3] });
  const { exit, output } = await recover('rotated', found);
  expect({ exit, output }).toEqual({ exit: 25, output: expect.stringContaining('bao kv rollback') });
  expect(output).not.toContain('undelete');
  expect(await dataAt('rotated/metadata/a')).toMatchObject({ current_version: 3 });
});

test('RECOVER-3: a narrow token recovers its own secrets, and sees names only where it may list them', async () => {
  const names = ['app/db', 'app/deep/unlisted', 'app/fixed', 'hr/layoffs'];
  await fill('narrow', names);
  const all = await backUp('narrow');
  const hr = await backUp('narrow/hr');
  const none = await backUp('narrow/no');
  for (const name of names) await call('DELETE', `narrow/metadata/${name}`);
  const token = await tokenWith('narrow', {
    'narrow/data/app/*': ['read', 'create', 'update'],
    'narrow/data/app/fixed': ['read'],
    'narrow/metadata/': ['list'],
    'narrow/metadata/app/': ['list'],
  });
  const file = join(files().address, 'narrow.json');
  expect(await recover('narrow', all, { token, file })).toMatchObject({ exit: 14, report: { written: 2 } });
  expect(JSON.parse(await readFile(file, 'utf8'))).toEqual({
    'app/db': { v: 'app/db' },
    'app/fixed': { v: 'app/fixed' },
  });

  const result = await recover('narrow', all, { token });
  expect(result).toMatchObject({
    exit: 14,
    output: expect.stringContaining('2 not permitted: app/fixed and 1 more'),
  });
  expect(JSON.stringify(result)).not.toMatch(/layoffs|unlisted/);
  expect(await Promise.all(names.map((name) => valueAt(`narrow/data/${name}`)))).toEqual([
    'app/db',
    'app/deep/unlisted',
    undefined,
    undefined,
  ]);

  const present = await recover('narrow/hr', hr, { token });
  const absent = await recover('narrow/no', none, { token });
  expect(present).toEqual({ exit: 14, output: absent.output.replace('narrow/no', 'narrow/hr') });
});

test('RECOVER-4: wherever a run breaks off, it says what is left, and the same command finishes it', async () => {
  await fill('broken', ['a', 'b']);
  await call('POST', 'broken/config', { max_versions: 5 });
  await call('POST', 'broken/metadata/a', { max_versions: 3 });
  const found = await backUp('broken');
  // Engine, configuration, metadata and two secrets.
  for (const allowed of [0, 1, 2, 3, 4]) {
    await call('DELETE', 'sys/mounts/broken');
    let writes = 0;
    const beforeRequest = (method: string, path: string): void => {
      if (method === 'POST' && path.includes('broken') && ++writes > allowed)
        throw new Failure('server-unreachable', 'cut');
    };
    const { exit, output, report } = await recover('broken', found, { beforeRequest });
    expect({ exit, output }).toEqual({
      exit: 10,
      output: expect.stringMatching(/not (written|checked): [^]*The same command writes what is left/),
    });
    const again = await recover('broken', found);
    expect(again).toMatchObject({
      exit: 0,
      report: { written: report?.left },
      output: expect.not.stringContaining('warning'),
    });
    expect(await dataAt('broken/config')).toMatchObject({ max_versions: 5 });
    expect(await dataAt('broken/metadata/a')).toMatchObject({ max_versions: 3, current_version: 1 });
    expect(await valueAt('broken/data/b')).toBe('b');
  }
});

test('RECOVER-5: what an older backup has more is a warning, and exit code 25 only with nothing to write', async () => {
  await fill('most', ['a', 'b', 'c', 'd']);
  const earlier = await backUp('most');
  for (const name of ['b', 'c', 'd']) await call('DELETE', `most/metadata/${name}`);
  const folder = await backUpFolder('most');
  const found = {
    folder: { ...folder, older: [{ backup: 'older.snap', made: 'then', names: ['b', 'c', 'd'] }] },
  };
  await call('DELETE', 'most/metadata/a');
  const end = `: has 1 of 1 secret as in the backup of ${folder.made}.\nSecrets removed before.*--before.*$`;
  const output = expect.stringMatching(`has 3 secrets more: b, c, d.*--backup=older.snap\n.*${end}`);
  for (const run of [{ file: join(files().address, 'most.json') }, {}])
    expect(await recover('most', found, run)).toMatchObject({ exit: 0, output });
  expect(await recover('most', found)).toMatchObject({
    exit: 25,
    output: expect.stringMatching(
      /has 3 secrets more: b, c, d[^]*no secret of this backup is missing.*--backup=older.snap/,
    ),
  });
  const token = await tokenWith('only-a', { 'most/data/a': ['read'] });
  const withoutNames = expect.stringContaining('has 3 secrets more. ');
  expect(await recover('most', found, { token })).toMatchObject({ exit: 25, output: withoutNames });
  await recover('most', earlier);
  expect(await recover('most', found)).toMatchObject({ exit: 0, report: { older: [] } });
});

test('RECOVER-5: with nothing to write, older backups that have more are a failure, and are named newest first', async () => {
  await fill('few', ['a', 'b', 'c', 'd']);
  const folder = await backUpFolder('few');
  const older = [
    { backup: 'first.snap', made: '1', names: ['x', 'y', 'z'] },
    { backup: 'second.snap', made: '2', names: ['x'] },
  ];
  const { exit, output } = await recover('few', { folder: { ...folder, older, clusterId: 'other' } });
  expect(exit).toBe(25);
  expect(output).toContain('without --overwrite, with --backup=second.snap, then with --backup=first.snap');
  expect(output).toContain('live, which is NOT the cluster that this backup was made of');
  expect(await recover('few', { folder: { ...folder, unchecked: ['unread.snap'] } })).toMatchObject({
    exit: 25,
    output: expect.stringContaining('older backups may have more, and were not read'),
  });
});

test('RECOVER-5: a pre-restore backup is named, and counts only with nothing to write', async () => {
  await fill('undone', ['a', 'b']);
  const saved = await backUp('undone');
  await call('DELETE', 'undone/metadata/b');
  const folder = await backUpFolder('undone');
  const run = () => recover('undone', { folder: { ...folder, replaced: 'saved.snap' } }, { saved });
  await call('DELETE', 'undone/metadata/a');
  const { exit, output } = await run();
  expect({ exit, output }).toEqual({ exit: 0, output: expect.stringMatching(/warning: .*=saved.snap/) });
  expect(output).not.toContain('checking whether');
  const notice = expect.stringMatching(/1 secret more.*=saved.snap/);
  expect(await run()).toMatchObject({ exit: 25, output: notice });
  await recover('undone', saved);
  expect((await run()).exit).toBe(0);
});

test.each(['deletedLater', 'shortLived'] as const)(
  'RECOVER-5: a secret that backups have only as deleted (%s) is a failure until it is back',
  async (field) => {
    const mount = field.toLowerCase();
    await fill(mount, ['a', 'b']);
    const folder = await backUpFolder(mount);
    const found = { folder: { ...folder, [field]: ['sub/new'] } };
    await put(`${mount}/data/sub/new`, 'new');
    for (const name of ['a', 'sub/new']) await call('DELETE', `${mount}/data/${name}`);
    const shown = field === 'shortLived' ? { folder: { ...found.folder, deleted: ['sub/new'] } } : found;

    expect((await recover(mount, shown, { file: join(files().address, `${mount}.json`) })).exit).toBe(25);
    expect(await recover(mount, shown)).toMatchObject({ exit: 25, report: { written: 1 } });
    expect(await recover(mount, shown)).toMatchObject({
      exit: 25,
      output: expect.stringContaining('the backups have 1 secret only as deleted: sub/new'),
    });
    await call('POST', `${mount}/undelete/sub/new`, { versions: [1] });
    expect((await recover(mount, shown)).exit).toBe(0);
  },
);

test('an entry that OpenBao does not return is named without its value, and the rest comes back', async () => {
  await enable('odd', 1);
  await call('POST', 'odd/last-run', { error: 'planted' });
  await put('odd/a', 'a');
  const found = await backUp('odd');
  await call('DELETE', 'odd/a');
  const { exit, output } = await recover('odd', found);
  expect({ exit, output }).toEqual({ exit: 15, output: expect.stringContaining('not recovered: last-run') });
  expect(output).not.toContain('planted');
  expect(await valueAt('odd/a')).toBe('a');
  expect((await recover('odd/a', await backUp('odd/a'))).output).toContain('is a secret, not a folder');
});

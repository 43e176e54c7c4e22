import { expect, test } from '@jest/globals';
import type { BackupManifest } from '../../../archive/manifest.ts';
import type { OpenedBackup } from '../../../archive/opened-backup.ts';
import { Failure } from '../../../base/failure.ts';
import type { Words } from '../../../base/words.ts';
import { refused } from '../../../openbao/refusal.ts';
import { describeCompared } from '../../../recovery/views/describe-compared.ts';
import type { SandboxLogin } from '../../../sandbox/login.ts';
import type { CommandInput } from '../../cli/command.ts';
import { runRecover } from '../../cli/commands/recover.ts';
import { compareContents } from '../../inspect/compare.ts';
import { contentsOf } from '../../inspect/contents.ts';
import { findSecret } from '../../inspect/find-secret.ts';
import { sandboxBackup } from '../../inspect/sandbox-backup.ts';
import { LATEST } from '../../repository/select.ts';
import { backup, NOW, repositoryIn, storeWith } from '../../testing/backups.ts';
import { backupsToSearch, findPreRestore } from './backups.ts';
import { searchSecret } from './recover.ts';

type Responses = Readonly<Record<string, unknown>>;

/** A sandbox that responds as OpenBao does, and what it was asked to change. */
function sandboxWith(
  responses: Responses,
  time = new Date('2026-12-05T00:00:00Z'),
): OpenedBackup & { readonly changes: unknown[] } {
  const changes: unknown[] = [];
  const login: SandboxLogin = {
    token: 'root',
    signal: new AbortController().signal,
    node: {
      request: (method, path, options) => {
        if (options?.body !== undefined) changes.push({ path, body: options.body });
        const response =
          responses[`${method} ${path}${options?.query ? `?${new URLSearchParams(options.query).toString()}` : ''}`];
        return response instanceof Failure ? Promise.reject(response) : Promise.resolve(response);
      },
    },
  };
  return { ...sandboxBackup(login, { clusterId: 'cluster', time }), changes };
}

const version = (created: string, deleted = ''): object => ({
  created_time: created,
  deletion_time: deleted,
});
const mounts = (own: object): object => ({
  data: { 'sys/': { type: 'system' }, 'cubbyhole/': { type: 'cubbyhole' }, ...own },
});

const RESPONSES: Responses = {
  'GET sys/mounts': mounts({
    'secret/': { type: 'kv', options: { version: '2' } },
    'old/': { type: 'kv', options: null },
    'database/': { type: 'database' },
  }),
  'GET secret/metadata/app/db': {
    data: {
      current_version: 3,
      versions: {
        1: { ...version('2026-12-01T08:00:00Z'), destroyed: true },
        2: version('2026-12-02T08:00:00Z'),
        3: version('2026-12-03T08:00:00Z', '2026-12-04T08:00:00Z'),
      },
    },
  },
  'GET secret/data/app/db?version=2': { data: { data: { password: 'two' } } },
  'GET secret/data/app/db?version=3': { data: { data: { password: 'three' } } },
  'LIST secret/metadata/': { data: { keys: ['app/'] } },
  'LIST secret/metadata/app/': { data: { keys: ['db'] } },
  'GET old/thing': { data: { a: 1 } },
  'LIST old/': { data: { keys: ['thing'] } },
  'GET sys/namespaces/team': { data: { path: 'team/' } },
  'GET team/sys/mounts': mounts({ 'kv/': { type: 'kv', options: { version: '1' } } }),
  'GET team/kv/x': { data: { b: 2 } },
  'LIST team/kv/': { data: { keys: ['x'] } },
  'LIST sys/namespaces': { data: { keys: ['team/'] } },
  'GET sys/auth': { data: { 'token/': { type: 'token' }, 'userpass/': { type: 'userpass' } } },
  'GET team/sys/auth': { data: { 'token/': { type: 'token' } } },
  'LIST sys/policies/acl': { data: { keys: ['default', 'admin', 'root'] } },
  'GET sys/policies/acl/admin': { data: { policy: 'path "*" {}' } },
};

test('all versions are found that still have their data, also deleted ones', async () => {
  const sandbox = sandboxWith(RESPONSES);
  const versions = [
    { version: 3, time: '2026-12-03T08:00:00Z', deleted: true, data: { password: 'three' } },
    { version: 2, time: '2026-12-02T08:00:00Z', deleted: false, data: { password: 'two' } },
  ];
  expect(await findSecret(sandbox, 'secret/app/db')).toMatchObject({
    secret: { mount: 'secret/', engine: 2, namespace: '', versions },
  });
  expect(sandbox.changes).toEqual([{ path: 'secret/undelete/app/db', body: { versions: [3] } }]);
});

test('data/ is part of the name, as for bao kv get', async () => {
  expect(await findSecret(sandboxWith(RESPONSES), 'secret/data/app/db')).toEqual({
    miss: { readPath: 'secret/data/data/app/db', location: expect.objectContaining({ name: 'data/app/db' }) },
  });
});

test('engines of version 1 and namespaces are found by the path alone', async () => {
  const one = await findSecret(sandboxWith(RESPONSES), 'old/thing');
  expect(one).toMatchObject({ secret: { engine: 1, versions: [{ deleted: false, data: { a: 1 } }] } });
  const other = await findSecret(sandboxWith(RESPONSES), 'team/kv/x');
  expect(other).toMatchObject({ secret: { path: 'team/kv/x', namespace: 'team/', mount: 'kv/' } });
});

test.each([
  ['secret/app', 'secret/app: is a folder, not a secret'],
  ['secret', 'secret: is a folder, not a secret'],
  ['database/creds/app', 'database/creds/app: database/ is a secrets engine of type database'],
])('%s is refused: %s', async (path, message) => {
  expect(await findSecret(sandboxWith(RESPONSES), path)).toMatchObject({
    miss: { failure: { code: 'config', message } },
  });
});

test('a secret or an engine that the backup does not have is not found', async () => {
  expect(await findSecret(sandboxWith(RESPONSES), 'secret/other')).toEqual({
    miss: { readPath: 'secret/data/other', location: expect.objectContaining({ name: 'other' }) },
  });
  expect(await findSecret(sandboxWith(RESPONSES), 'gone/app/db')).toEqual({ miss: {} });
});

test('a damaged backup is named, and the one before it is searched', async () => {
  const search = (...keys: string[]) =>
    searchSecret(
      {
        backups: keys.map((key) => ({
          manifest: { key, started: new Date(0) } as BackupManifest,
          skipped: [],
        })),
        withBackup: ({ key }, _scope, read) =>
          key === 'bad' ? Promise.reject(new Failure('snapshot-unproven', 'cut')) : read(sandboxWith(RESPONSES)),
        log: () => undefined,
      },
      'old/thing',
    );
  expect(await search('bad', 'good')).toMatchObject({ secret: { backup: 'good', damaged: ['bad'] } });
  await expect(search('bad')).rejects.toMatchObject({
    code: 'snapshot-unproven',
    message: 'bad: is damaged: cut',
  });
});

test('a sealed namespace is named, and its secrets do not count as removed', async () => {
  const sealed = sandboxWith({
    ...RESPONSES,
    'GET team/sys/mounts': new Failure('server-sealed', 'namespace is sealed'),
  });
  expect(compareContents(await contentsOf(sandboxWith(RESPONSES)), await contentsOf(sealed))).toMatchObject({
    skipped: [{ namespace: 'team/', reason: 'sealed' }],
    parts: { secrets: { removed: [] }, 'secrets engines': { removed: [] } },
  });
  expect(await findSecret(sealed, 'team/kv/x')).toMatchObject({
    closed: { hint: expect.stringContaining('its own keys') },
  });
});

test('backups are compared by names, in all namespaces', async () => {
  const older = await contentsOf(sandboxWith(RESPONSES));
  const undeleted = {
    current_version: 3,
    versions: { 3: version('2026-12-03T08:00:00Z') },
  };
  const newer = await contentsOf(
    sandboxWith({
      ...RESPONSES,
      'GET secret/metadata/app/db': { data: undeleted },
      'GET old/thing': { data: { a: 2 } },
      'LIST team/kv/': undefined,
      'GET sys/policies/acl/admin': { data: { policy: 'path "secret/*" {}' } },
    }),
  );
  const nothing = { added: [], removed: [], changed: [] };
  expect(compareContents(older, newer).parts).toEqual({
    namespaces: nothing,
    'secrets engines': nothing,
    'auth methods': nothing,
    policies: { ...nothing, changed: ['admin'] },
    secrets: { added: ['secret/app/db'], removed: ['team/kv/x'], changed: ['old/thing'] },
    'password policies': nothing,
    'metadata of secrets': nothing,
    'versions of secrets': { ...nothing, removed: ['secret/app/db: 2'] },
  });
  expect([...older['auth methods'].keys()]).toEqual(['userpass/']);
});

/** Runs `recover` on a store whose backups have these responses, the newest first; `cut` is a truncated one. */
function recoverFrom(contents: (Responses | 'cut')[], path: string, fallback?: number) {
  const manifests = contents.map((_sandbox, index) => backup(index + 1));
  const keys = manifests.map(({ key }) => key);
  const store = storeWith(...manifests);
  keys.filter((_key, index) => contents[index] === 'cut').forEach((key) => store.bucket.put(key, Buffer.from('s')));
  const selector = { wanted: LATEST, now: NOW, withoutManifest: false };
  const fallbackKey = fallback === undefined ? undefined : keys[fallback];
  const log: string[] = [];
  const result = runRecover({ argument: path, options: {}, env: {} } as CommandInput, () =>
    searchSecret(
      {
        backups: backupsToSearch(repositoryIn(store), selector, fallbackKey, new AbortController().signal),
        withBackup: ({ key }, _scope, read) => read(sandboxWith(contents[keys.indexOf(key)] as Responses)),
        log: (line) => log.push(String(line)),
      },
      path,
    ),
  );
  return { result, keys, log };
}

const WITHOUT = { ...RESPONSES, 'GET old/thing': undefined };

test.each([
  ['locked', { 'GET sys/namespaces/team': { data: { locked: true } } }],
  ['sealed', { 'GET team/sys/mounts': new Failure('server-sealed', 'namespace is sealed') }],
])('a %s namespace ends the search, although an older backup has the secret', async (state, responses) => {
  const { result, keys } = recoverFrom([{ ...RESPONSES, ...responses }, RESPONSES], 'team/kv/x');
  await expect(result).rejects.toMatchObject({
    message: `team/kv/x: the namespace team/ is ${state} in the backup ${keys[0]}`,
    hint: expect.stringContaining(`--before=${backup(1).started.toISOString()}`),
  });
});

test.each([0, 1])('a truncated backup at position %i is named and skipped', async (position) => {
  const contents: (Responses | 'cut')[] = [WITHOUT, WITHOUT, RESPONSES];
  const { result, keys, log } = recoverFrom(contents.with(position, 'cut'), 'old/thing');
  const warning = expect.stringContaining(`${keys[position]} is newer, but damaged`);
  expect(await result).toMatchObject({
    data: { recovered: { key: keys[2] }, notes: [warning] },
    text: warning,
  });
  expect(log).toContainEqual(expect.stringContaining(`warning: ${keys[position]} is skipped`));
});

test('the search goes back however far, with or without --fallback, and stops at the first backup that has the secret', async () => {
  const contents = [WITHOUT, 'cut' as const, WITHOUT, WITHOUT, RESPONSES];
  const plain = recoverFrom(contents, 'old/thing');
  expect((await plain.result).data).toMatchObject({ recovered: { key: plain.keys[4] } });
  await expect(recoverFrom(contents, 'old/other').result).rejects.toMatchObject({ code: 'object-missing' });
  const { result, keys } = recoverFrom(contents, 'old/thing', 4);
  expect((await result).data).toMatchObject({ recovered: { key: keys[4] } });
  const early = await recoverFrom(contents.with(0, RESPONSES), 'old/thing', 4).result;
  expect(early.data).toEqual({ recovered: { key: keys[0] } });
});

test('the backup that retention keeps for its data is searched last, and a pre-restore one is named', async () => {
  const saved = { ...backup(0), kind: 'pre-restore' } as const;
  const good = backup(9);
  const latest = [1, 2, 3, 4].map(backup);
  const store = storeWith(saved, good, ...latest);
  store.bucket.put(`${good.key}.keep`, Buffer.from('kept'));
  const { signal } = new AbortController();
  const repository = repositoryIn(store);
  const selector = { wanted: LATEST, now: NOW, withoutManifest: false };
  const search = (path: string) =>
    searchSecret(
      {
        backups: backupsToSearch(repository, selector, undefined, signal),
        withBackup: ({ key }, _scope, read) => read(sandboxWith(key === good.key ? RESPONSES : WITHOUT)),
        findReplaced: () => findPreRestore(repository, selector, signal),
        log: () => undefined,
      },
      path,
    );
  expect(await search('old/thing')).toMatchObject({ secret: { backup: good.key } });
  expect(await search('old/other')).toMatchObject({
    miss: { failure: { hint: expect.stringContaining(`--backup=${saved.key}`) } },
  });
});

test('an unusable backup is named that is older than all usable ones', async () => {
  const good = backup(1);
  const cut = backup(9);
  const store = storeWith(good, cut);
  store.bucket.put(cut.key, Buffer.from('s'), cut.finished);
  const warningsFor = async (wanted: string): Promise<string[]> => {
    const warnings: string[] = [];
    const selector = {
      wanted,
      now: NOW,
      withoutManifest: false,
      warn: (line: Words) => warnings.push(String(line)),
    };
    await Array.fromAsync(backupsToSearch(repositoryIn(store), selector, undefined, new AbortController().signal));
    return warnings;
  };
  expect(await warningsFor(LATEST)).toEqual([expect.stringContaining(`the older ${cut.key} is skipped: `)]);
  expect(await warningsFor(good.key)).toEqual([]);
});

test('a version that expired after the backup was not deleted in it', async () => {
  const versions = { 3: version('2020-01-01T00:00:00Z', '2020-01-03T00:00:00Z') };
  const sandbox = sandboxWith(
    {
      ...RESPONSES,
      'GET secret/metadata/app/db': { data: { current_version: 3, versions } },
    },
    new Date('2020-01-02T00:00:00Z'),
  );
  expect(await findSecret(sandbox, 'secret/app/db')).toMatchObject({
    secret: { versions: [{ deleted: false }] },
  });
  expect(sandbox.changes).toEqual([{ path: 'secret/undelete/app/db', body: { versions: [3] } }]);
  expect((await contentsOf(sandbox)).secrets.has('secret/app/db')).toBe(true);
});

test('a latest version that was destroyed is named', async () => {
  const versions = {
    2: version('2026-12-02T08:00:00Z'),
    3: { ...version('2026-12-03T08:00:00Z'), destroyed: true },
  };
  const responses = {
    ...RESPONSES,
    'GET secret/metadata/app/db': { data: { current_version: 3, versions } },
  };
  expect((await recoverFrom([responses], 'secret/app/db').result).text).toContain(
    'its latest version, 3, was destroyed',
  );
  expect((await recoverFrom([RESPONSES], 'secret/app/db').result).text).not.toContain('destroyed');
});

test('entries that OpenBao does not return are named without their values, and the rest is compared', async () => {
  const odd = sandboxWith({
    ...RESPONSES,
    'LIST old/': { data: { keys: ['/', 'thing', 'z'] } },
    'LIST old//': new Failure('no-leader', 'redirects'),
    'GET old/thing': refused({
      server: 'sandbox',
      method: 'GET',
      path: 'old/thing',
      status: 400,
      body: '{"errors":["planted"]}',
    }),
  });
  const compared = compareContents(await contentsOf(sandboxWith(RESPONSES)), await contentsOf(odd));
  expect(compared.unreadable).toEqual(['old//', 'old/thing']);
  expect(compared.parts.secrets).toEqual({ added: ['old/z'], removed: [], changed: [] });
  expect(describeCompared({ from: 'a', to: 'b', ...compared })).toContain('Not compared: old/thing,');
  await expect(findSecret(odd, 'old/thing')).rejects.toThrow(/does not return it \(the reason is not shown/);
});

import { expect, test } from '@jest/globals';
import { describeCompared } from '../../recovery/describe-compared.ts';
import { Failure } from '../../base/failure.ts';
import type { BackupManifest } from '../../snapshot/manifest.ts';
import { LATEST } from '../repository/select.ts';
import { backupsToSearch, runRecover } from '../cli/commands/recover.ts';
import { compareContents, contentsOf } from '../inspect/compare.ts';
import { findSecret } from '../inspect/find-secret.ts';
import type { UnsealedSandbox } from '../inspect/kv-reader.ts';
import { searchSecret } from './recover.ts';
import { backup, NOW, LOCATION, storeWith } from '../testing/backups.ts';

type Answers = Readonly<Record<string, unknown>>;

/** A copy that answers as OpenBao does, and what it was asked to change. */
function copyWith(answers: Answers): UnsealedSandbox & { readonly changes: unknown[] } {
  const changes: unknown[] = [];
  return {
    changes,
    token: 'root',
    time: new Date('2026-12-05T00:00:00Z'),
    signal: new AbortController().signal,
    node: {
      request: (method, path, options) => {
        if (options?.body !== undefined) changes.push({ path, body: options.body });
        const response =
          answers[
            `${method} ${path}${options?.query ? `?${new URLSearchParams(options.query).toString()}` : ''}`
          ];
        return response instanceof Failure ? Promise.reject(response) : Promise.resolve(response);
      },
    },
  };
}

const version = (created: string, deleted = ''): object => ({
  created_time: created,
  deletion_time: deleted,
});
const mounts = (own: object): object => ({
  data: { 'sys/': { type: 'system' }, 'cubbyhole/': { type: 'cubbyhole' }, ...own },
});

const ANSWERS: Answers = {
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
  const copy = copyWith(ANSWERS);
  const versions = [
    { version: 3, time: '2026-12-03T08:00:00Z', deleted: true, data: { password: 'three' } },
    { version: 2, time: '2026-12-02T08:00:00Z', deleted: false, data: { password: 'two' } },
  ];
  expect(await findSecret(copy, 'secret/app/db')).toMatchObject({
    secret: { mount: 'secret/', engine: 2, namespace: '', versions },
  });
  expect(copy.changes).toEqual([{ path: 'secret/undelete/app/db', body: { versions: [3] } }]);
});

test('data/ is part of the name, as for bao kv get', async () => {
  expect(await findSecret(copyWith(ANSWERS), 'secret/data/app/db')).toEqual({
    miss: { readPath: 'secret/data/data/app/db', location: expect.objectContaining({ name: 'data/app/db' }) },
  });
});

test('engines of version 1 and namespaces are found by the path alone', async () => {
  const one = await findSecret(copyWith(ANSWERS), 'old/thing');
  expect(one).toMatchObject({ secret: { engine: 1, versions: [{ deleted: false, data: { a: 1 } }] } });
  const other = await findSecret(copyWith(ANSWERS), 'team/kv/x');
  expect(other).toMatchObject({ secret: { path: 'team/kv/x', namespace: 'team/', mount: 'kv/' } });
});

test.each([
  ['secret/app', 'secret/app: is a folder, not a secret'],
  ['secret', 'secret: is a folder, not a secret'],
  ['database/creds/app', 'database/creds/app: database/ is a secrets engine of type database'],
])('%s is refused: %s', async (path, message) => {
  expect(await findSecret(copyWith(ANSWERS), path)).toMatchObject({
    miss: { failure: { code: 'config', message } },
  });
});

test('a secret or an engine that the backup does not have is not found', async () => {
  expect(await findSecret(copyWith(ANSWERS), 'secret/other')).toEqual({
    miss: { readPath: 'secret/data/other', location: expect.objectContaining({ name: 'other' }) },
  });
  expect(await findSecret(copyWith(ANSWERS), 'gone/app/db')).toEqual({ miss: {} });
});

test('a damaged backup is named, and the one before it is searched', async () => {
  const search = (...keys: string[]) =>
    searchSecret(
      {
        backups: keys.map((key) => ({
          manifest: { key, started: new Date(0) } as BackupManifest,
          skipped: [],
        })),
        withSandbox: ({ key }, read) =>
          key === 'bad' ? Promise.reject(new Failure('snapshot-unproven', 'cut')) : read(copyWith(ANSWERS)),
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

test('an older plugin is refused before a backup is opened', async () => {
  const input = { argument: 'old/thing', options: { for: 'MCowBQYDK2VuAyEA' }, env: {} };
  await expect(runRecover(input, () => Promise.reject(new Error('searched')))).rejects.toThrow(
    'plugin is older',
  );
});

test('a sealed namespace is named, and its secrets do not count as removed', async () => {
  const sealed = copyWith({
    ...ANSWERS,
    'GET team/sys/mounts': new Failure('server-sealed', 'namespace is sealed'),
  });
  expect(compareContents(await contentsOf(copyWith(ANSWERS)), await contentsOf(sealed))).toMatchObject({
    skipped: [{ namespace: 'team/', reason: 'sealed' }],
    parts: { secrets: { removed: [] }, 'secrets engines': { removed: [] } },
  });
  expect(await findSecret(sealed, 'team/kv/x')).toMatchObject({
    closed: { hint: expect.stringContaining('its own keys') },
  });
});

test('backups are compared by names, in all namespaces', async () => {
  const older = await contentsOf(copyWith(ANSWERS));
  const undeleted = {
    current_version: 3,
    versions: { 3: version('2026-12-03T08:00:00Z') },
  };
  const newer = await contentsOf(
    copyWith({
      ...ANSWERS,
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
  });
  expect([...older['auth methods'].keys()]).toEqual(['userpass/']);
});

/** Runs `recover` on a store whose backups have these responses, the newest first; `cut` is a truncated one. */
function recoverFrom(copies: (Answers | 'cut')[], path: string, fallback?: number) {
  const manifests = copies.map((_copy, index) => backup(index + 1));
  const keys = manifests.map(({ key }) => key);
  const store = storeWith(...manifests);
  keys.filter((_key, index) => copies[index] === 'cut').forEach((key) => store.set(key, Buffer.from('s')));
  const choice = { wanted: LATEST, place: () => LOCATION, now: NOW, withoutManifest: false };
  const options = fallback === undefined ? {} : { fallback: keys[fallback] ?? '' };
  const log: string[] = [];
  const result = runRecover({ argument: path, options: {}, env: {} }, () =>
    searchSecret(
      {
        backups: backupsToSearch(store, choice, { options, signal: new AbortController().signal }),
        withSandbox: ({ key }, read) => read(copyWith(copies[keys.indexOf(key)] as Answers)),
        log: (line) => log.push(line),
      },
      path,
    ),
  );
  return { result, keys, log };
}

const WITHOUT = { ...ANSWERS, 'GET old/thing': undefined };

test.each([
  ['locked', { 'GET sys/namespaces/team': { data: { locked: true } } }],
  ['sealed', { 'GET team/sys/mounts': new Failure('server-sealed', 'namespace is sealed') }],
])('a %s namespace ends the search, although an older backup has the secret', async (state, responses) => {
  const { result, keys } = recoverFrom([{ ...ANSWERS, ...responses }, ANSWERS], 'team/kv/x');
  await expect(result).rejects.toMatchObject({
    message: `team/kv/x: the namespace team/ is ${state} in the backup ${keys[0]}`,
    hint: expect.stringContaining(`--before=${backup(1).started.toISOString()}`),
  });
});

test.each([0, 1])('a truncated backup at position %i is named and skipped', async (position) => {
  const copies: (Answers | 'cut')[] = [WITHOUT, WITHOUT, ANSWERS];
  const { result, keys, log } = recoverFrom(copies.with(position, 'cut'), 'old/thing');
  const warning = expect.stringContaining(`${keys[position]} is newer, but damaged`);
  expect(await result).toMatchObject({
    data: { recovered: { key: keys[2] }, notes: [warning] },
    text: warning,
  });
  expect(log).toContainEqual(expect.stringContaining(`warning: ${keys[position]} is skipped`));
});

test('--fallback is searched after three backups, and only if they lack the secret', async () => {
  const copies = [WITHOUT, 'cut' as const, WITHOUT, WITHOUT, ANSWERS];
  await expect(recoverFrom(copies, 'old/thing').result).rejects.toMatchObject({ code: 'object-missing' });
  const { result, keys } = recoverFrom(copies, 'old/thing', 4);
  expect((await result).data).toMatchObject({ recovered: { key: keys[4] } });
  const early = await recoverFrom(copies.with(0, ANSWERS), 'old/thing', 4).result;
  expect(early.data).toEqual({ recovered: { key: keys[0] } });
});

test('a version that expired after the backup was not deleted in it', async () => {
  const copy = { ...copyWith(ANSWERS), time: new Date('2020-01-02T00:00:00Z') };
  const versions = { 3: version('2020-01-01T00:00:00Z', '2020-01-03T00:00:00Z') };
  const { node, changes } = copyWith({
    ...ANSWERS,
    'GET secret/metadata/app/db': { data: { current_version: 3, versions } },
  });
  expect(await findSecret({ ...copy, node }, 'secret/app/db')).toMatchObject({
    secret: { versions: [{ deleted: false }] },
  });
  expect(changes).toEqual([{ path: 'secret/undelete/app/db', body: { versions: [3] } }]);
  expect((await contentsOf({ ...copy, node })).secrets.has('secret/app/db')).toBe(true);
});

test('a latest version that was destroyed is named', async () => {
  const versions = {
    2: version('2026-12-02T08:00:00Z'),
    3: { ...version('2026-12-03T08:00:00Z'), destroyed: true },
  };
  const responses = { ...ANSWERS, 'GET secret/metadata/app/db': { data: { current_version: 3, versions } } };
  expect((await recoverFrom([responses], 'secret/app/db').result).text).toContain(
    'its latest version, 3, was destroyed',
  );
  expect((await recoverFrom([ANSWERS], 'secret/app/db').result).text).not.toContain('destroyed');
});

test('entries that OpenBao does not return are named without their values, and the rest is compared', async () => {
  const odd = copyWith({
    ...ANSWERS,
    'LIST old/': { data: { keys: ['/', 'thing', 'z'] } },
    'LIST old//': new Failure('no-leader', 'redirects'),
    'GET old/thing': new Failure('server-failed', 'copy: GET old/thing: 400 planted'),
  });
  const compared = compareContents(await contentsOf(copyWith(ANSWERS)), await contentsOf(odd));
  expect(compared.unreadable).toEqual(['old//', 'old/thing']);
  expect(compared.parts.secrets).toEqual({ added: ['old/z'], removed: [], changed: [] });
  expect(describeCompared({ from: 'a', to: 'b', ...compared })).toContain('Not compared: old/thing,');
  await expect(findSecret(odd, 'old/thing')).rejects.toThrow(/: 400 \(the reason is not shown/);
});

import { describe, expect, test } from '@jest/globals';
import { UnreadableEntry } from '../archive/opened-backup.ts';
import { Collector, type Engine } from './collector.ts';
import { readBackup } from './read-backup.ts';
import { Namespace } from './testing/namespace.ts';
import { at, EVERYTHING, historyOf, inputOf, opened, secretsIn } from './testing/reading.ts';
import { Storage } from './testing/storage.ts';

const OUTSIDE_SCOPE = { code: 'internal' };

function cluster(form?: 'vault', seal?: 'shamir'): { storage: Storage; root: Namespace } {
  const storage = Storage.create('read', seal);
  return { storage, root: Namespace.initialize(storage, form, 'cluster-1') };
}

describe('keys', () => {
  test.each([undefined, 'shamir'] as const)(
    'entries of every term are read, after all keys were rotated (%s)',
    async (seal) => {
      const { storage, root } = cluster(undefined, seal);
      const engine = root.kv1('plain/');
      const oldKey = storage.sealKey;
      for (const which of ['barrier', 'root', 'barrier', 'seal'] as const) {
        engine.put(`before/${storage.entries.size}`, { which });
        storage.rotate(which);
      }
      engine.put('last', { which: 'none' });

      const keys = { sealKeys: [oldKey, Buffer.from('too short'), storage.sealKey] };
      const { backup } = await readBackup(inputOf(storage, { keys }), EVERYTHING);

      const names = (await backup.list(at('plain/', 'before/'))).map(({ name }) => `before/${name}`);
      const values = await Promise.all([...names, 'last'].map((name) => backup.readPlain(at('plain/', name))));
      expect(values.map((each) => each?.which)).toEqual(['barrier', 'root', 'barrier', 'seal', 'none']);
    },
  );

  test('the root key opens a backup without its seal key', async () => {
    const { storage } = cluster();
    const keys = { rootKeys: [storage.bytes(32), storage.rootKey] };

    expect((await readBackup(inputOf(storage, { keys }), EVERYTHING)).backup.clusterId).toBe('cluster-1');
  });

  test("an entry in the barrier's first format, which is not bound to its key, is read", async () => {
    const { storage, root } = cluster();
    storage.put(`${root.kv1('plain/').prefix}old`, '{"a":"b"}', 1);

    expect(await (await opened(storage)).readPlain(at('plain/', 'old'))).toEqual({ a: 'b' });
  });
});

describe.each([undefined, 'vault'] as const)('tables (%s)', (form) => {
  test('engines, auth methods and audit devices are shown as the API shows them, also local ones', async () => {
    const { storage, root } = cluster(form);
    const { uuid } = root.mount('mounts', 'pki/', 'pki', { local: true, config: { max_lease_ttl: 3_600e9 } });
    root.mount('auth', 'people/', 'userpass', {
      local: true,
      description: 'Staff',
      config: { token_type: 2 },
    });
    root.mount('audit', 'file/', 'file', { options: { file_path: 'stdout' } });
    root.mount('audit', 'here/', 'syslog', { local: true });
    root.kv2('secret/').put('db', [{ data: { a: 'b' } }]);

    const backup = await opened(storage, { kind: 'secret', path: 'secret/db' });

    const engines = Object.fromEntries(await backup.mounts('', 'mounts'));
    expect(Object.keys(engines).sort()).toEqual(['cubbyhole/', 'identity/', 'pki/', 'secret/', 'sys/']);
    expect(engines['pki/']).toMatchObject({ uuid, local: true, config: { max_lease_ttl: 3_600 } });
    expect(Object.fromEntries(await backup.mounts('', 'auth'))).toMatchObject({
      'token/': { type: 'token' },
      'people/': { type: 'userpass', description: 'Staff', config: { token_type: 'batch' } },
    });
    expect(Object.fromEntries(await backup.auditDevices())).toEqual({
      'file/': {
        path: 'file/',
        type: 'file',
        description: '',
        options: { file_path: 'stdout' },
        local: false,
      },
      'here/': { path: 'here/', type: 'syslog', description: '', options: null, local: true },
    });
    expect(await historyOf(backup, at('secret/', 'db'))).toEqual({ 1: { a: 'b' } });
  });
});

test('the time grows with the number of engines, and not with its square', async () => {
  const { storage, root } = cluster();
  for (let number = 0; number < 1_500; number += 1)
    storage.put(`logical/${root.mount('mounts', `kv-${number}/`, 'kv').uuid}/db`, '{}');
  const before = process.cpuUsage();

  expect(await secretsIn(await opened(storage))).toHaveLength(1_500);

  // Parsing the table anew for each engine takes a minute.
  expect(process.cpuUsage(before).user / 1e6).toBeLessThan(10);
});

test('policies keep their text; one that has expired, and the one for wrapping, are not listed', async () => {
  const { storage, root } = cluster();
  root.policy('für/apps', '# A comment\npath "a" {}');
  root.policy('long', 'length = 20', 'password');
  storage.put('sys/policy/expired', '{"Raw":"a","Expiration":"2026-05-31T23:59:59Z"}');
  storage.put('sys/policy/expiring', '{"Raw":"b","Expiration":"2026-06-01T00:00:01Z"}');

  const backup = await opened(storage);

  const policies = await backup.policies('', 'acl');
  expect([...policies.keys()]).toEqual(['default', 'expiring', 'für/apps']);
  expect(policies.get('für/apps')).toBe('# A comment\npath "a" {}');
  expect([...(await backup.policies('', 'password'))]).toEqual([['long', 'length = 20']]);
});

describe('namespaces', () => {
  test("a secret is found in a child whose entries come before its parent's", async () => {
    const { storage, root } = cluster();
    const parent = root.child('team', { uuid: 'ffffffff-0000-0000-0000-000000000000' });
    const child = parent.child('app', { uuid: '00000000-0000-0000-0000-000000000000' });
    for (const [name, namespace] of Object.entries({ root, parent, child }))
      namespace.kv2('secret/').put('db', [{ data: { of: name } }]);

    const backup = await opened(storage, { kind: 'secret', path: 'team/app/secret/db' });

    expect([await backup.namespaces(''), await backup.namespaces('team/')]).toEqual([['team/'], ['app/']]);
    expect(await historyOf(backup, at('secret/', 'db', 'team/app/'))).toEqual({ 1: { of: 'child' } });
  });

  test('a namespace is locked, or sealed if it has a seal of its own; the others stay readable', async () => {
    const { storage, root } = cluster();
    root.child('locked', { unlock_key: 'key' });
    root.child('open').kv1('plain/').put('db', { a: 'b' });
    const { prefix } = root.child('sealed');
    for (const path of storage.paths(prefix)) storage.entries.set(path, storage.bytes(80));
    storage.entries.set(`${prefix}core/seal-config`, Buffer.from('{"type":"shamir"}'));

    const backup = await opened(storage);

    const states = (await backup.namespaces('')).map((name) => backup.namespaceState('', name));
    expect(await Promise.all(states)).toEqual(['locked', 'open', 'sealed']);
    expect(await backup.readPlain(at('plain/', 'db', 'open/'))).toEqual({ a: 'b' });
  });
});

describe('KV version 2', () => {
  test('metadata and settings are shown as the API shows them', async () => {
    const { storage, root } = cluster();
    const engine = root.kv2('secret/');
    const first = '2026-01-01T00:00:00.00000012Z';
    const second = '2026-02-01T00:00:00Z';
    engine.configure({ maxVersions: 300, casRequired: true, deleteAfterSeconds: 90 });
    engine.put('db', [{ created: first }, { data: {}, created: second, deleted: '2026-03-01T00:00:00.5Z' }], {
      firstVersion: 127,
      maxVersions: 2,
      casRequired: true,
      deleteAfterSeconds: 3_600,
      customMetadata: { owner: 'Zoë', empty: '' },
    });

    const backup = await opened(storage);

    expect(await backup.config(at('secret/', ''))).toMatchObject({
      max_versions: 300,
      cas_required: true,
      delete_version_after: '1m30s',
    });
    expect(await backup.metadata(at('secret/', 'db'))).toMatchObject({
      current_version: 128,
      oldest_version: 127,
      created_time: first,
      updated_time: second,
      max_versions: 2,
      cas_required: true,
      delete_version_after: '1h0m0s',
      custom_metadata: { owner: 'Zoë', empty: '' },
      versions: {
        127: { created_time: first, deletion_time: '', destroyed: true },
        128: { created_time: second, deletion_time: '2026-03-01T00:00:00.5Z', destroyed: false },
      },
    });
  });

  test('numbers keep their digits', async () => {
    const { storage, root } = cluster();
    const json = '{"id":9007199254740993,"ratio":1.0}';
    root.kv2('secret/').put('db', [{ data: json }]);

    expect(JSON.stringify(await historyOf(await opened(storage), at('secret/', 'db')))).toBe(`{"1":${json}}`);
  });

  test('a secret that was written with further slashes is read under the name that is listed', async () => {
    const { storage, root } = cluster();
    root.kv2('secret/').put('/app//db', [{ data: { a: 'b' } }]);

    const backup = await opened(storage, { kind: 'secret', path: 'secret/app/db' });

    expect(await historyOf(backup, at('secret/', 'app/db'))).toEqual({ 1: { a: 'b' } });
  });

  test('an engine that was never written to is empty', async () => {
    const { storage, root } = cluster();
    root.mount('mounts', 'secret/', 'kv', { options: { version: '2' } });

    const backup = await opened(storage);

    expect(await backup.list(at('secret/', ''))).toEqual([]);
    expect(await backup.metadata(at('secret/', 'db'))).toBeUndefined();
    expect(await backup.config(at('secret/', ''))).toMatchObject({
      max_versions: 0,
      delete_version_after: '0s',
    });
  });
});

describe.each(['plain/', 'secret/'])('scopes in %s', (mount) => {
  const { storage, root } = cluster();
  for (const name of ['app', 'app/db', 'app/deep/db', 'apple']) {
    root.kv1('plain/').put(name, { name });
    root.kv2('secret/').put(name, [{ data: { name: 'old' } }, { data: { name } }]);
  }
  const latest = (name: string): object => ({ [mount === 'plain/' ? 0 : 2]: { name } });

  test('a secret has all its versions and the names in its folder; nothing else passes for missing', async () => {
    const backup = await opened(storage, { kind: 'secret', path: `${mount}app` });

    const older = mount === 'secret/' && { 1: { name: 'old' } };
    expect(await historyOf(backup, at(mount, 'app'))).toEqual({ ...older, ...latest('app') });
    expect(await backup.list(at(mount, 'app/'))).toEqual([{ name: 'db' }, { name: 'deep/' }]);
    for (const name of ['apple', 'app/db'])
      await expect(historyOf(backup, at(mount, name))).rejects.toMatchObject(OUTSIDE_SCOPE);
    await expect(backup.list(at(mount, ''))).rejects.toMatchObject(OUTSIDE_SCOPE);
    await expect(backup.policies('', 'acl')).rejects.toMatchObject(OUTSIDE_SCOPE);
  });

  test('the names of one level keep one secret of each subfolder, and the others do not pass for missing', async () => {
    const large = storage.clone();
    const namespace = new Namespace(large);
    const plain = namespace.kv1('plain/');
    const versioned = namespace.kv2('secret/');
    for (let number = 0; number < 50; number += 1) {
      plain.put(`app/deep/${number}/db`, {});
      versioned.put(`app/deep/${number}/db`, [{ data: {} }]);
    }
    const scope = { kind: 'names', path: `${mount}app`, isRecursive: false } as const;
    const collector = new Collector(scope, { sealKeys: [large.sealKey] });
    const engines = new Set<Engine | undefined>();
    for (const key of large.paths()) {
      collector.add(key, large.entries.get(key) ?? Buffer.alloc(0));
      engines.add(collector.engineAt(key));
    }
    expect([...engines].flatMap((engine) => (engine && 'secrets' in engine ? engine.secrets.size : []))).toEqual([3]);

    const backup = await opened(large, scope);
    expect(await backup.list(at(mount, 'app/'))).toEqual([{ name: 'db' }, { name: 'deep/' }]);
    await expect(backup.list(at(mount, 'app/deep/'))).rejects.toMatchObject(OUTSIDE_SCOPE);
    await expect(backup.has(at(mount, 'app/deep/db'))).rejects.toMatchObject(OUTSIDE_SCOPE);
  });

  test('a folder has the latest versions of all below it', async () => {
    const backup = await opened(storage, { kind: 'folder', path: `${mount}app` });

    for (const name of ['app', 'app/db', 'app/deep/db'])
      expect(await historyOf(backup, at(mount, name), 'latest')).toEqual(latest(name));
    expect(await historyOf(backup, at(mount, 'app/none'))).toBeUndefined();
    await expect(historyOf(backup, at(mount, 'apple'))).rejects.toMatchObject(OUTSIDE_SCOPE);
    await expect(historyOf(backup, at('secret/', 'app'))).rejects.toMatchObject(OUTSIDE_SCOPE);
  });

  test('the path of an engine is the folder of all its secrets', async () => {
    const backup = await opened(storage, { kind: 'folder', path: mount.slice(0, -1) });

    expect(await backup.list(at(mount, ''))).toEqual([{ name: 'app' }, { name: 'app/' }, { name: 'apple' }]);
  });
});

describe('one unreadable entry', () => {
  const { storage: whole, root } = cluster();
  const plain = root.kv1('plain/');
  const versioned = root.kv2('secret/');
  for (const name of ['app/bad', 'app/good']) {
    plain.put(name, { name });
    versioned.put(name, [{ data: { name } }]);
  }
  const entries = {
    values: ['plain/', `${plain.prefix}app/bad`, `${plain.prefix}app/good`],
    metadata: ['secret/', versioned.metadataPath('app/bad'), versioned.metadataPath('app/good')],
    version: ['secret/', versioned.versionPath('app/bad', 1), versioned.versionPath('app/good', 1)],
  } as const;
  const stored = (path: string): Buffer => whole.entries.get(path) ?? Buffer.alloc(0);
  const damages = {
    'cut short': (own: string) => stored(own).subarray(0, -1),
    empty: () => Buffer.alloc(0),
    'under an unknown term': (own: string) => Buffer.concat([Buffer.of(0, 0, 0, 9), stored(own).subarray(4)]),
    'copied from another secret': (_own: string, other: string) => stored(other),
  };

  describe.each(Object.entries(entries))('%s', (_kind, [mount, own, other]) => {
    test.each(Object.entries(damages))('%s: is listed and named, and its neighbour is read', async (_how, damage) => {
      const storage = whole.clone();
      storage.entries.set(own, damage(own, other));

      const backup = await opened(storage);

      expect(await backup.list(at(mount, 'app/'))).toEqual([{ name: 'bad' }, { name: 'good' }]);
      const reading = historyOf(backup, at(mount, 'app/bad'));
      await expect(reading).rejects.toThrow(UnreadableEntry);
      await expect(reading).rejects.toThrow(`${mount}app/bad: `);
      expect(Object.values((await historyOf(backup, at(mount, 'app/good'))) ?? {})).toEqual([{ name: 'app/good' }]);
    });
  });

  test('a version that the metadata lists and the snapshot lacks is unreadable', async () => {
    const storage = whole.clone();
    storage.entries.delete(versioned.versionPath('app/bad', 1));

    await expect(historyOf(await opened(storage), at('secret/', 'app/bad'))).rejects.toThrow(UnreadableEntry);
  });
});

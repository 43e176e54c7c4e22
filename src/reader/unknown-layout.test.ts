import { expect, test } from '@jest/globals';
import { field, stateEntry, varint } from '../archive/testing/entries.ts';
import { UnknownLayout } from './failures.ts';
import { KEYRING, STORED_ROOT_KEY } from './keys.ts';
import { readBackup } from './read-backup.ts';
import type { Kv2 } from './testing/kv.ts';
import { Namespace } from './testing/namespace.ts';
import {
  at,
  CONFIDENTIAL,
  EVERYTHING,
  historyOf,
  inputOf,
  lent,
  opened,
  outcomeOf,
  requireDiscreet,
  secretsIn,
} from './testing/reading.ts';
import { Storage } from './testing/storage.ts';

interface Cluster {
  readonly storage: Storage;
  readonly root: Namespace;
  readonly engine: Kv2;
}

function cluster(): Cluster {
  const storage = Storage.create('unknown');
  const root = Namespace.initialize(storage);
  const engine = root.kv2('secret/');
  engine.put('db', [{ data: { password: CONFIDENTIAL } }]);
  return { storage, root, engine };
}

function remove({ storage }: Cluster, prefix: string): void {
  for (const path of storage.paths(prefix)) storage.entries.delete(path);
}

async function readAll(storage: Storage, state: Buffer): Promise<void> {
  const { backup } = await readBackup(inputOf(storage, { chunks: lent([storage.snapshot(state)]) }), EVERYTHING);
  await backup.policies('', 'acl');
  for (const secret of await secretsIn(backup)) await historyOf(backup, secret);
}

async function expectUnknown(storage: Storage, cause: string, state = storage.state()): Promise<void> {
  const outcome = await outcomeOf(readAll(storage, state));
  if (!(outcome instanceof UnknownLayout)) throw new Error(`No unknown layout, but: ${outcome?.message}`);
  expect(outcome.message).toContain(cause);
  requireDiscreet(outcome, storage);
}

test.each<[change: string, cause: string, make: (cluster: Cluster) => unknown]>([
  ['no keyring', 'no keyring', (made) => remove(made, KEYRING)],
  ['no stored root key', 'no stored root key', (made) => remove(made, STORED_ROOT_KEY)],
  [
    'a keyring under another root key',
    'its own root key does not decrypt',
    ({ storage }) => storage.entries.set(KEYRING, Storage.create('other').entries.get(KEYRING) ?? Buffer.of()),
  ],
  ['a keyring that is no JSON', 'keyring of an unknown format', ({ storage }) => storage.put(KEYRING, CONFIDENTIAL)],
  [
    'a third format of the barrier',
    'encrypted in an unknown way',
    ({ storage, engine }) => storage.put(engine.versionPath('db', 1), CONFIDENTIAL, 3),
  ],
  ['no cluster ID', 'no cluster ID', (made) => remove(made, 'core/cluster/')],
  ['no table of engines', 'no table of mounts', (made) => remove(made, 'core/mounts')],
  ['the data of engines elsewhere', 'no data of secrets engines', (made) => remove(made, 'logical/')],
  [
    'a table compressed with Snappy',
    'table of mounts in an unknown format',
    ({ storage }) => storage.put('core/mounts', `S${CONFIDENTIAL}`),
  ],
  ['two engines at one path', 'a path twice', ({ root }) => root.mount('mounts', 'secret/', 'kv')],
  [
    "another namespace's engine in the root's table",
    'mounts of other namespaces in the table of the root namespace',
    ({ root }) => root.mount('mounts', 'other/', 'kv', { namespace_id: 'a1B2c' }),
  ],
  [
    'a policy without its text',
    'a policy in an unknown format',
    ({ storage }) => storage.put('sys/policy/app', `{"Rules":"${CONFIDENTIAL}"}`),
  ],
  ['a tainted namespace', 'being deleted', ({ root }) => root.child('team', { tainted: true })],
  [
    'a namespace without an entry in its parent',
    'its parent does not list',
    (made) => {
      made.root.child('team');
      remove(made, 'core/namespaces/');
    },
  ],
  ['a tainted engine', 'being disabled or moved', ({ root }) => root.kv1('plain/', { tainted: true })],
  ['KV version 3', 'unknown version', ({ root }) => root.kv1('next/', { options: { version: '3' } })],
  ['secrets of both versions in one engine', 'middle of its upgrade', ({ root }) => root.kv1('secret/').put('old', {})],
  [
    'a new folder in KV version 2',
    'unknown entries',
    ({ storage, engine }) => storage.put(`${engine.prefix}index/db`, ''),
  ],
  ['no salt', 'without their salt', (made) => remove(made, `${made.engine.prefix}salt`)],
  [
    'no key of the names',
    'names are encrypted in an unknown way',
    (made) => remove(made, `${made.engine.prefix}archive/`),
  ],
  [
    'names in plain text',
    'names are encrypted in an unknown way',
    (made) => {
      const metadata = made.storage.get(made.engine.metadataPath('db'));
      remove(made, `${made.engine.prefix}metadata/`);
      made.storage.put(`${made.engine.prefix}metadata/db`, metadata);
    },
  ],
  [
    'metadata in JSON',
    'entries of an unknown format',
    ({ storage, engine }) => storage.put(engine.metadataPath('db'), `{"key":"${CONFIDENTIAL}"}`),
  ],
  [
    'an entry that does not decrypt in an engine with seal wrapping',
    'encrypted by the seal',
    ({ storage, root }) =>
      storage.entries.set(`${root.kv1('plain/', { seal_wrap: true }).prefix}db`, storage.bytes(90)),
  ],
])('%s is an unknown layout', async (_change, cause, make) => {
  const made = cluster();
  make(made);

  await expectUnknown(made.storage, cause);
});

test('a state.bin that does not begin with an entry is an unknown layout', async () => {
  await expectUnknown(
    cluster().storage,
    'state.bin of an unknown format',
    Buffer.from(`{"a":"${CONFIDENTIAL}"}`.repeat(9)),
  );
});

test('an entry with a third field is an unknown layout', async () => {
  const { storage } = cluster();
  const message = Buffer.concat([stateEntry('z', 'value').subarray(1), field(3, 'new')]);

  await expectUnknown(storage, 'unknown field', Buffer.concat([storage.state(), varint(message.length), message]));
});

test('a secret in a folder whose path is too long to derive its key is an unknown layout', async () => {
  const { storage } = cluster();
  const name = `${'a'.repeat(1_024)}/db`;
  const backup = await opened(storage, { kind: 'secret', path: `secret/${name}` });

  await expect(backup.metadata(at('secret/', name))).rejects.toThrow(UnknownLayout);
});

test('an unknown engine or namespace does not keep the others from being read', async () => {
  const { storage, root } = cluster();
  root.kv1('next/', { options: { version: '3' } }).put('db', {});
  root.kv2('upgrading/');
  root.kv1('upgrading/').put('old', {});
  const team = root.child('team');
  storage.put(`${team.prefix}core/mounts`, 'S');

  expect(await historyOf(await opened(storage), at('secret/', 'db'))).toEqual({
    1: { password: CONFIDENTIAL },
  });
});

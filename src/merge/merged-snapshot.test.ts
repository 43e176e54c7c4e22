import { Readable } from 'node:stream';
import { gunzipSync } from 'node:zlib';
import { expect, test } from '@jest/globals';
import { forAll, type Random } from '../base/testing/oracle.ts';
import { openBlob } from '../reader/testing/ciphers.ts';
import { compressed, type MountEntry, Namespace } from '../reader/testing/namespace.ts';
import { Storage } from '../reader/testing/storage.ts';
import { StoredGzip } from './stored-gzip.ts';
import { surveySnapshot } from './survey.ts';
import { clusterToMerge, mergeOf, storageWithout } from './testing/merging.ts';

const NAMES = ['a', 'b/', 'ü', '😀', '-', 'user/', 'otp/', 'certs/', 'packer/buckets/'];

function addMounts(namespace: Namespace, random: Random, name: string) {
  return random.list(1, 4, (index) => {
    const table = random.pick(['mounts', 'auth'] as const);
    const row = namespace.mount(table, `${name}${index}/`, 'any', { local: table === 'mounts' && random.chance(0.3) });
    const folder = `${table === 'auth' ? 'auth' : 'logical'}/${row.uuid}/`;
    for (const key of random.list(0, 8, () => random.text(NAMES, 1, 4)))
      namespace.storage.put(folder + key, namespace.storage.bytes(random.pick([0, 1, 90, 127, 16_384, 70_000])));
    return {
      row,
      folder,
      path: `${table === 'auth' ? 'auth/' : ''}${name}${index}`,
      table: `core/${row.local === true ? 'local-' : ''}${table}`,
    };
  });
}

const textOfTable = (storage: Storage, key: string) => gunzipSync(storage.get(key).subarray(1)).toString();
const rowsIn = (storage: Storage, key: string) =>
  (JSON.parse(textOfTable(storage, key)) as { entries: MountEntry[] }).entries;
const hexOf = (paths: string[], read: (path: string) => Buffer | undefined) =>
  paths.map((path) => [path, read(path)?.toString('hex')]);

test('every entry that was not asked for is that of the fresh snapshot, byte for byte', async () => {
  await forAll(40, async (random) => {
    const form = random.pick(['openbao', 'vault'] as const);
    const root = clusterToMerge(form, String(random.float()));
    const backup = root.storage;
    const kept = addMounts(root, random, 'kept');
    const live = backup.clone();
    // If both rotate, they have different keys under one term.
    if (random.chance()) backup.rotate();
    const lost = addMounts(root, random, 'lost');
    root.policy('lost', 'text');
    for (const key of random.list(0, 3, () => random.pick(['barrier', 'root', 'seal'] as const))) live.rotate(key);
    addMounts(new Namespace(live, form), random, 'later');
    for (const path of kept.flatMap(({ folder }) => live.paths(folder))) {
      if (random.chance()) live.put(path, 'changed');
      else live.entries.delete(path);
    }
    const asked = lost.filter(() => random.chance(0.7));
    const only = asked.map(({ path }) => path);
    const cut = random.int(1, 3_000);
    const merged = (
      await mergeOf(backup, live, { only }, (all) => [all.subarray(0, cut), all.subarray(cut)])
    ).snapshot();
    const bytes = Buffer.concat(await Array.fromAsync(merged.chunks()));
    expect(bytes).toHaveLength(merged.bytes);
    // This also refuses entries that are out of order.
    const { archive } = await surveySnapshot(Readable.from([bytes]));
    expect(openBlob(live.sealKey, archive.sealedSums).toString()).toContain(`${archive.entries[1]?.sha256}  state.bin`);

    const result = await Storage.open([bytes], live.sealKey);
    const others = (storage: Storage) =>
      hexOf(
        storage.paths().filter((path) => !asked.some(({ row, table }) => path.includes(row.uuid) || path === table)),
        (path) => storage.entries.get(path),
      );
    expect(others(result)).toEqual(others(live));
    for (const { row, folder, table } of asked) {
      const contents = (storage: Storage) => hexOf(storage.paths(folder), (path) => storage.get(path));
      expect(contents(result)).toEqual(contents(backup));
      const added = asked.filter((each) => each.table === table).map((each) => each.row);
      if (form === 'vault') expect(rowsIn(result, table)).toEqual([...rowsIn(live, table), ...added]);
      else expect(JSON.parse(result.get(`${table}/${row.uuid}`).toString())).toEqual(row);
    }
  });
});

function lostEngine() {
  const root = clusterToMerge();
  const { uuid } = root.mount('mounts', 'secret/', 'kv');
  root.storage.put(`logical/${uuid}/app`, 'the plaintext');
  return { backup: root.storage, live: storageWithout(root.storage, uuid), key: `logical/${uuid}/app` };
}

test('has no plaintext, and no checksums before its last chunk', async () => {
  const { backup, live } = lostEngine();
  const sent: Buffer[] = [];
  const chunks = (await mergeOf(backup, live)).snapshot().chunks(() => Promise.reject(new Error('moved')));
  await expect(Array.fromAsync(chunks, (chunk) => sent.push(chunk))).rejects.toThrow('moved');
  expect(Buffer.concat(sent).toString()).toContain('/app');
  expect(Buffer.concat(sent).toString()).not.toMatch(/SHA256SUMS|the plaintext|secret\//);
});

test('a damaged entry of the lost engine fails the merge, and the engine is named', async () => {
  const { backup, live, key } = lostEngine();
  backup.entries.get(key)?.fill(0, 20, 24);
  await expect((await mergeOf(backup, live)).result()).rejects.toThrow('an entry of secret/ that its keyring does not');
});

test('a source that has changed since the plan fails the merge', async () => {
  const { backup, live } = lostEngine();
  let reads = 0;
  const merge = await mergeOf(backup, live, undefined, (bytes) => [++reads > 2 ? backup.snapshot() : bytes]);
  await expect(merge.result()).rejects.toThrow('has changed since the plan');
});

test('a whole table keeps the digits of its numbers, and unknown fields', async () => {
  const root = clusterToMerge('vault');
  const live = root.storage.clone();
  root.mount('mounts', 'pki/', 'pki', { config: { max_lease_ttl: 123_456_789 }, later: 'field' });
  const text = textOfTable(root.storage, 'core/mounts').replace('123456789', '315360001000000001');
  root.storage.put('core/mounts', compressed(text));
  const result = await (await mergeOf(root.storage, live)).result();
  expect(textOfTable(result, 'core/mounts')).toMatch(/315360001000000001.*"later":"field"/);
});

test.each([
  ['tables elsewhere', (live: Storage) => storageWithout(live, 'core/mounts'), 'no table of mounts'],
  ['engines elsewhere', (live: Storage) => storageWithout(live, 'logical/'), 'no data of secrets engines'],
  ['two forms of tables', (live: Storage) => (live.put('core/mounts', '{"entries":[]}'), live), 'in two forms'],
])('refuses a layout with %s', async (_name, change, message) => {
  const { backup, live } = lostEngine();
  await expect(mergeOf(backup, change(live))).rejects.toThrow(message);
});

test.each([0, 1, 65_534, 65_535, 65_536, 131_070])('gzip of %i bytes has the announced size', (size) => {
  const gzip = new StoredGzip();
  const content = Buffer.alloc(size, 'abc');
  const packed = Buffer.concat([...gzip.write(content), ...gzip.flush(), ...gzip.write(content), ...gzip.end()]);
  expect(packed).toHaveLength(StoredGzip.sizeOf(size, size));
  expect(gunzipSync(packed).equals(Buffer.concat([content, content]))).toBe(true);
});

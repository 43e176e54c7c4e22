import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, test } from '@jest/globals';
import type { VerifiedArchive } from '../archive/archive.ts';
import { StateReader } from '../archive/state.ts';
import { tarHeader } from '../archive/tar-header.ts';
import { readState } from '../archive/testing/read-state.ts';
import { KEY_ENTRIES, readCoreEntries } from './core-entries.ts';
import { rewriteBackup, snapshotOf } from './rewrite-backup.ts';
import { unpackBackup } from './unpack-backup.ts';

const backup = await readFile(join(import.meta.dirname, '../archive/testing/openbao-2.4.0.tar.gz'));
const chunksOf = async function* (bytes: Buffer, size: number) {
  for (let at = 0; at < bytes.length; at += size) yield await Promise.resolve(bytes.subarray(at, at + size));
};

/** An entry with the key `core/recovery-key` and one byte as its value. */
const KEY = 'core/recovery-key';
const ADDED = Buffer.concat([
  Buffer.from([KEY.length + 5, 0x0a, KEY.length]),
  Buffer.from(KEY),
  Buffer.from([0x12, 1, 7]),
]);

async function rewrite(bytes: Buffer, size = 1_000) {
  const pieces: Buffer[] = [];
  let verified: VerifiedArchive | undefined;
  for await (const piece of rewriteBackup(
    unpackBackup(chunksOf(bytes, size)),
    ADDED,
    (archive) => (verified = archive),
  ))
    pieces.push(piece);
  return { archive: Buffer.concat(pieces), verified };
}

/** The contents of a snapshot. */
async function read(tar: Buffer) {
  const { archive, state } = await readState([gzipSync(tar, { level: 0 })]);
  const keys: string[] = [];
  new StateReader((key) => keys.push(key.toString())).write(state);
  return { ...archive, keys };
}

test('a sandbox gets a snapshot with the same data, a recovery key, and no audit devices', async () => {
  const { archive, verified } = await rewrite(backup);
  expect(verified).toMatchObject({ bytes: backup.length, raft: { index: 39, term: 3 } });
  const { keys, raft, contents } = await read(archive);
  expect(raft).toEqual(verified?.raft);
  expect(contents).toEqual({ entries: 31, mounts: 1 });
  expect(keys).toContain('core/keyring');
  expect(keys.at(-1)).toBe(KEY);
  expect(keys).not.toContain('core/audit');
  expect(keys).toContain('core/audix');
});

test('the result does not depend on the chunk size', async () => {
  const { archive } = await rewrite(backup);
  for (const size of [1, 513, 100_000]) expect((await rewrite(backup, size)).archive.equals(archive)).toBe(true);
});

test('a damaged backup gives no snapshot that a server would accept', async () => {
  const damaged = Buffer.from(backup);
  damaged[8_000] = (damaged[8_000] ?? 0) ^ 1;
  await expect(rewrite(damaged)).rejects.toMatchObject({ code: 'snapshot-unproven' });
  await expect(rewrite(backup.subarray(0, -9))).rejects.toMatchObject({ code: 'snapshot-unproven' });
});

test.each([1, 513, 100_000])(
  'REH-6: a server with a network gets the keys of a backup and nothing else, from chunks of %d bytes',
  async (size) => {
    const entries = await readCoreEntries(chunksOf(backup, size), KEY_ENTRIES);
    const keys: string[] = [];
    const reader = new StateReader((key) => keys.push(key.toString()));
    reader.write(entries);
    expect(reader.contents).toEqual({ entries: 6, mounts: 0 });
    expect(keys).toEqual([
      ...['core/cluster/local/info', 'core/hsm/barrier-unseal-keys', 'core/keyring'],
      ...['core/raft/tls', 'core/root-key', 'core/seal-config'],
    ]);
    expect(Buffer.concat(snapshotOf(entries)).includes(entries)).toBe(true);
  },
);

test('the keys are read from the beginning of a backup, and one that ends before them is damaged', async () => {
  const whole = await readCoreEntries(chunksOf(backup, 500), KEY_ENTRIES);
  const { state } = await readState([backup]);
  const large = gzipSync(Buffer.concat(snapshotOf(Buffer.concat([state, Buffer.alloc(8e6)]))), { level: 0 });
  expect(await readCoreEntries(chunksOf(large.subarray(0, 4e6), 65_536), KEY_ENTRIES)).toEqual(whole);
  await expect(readCoreEntries(chunksOf(backup.subarray(0, 1_000), 500), KEY_ENTRIES)).rejects.toMatchObject({
    code: 'snapshot-unproven',
  });
});

test('a sandbox gets no rate limits, and the external plugins of the backup are named', async () => {
  const entry = (key: string) =>
    Buffer.concat([Buffer.from([key.length + 5, 0x0a, key.length]), Buffer.from(key), Buffer.from([0x12, 1, 7])]);
  const added = [
    ...['aws/v1.0.0', 'team/kv'].map((name) => `core/plugin-catalog/secret/${name}`),
    'sys/quotas/config',
    'sys/quotas/rate-limit/global',
  ];
  const server = { Suffrage: 0, ID: 'a', Address: 'a' };
  const state = Buffer.concat(added.map(entry));
  const meta = Buffer.from(
    JSON.stringify({ Index: 1, Term: 1, Size: state.length, Configuration: { Servers: [server] } }),
  );
  const sum = (bytes: Buffer) => createHash('sha256').update(bytes).digest('hex');
  const sums = Buffer.from(`${sum(meta)}  meta.json\n${sum(state)}  state.bin\n`);
  const files = Object.entries({
    'meta.json': meta,
    'state.bin': state,
    SHA256SUMS: sums,
    'SHA256SUMS.sealed': sums,
  });
  const tar = files.flatMap(([name, bytes]) => [
    tarHeader(name, bytes.length),
    bytes,
    Buffer.alloc(-bytes.length & 511),
  ]);
  let plugins: readonly string[] = [];
  const chunks = chunksOf(gzipSync(Buffer.concat([...tar, Buffer.alloc(1_024)])), 100);
  const pieces = await Array.fromAsync(
    rewriteBackup(unpackBackup(chunks), ADDED, (_archive, setup) => ({ plugins } = setup)),
  );
  expect(plugins).toEqual(['aws', 'team/kv']);
  expect((await read(Buffer.concat(pieces))).keys).toEqual([...added.slice(0, 3), 'sys/quotas/rate-limix/global', KEY]);
});

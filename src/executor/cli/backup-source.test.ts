import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import type { Settings } from '../../api/settings.ts';
import { shortId } from '../../archive/short-id.ts';
import { stateEntry } from '../../archive/testing/entries.ts';
import { pack, snapshotFiles, sumsOf } from '../../archive/testing/generate.ts';
import { renderAll } from '../../base/words.ts';
import { machineReader } from '../config/reader.ts';
import { backup, LOCATION, NOW } from '../testing/backups.ts';
import { openSource, readBackupFacts, selectFrom } from './backup-source.ts';
import type { CommandInput } from './command.ts';
import { flagsOfRun } from './command-words.ts';
import { listCommand } from './commands/list.ts';
import { verifyCommand } from './commands/verify.ts';
import { reportOf } from './report.ts';

const snapshot = Buffer.concat([...pack(snapshotFiles({ stateBytes: 600_000 }), 1)]);
const sha256 = createHash('sha256').update(snapshot).digest('hex');

let folder = '';
let store: Settings = {};
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'last night '));
  store = { ...LOCATION, provider: 'file', bucket: folder };
});
afterEach(() => rmSync(folder, { recursive: true }));

function write(name: string, content: Buffer | string = snapshot): string {
  const path = join(folder, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content);
  return path;
}

function inputFor(argument: string, settings: Settings = {}): CommandInput {
  const ignore = (): void => undefined;
  const { signal } = new AbortController();
  return {
    argument,
    settings,
    options: {},
    env: {},
    version: '1',
    now: () => NOW,
    log: ignore,
    progress: ignore,
    signal,
  };
}

const verify = async (argument: string, settings?: Settings) =>
  (await verifyCommand.run(inputFor(argument, settings))).data.verified;

test('a file needs no bucket, and is not looked for in one', async () => {
  const path = write('bao 03:00.snapshot');
  const unusable = { provider: 'file', bucket: join(folder, 'missing') } as const;
  for (const key of [path, `./${relative('.', path)}`]) {
    expect(await verify(key)).toMatchObject({ key, sha256 });
    expect(await verify(key, unusable)).toMatchObject({ key, sha256 });
  }
});

test('a foreign key needs no manifest, but a backup of ours does, in any folder', async () => {
  write('agent/bao.snapshot');
  expect(await verify('agent/bao.snapshot', store)).toMatchObject({ key: 'agent/bao.snapshot', sha256 });
  const { key } = backup(1);
  for (const own of [key, key.split('/').at(-1) ?? '']) {
    write(own);
    await expect(verify(own, store)).rejects.toMatchObject({ code: 'not-a-backup' });
  }
});

// The working directory has this file, which is no snapshot.
const LOCAL = 'package.json';
const isLocal = { code: 'snapshot-unproven', message: expect.stringContaining('is not gzip data') };

test('a name is the file or the object that exists, and is refused if both do', async () => {
  await expect(verify(LOCAL)).rejects.toMatchObject(isLocal);
  await expect(verify(LOCAL, store)).rejects.toMatchObject(isLocal);
  write(LOCAL);
  await expect(verify(LOCAL, store)).rejects.toMatchObject({
    code: 'config',
    hint: `Write ./${LOCAL} for the file, or /${LOCAL} for the object.`,
  });
  await expect(verify(`./${LOCAL}`, store)).rejects.toMatchObject(isLocal);
  expect(await verify(`/${LOCAL}`, store)).toMatchObject({ key: LOCAL, sha256 });
  await using same = await openSource(inputFor(LOCAL, { ...store, bucket: process.cwd() }));
  expect(same.repository).toBeDefined();
});

test('a file does not hide the backup whose ID is its name', async () => {
  const { key } = backup(1);
  const id = shortId(key);
  await using cleanup = new AsyncDisposableStack();
  writeFileSync(id, snapshot, { flag: 'wx' });
  cleanup.defer(() => rmSync(id));
  expect(await verify(id, store)).toMatchObject({ key: id, sha256 });
  write(key);
  await expect(verify(id, store)).rejects.toMatchObject({
    code: 'config',
    hint: `Write ./${id} for the file, or /${key} for the object.`,
  });
});

test('a Job never reads a file of its pod', async () => {
  for (const name of [LOCAL, write('credentials/key', 'planted')])
    await expect(verify(name, { ...store, jobName: 'job' })).rejects.toThrow('no such object');
});

test('what is no file is refused with its cause', async () => {
  await expect(verify('./none.snap')).rejects.toMatchObject({
    code: 'object-missing',
    message: './none.snap: no such file',
  });
  await expect(verify('none.snap')).rejects.toThrow(/^--bucket is missing .*, and there is no file none\.snap$/);
  await expect(verify(folder)).rejects.toThrow('is a folder');
  await expect(verify('/dev/null')).rejects.toThrow('is not a regular file');
  await expect(verify(write('empty.snap', ''))).rejects.toThrow('the snapshot is empty');
  await expect(verify(write('cut.snap', snapshot.subarray(0, -9)))).rejects.toThrow('is cut off');
});

test('a file is compared with the manifest next to it', async () => {
  const path = write('downloaded.snap');
  write('downloaded.snap.json', JSON.stringify({ ...backup(1), bytes: snapshot.length }));
  await expect(verify(path)).rejects.toMatchObject({ code: 'not-a-backup' });
  write('downloaded.snap.json', '{"of": "another tool"}');
  expect(reportOf('verify', await verifyCommand.run(inputFor(path)), undefined)).toMatchObject({
    verified: { sha256 },
    notes: [expect.stringContaining('ignoring the manifest')],
  });
});

test('a snapshot that was gzipped again is read as it was, and both layers are verified', async () => {
  const again = gzipSync(snapshot);
  expect(await verify(write('a.snap.gz', again))).toMatchObject({ sha256, bytes: snapshot.length });
  expect(await verify('a.snap.gz', store)).toMatchObject({ sha256 });
  const damaged = [
    again.subarray(0, -4),
    Buffer.from(again).fill(0, again.length - 8),
    gzipSync(snapshot.subarray(0, -4)),
  ];
  for (const bytes of damaged)
    await expect(verify(write('b.snap.gz', bytes))).rejects.toMatchObject({ code: 'snapshot-unproven' });
});

async function factsOfFile(bytes: Buffer) {
  const input = inputFor(write('any.snap', bytes));
  await using source = await openSource(input);
  return await readBackupFacts(source, await selectFrom(source, input.signal), input.signal);
}

test('time, size and seal are read from a snapshot that OpenBao saved', async () => {
  const saved = readFileSync(join(import.meta.dirname, '../../archive/testing/openbao-2.4.0.tar.gz'));
  for (const bytes of [saved, gzipSync(saved)]) {
    const { started, ...facts } = await factsOfFile(bytes);
    expect(facts).toMatchObject({ bytes: 16_299, product: 'openbao', seal: { type: 'static' } });
    expect(started.toISOString()).toMatch(/^2026-12-18T02:16/);
  }
});

test.each([
  ['openbao', '2.10.0', ['root-key', 'versions/2.10.0', 'versions/2.9.1']],
  [undefined, undefined, ['master']],
  ['openbao', '2.4.0', ['master', 'versions/1.14.1', 'versions/2.4.0']],
  ['vault', '1.14.1', ['master', 'versions/1.14.1']],
  ['vault', '2.0.1', ['cluster/local/name', 'master', 'versions/2.0.1']],
])('the product is %s and the version %s with the entries %j', async (product, version, names) => {
  const state = {
    name: 'state.bin',
    content: Buffer.concat(names.map((name) => stateEntry(`core/${name}`))),
  };
  const files = snapshotFiles({ stateBytes: state.content.length }).with(1, state);
  const bytes = Buffer.concat([...pack(files.with(2, sumsOf(files.slice(0, 2))), 1)]);
  expect(await factsOfFile(bytes)).toMatchObject({ product, openbao: { version } });
});

test('list mentions the snapshots of other tools, and a Job only those in its own folder', async () => {
  const machine = { ...machineReader({ sources: {} }), ...flagsOfRun({ cluster: 'bao' }) };
  const notes = async (more: Settings = {}) =>
    renderAll((await listCommand.run(inputFor('', { ...store, ...more }))).data.notes, machine);
  write('notes.txt');
  expect(await notes()).toEqual([]);
  write('last night.snap.gz');
  utimesSync(write(`${dirname(backup(1).key)}/old.snapshot`), 1, 1);
  expect(await notes()).toEqual([
    expect.stringMatching(/^2 snapshots of another tool.* rehearse 'last night\.snap\.gz' --cluster=bao$/),
  ]);
  expect(await notes({ jobName: 'job' })).toEqual([
    expect.stringMatching(/^1 snapshot of .*\/old\.snapshot --cluster=bao$/),
  ]);
});

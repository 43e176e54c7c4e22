import { mkdirSync, mkdtempDisposableSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import type { Settings } from '../../../api/settings.ts';
import { type BackupKind, objectKey } from '../../../archive/keys.ts';
import type { BackupManifest } from '../../../archive/manifest.ts';
import { shortId } from '../../../archive/short-id.ts';
import { aManifest } from '../../../archive/testing/manifest.ts';
import { recordings, replay } from '../../../openbao/testing/recordings.ts';
import type { CommandResult } from '../command.ts';
import { checkCommand } from './check.ts';

const [[, recording] = ['', undefined]] = recordings();

/** Runs `check` against a server in a recorded situation, and an empty folder. */
async function check(situation: string, bucket: string, more: Settings = {}): Promise<CommandResult> {
  if (recording === undefined) throw new Error('no responses of OpenBao are recorded');
  await using server = await replay(recording, situation);
  return await checkCommand.run({
    settings: { address: [server.address], provider: 'file', bucket, cluster: 'bao', ...more },
    env: { BAO_TOKEN: 's.token' },
    argument: '',
    options: {},
    version: '1',
    now: () => new Date(),
    log: () => undefined,
    progress: () => undefined,
    signal: AbortSignal.timeout(60_000),
  });
}

function addBackup(
  folder: string,
  day: number,
  { kind = 'scheduled', id = 'aaaaaaaa', ...more }: Partial<BackupManifest> & { id?: string } = {},
): string {
  const time = new Date(Date.UTC(2020, 0, day));
  const key = objectKey({ pathPrefix: '', namespace: 'default', cluster: 'bao', time, kind, clusterId: id });
  const manifest = aManifest({
    key,
    kind,
    bytes: 4,
    started: time,
    finished: time,
    cluster: { id, name: '' },
    ...more,
  });
  mkdirSync(join(folder, 'default/bao'), { recursive: true });
  writeFileSync(join(folder, key), 'snap');
  writeFileSync(join(folder, `${key}.json`), JSON.stringify(manifest));
  return key;
}

test.each([
  ['sealed', 'server-sealed', { storage: 'raft' }],
  ['without Raft', 'config', { storage: 'inmem' }],
])('a server that is %s is described, and so are the backups', async (situation, code, found) => {
  const folder = mkdtempSync(join(tmpdir(), 'check-'));
  try {
    const { data, failure } = await check(situation, folder);
    expect(failure?.code).toBe(code);
    expect(data).toMatchObject({
      server: { product: 'openbao', version: recording?.version, sealType: 'static', ...found },
      inventory: { count: 0 },
      recent: [],
      failedAt: 'server',
    });
    // `what` and `says` are released output.
    expect(data.findings?.slice(0, 2)).toMatchObject([
      {
        side: 'server',
        check: 'leader',
        what: 'OpenBao: active server',
        ok: false,
        code,
        says: failure?.words,
      },
      { side: 'store', check: 'write', what: 'store: write', ok: true, optional: false },
    ]);
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test('the latest backup is never a pre-restore one, and a predecessor is named', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'check-'));
  const add = (day: number, kind: BackupKind, id: string): string => addBackup(folder, day, { kind, id });
  try {
    const first = add(1, 'manual', 'aaaaaaaa');
    add(2, 'pre-restore', 'bbbbbbbb');
    expect(String((await check('sealed', folder)).text)).toContain(`the latest is ${shortId(first)}`);
    const empty = add(3, 'manual', 'cccccccc');
    expect(String((await check('sealed', folder)).text)).toMatch(
      new RegExp(`two: ${shortId(empty)} .* ${shortId(first)}`),
    );
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test('a store that cannot be opened hides nothing of the server', async () => {
  const { data, failure } = await check('sealed', '/nowhere');
  expect(failure?.code).toBe('server-sealed');
  expect(data.server).toBeDefined();
  expect(data.inventory).toBeUndefined();
});

test('a pin that names no backup fails the check, and is a warning in a Job', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'check-'));
  const key = 'default/bao/20200101T000000.000Z-manual-aaaaaaaa.snap';
  const pins = async (more: Settings): Promise<unknown> => {
    const { data } = await check('sealed', folder.path, { pinned: [key], ...more });
    return data.findings?.filter((finding) => finding.check === 'pins');
  };
  expect(await pins({})).toMatchObject([{ ok: false, optional: false, code: 'retention-failed' }]);
  expect(await pins({ jobName: 'bao-inventory' })).toMatchObject([{ ok: false, optional: true }]);
  mkdirSync(join(folder.path, 'default/bao'), { recursive: true });
  writeFileSync(join(folder.path, key), 'snap');
  expect(await pins({})).toEqual([]);
});

test('what retention would delete takes a few lines, and nothing is deleted', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'check-'));
  const keys = Array.from({ length: 40 }, (_key, day) => addBackup(folder.path, day + 1));
  const { data, text } = await check('sealed', folder.path, { maxCount: 5 });
  expect(data.wouldDelete).toMatchObject({ count: 35, kept: 5, oldestKept: keys[35] });
  expect(String(text)).toMatch(
    /would delete 35 backup.*:\n( {2}\S+: .*\n){3} {2}and 29 between them\n( {2}\S+: .*\n){3}\n/,
  );
  expect((await check('sealed', folder.path)).data).toMatchObject({
    inventory: { count: 40 },
    wouldDelete: undefined,
  });
});

test('two seal keys in the latest backup are a warning, and a bucket without a usable one fails', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'check-'));
  const latest = async (more: Settings = {}): Promise<unknown> =>
    (await check('sealed', folder.path, more)).data.findings?.filter((finding) => finding.check === 'latest');
  expect(await latest()).toEqual([]);
  const key = addBackup(folder.path, 1, {
    seal: { type: 'transit', keyId: 'v2', rootKeyId: 'v1' },
  });
  expect(await latest()).toMatchObject([{ optional: true, says: expect.stringContaining('min_decryption_version') }]);
  writeFileSync(join(folder.path, key), 'cut');
  expect(await latest()).toMatchObject([{ ok: false, optional: false, code: 'backup-unusable' }]);
  expect(await latest({ jobName: 'bao-inventory' })).toMatchObject([{ ok: false, optional: true }]);
});

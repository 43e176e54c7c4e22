import { createHash } from 'node:crypto';
import { cpSync, mkdirSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import type { Settings } from '../../api/settings.ts';
import { clusterPrefix, manifestKey } from '../../archive/keys.ts';
import { shortId } from '../../archive/short-id.ts';
import { pack, type PlainFile, snapshotFiles, sumsOf } from '../../archive/testing/generate.ts';
import { KUBERNETES, renderAll } from '../../base/words.ts';
import { backup, LOCATION, NOW } from '../testing/backups.ts';
import type { Command, CommandInput, CommandResult } from './command.ts';
import { listCommand } from './commands/list.ts';
import { verifyCommand } from './commands/verify.ts';

const snapshot = Buffer.concat([...pack(snapshotFiles({ stateBytes: 2_000 }), 1)]);
const sha256 = createHash('sha256').update(snapshot).digest('hex');
const old = backup(7_200_000);
const newest = backup(3_600_000);

let bucket = '';
beforeEach(() => {
  bucket = mkdtempSync(join(tmpdir(), 'backups-'));
  mkdirSync(join(bucket, 'main', clusterPrefix(LOCATION)), { recursive: true });
  for (const each of [old, newest]) {
    const key = `main/${each.key}`;
    writeFileSync(join(bucket, key), snapshot);
    writeFileSync(join(bucket, manifestKey(key)), JSON.stringify({ ...each, key, sha256, bytes: snapshot.length }));
  }
});
afterEach(() => rmSync(bucket, { recursive: true }));

async function run(
  command: Command,
  { pathPrefix = 'main', ...given }: Partial<CommandInput> & Pick<Settings, 'pathPrefix'> = {},
): Promise<CommandResult> {
  const result = await command.run({
    settings: { ...LOCATION, provider: 'file', bucket, pathPrefix },
    argument: 'latest',
    options: {},
    env: {},
    version: '0.0.0',
    now: () => NOW,
    log: () => undefined,
    progress: () => undefined,
    signal: new AbortController().signal,
    ...given,
  });
  return renderAll<CommandResult>(result, KUBERNETES);
}

test.each(['offsite/main', ''])('a copy under the prefix "%s" is listed and read where it is', async (pathPrefix) => {
  cpSync(join(bucket, 'main'), join(bucket, pathPrefix), { recursive: true });
  rmSync(join(bucket, 'main'), { recursive: true });
  const key = join(pathPrefix, newest.key);
  expect((await run(listCommand, { pathPrefix })).text).toContain(`  ${key}  (latest)`);
  expect((await run(verifyCommand, { pathPrefix })).data.verified).toMatchObject({ key });
});

test('the manifest of another backup, or of another cluster, is still refused', async () => {
  cpSync(join(bucket, 'main/security/prod'), join(bucket, 'main/security/test'), { recursive: true });
  cpSync(join(bucket, 'main', manifestKey(old.key)), join(bucket, 'main', manifestKey(newest.key)));
  for (const key of [newest.key, old.key.replace('prod', 'test')]) {
    await expect(run(verifyCommand, { argument: `main/${key}` })).rejects.toThrow(`describes main/${old.key}`);
  }
});

test('--without-manifest ignores a manifest that is junk, and reports that', async () => {
  const argument = `main/${newest.key}`;
  writeFileSync(join(bucket, manifestKey(argument)), 'junk');
  await expect(run(verifyCommand, { argument })).rejects.toMatchObject({
    code: 'not-a-backup',
    hint: expect.stringContaining('--without-manifest'),
  });
  expect((await run(verifyCommand, { argument, options: { withoutManifest: true } })).data).toMatchObject({
    verified: { key: argument, sha256 },
    notes: [expect.stringContaining('ignoring the manifest')],
  });
});

test('the error for a backup with damaged content names it, and the next older one', async () => {
  writeFileSync(join(bucket, 'main', newest.key), Buffer.from(snapshot).fill(0, 100, 120));
  await expect(run(verifyCommand)).rejects.toMatchObject({
    code: 'snapshot-unproven',
    message: expect.stringContaining(newest.key),
    hint: expect.stringContaining(`The next older backup is ${shortId(old.key)}`),
  });
});

test('list has a line for an unusable backup, and does not call an older one the latest', async () => {
  truncateSync(join(bucket, 'main', newest.key), 100);
  const { text, data } = await run(listCommand);
  expect(text).toContain(`${old.key}  (latest usable)\n`);
  expect(text).toContain(`${newest.key}  (unusable: damaged)\n`);
  expect(data.unusable).toEqual([{ key: `main/${newest.key}`, reason: 'damaged' }]);
});

/** A snapshot whose checksums are signed with the seal key k2, and whose only entry is the root key. */
function withRootKeyUnder(sealKeyId: string): Buffer {
  type Files = [meta: PlainFile, state: PlainFile, sums: PlainFile, sealed: PlainFile];
  const sized = (bytes: Buffer): Buffer => Buffer.concat([Buffer.of(bytes.length), bytes]);
  const field = (number: number, bytes: Buffer): Buffer => Buffer.concat([Buffer.of(number * 8 + 2), sized(bytes)]);
  const rootKey = field(5, field(3, Buffer.from(sealKeyId)));
  const content = sized(Buffer.concat([field(1, Buffer.from('core/hsm/barrier-unseal-keys')), field(2, rootKey)]));
  const [meta, , , sealed] = snapshotFiles({ stateBytes: content.length, sealKeyId: 'k2' }) as Files;
  const state = { name: 'state.bin', content };
  return Buffer.concat([...pack([meta, state, sumsOf([state, meta]), sealed], 1)]);
}

test.each([
  ['k1', 'k1'],
  ['k2', undefined],
])('verify names a root key under %s only if it differs from the key of the checksums', async (id, rootSealKeyId) => {
  writeFileSync(join(bucket, 'saved.snap'), withRootKeyUnder(id));
  const { data, text } = await run(verifyCommand, {
    argument: 'saved.snap',
    options: { withoutManifest: true },
  });
  expect(data.verified).toMatchObject({ sealKeyId: 'k2', rootSealKeyId });
  expect(String(text).includes('Every server needs both')).toBe(rootSealKeyId !== undefined);
});

test('an older backup that is offered for a damaged one comes with a warning if its data was discarded', async () => {
  const between = backup(5_400_000);
  const key = `main/${between.key.replace('scheduled', 'pre-restore')}`;
  const manifest = { ...between, key, kind: 'pre-restore', sha256, bytes: snapshot.length };
  const record = {
    key: 'earlier.snap',
    raftIndex: old.raft.index - 1,
    clusterId: old.cluster.id,
    addresses: ['http://live'],
    proven: true,
  };
  writeFileSync(join(bucket, key), snapshot);
  writeFileSync(join(bucket, manifestKey(key)), JSON.stringify(manifest));
  writeFileSync(join(bucket, `${key}.replaced`), JSON.stringify(record));
  expect((await run(verifyCommand, {})).data.verified).not.toHaveProperty('discarded');
  const options = { before: new Date(newest.started.getTime() - 1).toISOString() };
  expect((await run(verifyCommand, { options })).data.verified).toMatchObject({
    key: `main/${old.key}`,
    discarded: { restored: 'earlier.snap' },
  });
  writeFileSync(join(bucket, 'main', newest.key), Buffer.from(snapshot).fill(0, 100, 120));
  const lines: string[] = [];
  await expect(run(verifyCommand, { log: (line) => void lines.push(String(line)) })).rejects.toThrow(newest.key);
  expect(lines.join('\n')).toContain(`${shortId(old.key)} may have data that was discarded`);
});

import { randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { describe, expect, test } from '@jest/globals';
import type { ExecutorReport } from '../../src/api/report.ts';
import { retentionSettings } from '../../src/api/retention-settings.ts';
import { listedIds } from '../../src/archive/engine-list.ts';
import { acceptedKey } from '../../src/archive/keys.ts';
import type { BackupManifest } from '../../src/archive/manifest.ts';
import { parseManifest } from '../../src/executor/repository/manifest-io.ts';
import { AzuriteServer } from '../servers/azurite.ts';
import { FakeGcsServer } from '../servers/fake-gcs.ts';
import { Folder } from '../servers/folder.ts';
import { MinioServer } from '../servers/minio.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { neverAborted, openFor, upload } from '../stores/backups.ts';
import { ExecutorHarness } from './harness.ts';

const openbao = shared(() => OpenBaoServer.start());
const folder = shared(() => Folder.start());

const PRUNE_RECORD = 'default/tested/pruned-0000000001.json';

const keyOf = (report: Awaited<ReturnType<ExecutorHarness['run']>>['report']): string =>
  (report?.backup as { key: string }).key;

async function manifestOf(harness: ExecutorHarness, key: string): Promise<BackupManifest> {
  const store = await openFor(folder().target(harness.bucket), {});
  return parseManifest(await text((await store.read(`${key}.json`, neverAborted)).chunks));
}

describe('retention', () => {
  test('RET-1: maxCount keeps the newest, and touches nothing that it did not make', async () => {
    const harness = await ExecutorHarness.on(openbao(), folder());
    const store = await openFor(folder().target(harness.bucket), {});
    const foreign = [
      'default/tested/notes.txt',
      'default/tested-2/20260101T000000.000Z-manual-00000000.snap',
      'readme',
    ];
    for (const key of foreign) await upload(store, key, Buffer.from('mine'));
    const orphan = 'default/tested/20260101T000000.000Z-manual-00000000.snap';
    await upload(store, orphan, Buffer.from('foreign'));
    const upgrade = keyOf((await harness.run(['backup'], { env: { BACKUP_KIND: 'pre-upgrade' } })).report);

    const env = { BACKUP_RETENTION_MAX_COUNT: '2' };
    const made: string[] = [];
    for (let run = 0; run < 4; run += 1) made.push(keyOf((await harness.run(['backup'], { env })).report));
    const kept = [...made.slice(-2), upgrade].flatMap((key) => [key, `${key}.json`]);
    expect(await harness.keys()).toEqual([...kept, ...foreign, orphan].sort());
    expect(await Array.fromAsync(store.list('nothing', neverAborted))).toEqual([]);
  });

  test('RET-2: maxAge deletes what is older, but never the newest backup', async () => {
    const harness = await ExecutorHarness.on(openbao(), folder());
    const env = { BACKUP_RETENTION_MAX_AGE: '1ms' };
    await harness.run(['backup']);
    await harness.run(['backup'], { env: { BACKUP_RETENTION_MAX_AGE: '168h' } });
    expect(await harness.keys()).toHaveLength(4);
    const last = keyOf((await harness.run(['backup'], { env })).report);
    expect(await harness.keys()).toEqual([last, `${last}.json`]);
    const prune = await harness.run(['prune'], { env });
    expect(prune).toMatchObject({ exitCode: 0, report: { keep: [{ key: last }], delete: [] } });
  });

  test('prune --dry-run prints the plan and deletes nothing; without limits it has nothing to do', async () => {
    const harness = await ExecutorHarness.on(openbao(), folder());
    const first = keyOf((await harness.run(['backup'])).report);
    await harness.run(['backup']);
    const before = await harness.keys();
    const plan = await harness.run(['prune', '--dry-run', '--max-count', '1']);
    expect(plan.stdout).toContain(`would delete  ${first}`);
    expect(await harness.keys()).toEqual(before);
    expect(await harness.run(['prune'])).toMatchObject({ exitCode: 2 });
    expect((await harness.run(['prune', '--max-count', '1'])).report).toMatchObject({
      delete: [{ key: first }],
    });
    expect(await harness.keys()).toEqual([...before.slice(2), PRUNE_RECORD]);
  });

  test('RET-4, RET-5: the calendar and a pin keep backups beyond the limit, and list and prune give the reasons', async () => {
    const harness = await ExecutorHarness.on(openbao(), folder());
    const made: string[] = [];
    for (let run = 0; run < 3; run += 1) made.push(keyOf((await harness.run(['backup'])).report));
    const [first = '', second = '', third = ''] = made;
    const typo = await harness.run(['prune', '--max-count=1', `--pin=${second.replace(/\d{8}T/, '20200101T')}`]);
    expect(typo.report?.failure).toMatchObject({
      code: 'retention-failed',
      hint: expect.stringContaining(first),
    });

    const rules = { maxCount: 1, keep: { yearly: 2 }, pinned: [second] };
    const env = { BACKUP_OPERATOR_RETENTION: String(retentionSettings(rules).operatorRetention) };
    const last = keyOf((await harness.run(['backup'], { env })).report);
    expect(await harness.keys()).not.toContain(third);
    const { stdout } = await harness.run(['list'], { env });
    expect(stdout).toContain(`${first}  (kept: first of 20`);
    expect(stdout).toContain(`${second}  (kept: pinned)`);
    expect(stdout).toContain(`${last}  (latest)  (kept: newest)`);
    const plan = await harness.run(['prune', '--dry-run', '--max-count=1', '--keep-yearly=2']);
    expect(plan.stdout).toContain(`would delete  ${second}: 1 backup is newer, and the limit is 1`);
    expect(plan.stdout).toContain(
      `${first}: 2 backups are newer, and the limit is 1, but it is the first backup of 20`,
    );

    const before = await harness.snapshotKeys();
    const unlimited = await harness.run(['backup', '--keep-monthly=12']);
    expect(unlimited.stdout + unlimited.stderr).toContain('no limit is set, so all backups are kept');
    expect(await harness.snapshotKeys()).toEqual([...before, keyOf(unlimited.report)]);
  });

  test('OLD-1: verify --all continues after a damaged backup, which list then shows as unusable', async () => {
    const harness = await ExecutorHarness.on(openbao(), folder());
    const first = keyOf((await harness.run(['backup'])).report);
    const second = keyOf((await harness.run(['backup'])).report);
    const file = join(harness.bucket, first);
    const whole = await readFile(file);
    await writeFile(file, Buffer.from(whole).fill(7, whole.length - 110, whole.length - 100));
    expect(await harness.run(['verify', '--all'])).toMatchObject({
      exitCode: 17,
      report: {
        results: [
          { key: first, result: 'damaged' },
          { key: second, result: 'verified' },
        ],
      },
    });
    expect((await harness.run(['list'])).stdout).toContain(`${first}  (unusable: damaged)`);
    expect((await harness.run(['verify', '--all', first])).exitCode).toBe(2);
    await writeFile(file, whole);
    expect((await harness.run(['verify', first])).exitCode).toBe(0);
    expect(await harness.keys()).not.toContain(`${first}.damaged`);
  });

  test('the last backup with a small engine stays, and cubbyholes and certificates are no data', async () => {
    const server = openbao();
    const harness = await ExecutorHarness.on(server, folder());
    const backUp = async (): Promise<ExecutorReport> =>
      (await harness.run(['backup', '--max-count=1'])).report as ExecutorReport;
    const ask = async (path: string, headers: Record<string, string>, body: object): Promise<void> => {
      const all = { 'x-vault-token': await server.adminToken(), ...headers };
      expect((await server.sendToLeader(path, { method: 'POST', headers: all, body })).status).toBeLessThan(300);
    };
    await server.write('sys/namespaces/team', {});
    await server.write('team/sys/mounts/kv', { type: 'kv' });
    await server.write('team/kv/one', { value: 'x' });
    await server.write('sys/mounts/small', { type: 'kv', options: { version: '2' } });
    await server.write('sys/mounts/pki', { type: 'pki' });
    await server.write('pki/root/generate/internal', { common_name: 'root', key_type: 'ec' });
    for (const name of ['a', 'a', 'b']) await server.write(`small/data/${name}`, { data: { value: 'x' } });
    const plain = await manifestOf(harness, keyOf(await backUp()));
    for (const prefix of ['', 'team/']) await ask(`${prefix}sys/wrapping/wrap`, { 'x-vault-wrap-ttl': '1h' }, { a: 1 });

    const good = await manifestOf(harness, keyOf(await backUp()));
    expect(good.contents).toMatchObject({ engines: plain.contents?.engines });
    expect(good.seal.rootKeyId).toBe(good.seal.keyId);
    const countsOf = async (path: string): Promise<unknown> => {
      const { uuid } = (await server.read(path)) as { uuid: string };
      return good.contents && listedIds(good.contents).engines.get(uuid.slice(0, 8));
    };
    expect(await countsOf('sys/mounts/small')).toMatchObject({ secrets: 2, versions: 3 });
    expect(await countsOf('team/sys/mounts/kv')).toMatchObject({ entries: 1 });

    await server.request('DELETE', 'sys/mounts/small');
    await backUp();
    const last = await backUp();
    expect(last).toMatchObject({
      held: { reason: 'EntriesLost', key: keyOf(last), lastGood: good.key },
      inventory: { count: 2, deleted: 1 },
    });
    await harness.run(['prune', '--max-count=1', `--accepted-backup=${keyOf(last)}`]);
    expect(await harness.keys()).toEqual([keyOf(last), `${keyOf(last)}.json`, acceptedKey(keyOf(last)), PRUNE_RECORD]);
  });

  test('the counts of 0.1.0 are not compared, so its cubbyholes are no loss', async () => {
    const harness = await ExecutorHarness.on(openbao(), folder());
    const store = await openFor(folder().target(harness.bucket), {});
    for (const cubbyholes of [900, 0, 900]) {
      const manifest = await manifestOf(harness, keyOf((await harness.run(['backup'])).report));
      const old = { ...manifest, version: 1, contents: { entries: 40 + cubbyholes, mounts: 2 } };
      await store.delete(`${manifest.key}.json`, neverAborted);
      await store.putNew(`${manifest.key}.json`, Buffer.from(JSON.stringify(old)), neverAborted);
    }
    const upgraded = (await harness.run(['backup', '--max-count=1'])).report as ExecutorReport;
    expect([upgraded.held, upgraded.inventory?.count]).toEqual([undefined, 1]);
  });

  test('RET-3: deletes no good backup of a cluster that was wiped and filled again, until a person accepts the new data', async () => {
    await using server = await OpenBaoServer.start({ tls: true });
    const harness = await ExecutorHarness.on(server, folder());
    const backUp = async (
      on: ExecutorHarness,
      more: Record<string, string> = {},
    ): Promise<[string, ExecutorReport]> => {
      const run = await on.run(['backup'], { env: { BACKUP_RETENTION_MAX_COUNT: '2', ...more } });
      expect(run.exitCode).toBe(0);
      return [keyOf(run.report), run.report as ExecutorReport];
    };
    const fill = async (count: number): Promise<void> => {
      await server.write('sys/mounts/team', { type: 'kv' });
      for (let at = 0; at < count; at += 1) await server.write(`team/${at}`, { value: 'x' });
    };
    await fill(60);
    const good = [(await backUp(harness))[0], (await backUp(harness))[0]];

    await server.request('DELETE', 'sys/mounts/team');
    await fill(3);
    const since = [await backUp(harness), await backUp(harness), await backUp(harness)];
    const keys = since.map(([key]) => key);
    expect(await harness.snapshotKeys()).toEqual([...good, ...keys]);
    const newest = keys.at(-1) ?? '';
    expect(since.at(-1)?.[1].held).toEqual({
      reason: 'EntriesLost',
      key: newest,
      lastGood: good[1],
      message: expect.any(String),
      losses: [
        expect.objectContaining({ what: expect.stringMatching(/of all \d+ entries/) }),
        expect.objectContaining({ engine: expect.any(String) }),
        { what: expect.stringMatching(/only these older backups have: \w+, \w+$/) },
      ],
    });
    const prune = await harness.run(['prune', '--max-count=2']);
    expect(prune.stdout).toContain(`--accepted-backup=${newest}`);
    expect(await harness.snapshotKeys()).toHaveLength(5);
    expect((await harness.run(['prune', '--max-count=2', `--accepted-backup=${newest}`])).exitCode).toBe(0);
    expect(await harness.snapshotKeys()).toEqual(keys.slice(-2));

    await using rebuilt = await OpenBaoServer.start({ tls: true });
    const next = harness.with(rebuilt);
    const [first, { held }] = await backUp(next, { BACKUP_ACCEPTED: newest });
    expect(held).toMatchObject({ reason: 'OtherCluster', key: first });
    const others = [await backUp(next), await backUp(next, { BACKUP_ACCEPTED: first })].map(([key]) => key);
    expect(await harness.snapshotKeys()).toEqual([...keys.slice(-2), ...others]);
  });
});

describe('with snapshots of several MB', () => {
  const large = shared(async () => {
    const server = await OpenBaoServer.start();
    for (let at = 0; at < 8; at += 1) await server.setSecret(`large-${at}`, randomBytes(400_000).toString('base64'));
    return server;
  });

  test.each([
    ['S3', () => MinioServer.start()],
    ['Google Cloud Storage', () => FakeGcsServer.start()],
    ['Azure', () => AzuriteServer.start()],
  ])('retention reads only the start of a kept one in %s, and deletes', async (_name, start) => {
    await using store = await start();
    const harness = await ExecutorHarness.on(large(), store);
    await harness.run(['backup']);
    await harness.run(['backup']);
    const { exitCode, report } = await harness.run(['backup', '--max-count=2']);
    expect({ exitCode, ...report }).toMatchObject({ exitCode: 0, inventory: { count: 2, deleted: 1 } });
    expect(report?.backup?.bytes).toBeGreaterThan(3_000_000);
  });
});

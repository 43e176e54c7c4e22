import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { describe, expect, test } from '@jest/globals';
import { intactFinding } from '../../src/advice/decisions.ts';
import { parseTarget } from '../../src/api/parse-target.ts';
import { indexKey, manifestKey, objectKey, pruneRecordKey } from '../../src/archive/keys.ts';
import { shortId } from '../../src/archive/short-id.ts';
import { smallestPolicies } from '../../src/executor/operations/check/iam-policy.ts';
import { parseManifest } from '../../src/executor/repository/manifest-io.ts';
import { assessLoss } from '../../src/health/intact.ts';
import type { ObjectStore } from '../../src/stores/store.ts';
import { expectAlerts } from '../monitoring/expect-alerts.ts';
import { Folder } from '../servers/folder.ts';
import { MinioServer } from '../servers/minio.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { KEYS } from '../servers/s3-server.ts';
import { shared } from '../servers/shared.ts';
import { neverAborted, openFor } from '../stores/backups.ts';
import { CLUSTER, ExecutorHarness, type HarnessOptions } from './harness.ts';
import type { Run } from './program.ts';

const openbao = shared(() => OpenBaoServer.start());
const minio = shared(() => MinioServer.start());
const scratch = shared(async () => {
  const path = await mkdtemp(join(tmpdir(), 'stolen-key-'));
  return { path, [Symbol.asyncDispose]: () => rm(path, { recursive: true }) };
});

const target = { pathPrefix: 'clusters/a' };
const LOCATION = { ...target, namespace: 'default', cluster: CLUSTER };
const PREFIX = `clusters/a/default/${CLUSTER}/`;

async function harnessWith(protection: 'versions' | 'lock'): Promise<ExecutorHarness> {
  return ExecutorHarness.on(openbao(), minio(), await minio().newProtectedBucket(protection));
}

async function backUp(harness: ExecutorHarness, options: HarnessOptions, ...flags: string[]): Promise<Run> {
  const run = await harness.run(['backup', ...flags], options);
  expect(run).toMatchObject({ exitCode: 0, report: { ok: true } });
  return run;
}

const keyOf = ({ report }: Run): string => report?.backup?.key ?? '';
const bodyOf = async (store: ObjectStore, key: string): Promise<Buffer> =>
  buffer((await store.read(key, neverAborted)).chunks);

/** The arguments of the command in a hint. */
function suggestedIn(text: string): string[] {
  return /^ +backup-executor (.*)$/m.exec(text)?.[1]?.split(' ') ?? [];
}

/** Overwrites and deletes every object, and stores an old backup again as the newest. Returns the key of that. */
async function ruin(harness: ExecutorHarness, credentials: Record<string, string>, old: string): Promise<string> {
  await using store = await openFor(minio().target(harness.bucket), credentials);
  const snapshot = await bodyOf(store, old);
  const manifest = parseManifest((await bodyOf(store, manifestKey(old))).toString());
  const client = new S3Client({
    endpoint: minio().address,
    region: 'us-east-1',
    forcePathStyle: true,
    credentials: { ...KEYS, ...credentials },
  });
  for (const Key of await harness.keys()) {
    await client.send(new PutObjectCommand({ Bucket: harness.bucket, Key, Body: 'other content' }));
    await store.delete(Key, neverAborted);
  }
  client.destroy();
  const time = new Date();
  const key = objectKey({ ...LOCATION, time, kind: 'manual', clusterId: manifest.cluster.id });
  const forged = { ...manifest, key, started: time, finished: time };
  await store.putNew(key, snapshot, neverAborted);
  await store.putNew(manifestKey(key), Buffer.from(JSON.stringify(forged)), neverAborted);
  return key;
}

test('KEY-1, KEY-2: after the key of backups has ruined a locked bucket, the alert fires and one command restores', async () => {
  const harness = await harnessWith('lock');
  const { policy } = smallestPolicies(parseTarget(minio().target(harness.bucket, target)), LOCATION);
  const credentials = await minio().credentialsWith(policy);
  const metrics = join(scratch().path, 'ruined.prom');
  const options = { target, credentials, env: { BACKUP_METRICS_FILE: metrics } };
  await openbao().setSecret('greeting', 'outdated');
  const old = keyOf(await backUp(harness, options));
  await openbao().setSecret('greeting', 'the one to get back');
  const good = await backUp(harness, options);
  const ended = new Date();
  await expectAlerts(metrics, []);

  const forged = await ruin(harness, credentials, old);
  await openbao().setSecret('greeting', 'lost');
  const check = await harness.run(['check'], options);
  expect(check.stdout).toContain('Protection of the bucket: a lock of 30 days.');
  expect(check.report).toMatchObject({ latest: forged, inventory: { count: 1, overwritten: { count: 2 } } });
  await expectAlerts(metrics, ['OpenBaoBackupsVanished']);
  expect((await harness.run(['verify'], options)).stderr).toMatch(/warning: 2 backup\(s\) were overwritten/);

  // What the operator makes of the same reports.
  const { fields } = assessLoss({}, { missing: 0, inventory: good.report?.inventory, ended }, ended);
  const seen = { missing: 1, inventory: check.report?.inventory, ended: new Date() };
  const status = assessLoss({ count: 2, ...fields }, seen, new Date()).fields;
  const asOf = `--as-of=${status.lastLoss?.asOf ?? ''}`;
  expect(intactFinding(status, LOCATION, new Date())).toMatchObject([
    { status: 'False', reason: 'Overwritten', message: expect.stringContaining(asOf) },
  ]);

  const list = await harness.run(suggestedIn((await harness.run(['list'], options)).stdout), options);
  expect(list.report?.recent?.map(({ key }) => key)).toEqual([keyOf(good), old]);
  expect(await harness.run(['verify', forged, asOf], options)).toMatchObject({ exitCode: 25 });

  const token = await openbao().adminToken();
  const started = performance.now();
  const restore = await harness.run(['restore', '--yes', asOf], { ...options, token, typed: [] });
  expect(restore).toMatchObject({ exitCode: 0, report: { restored: { key: keyOf(good) } } });
  expect(await openbao().secret('greeting')).toBe('the one to get back');
  expect(performance.now() - started).toBeLessThan(60_000);

  // The backup of the replaced data and the record of the restore are in the live bucket.
  const undo = (await harness.keys()).find((key) => /pre-restore.*\.snap$/.test(key)) ?? '';
  expect(await harness.keys()).toEqual(expect.arrayContaining([undo, expect.stringMatching(/restore-.*\.ended$/)]));
  expect(restore.stdout).toContain(`to undo: backup-executor restore ${shortId(undo)}`);
  expect(restore.stdout).not.toMatch(/to undo: .*--as-of/);
});

describe('a bucket with versions', () => {
  const options = { target };

  test('KEY-1: shows what retention had deleted only at an earlier time, and an empty one names the command', async () => {
    const harness = await harnessWith('versions');
    const first = keyOf(await backUp(harness, options));
    const second = await backUp(harness, options, '--max-count=1');
    expect(second.report?.inventory).toMatchObject({ count: 1, deleted: 1, versioned: true });
    expect(second.report?.inventory?.overwritten).toBeUndefined();
    await using store = await openFor(minio().target(harness.bucket), minio().credentials);
    const third = keyOf(await backUp(harness, options));
    for (const key of await harness.keys()) await store.delete(key, neverAborted);

    const missing = await harness.run(['verify', '--namespace=default'], options);
    expect(missing).toMatchObject({
      exitCode: 25,
      stderr: expect.not.stringContaining('Check --path-prefix'),
    });
    const [, , asOf = ''] = suggestedIn(missing.stderr);
    expect(suggestedIn(missing.stderr)).toEqual(['verify', 'latest', asOf, '--namespace=default']);
    const list = await harness.run(['list', asOf], options);
    expect(list.report?.recent?.map(({ key }) => key)).toEqual([third, keyOf(second)]);

    const folder = join(scratch().path, 'copy');
    const to = join(scratch().path, 'to.json');
    await mkdir(folder);
    await writeFile(to, JSON.stringify({ provider: 'file', bucket: folder }));
    expect(await harness.run(['copy', `--to=${to}`, asOf], options)).toMatchObject({ exitCode: 0 });
    expect(await readdir(join(folder, 'default', CLUSTER))).toEqual(
      [keyOf(second), third].flatMap((key) => [basename(key), basename(manifestKey(key))]),
    );

    const deleted = await harness.run(['verify', first, asOf], options);
    expect(deleted.exitCode).toBe(25);
    const earlier = await harness.run(suggestedIn(deleted.stderr), options);
    expect(earlier).toMatchObject({ exitCode: 0, report: { verified: { key: first } } });

    const tooEarly = await harness.run(['verify', '--as-of=2020-01-01'], options);
    expect(tooEarly).toMatchObject({ exitCode: 25, stderr: expect.stringContaining('as of 2020-01-01') });
    expect(await harness.keys()).toEqual([]);
  });

  test('cannot be read as of a time without the permission, which backups do not need', async () => {
    const harness = await harnessWith('versions');
    const denied = ['s3:ListBucketVersions', 's3:GetBucketVersioning', 's3:GetBucketObjectLockConfiguration'];
    // MinIO lets a key that may list objects list their versions too.
    const Statement = [
      {
        Effect: 'Allow',
        Action: ['s3:PutObject', 's3:GetObject', 's3:DeleteObject'],
        Resource: 'arn:aws:s3:::*',
      },
      { Effect: 'Deny', Action: denied, Resource: 'arn:aws:s3:::*' },
    ];
    const credentials = await minio().credentialsWith(JSON.stringify({ Version: '2012-10-17', Statement }));
    await backUp(harness, { credentials });
    expect(await harness.run(['verify', `--as-of=${new Date().toISOString()}`], { credentials })).toMatchObject({
      exitCode: 22,
      stderr: expect.stringContaining('Allow s3:ListBucketVersions'),
    });
    expect((await harness.run(['check'], { credentials })).stdout).toMatch(
      /Protection of the bucket: unknown\.\n.*allow s3:GetBucketObjectLockConfiguration and s3:GetBucketVersioning/,
    );
  });
});

test('--as-of is refused for a bucket without versions, another provider, and a time in the future', async () => {
  const harness = await ExecutorHarness.on(openbao(), minio());
  await backUp(harness, {});
  const now = `--as-of=${new Date().toISOString()}`;
  const refusal = (text: string) => ({ exitCode: 2, stderr: expect.stringContaining(text) });
  expect(await harness.run(['verify', now])).toMatchObject(refusal('has no versioning'));
  expect(await harness.run(['list', '--as-of=2999-01-01'])).toMatchObject(refusal('is in the future'));
  await using folder = await Folder.start();
  const other = await ExecutorHarness.on(openbao(), folder);
  expect(await harness.run(['verify', './a.snap', now])).toMatchObject(refusal('is a file'));
  expect(await other.run(['list', now])).toMatchObject(refusal('works only with versioned S3 buckets'));
  expect((await harness.run(['check'])).stdout).toContain('Protection of the bucket: nothing.');
});

test('KEY-3: with the printed policies, backups cannot delete, prune cleans up, and all stays green', async () => {
  const harness = await harnessWith('versions');
  const printed = await harness.run(['check', '--output=json'], { target });
  const { policies, protection } = JSON.parse(printed.stdout) as NonNullable<Run['report']>;
  expect(protection).toEqual({ kind: 'versions' });
  const metrics = join(scratch().path, 'split.prom');
  const credentials = await minio().credentialsWith(policies?.writer ?? '');
  const writer = { target, credentials, env: { BACKUP_METRICS_FILE: metrics } };
  await using store = await openFor(minio().target(harness.bucket), credentials);
  await store.putNew(indexKey(PREFIX, 1), Buffer.from('an outdated index'), neverAborted);
  await store.putNew(`${PREFIX}check-list.txt`, Buffer.from('of another program'), neverAborted);

  const check = await harness.run(['check'], writer);
  expect(check).toMatchObject({ exitCode: 0, stdout: expect.not.stringMatching(/^(warn|FAILED)/m) });
  const withRetention = await harness.run(['check'], { ...writer, env: { BACKUP_RETENTION_MAX_COUNT: '2' } });
  expect(withRetention.stdout).toMatch(/^warn +store: delete/m);
  let last = '';
  // The sixth backup replaces the index.
  for (let runs = 0; runs < 6; runs += 1) {
    const run = await backUp(harness, writer);
    expect(run.stdout).not.toContain('note:');
    last = keyOf(run);
  }
  await expect(store.delete(last, neverAborted)).rejects.toMatchObject({ code: 'store-forbidden' });

  const pruner = { target, credentials: await minio().credentialsWith(policies?.prune ?? '') };
  const prune = await harness.run(['prune', '--max-count=1', '--abandoned-after=1ms'], pruner);
  expect(prune).toMatchObject({ exitCode: 0, stdout: expect.not.stringContaining('note:') });
  expect(await harness.keys()).toEqual([
    ...[last, manifestKey(last), `${PREFIX}check-list.txt`],
    ...[expect.stringContaining('manifest-index-'), pruneRecordKey(PREFIX, 1)],
  ]);
  expect((await backUp(harness, writer)).report?.inventory).toMatchObject({ count: 2, pruned: 5 });
  await expectAlerts(metrics, []);
});

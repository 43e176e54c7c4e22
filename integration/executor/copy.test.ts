import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { expect, test } from '@jest/globals';
import { parseTarget } from '../../src/api/parse-target.ts';
import type { TargetInput } from '../../src/api/target.ts';
import { configFrom } from '../../src/api/target-settings.ts';
import { manifestKey } from '../../src/archive/keys.ts';
import { AzuriteServer } from '../servers/azurite.ts';
import { FakeGcsServer } from '../servers/fake-gcs.ts';
import { Folder } from '../servers/folder.ts';
import { ForwardProxy } from '../servers/forward-proxy.ts';
import { MinioServer } from '../servers/minio.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import type { StoreServer } from '../servers/store-server.ts';
import { neverAborted, openFor } from '../stores/backups.ts';
import { CLUSTER, ExecutorHarness } from './harness.ts';
import { runExecutor } from './program.ts';

const openbao = shared(() => OpenBaoServer.start());
const files = shared(() => Folder.start());
const SERVERS = {
  s3: shared<StoreServer>(() => MinioServer.start({ tls: true })),
  gcs: shared<StoreServer>(() => FakeGcsServer.start()),
  azure: shared<StoreServer>(() => AzuriteServer.start()),
  file: files,
};

/** A new bucket, and the configuration file that names it and its credentials. */
async function newLocation(server: StoreServer, target: Partial<TargetInput> = {}) {
  const harness = await ExecutorHarness.on(openbao(), server);
  const folder = await files().newBucket();
  const credentials = join(folder, 'credentials');
  await mkdir(credentials);
  for (const [key, value] of Object.entries(server.credentials)) await writeFile(join(credentials, key), value);
  const settings = configFrom(parseTarget(server.target(harness.bucket, target)));
  const config = join(folder, 'store.json');
  await writeFile(config, JSON.stringify({ ...settings, cluster: CLUSTER, 'credentials-dir': credentials }));
  return { harness, config };
}

async function snapshotIn(harness: ExecutorHarness): Promise<Buffer> {
  const [key = ''] = await harness.snapshotKeys();
  await using store = await openFor(harness.store.target(harness.bucket), harness.store.credentials);
  return await buffer((await store.read(key, neverAborted)).chunks);
}

/** Each provider follows each, itself included, exactly once. */
const ROUTE = 's3 s3 gcs gcs azure azure file file s3 azure s3 file gcs file azure gcs s3'.split(
  ' ',
) as (keyof typeof SERVERS)[];

test('COPY-1: a backup is copied between every pair of providers, and the last copy restores a secret', async () => {
  expect(new Set(ROUTE.slice(1).map((to, at) => `${ROUTE[at]} ${to}`)).size).toBe(16);
  let from = await newLocation(SERVERS.s3());
  await openbao().setSecret('copied', 'before');
  expect(await from.harness.run(['backup'])).toMatchObject({ exitCode: 0 });
  const original = await snapshotIn(from.harness);
  for (const [at, provider] of ROUTE.slice(1).entries()) {
    const to = await newLocation(SERVERS[provider](), { pathPrefix: `hop-${at}` });
    const { report } = await runExecutor({ args: ['copy', '--config', from.config, '--to', to.config] });
    expect({ provider, report }).toMatchObject({ report: { ok: true, copy: { copied: 1, count: 1 } } });
    from = to;
  }
  expect((await snapshotIn(from.harness)).equals(original)).toBe(true);
  await openbao().setSecret('copied', 'after');
  const restore = await from.harness.run(['restore', 'latest'], {
    token: await openbao().adminToken(),
    target: { pathPrefix: 'hop-15' },
  });
  expect(restore).toMatchObject({ exitCode: 0 });
  expect(await openbao().secret('copied')).toBe('before');
}, 240_000);

/** Three backups in a folder, the oldest first, and a copy in MinIO that has none of them yet. */
async function threeBackups() {
  const from = await newLocation(files());
  const to = await newLocation(SERVERS.s3());
  for (let run = 0; run < 3; run += 1) await from.harness.run(['backup']);
  return {
    keys: (await from.harness.snapshotKeys()).sort(),
    pathOf: (key: string) => join(from.harness.bucket, key),
    copy: () => runExecutor({ args: ['copy', '--config', from.config, '--to', to.config] }),
    copiedKeys: () => to.harness.snapshotKeys(),
    verifyCopy: () => to.harness.run(['verify', '--all']),
  };
}

test('COPY-2: backups that are deleted or overwritten in the first store stay whole in the copy', async () => {
  const { keys, pathOf, copy, copiedKeys, verifyCopy } = await threeBackups();
  expect(await copy()).toMatchObject({ exitCode: 0, report: { copy: { copied: 3 } } });
  const [deleted = '', overwritten = ''] = keys;
  for (const key of [deleted, manifestKey(deleted)]) await rm(pathOf(key));
  await writeFile(pathOf(overwritten), 'encrypted by ransomware');
  expect(await copy()).toMatchObject({ report: { copy: { copied: 0, count: 3 } } });
  expect(await copiedKeys()).toEqual(keys);
  expect(await verifyCopy()).toMatchObject({ exitCode: 0 });
});

test('COPY-3: a damaged backup is reported and not copied, and the others are', async () => {
  const { keys, pathOf, copy, copiedKeys } = await threeBackups();
  const [oldest, damaged = '', newest] = keys;
  await writeFile(pathOf(damaged), (await readFile(pathOf(damaged))).fill(0, 1_000, 1_100));
  expect(await copy()).toMatchObject({ report: { ok: false, copy: { copied: 2, skipped: [damaged] } } });
  expect(await copiedKeys()).toEqual([oldest, newest]);
});

test('each side has its own proxy, CA and retention, whatever the variables of the source are', async () => {
  await using proxy = await ForwardProxy.start();
  const { harness } = await newLocation(SERVERS.azure());
  const to = await newLocation(SERVERS.s3(), { proxy: proxy.address() });
  for (let run = 0; run < 2; run += 1) await harness.run(['backup']);
  const metrics = join(await files().newBucket(), 'copy.prom');
  const env = { BACKUP_RETENTION_MAX_COUNT: '1', BACKUP_METRICS_FILE: metrics };
  const run = await harness.run(['copy', '--to', to.config], { env });
  expect(run).toMatchObject({ exitCode: 0, report: { copy: { copied: 2, count: 2 } } });
  expect([...proxy.destinations]).toEqual([new URL(SERVERS.s3().address).host]);
  expect(await readFile(metrics, 'utf8')).toMatch(/^openbao_backup_copy_healthy\{.*copy="store"\} 1$/m);
});

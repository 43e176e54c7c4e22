import { DeleteObjectsCommand, PutObjectCommand } from '@aws-sdk/client-s3';
import { mkdir, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { forEachConcurrently } from '../../src/base/concurrently.ts';
import { FaultProxy } from '../faults/proxy.ts';
import { Folder } from '../servers/folder.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { startSeaweedFs } from '../servers/seaweedfs.ts';
import { shared } from '../servers/shared.ts';
import { neverAborted, openFor } from '../stores/backups.ts';
import { ExecutorHarness, type HarnessOptions } from './harness.ts';

const seaweedFs = shared(startSeaweedFs);
const openbao = shared(() => OpenBaoServer.start());
const folder = shared(() => Folder.start());

const PREFIX = 'default/tested/';

async function backUp(harness: ExecutorHarness, options?: HarnessOptions): Promise<string | undefined> {
  const run = await harness.run(['backup', '--max-count=2'], options);
  expect(run).toMatchObject({ exitCode: 0 });
  return run.report?.backup?.key;
}

describe('SeaweedFS with versions, after 501 backups were deleted', () => {
  const deleted = Array.from({ length: 501 }, (_, at) => {
    const time = new Date(Date.UTC(2026, 0, 1, at)).toISOString().replaceAll(/[-:]/g, '');
    return `${PREFIX}${time}-scheduled-00000000.snap`;
  }).flatMap((key) => [key, `${key}.json`]);
  let harness: ExecutorHarness;

  beforeAll(async () => {
    const { client } = seaweedFs();
    const Bucket = await seaweedFs().newProtectedBucket('versions');
    harness = await ExecutorHarness.on(openbao(), seaweedFs(), Bucket);
    // Two more versions move the end of the first page of versions between a snapshot and its manifest.
    await forEachConcurrently([`${PREFIX}0`, `${PREFIX}1`, ...deleted], async (Key) => {
      await client.send(new PutObjectCommand({ Bucket, Key, Body: 'old' }));
    });
    for (const keys of [deleted.slice(0, 500), deleted.slice(500)])
      await client.send(
        new DeleteObjectsCommand({ Bucket, Delete: { Objects: keys.map((Key) => ({ Key })) } }),
      );
  });

  test('latest is the newest backup, retention works, and check names the limit', async () => {
    const keys = [await backUp(harness), await backUp(harness), await backUp(harness)];
    expect((await harness.run(['list', '--quiet'])).stdout.trim().split('\n').sort()).toEqual(keys.slice(1));
    expect((await harness.run(['verify', 'latest'])).stdout).toContain(keys[2]);
    expect(await harness.run(['check'])).toMatchObject({
      exitCode: 0,
      stdout: expect.stringMatching(/ok +store: list: .*Before 4\.39, SeaweedFS/),
    });
  });

  test('each version is listed once', async () => {
    await using store = await openFor(seaweedFs().target(harness.bucket), seaweedFs().credentials);
    const histories = await store.versions?.list(PREFIX, neverAborted);
    expect(deleted.filter((key) => histories?.get(key)?.length !== 2)).toEqual([]);
  });

  test('behind a proxy that hides its name, backup and check fail', async () => {
    await using proxy = await FaultProxy.start(seaweedFs().address);
    proxy.inject({ responseHeaders: { server: 'nginx' } });
    const options = { target: { endpoint: proxy.address } };
    const [backup, check] = await Promise.all([
      harness.run(['backup', '--max-count=1'], options),
      harness.run(['check'], options),
    ]);
    const stderr = expect.stringMatching(/does not list it[^]*--path-prefix/);
    expect([backup, check]).toMatchObject([
      { exitCode: 30, stderr },
      { exitCode: 27, stderr },
    ]);
    expect(await harness.run(['verify', backup.report?.backup?.key ?? ''])).toMatchObject({ exitCode: 0 });
  });
});

test('backups in a folder that is reached through a symbolic link are listed', async () => {
  const harness = await ExecutorHarness.on(openbao(), folder());
  const disk = await folder().newBucket();
  await mkdir(join(disk, 'tested'));
  await symlink(disk, join(harness.bucket, 'default'));
  await symlink(disk, join(disk, 'tested', 'circle'));
  const key = await backUp(harness);
  expect((await harness.run(['list', '--quiet'])).stdout.trim()).toBe(key);
});

test('a backup into a folder that is never listed fails', async () => {
  const harness = await ExecutorHarness.on(openbao(), folder());
  expect(await harness.run(['backup', '--path-prefix=lost+found'])).toMatchObject({
    exitCode: 30,
    report: { backup: { key: expect.any(String) }, failure: { code: 'backup-unusable' } },
  });
});

import { mkdir, rename, symlink, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { DeleteObjectCommand, DeleteObjectsCommand, PutObjectCommand } from '@aws-sdk/client-s3';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { forEachConcurrently } from '../../src/base/concurrently.ts';
import { reportInLog } from '../../src/kubectl/jobs/check.ts';
import { readBucket } from '../../src/kubectl/rescue/bucket.ts';
import { FaultProxy, type SeenRequest } from '../faults/proxy.ts';
import { Folder } from '../servers/folder.ts';
import { LocalServer } from '../servers/local-server.ts';
import { MinioServer } from '../servers/minio.ts';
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
      await client.send(new DeleteObjectsCommand({ Bucket, Delete: { Objects: keys.map((Key) => ({ Key })) } }));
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
    const options = { target: { endpoint: proxy.address }, env: { BACKUP_LISTING_WAIT: '1s' } };
    const [backup, check] = await Promise.all([
      harness.run(['backup', '--max-count=1'], options),
      harness.run(['check'], options),
    ]);
    const stderr = expect.stringMatching(/does not list it[^]*SeaweedFS[^]*--path-prefix/);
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

test('RESCUE-7: the quiet listing gives a rescue the index and the members of the latest backup', async () => {
  const harness = await ExecutorHarness.on(openbao(), folder());
  await backUp(harness);
  const key = await backUp(harness);
  const { stdout } = await harness.run(['list', '--quiet', '--output=json']);
  const { backups, unknown } = await readBucket(() => Promise.resolve(reportInLog(stdout)), neverAborted);
  const raft = { index: backups[0]?.raftIndex, members: [expect.stringMatching(/.@./)] };
  expect(backups).toMatchObject([{ key, manifest: { key, raft } }]);
  expect(unknown).toBeUndefined();
});

test('a snapshot that was moved to another disk and linked is still the latest', async () => {
  const harness = await ExecutorHarness.on(openbao(), folder());
  await backUp(harness);
  const key = (await backUp(harness)) ?? '';
  const disk = await folder().newBucket();
  for (const name of [key, `${key}.json`]) {
    await rename(join(harness.bucket, name), join(disk, basename(name)));
    await symlink(join(disk, basename(name)), join(harness.bucket, name));
  }
  expect((await harness.run(['verify', 'latest'])).stdout).toContain(key);
});

describe('on MinIO', () => {
  const minio = shared(() => MinioServer.start());
  const isList = ({ method, path }: SeenRequest): boolean => method === 'GET' && /^\/[^/]+\/?$/.test(path);
  const error = (status: number, code: string) => ({
    status,
    body: `<Error><Code>${code}</Code><Message>no</Message></Error>`,
  });
  const NOTHING = {
    status: 200,
    body: '<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>',
  };
  const allowing = (...Statement: object[]) =>
    minio().credentialsWith(
      JSON.stringify({
        Version: '2012-10-17',
        Statement: Statement.map((each) => ({ Effect: 'Allow', ...each })),
      }),
    );

  test('listings that lag for 15 s delay retention, and fail nothing', async () => {
    const harness = await ExecutorHarness.on(openbao(), minio());
    await using proxy = await FaultProxy.start(minio().address);
    const keys = [await backUp(harness), await backUp(harness)];
    let first: number | undefined;
    proxy.inject({
      when: (each) => isList(each) && Date.now() < (first ??= Date.now()) + 15_000,
      respondWith: NOTHING,
    });
    const made = await backUp(harness, { target: { endpoint: proxy.address } });
    expect((await harness.run(['list', '--quiet'])).stdout.trim().split('\n').sort()).toEqual([keys[1], made]);
  });

  test('a listing that never shows the backup fails the run, calls the failure URL and deletes nothing', async () => {
    const harness = await ExecutorHarness.on(openbao(), minio());
    await backUp(harness);
    await using proxy = await FaultProxy.start(minio().address);
    proxy.inject({ when: isList, respondWith: NOTHING });
    const called: string[] = [];
    await using monitor = await LocalServer.start((request, response) =>
      response.end(String(called.push(request.url ?? ''))),
    );
    const env = {
      BACKUP_SUCCESS_URL: `${monitor.address}/up`,
      BACKUP_FAILURE_URL: `${monitor.address}/down`,
    };
    const args = ['backup', '--kind=scheduled', '--max-count=1', '--listing-wait=1s'];
    expect(await harness.run(args, { target: { endpoint: proxy.address }, env })).toMatchObject({
      exitCode: 30,
      stderr: expect.stringContaining('raise --listing-wait'),
      report: { backup: { key: expect.any(String) }, failure: { code: 'backup-unusable' } },
    });
    // Two backups, and the note of the unlisted one.
    expect([called, await harness.objects()]).toMatchObject([['/down'], { length: 5 }]);
  });

  test('while the list ends before a backup, each command that needs it refuses, and a full name still works', async () => {
    const harness = await ExecutorHarness.on(openbao(), minio());
    const listed = await backUp(harness);
    const objects = [];
    for await (const each of (await openFor(minio().target(harness.bucket), minio().credentials)).list(
      '',
      neverAborted,
    ))
      objects.push(
        `<Contents><Key>${each.key}</Key><Size>${each.bytes}</Size>` +
          `<LastModified>${each.modified.toISOString()}</LastModified></Contents>`,
      );
    await using proxy = await FaultProxy.start(minio().address);
    proxy.inject({
      when: isList,
      respondWith: { status: 200, body: NOTHING.body.replace('><', `>${objects.join('')}<`) },
    });
    await using folder = await Folder.start();
    await writeFile(
      join(folder.address, 'seal.hcl'),
      `seal "static" { current_key_id = "k", current_key = "${'1'.repeat(64)}" }`,
    );
    const options = {
      target: { endpoint: proxy.address },
      env: { REHEARSAL_SEAL_FILE: join(folder.address, 'seal.hcl') },
    };
    const unlisted = (await harness.run(['backup', '--listing-wait=1s'], options)).report?.backup?.key ?? '';
    const commands = [
      ['list'],
      ['recover', 'kv/a', '--to=kv/a', '--yes'],
      ['rehearse', `--server-binary=${process.execPath}`],
      ['verify', '--all'],
      ['prune', '--max-count=1'],
    ];
    for (const args of commands)
      expect([args, await harness.run(args, options)]).toMatchObject([
        args,
        { exitCode: 27, stderr: expect.stringMatching(`${unlisted} is stored, but[^]*${listed}`) },
      ]);
    expect(await harness.run(['verify', unlisted], options)).toMatchObject({ exitCode: 0 });
  });

  test('an object with the name of the folder is named by each command that it misleads', async () => {
    const harness = await ExecutorHarness.on(openbao(), minio());
    await backUp(harness);
    const object = { Bucket: harness.bucket, Key: PREFIX.slice(0, -1) };
    await minio().client.send(new PutObjectCommand({ ...object, Body: 'notes' }));
    for (const args of [['list'], ['verify', 'latest'], ['verify', '--all'], ['check'], ['backup']]) {
      const { stdout, stderr, report } = await harness.run([...args, '--listing-wait=1s']);
      expect(stdout + stderr).toContain('The object default/tested has the name of a folder');
      expect(report).not.toHaveProperty('unused');
    }
    await minio().client.send(new DeleteObjectCommand(object));
    expect((await harness.run(['list', '--quiet'])).stdout.trim().split('\n')).toHaveLength(2);
  });

  test.each([
    [404, 'NoSuchBucket'],
    [401, 'Unauthorized'],
    [405, 'MethodNotAllowed'],
  ])('a key that may only write works if the store refuses all else with %i', async (status, code) => {
    const harness = await ExecutorHarness.on(openbao(), minio());
    await using proxy = await FaultProxy.start(minio().address);
    proxy.inject({
      when: ({ method }) => method === 'GET' || method === 'HEAD',
      respondWith: error(status, code),
    });
    const options = { target: { endpoint: proxy.address } };
    expect(await harness.run(['backup'], options)).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining('note: retention: not permitted'),
    });
    expect(await harness.run(['check'], options)).toMatchObject({
      exitCode: 0,
      stdout: expect.stringMatching(/warn +store: list: .*access denied/),
    });
  });

  test('what check calls ok works with a key that may list only the folder, where a missing key is refused', async () => {
    const harness = await ExecutorHarness.on(openbao(), minio());
    const credentials = await allowing(
      {
        Action: ['s3:PutObject', 's3:GetObject', 's3:DeleteObject', 's3:AbortMultipartUpload'],
        Resource: ['arn:aws:s3:::*/*'],
      },
      {
        Action: ['s3:ListBucket'],
        Resource: ['arn:aws:s3:::*'],
        Condition: { StringEquals: { 's3:prefix': [PREFIX] } },
      },
    );
    await using proxy = await FaultProxy.start(minio().address);
    const hidden = ['.restored', '.damaged', 'mistyped.snap', 'mistyped.snap.json'];
    proxy.inject({
      when: ({ method, path }) => method !== 'PUT' && hidden.some((end) => path.endsWith(end)),
      respondWith: error(403, 'AccessDenied'),
    });
    const options = { credentials, target: { endpoint: proxy.address } };
    expect((await harness.run(['check'], options)).stdout).toMatch(/ok +store: list/);
    const keys = [await backUp(harness, options), await backUp(harness, options), await backUp(harness, options)];
    expect((await harness.run(['list', '--quiet'])).stdout.trim().split('\n').sort()).toEqual(keys.slice(1));
    expect(await harness.run(['verify', `${PREFIX}mistyped.snap`], options)).toMatchObject({ exitCode: 25 });
    await minio().client.send(new DeleteObjectCommand({ Bucket: harness.bucket, Key: `${keys[2]}.json` }));
    hidden.push(`${keys[2]}.json`);
    for (const limited of [credentials, await minio().temporaryCredentials('s3:GetObject')]) {
      const run = await harness.run(['verify', keys[2] ?? '', '--without-manifest'], {
        ...options,
        credentials: limited,
      });
      expect(run).toMatchObject({ exitCode: 0 });
    }
  });

  test('a key that may not delete ends the mark of a backup that was repaired', async () => {
    const harness = await ExecutorHarness.on(openbao(), minio());
    await backUp(harness);
    const key = (await backUp(harness)) ?? '';
    await minio().client.send(new PutObjectCommand({ Bucket: harness.bucket, Key: `${key}.damaged`, Body: 'x' }));
    const { writer = '' } = (await harness.run(['check'])).report?.policies ?? {};
    const options = { credentials: await minio().credentialsWith(writer) };
    expect(await harness.run(['verify', 'latest'], options)).toMatchObject({ exitCode: 17 });
    expect(await harness.run(['verify', key], options)).toMatchObject({ exitCode: 0 });
    expect(await harness.run(['verify', 'latest'], options)).toMatchObject({ exitCode: 0 });
  });
});

/** Two clusters in one bucket, each with the policy that `check` prints for it. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { CreateMultipartUploadCommand, ListMultipartUploadsCommand, PutObjectCommand } from '@aws-sdk/client-s3';
import { describe, expect, test } from '@jest/globals';
import { readReport } from '../../src/api/report.ts';
import { FaultProxy } from '../faults/proxy.ts';
import { Folder } from '../servers/folder.ts';
import { MinioServer } from '../servers/minio.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { startSeaweedFs } from '../servers/seaweedfs.ts';
import { shared } from '../servers/shared.ts';
import { neverAborted, openFor } from '../stores/backups.ts';
import { ExecutorHarness, type HarnessOptions } from './harness.ts';

const openbao = shared(() => OpenBaoServer.start());
const minio = shared(() => MinioServer.start());
const files = shared(() => Folder.start());

const OWN = 'team-a/bao/';
const named = (namespace: string, cluster: string): HarnessOptions => ({
  env: { BACKUP_NAMESPACE: namespace, BACKUP_CLUSTER: cluster },
});

/** The cluster team-a/bao in a new bucket with versions, and credentials with the printed policy. */
async function tenant() {
  const harness = await ExecutorHarness.on(openbao(), minio(), await minio().newProtectedBucket('versions'));
  const printed = await harness.run(['check', '--policy', '--output=json'], named('team-a', 'bao'));
  const policy = String(readReport(printed.stdout)?.policy);
  const credentials = await minio().credentialsWith(policy);
  return { harness, policy, credentials, own: { ...named('team-a', 'bao'), credentials } };
}

test('KEY-4: each command works with the printed policy, without a warning or a note', async () => {
  const { harness, own } = await tenant();
  const token = await openbao().adminToken();
  const succeed = async (args: readonly string[], more: { readonly token?: string } = {}) => {
    const run = await harness.run(args, { ...own, ...more });
    expect([args, run.exitCode]).toEqual([args, 0]);
    expect(run.stdout + run.stderr).not.toMatch(/^(warn |FAILED)|note:|access denied|not permitted|no record/m);
    return run;
  };
  expect((await harness.run(['verify'], own)).report).toMatchObject({ unused: true });
  expect((await succeed(['check'])).stdout).toContain('Protection of the bucket: versions');
  const Bucket = harness.bucket;
  const Key = `${OWN}20260101T000000.000Z-manual-00000000.snap`;
  await minio().client.send(new CreateMultipartUploadCommand({ Bucket, Key }));

  await openbao().setSecret('greeting', 'backed up');
  await succeed(['backup', '--abandoned-after=1ms']);
  expect((await succeed(['backup', '--max-count=1'])).report?.inventory).toMatchObject({ deleted: 1 });
  await succeed(['prune', '--max-count=1']);
  expect((await minio().client.send(new ListMultipartUploadsCommand({ Bucket }))).Uploads).toBeUndefined();
  await succeed(['list']);
  await succeed(['verify', '--all']);
  await succeed(['verify', `--as-of=${new Date().toISOString()}`]);
  const to = join(await files().newBucket(), 'to.json');
  await writeFile(to, JSON.stringify({ provider: 'file', bucket: await files().newBucket() }));
  expect((await succeed(['copy', `--to=${to}`])).report?.copy).toMatchObject({ copied: 1 });

  await openbao().setSecret('greeting', 'lost');
  await succeed(['restore', '--yes'], { token });
  expect(await openbao().secret('greeting')).toBe('backed up');
  expect(await harness.keys()).toContainEqual(expect.stringMatching(/\.ended$/));
});

describe('the folder of a neighbour', () => {
  test.each([
    ['team-b', 'bao'],
    ['team-a', 'bao-2'],
  ])('KEY-4: %s/%s cannot be listed, read, written or deleted', async (namespace, cluster) => {
    const { harness, credentials } = await tenant();
    const key = (await harness.run(['backup'], named(namespace, cluster))).report?.backup?.key ?? '';
    const before = await harness.objects();
    for (const args of [['list'], ['verify', key], ['backup']]) {
      const { report } = await harness.run(args, { ...named(namespace, cluster), credentials });
      expect([args, report?.failure?.code]).toEqual([args, 'store-forbidden']);
    }
    await using store = await openFor(minio().target(harness.bucket), credentials);
    const refused = { code: 'store-forbidden' };
    await expect(store.delete(key, neverAborted)).rejects.toMatchObject(refused);
    await expect(Array.fromAsync(store.list('', neverAborted))).rejects.toMatchObject(refused);
    await expect(store.versions?.list(`${namespace}/`, neverAborted)).rejects.toMatchObject(refused);
    expect(await harness.objects()).toEqual(before);
  });

  test('KEY-4: is restored from with the permissions that check names, and stays as it is', async () => {
    const { harness, policy, own } = await tenant();
    expect((await harness.run(['check'], own)).stdout).toMatch(
      /A restore from another folder.*needs s3:GetObject on its objects, and s3:ListBucket with its prefix/,
    );
    await openbao().setSecret('greeting', 'of the neighbour');
    await harness.run(['backup'], named('team-b', 'bao'));
    await openbao().setSecret('greeting', 'lost');
    const before = await harness.objects();

    const arn = `arn:aws:s3:::${harness.bucket}`;
    const Condition = { StringLike: { 's3:prefix': 'team-b/bao/*' } };
    const wider = JSON.parse(policy) as { Statement: object[] };
    wider.Statement.push(
      { Effect: 'Allow', Action: 's3:GetObject', Resource: `${arn}/team-b/bao/*` },
      { Effect: 'Allow', Action: 's3:ListBucket', Resource: arn, Condition },
    );
    const credentials = await minio().credentialsWith(JSON.stringify(wider));
    const options = { ...named('team-b', 'bao'), credentials, token: await openbao().adminToken() };
    expect(await harness.run(['restore', '--yes'], options)).toMatchObject({ exitCode: 0 });
    expect(await openbao().secret('greeting')).toBe('of the neighbour');
    expect(await harness.objects()).toEqual(before);
  });
});

test.each(['notes', ''])(
  'with the printed policy, a folder that an object with %j hides is not unused',
  async (text) => {
    const { harness, own } = await tenant();
    await harness.run(['backup'], own);
    const hider = { Bucket: harness.bucket, Key: 'team-a/bao', Body: Buffer.from(text) };
    await minio().client.send(new PutObjectCommand(hider));
    const { stderr, report } = await harness.run(['verify'], own);
    expect(report).not.toHaveProperty('unused');
    expect(stderr).toContain('The object team-a/bao has the name of a folder');
  },
);

test('on SeaweedFS, a folder that may not be listed is not taken for such an object', async () => {
  await using seaweedFs = await startSeaweedFs();
  const harness = await ExecutorHarness.on(openbao(), seaweedFs);
  await harness.run(['backup'], named('team-a', 'other'));
  await using proxy = await FaultProxy.start(seaweedFs.address);
  proxy.inject({
    when: ({ query }) => query.get('prefix')?.startsWith(OWN) === false,
    respondWith: { status: 403, body: '<Error><Code>AccessDenied</Code></Error>' },
  });
  const { report } = await harness.run(['verify'], {
    ...named('team-a', 'bao'),
    target: { endpoint: proxy.address },
  });
  expect(report).toMatchObject({ unused: true });
});

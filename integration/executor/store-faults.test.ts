import { beforeAll, describe, expect, test } from '@jest/globals';
import { cutAfter, stallAfter } from '../faults/body-faults.ts';
import { type Fault, FaultProxy, type SeenRequest } from '../faults/proxy.ts';
import { MinioServer } from '../servers/minio.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { ExecutorHarness, type HarnessOptions } from './harness.ts';
import type { Run } from './program.ts';

const openbao = shared(() => OpenBaoServer.start({ tls: true }));
const minio = shared(() => MinioServer.start());

const isPart = ({ method, query }: SeenRequest): boolean => method === 'PUT' && query.has('partNumber');

interface Case {
  readonly options: (harness: ExecutorHarness) => Promise<HarnessOptions> | HarnessOptions;
  readonly fault?: Fault;
  readonly exit: number;
  readonly message: RegExp;
}

const TABLE: Record<string, Case> = {
  'that dies in the middle of every part': {
    options: () => ({}),
    fault: { when: isPart, request: cutAfter(5_000) },
    exit: 20,
    message: /backups-/,
  },
  'that takes nothing any more': {
    options: () => ({ env: { BACKUP_STORE_TIMEOUT: '1s' } }),
    fault: { when: isPart, request: stallAfter(5_000) },
    exit: 20,
    message: /backups-/,
  },
  'that is away': {
    options: () => ({ target: { endpoint: 'http://127.0.0.1:1' } }),
    exit: 20,
    message: /connection refused/,
  },
  'whose token service is away': {
    options: () => ({
      credentials: {},
      target: { roleArn: 'arn:aws:iam::123456789012:role/backup' },
      env: { AWS_WEB_IDENTITY_TOKEN_FILE: '{jwt}', AWS_ENDPOINT_URL_STS: 'http://127.0.0.1:1' },
    }),
    exit: 20,
    message: /AWS's token service: connection refused/,
  },
  'that has no such bucket': {
    options: () => ({ target: { bucket: 'no-such-bucket' } }),
    exit: 23,
    message: /no-such-bucket/,
  },
  'that refuses the key': {
    options: (harness) => ({ credentials: { ...harness.store.credentials, secretAccessKey: 'wrong' } }),
    exit: 21,
    message: /secretAccessKey|signature/i,
  },
  'that lets the credentials write nothing': {
    options: async () => ({
      credentials: await minio().temporaryCredentials('s3:GetObject', 's3:ListBucket'),
    }),
    exit: 22,
    message: /s3:PutObject/,
  },
};

describe('a store', () => {
  const runs = new Map<string, { run: Run; harness: ExecutorHarness }>();

  beforeAll(async () => {
    await Promise.all(
      Object.entries(TABLE).map(async ([name, { options, fault }]) => {
        const harness = await ExecutorHarness.on(openbao(), minio());
        await using proxy = await FaultProxy.start(minio().address);
        if (fault) proxy.inject(fault);
        const given = await options(harness);
        const target = { endpoint: proxy.address, ...given.target };
        runs.set(name, { harness, run: await harness.run(['backup'], { ...given, target }) });
      }),
    );
  });

  test.each(Object.entries(TABLE))('%s ends the run with its cause and no object', async (name, { exit, message }) => {
    const outcome = runs.get(name);
    expect(outcome?.run.stderr).toMatch(message);
    expect(outcome?.run).toMatchObject({
      exitCode: exit,
      report: { ok: false, failure: { exitCode: exit } },
    });
    expect(await outcome?.harness.objects()).toEqual([]);
  });
});

test('a store that forgets an upload, as MinIO does when it restarts, is sent the backup again', async () => {
  const harness = await ExecutorHarness.on(openbao(), minio());
  await using proxy = await FaultProxy.start(minio().address);
  const body = '<Error><Code>NoSuchUpload</Code></Error>';
  proxy.inject({ when: isPart, respondWith: { status: 404, body }, times: 1 });
  const run = await harness.run(['backup'], { target: { endpoint: proxy.address } });
  expect(run.stderr).toContain('the store no longer knows the upload');
  expect(run).toMatchObject({ exitCode: 0, report: { ok: true } });
  expect(await harness.objects()).toHaveLength(2);
});

describe('credentials', () => {
  test('that may only write make a verified backup, and the report names what was not permitted', async () => {
    const harness = await ExecutorHarness.on(openbao(), minio());
    const credentials = await minio().temporaryCredentials('s3:PutObject');
    const run = await harness.run(['backup'], { credentials });
    expect(run).toMatchObject({
      exitCode: 0,
      report: { ok: true, backup: { provenBy: expect.any(String) } },
    });
    expect(run.report?.notes).toEqual(expect.arrayContaining([expect.stringMatching(/^retention: not permitted/)]));
    expect(await harness.objects()).toHaveLength(2);
  });

  test('that may not delete fail retention, once the backup is made', async () => {
    const harness = await ExecutorHarness.on(openbao(), minio());
    const credentials = await minio().temporaryCredentials('s3:PutObject', 's3:GetObject', 's3:ListBucket');
    const env = { BACKUP_RETENTION_MAX_COUNT: '1' };
    expect(await harness.run(['backup'], { credentials, env })).toMatchObject({ exitCode: 0 });
    const run = await harness.run(['backup'], { credentials, env });
    expect(run).toMatchObject({
      exitCode: 30,
      report: { ok: false, failure: { code: 'retention-failed' }, backup: { provenBy: expect.any(String) } },
    });
    expect(run.stderr).toContain('1 of 1 old backups could not be deleted');
    // Both backups, and the mark that announced the deletion.
    expect(await harness.objects()).toHaveLength(5);
  });

  test('are tried one by one by check, which prints the smallest policy', async () => {
    const harness = await ExecutorHarness.on(openbao(), minio());
    const all = await harness.run(['check']);
    expect(all.stdout).toMatch(/ok +OpenBao: login[\s\S]*ok +store: write[\s\S]*ok +store: delete/);
    expect(all.stdout).toContain(`arn:aws:s3:::${harness.bucket}/default/tested/*`);
    expect(all.exitCode).toBe(0);

    const credentials = await minio().temporaryCredentials('s3:PutObject', 's3:ListBucket');
    const some = await harness.run(['check'], { credentials });
    expect(some.stdout).toMatch(
      /ok +store: write[\s\S]*warn +store: read[\s\S]*ok +store: list[\s\S]*warn +store: delete/,
    );
    expect(some.exitCode).toBe(0);
  });
});

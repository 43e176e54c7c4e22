import { describe, expect, test } from '@jest/globals';
import type { TargetInput } from '../../src/api/target.ts';
import { LOOPBACK_NAMES } from '../servers/loopback-names.ts';
import { MinioServer } from '../servers/minio.ts';
import { shared } from '../servers/shared.ts';
import { type Run, runExecutor, targetEnv } from './program.ts';

/** Settings and Secrets of a store as people type and save them. */

const server = shared(() => MinioServer.start({ tls: true }));

async function list(
  target: Partial<TargetInput>,
  credentials: Readonly<Record<string, string>> = {},
  bucket?: string,
): Promise<Run> {
  return runExecutor({
    args: ['list'],
    files: { ...server().credentials, ...credentials },
    env: {
      ...targetEnv(server().target(bucket ?? (await server().newBucket()), target)),
      BACKUP_CREDENTIALS_DIR: '{folder}',
      BACKUP_CLUSTER: 'bao',
      NODE_OPTIONS: LOOPBACK_NAMES,
    },
  });
}

describe('a credentials Secret', () => {
  test('works with byte-order marks, line breaks before and after, and a CA on a single line', async () => {
    const { accessKeyId = '', secretAccessKey = '', caCert = '' } = server().credentials;
    const run = await list(
      {},
      {
        accessKeyId: `\uFEFF${accessKeyId}\r\n`,
        secretAccessKey: `\n${secretAccessKey}`,
        caCert: caCert.replaceAll('\n', ' '),
      },
    );
    expect(run).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining('No backups below default/bao'),
    });
  });

  test.each<[Record<string, string>, number, RegExp]>([
    [{ accessKeyId: '"test-root"' }, 21, /Quotes in BACKUP_CREDENTIALS_DIR become part of it/],
    [{ secretAccessKey: '"test-root-secret"' }, 21, /Quotes in BACKUP_CREDENTIALS_DIR become part of it/],
    [{ accessKeyId: 'test\u200B-root' }, 2, /accessKeyId in the credentials: .* invisible character \(U\+200B\)/],
    [{ caCert: '-----BEGIN CERTIFICATE-----\n…\n-----END CERTIFICATE-----' }, 2, /caCert: its certificate is damaged/],
  ])('with %j reports what is wrong', async (credentials, exitCode, message) => {
    expect(await list({}, credentials)).toMatchObject({ exitCode, stderr: expect.stringMatching(message) });
  });
});

describe('an endpoint', () => {
  test('that names the bucket in its path is refused', async () => {
    const bucket = await server().newBucket();
    const run = await list({ endpoint: `${server().address}/${bucket}` }, {}, bucket);
    expect(run).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining(`Set BACKUP_ENDPOINT to ${server().address}.`),
    });
  });

  test('that names the bucket in its host is reported when nothing can be listed', async () => {
    const bucket = await server().newBucket();
    const endpoint = server().address.replace('127.0.0.1', `${bucket}.minio.test`);
    expect(await list({ endpoint }, {}, bucket)).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('Remove the bucket from BACKUP_ENDPOINT'),
    });
  });

  test('with a password does not show it', async () => {
    const run = await list({ endpoint: server().address.replace('//', '//me:secret@') });
    expect(run.exitCode).toBe(0);
    expect(`${run.stdout}${run.stderr}${JSON.stringify(run.report)}`).not.toContain('secret@');
  });
});

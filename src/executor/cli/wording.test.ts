/** What people read for real mistakes: the names that they wrote, and nothing of Kubernetes outside of it. */
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { ExecutorReport } from '../../api/report.ts';
import { recordings, replay } from '../../openbao/testing/recordings.ts';
import { execute } from '../testing/command-line.ts';

const OF_KUBERNETES =
  /\b(spec|target|status)\.[a-z]|\b[pP]ods?\b|\bSecrets?\b(?! do not)|SecretRef|ServiceAccount|OpenBao(Cluster|Restore)|annotat/;

const folder = mkdtempSync(join(tmpdir(), 'wording-'));
function file(name: string, text: string): string {
  const path = join(folder, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  return path;
}

/** An S3 store that responds with the error that the bucket is named after. */
const ERRORS: Readonly<Record<string, readonly [number, string, string?]>> = {
  missing: [404, 'NoSuchBucket'],
  region: [400, 'AuthorizationHeaderMalformed', '<Region>eu-west-1</Region>'],
  moved: [301, 'PermanentRedirect'],
  unknown: [403, 'InvalidAccessKeyId'],
  signature: [403, 'SignatureDoesNotMatch'],
  expired: [400, 'ExpiredToken'],
  denied: [403, 'AccessDenied'],
};
const store = createServer(({ url = '' }, response) => {
  const [status, code, more = ''] = ERRORS[url.split(/[/?]/)[1] ?? ''] ?? [404, 'NoSuchBucket'];
  response
    .writeHead(status, status === 301 ? { 'x-amz-bucket-region': 'eu-west-1' } : {})
    .end(`<Error><Code>${code}</Code><Message>no</Message>${more}</Error>`);
});
beforeAll(() => once(store.listen(0, '127.0.0.1'), 'listening'));
afterAll(() => {
  store.close();
  rmSync(folder, { recursive: true });
});

const endpoint = (): string => `http://127.0.0.1:${(store.address() as AddressInfo).port}`;
const keys = dirname(file('keys/accessKeyId', 'id'));
file('keys/secretAccessKey', 'secret');
const s3 = (...args: string[]): string[] => [
  'list',
  '--cluster=bao',
  `--endpoint=${endpoint()}`,
  '--use-path-style',
  `--credentials-dir=${keys}`,
  ...args,
];
const FOLDER = ['--provider=file', `--bucket=${folder}`, '--cluster=bao'];

async function errorOf(args: readonly string[], env = {}): Promise<string> {
  const { code, stdout, stderr } = await execute(args, { env });
  expect(code).toBeGreaterThan(1);
  expect(stdout + stderr).not.toMatch(OF_KUBERNETES);
  return stderr;
}

describe('without Kubernetes', () => {
  test.each([
    [['--bucket=missing'], '--bucket'],
    [['--bucket=region'], '--region'],
    [['--bucket=moved'], '--region'],
    [['--bucket=unknown'], '--credentials-dir'],
    [['--bucket=signature'], 'secretAccessKey'],
    [['--bucket=expired'], 'store-login'],
    [['--bucket=denied'], 'store-forbidden'],
    [['--bucket=s3://b/prod'], '--path-prefix'],
    [['--bucket=b', '--part-size=1'], '--part-size: must be at least'],
    [['--bucket=b', '--external-id=x'], '--assume-role-arn'],
    [['--bucket=b', '--role-arn=arn:aws:iam::123456789012:role/x'], '--role-arn'],
    [['--bucket=b', '--provider=azure'], '--azure-storage-account'],
    [['--bucket=b', '--gcs-project=p', '--checksum=x'], '--checksum'],
    [['--bucket=b', `--credentials-dir=${folder}/none`], '--credentials-dir: '],
    [['--bucket=b', `--credentials-dir=${dirname(file('half/accessKeyId', 'id'))}`], 'secretAccessKey'],
    [[], 'Set --bucket or BACKUP_BUCKET.'],
  ])('the error for a store with %j names %s', async (args, expected) => {
    expect(await errorOf(s3(...args))).toContain(expected);
  });

  test.each([
    [['verify', ...FOLDER], 'there is no backup'],
    [['verify', 'default/bao/none.snap', ...FOLDER], 'backup-executor list'],
    [['verify', 'bbbbbbbb', ...FOLDER], 'bbbbbbbb'],
    [['verify', file('junk.snap', 'junk')], 'not gzip'],
    [['list', ...FOLDER, `--bucket=${folder}/none`], 'bucket-missing'],
    [['list', ...FOLDER, '--keep-daily=0'], '--keep-daily: is 0'],
    [['list', ...FOLDER, '--as-of=2026-01-01T00:00:00Z'], '--as-of'],
    [['prune', ...FOLDER], '--max-count'],
    [['restore', ...FOLDER], 'Set --address or BAO_ADDR.'],
    [['rehearse', ...FOLDER, '--server-binary=bao', '--secret=kv/a'], '--seal-file'],
    [['rehearse', ...FOLDER, `--work-dir=${folder}/none`], '--work-dir: '],
    [['rehearse', ...FOLDER, `--seal-file=${file('cut.hcl', 'seal "static" {')}`], '--seal-file: '],
    [['copy', ...FOLDER, `--to=${file('same.yaml', `provider: file\nbucket: ${folder}`)}`], 'same location'],
  ])('the error of %j names %s', async (args, expected) => {
    expect(await errorOf(args)).toContain(expected);
  });

  const [[, recording] = ['', undefined]] = recordings();
  test.each([
    ['sealed', []],
    ['without Raft', []],
    ['sealed', ['--cert-role=r']],
    ['sealed', [`--secret-id-file=${file('secret-id', 'x')}`]],
    ['sealed', ['--jwt-role=r', `--jwt-file=${folder}/none`]],
    ['sealed', ['--jwt-role=r', '--cert-role=r']],
  ])('a server that is %s, with %j, gets no advice for Kubernetes', async (situation, args) => {
    if (recording === undefined) throw new Error('no responses of OpenBao are recorded');
    await using server = await replay(recording, situation);
    const line = [`--address=${server.address}`, ...FOLDER, ...args];
    await errorOf(['backup', ...line], { HOME: folder });
    await errorOf(['check', '--send-test-failure', ...line], { HOME: folder });
  });

  test('a backup whose token is refused names a restore as a cause, and the repair', async () => {
    if (recording === undefined) throw new Error('no responses of OpenBao are recorded');
    const denied = {
      'GET sys/storage/raft/snapshot': { status: 403, body: { errors: ['permission denied'] } },
    };
    const responses = { ...recording.responses, denied };
    await using server = await replay({ ...recording, responses }, 'active', 'unknown token', 'denied');
    expect(await errorOf(['backup', `--address=${server.address}`, ...FOLDER], { BAO_TOKEN: 's.old' })).toMatch(
      /not valid.*A restore causes this.*backup-executor\.env:\n {2}bao token create -orphan/s,
    );
  });
});

describe('a setting has the name that the user wrote', () => {
  const config = file('bao.yaml', `provider: File\nbucket: ${folder}\ncluster: bao`);

  test('as a flag, a variable, the key of a file, or the field of a Job', async () => {
    const line = ['list', '--config', config];
    expect(await errorOf(line)).toContain(`(config): provider in ${config}: `);
    expect(await errorOf([...line, '--provider=File'])).toContain('(config): --provider: ');
    expect(await errorOf(line, { BACKUP_PROVIDER: 'File' })).toContain('(config): BACKUP_PROVIDER: ');
    const { stderr } = await execute(line, { env: { BACKUP_JOB_NAME: 'job' } });
    expect(stderr).toContain('(config): target.provider: ');
  });

  test('and what the bucket lacks belongs in the file that has the bucket', async () => {
    const mistaken = file('folder.yaml', 'bucket: /mnt/backups\ncluster: bao');
    expect(await errorOf(['list', '--config', mistaken])).toContain(`set provider in ${mistaken} to file`);
  });

  test('also for a server and its login', async () => {
    const server = file('server.yaml', 'address: ftp://localhost');
    expect(await errorOf(['backup', `--config=${server}`, ...FOLDER])).toContain(`address in ${server}: `);
    const line = ['backup', '--address=http://localhost:1', ...FOLDER];
    const env = { BAO_TOKEN_FILE: `${folder}/none` };
    expect(await errorOf(line, env)).toContain('(config): BAO_TOKEN_FILE: cannot read');
    expect(await errorOf([...line, '--jwt-role=r'], env)).toContain('--jwt-role and BAO_TOKEN_FILE are both given');
  });

  test('in the report too', async () => {
    const { stdout, stderr } = await execute(['list', '--config', config, '--output=json']);
    const { message = '' } = (JSON.parse(stdout) as ExecutorReport).failure ?? {};
    expect(message).toContain(`provider in ${config}: `);
    expect(stderr).toContain(message);
  });

  test("and one of a copy's destination is a key of its file, also if it is not there", async () => {
    const copyTo = (text: string): Promise<string> => errorOf(['copy', ...FOLDER, `--to=${file('to.yaml', text)}`]);
    const to = join(folder, 'to.yaml');
    expect(await copyTo('provider: File\nbucket: /mnt')).toContain(`(config): provider in ${to}: `);
    expect(await copyTo('bucket: s3://b/prod')).toContain(`path-prefix in ${to}`);
    expect(await copyTo('provider: file')).toContain(`Write bucket into ${to}.`);
    expect(await copyTo('bukket: b')).toContain(`(config): --to: ${to} has the unknown key`);
  });

  test.each(['target.bucket', 'target.region/of the pod'])('but the value %s stays as it is', async (name) => {
    const { stderr } = await execute(['verify', ...FOLDER, `--path-prefix=${name}`]);
    expect(stderr).toContain(`${name}/default/bao/`);
  });
});

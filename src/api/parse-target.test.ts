import { describe, expect, test } from '@jest/globals';
import { Failure } from '../base/failure.ts';
import { type Audience, KUBERNETES, render } from '../base/words.ts';
import { type Naming, namingProblem, parseTarget } from './parse-target.ts';
import { settingsFrom, TARGET_SETTINGS, targetFrom } from './target-settings.ts';

describe('parseTarget', () => {
  test('fills in what the user left out', () => {
    expect(parseTarget({ bucket: 'backups' })).toMatchObject({
      provider: 's3',
      region: 'us-east-1',
      usePathStyle: false,
      partSize: 10_485_760,
      concurrency: 3,
    });
  });

  test('azure without storageAccount is refused, naming the field', () => {
    const parse = (): unknown => parseTarget({ provider: 'azure', bucket: 'backups' });
    expect(parse).toThrow(Failure);
    expect(parse).toThrow('target.azure.storageAccount: is required for provider azure');
  });

  test.each([
    ['File', 'Write file.'],
    ['minio', 'AWS, MinIO and other S3-compatible stores are s3.'],
  ])('the provider %s is refused, naming the right one', (provider, hint) => {
    const message = `target.provider: "${provider}" is not one of s3, gcs, azure, file`;
    expect(() => parseTarget({ provider, bucket: 'b' })).toThrow(expect.objectContaining({ message, hint }));
  });

  test.each([
    [{ bucket: '' }, '--bucket: must not be empty'],
    [{ bucket: 'b', partSize: 1_000_000 }, '--partSize: must be at least 5242880'],
    [{ bucket: 'b', concurrency: 0 }, '--concurrency: must be at least 1'],
    [{ bucket: 'b', endpoint: 'minio:9000' }, '--endpoint: is not a URL'],
    [{ bucket: 'b', endpoint: 'http://minio:99999' }, '--endpoint: has the port 99999, and the last one is 65535'],
    [{ bucket: 'b/c' }, '--bucket: "b/c" is not the name of a bucket'],
    [{ bucket: 'b', endpoint: 'http://minio:9000/b' }, '--endpoint: contains the bucket b'],
    [{ bucket: 'b', serverSideEncryption: 'AES256', kmsKey: 'k' }, '--kmsKey: AES256 does not use a kmsKey'],
    [{ bucket: 'b', tags: { 'a,b': '' } }, '--tags: names and values may contain letters'],
    [{ bucket: 'b', storageClass: 'STANDARD IA' }, '--storageClass: is not the name of a storage class'],
  ])('names the wrong field as the user calls it: %j', (input, description) => {
    expect(() => parseTarget(input, (path) => `--${path}`)).toThrow(description);
  });
});

test('a target survives its way through the variables of a pod', () => {
  const target = parseTarget({
    provider: 'azure',
    bucket: 'b',
    azure: { storageAccount: 'a', encryptionScope: 'scope' },
    assumeRole: { roleArn: 'arn', externalId: 'id' },
    tags: { team: 'security', path: 'a/b=c' },
    requesterPays: true,
  });
  const texts = Object.entries(settingsFrom(target)).map(([name, text]) => {
    const { parse } = TARGET_SETTINGS[name as keyof typeof TARGET_SETTINGS];
    return [name, text && parse(text, name)] as const;
  });
  expect(parseTarget(targetFrom(Object.fromEntries(texts)))).toEqual(target);
});

test.each([
  ['HTTP://minio:9000//', 'http://minio:9000'],
  ['https://me:secret@minio.example.com', 'https://minio.example.com'],
  ['https://minio.example.com/?sv=2024&sig=secret', 'https://minio.example.com'],
  ['https://example.com/team@work/s3', 'https://example.com/team@work/s3'],
])('keeps of %s what is needed and may be shown', (endpoint, shown) => {
  expect(parseTarget({ bucket: 'backups', endpoint })).toMatchObject({ endpoint: shown });
});

const look = (target: Partial<Naming>): ReturnType<typeof namingProblem> =>
  namingProblem({
    provider: 's3',
    bucket: 'backups',
    pathPrefix: '',
    endpoint: undefined,
    azure: {},
    ...target,
  });
const azure = { provider: 'azure', azure: { storageAccount: 'acct' } } as const;

describe('the name of a bucket', () => {
  test.each<[Partial<Naming>, string | RegExp]>([
    [{ bucket: 'backups/prod' }, 'Write bucket: backups and pathPrefix: prod.'],
    [{ ...azure, bucket: 'backups/prod' }, 'Write bucket: backups and pathPrefix: prod.'],
    [{ bucket: 'backups/a//b/', pathPrefix: 'c' }, 'Write bucket: backups and pathPrefix: a/b/c.'],
    [{ bucket: '/mnt/backups' }, 'Write bucket: mnt and pathPrefix: backups.'],
    [{ bucket: 'backups/' }, 'Write bucket: backups.'],
    [{ bucket: 's3://backups' }, 'Write bucket: backups.'],
    [{ provider: 'gcs', bucket: 'gs://backups/prod' }, 'Write bucket: backups and pathPrefix: prod.'],
    [{ bucket: 'arn:aws:s3:::backups' }, 'Write bucket: backups.'],
    [{ bucket: ' backups' }, 'Write bucket: backups.'],
    [{ bucket: 'https://minio:9000/backups' }, 'Write only the name. The URL of the store belongs in endpoint.'],
    [{ provider: 'gcs', bucket: 'OpenBao' }, /^Google allows lowercase letters/],
    [{ ...azure, bucket: 'open_bao' }, /^Azure allows lowercase letters/],
  ])('is refused in %j', (target, hint) => {
    const problem = look(target);
    expect(problem?.field).toBe('bucket');
    expect(String(problem?.hint)).toMatch(hint);
  });

  test('is that of the container where there is one', () => {
    const container = { storageAccount: 'acct', container: 'backups/prod' };
    const problem = look({ ...azure, bucket: 'x', azure: container });
    expect(problem?.field).toBe('azure.container');
    expect(String(problem?.hint)).toBe('Write azure.container: backups and pathPrefix: prod.');
  });

  test.each<[Partial<Naming>, string]>([
    [{ bucket: 's3://b/prod' }, 'Set <target.bucket> to b and <target.pathPrefix> to prod.'],
    [{ bucket: '/mnt/backups' }, 'For a folder, set <target.provider> to file.'],
    [{ bucket: 'file:///mnt/b' }, 'For a folder, set <target.provider> to file and <target.bucket> to /mnt/b.'],
    [{ bucket: './b' }, 'For a folder, set <target.provider> to file and <target.bucket> to its absolute path.'],
    [{ bucket: '/backups', endpoint: 'http://minio:9000' }, 'Set <target.bucket> to backups.'],
    [{ bucket: 's3://' }, 'Write only the name.'],
  ])('has a fix for a machine in %j', (target, hint) => {
    const nameOf: Audience['nameOf'] = (setting) => `<${KUBERNETES.nameOf(setting)}>`;
    expect(render(look(target)?.hint ?? '', { place: 'machine', nameOf })).toBe(hint);
  });

  test.each<Partial<Naming>>([
    { provider: 'file', bucket: '/var/backups' },
    { bucket: 'OpenBao_Backups' },
    { bucket: 'arn:aws:s3:us-east-1:123456789012:accesspoint/backups' },
    { provider: 'gcs', bucket: 'backups.example.com' },
    { ...azure, bucket: '$web' },
    { provider: 'gcs', endpoint: 'http://fake-gcs:4443', bucket: 'OpenBao' },
    { ...azure, endpoint: 'http://10.0.0.5:10000', bucket: 'OpenBao' },
  ])('is taken in %j', (target) => {
    expect(look(target)).toBeUndefined();
  });
});

describe('an endpoint', () => {
  test.each<[Partial<Naming>, string]>([
    [{ endpoint: 'http://minio:9000/backups' }, 'http://minio:9000'],
    [{ endpoint: 'http://minio:9000/backups/prod/' }, 'http://minio:9000'],
    [{ endpoint: 'https://backups.s3.eu-central-1.amazonaws.com' }, 'https://s3.eu-central-1.amazonaws.com'],
    [{ endpoint: 'https://backups.fra1.digitaloceanspaces.com' }, 'https://fra1.digitaloceanspaces.com'],
    [{ provider: 'gcs', endpoint: 'https://backups.storage.googleapis.com' }, 'https://storage.googleapis.com'],
    [{ ...azure, endpoint: 'https://acct.blob.core.windows.net/backups' }, 'https://acct.blob.core.windows.net'],
    [{ ...azure, endpoint: 'http://127.0.0.1:10000/acct/backups' }, 'http://127.0.0.1:10000/acct'],
  ])('that names the bucket again is refused: %j', (target, right) => {
    expect(look(target)?.field).toBe('endpoint');
    expect(String(look(target)?.hint)).toBe(`Write endpoint: ${right}.`);
  });

  test.each<Partial<Naming>>([
    { endpoint: 'https://backups.example.com' },
    { endpoint: 'https://project.supabase.co/storage/v1/s3', bucket: 's3' },
    { endpoint: 'https://fra1.digitaloceanspaces.com', bucket: 'fra1' },
    { endpoint: 'https://bucket.vpce-1a2b.s3.us-east-1.vpce.amazonaws.com', bucket: 'bucket' },
    { provider: 'gcs', endpoint: 'http://fake-gcs:4443/storage/v1', bucket: 'storage' },
    { provider: 'gcs', endpoint: 'https://storage-backups.p.googleapis.com', bucket: 'storage-backups' },
    { ...azure, endpoint: 'https://acct.blob.core.windows.net', bucket: 'acct' },
    { ...azure, endpoint: 'http://127.0.0.1:10000/acct', bucket: 'acct' },
  ])('that only looks like it is taken: %j', (target) => {
    expect(look(target)).toBeUndefined();
  });
});

import { describe, expect, test } from '@jest/globals';
import { parseTarget } from '../api/parse-target.ts';
import type { TargetInput } from '../api/target.ts';
import { StoreTransport } from './common/transport.ts';
import { openStore } from './open.ts';

const open = (target: TargetInput, credentials = {}): Promise<unknown> =>
  openStore(parseTarget(target), { credentials, timeout: 1_000 });

describe('openStore', () => {
  test.each<[string, TargetInput]>([
    ['endpoint', { provider: 'file', bucket: '/backups', endpoint: 'https://any' }],
    ['region', { provider: 'gcs', bucket: 'any', region: 'eu-west-1' }],
    ['usePathStyle', { provider: 'gcs', bucket: 'any', usePathStyle: true }],
    ['roleArn', { provider: 'azure', bucket: 'any', azure: { storageAccount: 'any' }, roleArn: 'any' }],
    ['gcs.project', { provider: 's3', bucket: 'any', gcs: { project: 'any' } }],
    ['assumeRole', { provider: 'gcs', bucket: 'any', assumeRole: { roleArn: 'any' } }],
    ['kmsKey', { provider: 'azure', bucket: 'any', azure: { storageAccount: 'any' }, kmsKey: 'any' }],
    ['storageClass', { provider: 'file', bucket: '/backups', storageClass: 'Cool' }],
    ['requesterPays', { provider: 'gcs', bucket: 'any', requesterPays: true }],
    ['proxy', { provider: 'file', bucket: '/backups', proxy: 'http://any' }],
    ['azure.container', { provider: 's3', bucket: 'any', azure: { container: 'any' } }],
  ])('refuses %s where it has no effect', async (field, target) => {
    await expect(open(target)).rejects.toMatchObject({
      code: 'config',
      message: `target.${field}: has no effect with provider ${target.provider}`,
    });
  });

  test('refuses a folder that depends on where the process runs', async () => {
    await expect(open({ provider: 'file', bucket: 'backups' })).rejects.toMatchObject({
      code: 'config',
      message: 'target.bucket: "backups" is not an absolute path',
    });
  });

  test('takes what is empty in the credentials for missing', async () => {
    const target: TargetInput = { bucket: 'any', region: 'eu-west-1', proxy: 'http://proxy.test' };
    const credentials = { region: '', caCert: '', proxy: '' };
    expect(await open(target, credentials)).toMatchObject({ location: 's3://any in eu-west-1' });
    expect(new StoreTransport(target, { credentials, timeout: 1_000 }).proxies.https).toBe('http://proxy.test');
  });

  test('refuses credentials for a folder', async () => {
    await expect(open({ provider: 'file', bucket: '/backups' }, { accountKey: 'any' })).rejects.toMatchObject({
      code: 'config',
    });
  });
});

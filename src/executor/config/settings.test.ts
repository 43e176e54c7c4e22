import { describe, expect, test } from '@jest/globals';
import { SETTINGS } from '../../api/settings.ts';
import { parseDuration } from '../../base/units.ts';
import { DEFAULT_SNAPSHOT_LIMITS } from '../../openbao/limits.ts';
import { backupKindOf } from './backup-kind.ts';
import { targetOf } from './repository.ts';
import { loginCredentials } from './server-login.ts';
import { readSettings, requireSetting } from './settings.ts';

const failure = (work: () => unknown): unknown => {
  try {
    return work();
  } catch (error) {
    return error;
  }
};

describe('readSettings', () => {
  test('takes a flag before its variable, and an empty variable for none', async () => {
    const env = { BACKUP_BUCKET: 'from-env', BACKUP_REGION: '', BACKUP_PART_SIZE: '16MiB' };
    expect(await readSettings({ bucket: 'from-flag', usePathStyle: true }, env)).toEqual({
      settings: { bucket: 'from-flag', usePathStyle: true, partSize: 16 * 2 ** 20 },
    });
  });

  test.each([
    [{ concurrency: 'three' }, {}, '--concurrency: "three" is not a whole number'],
    [{}, { BACKUP_RETENTION_MAX_AGE: '168' }, 'BACKUP_RETENTION_MAX_AGE: "168" is not a duration'],
    [{}, { BACKUP_RETENTION_MAX_COUNT: '-1' }, 'BACKUP_RETENTION_MAX_COUNT: "-1" is not a whole number'],
  ])('names the source of an invalid value: %j %j', async (flags, env, message) => {
    expect((await readSettings(flags, env)).failure).toMatchObject({ code: 'config', message });
  });

  test('explains how to set a missing setting', () => {
    expect(failure(() => requireSetting({}, 'bucket'))).toMatchObject({
      code: 'config',
      hint: 'Set --bucket or BACKUP_BUCKET, or spec.backup.target.bucket in an OpenBaoCluster.',
    });
  });
});

test('by default a part that got stuck is sent again before the snapshot counts as stalled', () => {
  const timeout = parseDuration(SETTINGS.storeTimeout.default, '--store-timeout');
  expect(timeout).toBeLessThanOrEqual(DEFAULT_SNAPSHOT_LIMITS.stall / 2);
});

describe('targetOf', () => {
  test('fills in the defaults of the contract', () => {
    expect(targetOf({ bucket: 'b', pathPrefix: '/clusters/a/' })).toMatchObject({
      provider: 's3',
      region: 'us-east-1',
      usePathStyle: false,
      partSize: 10_485_760,
      concurrency: 3,
      pathPrefix: 'clusters/a',
    });
  });

  test('takes the container for the bucket', () => {
    const settings = { provider: 'azure', azureContainer: 'copies', azureStorageAccount: 'a' };
    expect(targetOf(settings)).toMatchObject({
      bucket: 'copies',
      azure: { container: 'copies', storageAccount: 'a' },
    });
  });

  test.each([
    [{ bucket: 'b', provider: 'ftp' }, /^target\.provider: /],
    [{ bucket: 'b', partSize: 1 }, /^target\.partSize: must be at least 5242880/],
    [{ bucket: 'b', endpoint: 'minio:9000' }, /^target\.endpoint: is not a URL/],
    [{ bucket: 'b', provider: 'azure' }, /^target\.azure\.storageAccount: is required for provider azure/],
    [{}, /^--bucket is missing/],
  ])('names the field for %j', (settings, message) => {
    expect(failure(() => targetOf(settings))).toMatchObject({
      code: 'config',
      message: expect.stringMatching(message) as unknown,
    });
  });
});

describe('loginCredentials', () => {
  test('takes the token of the environment when nothing else is given', () => {
    expect(loginCredentials({}, { BAO_TOKEN: 's.x\n' })).toEqual({ kind: 'token', token: 's.x' });
  });

  test('takes an AppRole from the environment, whose role may need no secret ID', () => {
    const env = { BAO_ROLE_ID: 'role\n', BAO_TOKEN: 's.x' };
    const role = { kind: 'approle', mount: 'approle', roleId: 'role' };
    expect(loginCredentials({}, env)).toEqual(role);
    expect(loginCredentials({ appRoleMount: 'hosts' }, { ...env, BAO_SECRET_ID: 'secret' })).toEqual({
      ...role,
      mount: 'hosts',
      secretId: 'secret',
    });
    expect(failure(() => loginCredentials({}, { BAO_SECRET_ID: 'secret' }))).toMatchObject({
      message: expect.stringMatching(/^--role-id-file is missing/) as unknown,
    });
  });

  test('refuses two ways to log in, and none', () => {
    expect(failure(() => loginCredentials({ jwtRole: 'r', tokenFile: 'f' }, {}))).toMatchObject({
      code: 'config',
    });
    expect(failure(() => loginCredentials({ tokenFile: 'f' }, { BAO_ROLE_ID: 'r' }))).toMatchObject({
      message: '--token-file and BAO_ROLE_ID are both given',
    });
    expect(failure(() => loginCredentials({}, { HOME: '/nonexistent' }))).toMatchObject({
      hint: expect.stringContaining('spec.backup.jwtAuthRole') as unknown,
    });
  });
});

describe('kindOf', () => {
  test.each([
    [{}, 'manual'],
    [{ jobName: 'bao-backup-29433780' }, 'scheduled'],
    [{ jobName: 'manual-backup-20261218' }, 'manual'],
    [{ jobName: 'bao-backup-29433780', kind: 'pre-upgrade' }, 'pre-upgrade'],
  ])('%j is %s', (settings, kind) => {
    expect(backupKindOf({ cluster: 'bao', ...settings })).toBe(kind);
  });
});

test.each(['address', 'config'])('an empty --%s does not fall back to the server of the shell', async (flag) => {
  const { failure } = await readSettings({ [flag]: '' }, { BAO_ADDR: 'https://other:8200' });
  expect(failure?.message).toBe(`--${flag}: is empty`);
});

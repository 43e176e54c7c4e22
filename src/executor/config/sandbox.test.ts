import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { aManifest } from '../../archive/testing/manifest.ts';
import { machineSettings, sealSettings } from './sandbox.ts';

const settings = { serverBinary: 'bao' };

test('a seal gets the workload identity and the proxy of the pod, but no keys of the store and no login', () => {
  const shared = { AWS_WEB_IDENTITY_TOKEN_FILE: '/token', AZURE_CLIENT_ID: 'id', https_proxy: 'proxy:3128' };
  const { env } = sealSettings(settings, {
    ...shared,
    AWS_SECRET_ACCESS_KEY: 'store',
    AZURE_CLIENT_SECRET: 'store',
    BAO_TOKEN: 'login',
    REHEARSAL_ENV_AWS_ROLE_ARN: 'seal',
    AWS_ROLE_ARN: 'store',
  });
  expect(env).toEqual({ ...shared, AWS_ROLE_ARN: 'seal' });
});

test('a folder that is too small for the backup, or does not exist, is refused before anything is written', () => {
  expect(() => machineSettings(settings, {}, aManifest({ bytes: 2 ** 50 }))).toThrow(
    /^--work-dir: a sandbox for this backup needs .*, but .* has .* free$/,
  );
  const workDir = join(tmpdir(), 'no', 'such');
  expect(() => machineSettings({ ...settings, workDir }, {})).toThrow(/^--work-dir: ENOENT/);
});

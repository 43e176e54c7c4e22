/** On the bundle: its chunks load the libraries in another way than the source does. */
import { expect, test } from '@jest/globals';
import { authority } from '../../src/base/testing/certificates.ts';
import { ForwardProxy } from '../servers/forward-proxy.ts';
import { LocalServer } from '../servers/local-server.ts';
import { shared } from '../servers/shared.ts';
import { runExecutor } from './program.ts';

const HOSTS = ['sts.test', 'iam.test', 'storage.test'];

/** The token services and the store, with a private CA. Only the proxy can resolve their names. */
const google = shared(() =>
  LocalServer.start(
    (request, response) => {
      const isStore = request.url?.startsWith('/storage/') === true;
      const expireTime = new Date(Date.now() + 3_600_000).toISOString();
      const token = { access_token: 'issued', accessToken: 'issued', expires_in: 3_600, expireTime };
      const isList = request.url?.includes('/o?') === true;
      const ofStore = request.headers.authorization !== 'Bearer issued' ? 401 : isList ? 200 : 404;
      const body = isStore ? { kind: 'storage#objects' } : token;
      response.writeHead(isStore ? ofStore : 200, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    },
    { tls: true, names: HOSTS },
  ),
);

test.each([
  { variable: 'HTTPS_PROXY', from: 'the credentials folder', impersonates: false },
  { variable: 'BACKUP_PROXY', from: 'the credentials folder', impersonates: true },
  { variable: 'HTTPS_PROXY', from: 'GOOGLE_APPLICATION_CREDENTIALS', impersonates: true },
  { variable: 'BACKUP_PROXY', from: 'GOOGLE_APPLICATION_CREDENTIALS', impersonates: false },
])('federation from $from uses caCert and the proxy in $variable', async ({ variable, from, impersonates }) => {
  await using proxy = await ForwardProxy.start();
  const { port } = new URL(google().address);
  const account = JSON.stringify({
    type: 'external_account',
    audience: '//iam.googleapis.com/projects/1/locations/global/workloadIdentityPools/pool/providers/kube',
    subject_token_type: 'urn:ietf:params:oauth:token-type:jwt',
    token_url: `https://sts.test:${port}/v1/token`,
    credential_source: { url: `https://sts.test:${port}/subject` },
    ...(impersonates && {
      service_account_impersonation_url:
        `https://iam.test:${port}/v1/projects/-/` + 'serviceAccounts/a@b.test:generateAccessToken',
    }),
  });
  const isAmbient = from === 'GOOGLE_APPLICATION_CREDENTIALS';
  const run = await runExecutor({
    args: ['list', '--provider=gcs', `--endpoint=https://storage.test:${port}`, '--bucket=backups', '--cluster=prod'],
    // The credentials folder ignores hidden files.
    files: { caCert: (await authority()).pem, [isAmbient ? '.account.json' : 'credentials.json']: account },
    env: {
      BACKUP_CREDENTIALS_DIR: '{folder}',
      [variable]: proxy.address(),
      ...(isAmbient && { [from]: '{.account.json}' }),
    },
  });
  expect(run).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('No backups') });
  const hosts = HOSTS.filter((host) => impersonates || host !== 'iam.test');
  expect(proxy.destinations).toEqual(new Set(hosts.map((host) => `${host}:${port}`)));
});

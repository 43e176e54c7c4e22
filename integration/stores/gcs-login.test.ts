import type { IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { Storage } from '@google-cloud/storage';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { gaxios } from 'google-auth-library';
import { decodeJwt, jwtVerify } from 'jose';
import { GcsRequests, GOOGLE } from '../../src/stores/gcs/client.ts';
import { identityFor } from '../../src/stores/gcs/credentials.ts';
import { contextFor } from '../../src/stores/testing/context.ts';
import { googleAccount } from '../servers/identities.ts';
import { LocalServer } from '../servers/local-server.ts';
import { shared } from '../servers/shared.ts';
import { neverAborted, openFor } from './backups.ts';
import { freshEnvironment, temporaryFile } from './environment.ts';

/** Compares our login with that of `@google-cloud/storage`. One local server is the store and all token services. */

const account = googleAccount();
const key = { ...(JSON.parse(account.keyFile) as object), private_key_id: 'one' };
const user = { type: 'authorized_user', client_id: 'a', client_secret: 'b', refresh_token: 'c' };

/** What the server received, without what depends on the time. */
let received: Record<string, unknown>[] = [];
/** The hosts for which requests were redirected to the server. */
let redirected: string[] = [];

/** Replaces a JWT by its claims, without the times. */
function stable(value: string): string {
  return value.replace(/eyJ[\w-]+\.[\w-]+\.[\w-]+/, (jwt) => JSON.stringify({ ...decodeJwt(jwt), iat: 0, exp: 0 }));
}

async function respond(request: IncomingMessage): Promise<[number, object]> {
  const { pathname, search } = new URL(request.url ?? '', google().address);
  const { authorization = '', 'x-goog-user-project': project } = request.headers;
  const body = await text(request);
  if (pathname.startsWith('/storage/')) {
    received.push({ to: 'store', authorization: stable(authorization), project });
    return [200, { name: 'one', size: '1', generation: '1', timeCreated: '2026-01-01T00:00:00Z' }];
  }
  received.push({
    to: `${pathname}${search}`,
    authorization: stable(authorization),
    project,
    body: stable(body),
  });
  const assertion = new URLSearchParams(body).get('assertion');
  if (assertion !== null) await jwtVerify(assertion, account.publicKey);
  if (pathname === '/revoked') return [400, { error: 'invalid_grant', error_description: 'Invalid JWT Signature.' }];
  const token = `from-${pathname.replace(/\W/g, '')}`;
  const expireTime = new Date(Date.now() + 3_600_000).toISOString();
  return [200, { access_token: token, accessToken: token, expires_in: 3_600, expireTime, token_type: 'Bearer' }];
}

const google = shared(() =>
  LocalServer.start((request, response) => {
    response.setHeader('metadata-flavor', 'Google').setHeader('content-type', 'application/json');
    respond(request).then(
      ([status, body]) => response.writeHead(status).end(JSON.stringify(body)),
      () => response.writeHead(401).end('{}'),
    );
  }),
);

freshEnvironment();

beforeEach(() => {
  received = [];
  redirected = [];
  const { address } = google();
  Object.assign(process.env, {
    GCE_METADATA_HOST: new URL(address).host,
    METADATA_SERVER_DETECTION: 'assume-present',
    CLOUDSDK_CONFIG: '/nonexistent',
    // The server refuses tunnels, so a request that is not redirected below cannot leave this machine.
    https_proxy: address,
    HTTPS_PROXY: address,
    no_proxy: '127.0.0.1',
    NO_PROXY: '127.0.0.1',
  });
  delete process.env['GOOGLE_APPLICATION_CREDENTIALS'];
  // The library has no setting for the token service of a key, so its HTTP client is pointed at the server.
  const send = Reflect.get(gaxios.Gaxios.prototype, 'request');
  jest.spyOn(gaxios.Gaxios.prototype, 'request').mockImplementation(function (this: gaxios.Gaxios, options) {
    const { host, hostname, pathname, search } = new URL(options?.url ?? '');
    if (hostname === '127.0.0.1') return send.call(this, options);
    redirected.push(host);
    return send.call(this, { ...options, url: `${address}${pathname}${search}` });
  });
  jest.spyOn(console, 'warn').mockReturnValue();
});

afterEach(() => {
  jest.restoreAllMocks();
});

/** The requests that `work` causes. */
async function record(work: () => Promise<unknown>): Promise<{ received: object[]; redirected: string[] }> {
  received = [];
  redirected = [];
  await work();
  return { received, redirected };
}

function readWithLibrary(universeDomain = 'googleapis.com'): Promise<unknown> {
  const storage = new Storage({
    apiEndpoint: google().address,
    useAuthWithCustomEndpoint: true,
    projectId: 'p',
    universeDomain,
  });
  return storage.bucket('backups').file('one').getMetadata();
}

/** Logs in as for Google's own endpoint, and reads from the local server. */
async function readWithOurs(credentials: Record<string, string>, impersonated?: string): Promise<void> {
  const context = contextFor(credentials, 30_000);
  const identity = identityFor(GOOGLE, context, impersonated);
  const endpoint = new URL(google().address);
  const requests = new GcsRequests({
    endpoint,
    bucket: 'backups',
    project: undefined,
    kmsKey: undefined,
    identity,
    transport: context.transport,
  });
  try {
    await requests.bucket(neverAborted).file('one').getMetadata();
  } finally {
    requests.close();
  }
}

const impersonationUrl = (): string =>
  `${google().address}/v1/projects/-/serviceAccounts/${account.email}:generateAccessToken`;
const impersonating = (source: object): object => ({
  type: 'impersonated_service_account',
  service_account_impersonation_url: impersonationUrl(),
  source_credentials: source,
});
const federated = async (): Promise<object> => ({
  type: 'external_account',
  audience: '//iam.googleapis.com/projects/1/locations/global/workloadIdentityPools/pool/providers/kube',
  subject_token_type: 'urn:ietf:params:oauth:token-type:jwt',
  token_url: `${google().address}/v1/token`,
  credential_source: { file: await temporaryFile('token', 'of-the-pod') },
});

test.each<[string, () => object | Promise<object>]>([
  ['a service account key', () => key],
  ['a key with an old token_uri', () => ({ ...key, token_uri: 'https://accounts.google.com/o/oauth2/token' })],
  ['a key of another universe', () => ({ ...key, universe_domain: 'universe.test' })],
  ['a user', () => user],
  ['a user with a quota project', () => ({ ...user, quota_project_id: 'mine' })],
  ['an external account', federated],
  [
    'an external account that impersonates',
    async () => ({ ...(await federated()), service_account_impersonation_url: impersonationUrl() }),
  ],
  [
    'a workforce user',
    () => ({
      ...user,
      type: 'external_account_authorized_user',
      token_url: `${google().address}/v1/oauthtoken`,
    }),
  ],
  ['a user who impersonates', () => ({ ...impersonating(user), delegates: ['between'], quota_project_id: 'mine' })],
  ['a key that impersonates', () => impersonating(key)],
])("GCS-1: %s logs in as with Google's client, from the Secret and from the environment", async (_kind, make) => {
  const credentials: { type?: string; universe_domain?: string } = await make();
  const file = JSON.stringify(credentials);
  const fromSecret = await record(() => readWithOurs({ 'credentials.json': file }));
  process.env['GOOGLE_APPLICATION_CREDENTIALS'] = await temporaryFile('adc.json', file);
  const expected = await record(() => readWithLibrary(credentials.universe_domain));
  expect(expected.received.at(-1)).toMatchObject({
    to: 'store',
    authorization: expect.stringMatching(/^Bearer ./),
  });
  expect(fromSecret).toEqual(expected);
  expect(await record(() => readWithOurs({}))).toEqual(expected);
});

test("GCS-2: the pod's identity is requested from the metadata server as by Google's client", async () => {
  const expected = await record(readWithLibrary);
  expect(expected.received[0]).toMatchObject({ to: expect.stringContaining('/default/token?scopes=') });
  expect(await record(() => readWithOurs({}))).toEqual(expected);
});

test('gcs.impersonateServiceAccount sends what a file for impersonation does', async () => {
  const ours = await record(() => readWithOurs({ 'credentials.json': account.keyFile }, account.email));
  process.env['GOOGLE_APPLICATION_CREDENTIALS'] = await temporaryFile('adc.json', JSON.stringify(impersonating(key)));
  expect(ours).toEqual({
    received: (await record(readWithLibrary)).received,
    redirected: ['oauth2.googleapis.com', 'iamcredentials.googleapis.com'],
  });
});

/** Reads twice from the local store, with a key that names this token service. */
async function readWithTokenService(tokenUri: string): Promise<void> {
  const target = { provider: 'gcs', endpoint: google().address, bucket: 'backups' } as const;
  const store = await openFor(target, {
    'credentials.json': JSON.stringify({ ...key, token_uri: tokenUri }),
  });
  try {
    await store.head('one', neverAborted);
    await store.head('one', neverAborted);
  } finally {
    store.close();
  }
}

test('a key is exchanged once, at the token service that it names', async () => {
  await readWithTokenService(`${google().address}/own`);
  const read = { to: 'store', authorization: 'Bearer from-own' };
  expect(received).toMatchObject([{ to: '/own' }, read, read]);
});

test('a key as Google issues it needs no token service for an emulator', async () => {
  await readWithTokenService('https://oauth2.googleapis.com/token');
  expect(received.map(({ to }) => to)).toEqual(['store', 'store']);
});

test('a revoked key is reported as such, and not retried', async () => {
  await expect(readWithTokenService(`${google().address}/revoked`)).rejects.toMatchObject({
    code: 'store-login',
    message: 'no Google credentials: invalid_grant: Invalid JWT Signature.',
    hint: expect.stringContaining('was not deleted, disabled or revoked'),
  });
  expect(received).toHaveLength(1);
});

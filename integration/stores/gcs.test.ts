import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import http, { type IncomingMessage, type ServerResponse } from 'node:http';
import net from 'node:net';
import type { Duplex } from 'node:stream';
import { buffer, text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { beforeEach, describe, expect, test } from '@jest/globals';
import { jwtVerify } from 'jose';
import type { TargetInput } from '../../src/api/target.ts';
import { authority } from '../../src/base/testing/certificates.ts';
import { UploadLost } from '../../src/stores/failures.ts';
import { cutAfter, flipByte, stallAfter } from '../faults/body-faults.ts';
import type { FaultProxy } from '../faults/proxy.ts';
import { type SeenRequest } from '../faults/proxy.ts';
import { FakeGcsServer } from '../servers/fake-gcs.ts';
import { ForwardProxy } from '../servers/forward-proxy.ts';
import { googleAccount } from '../servers/identities.ts';
import { LocalServer } from '../servers/local-server.ts';
import { shared } from '../servers/shared.ts';
import { neverAborted, openFor, openWithFastRetries, upload } from './backups.ts';
import { freshEnvironment, temporaryFile } from './environment.ts';
import { watched } from './watched.ts';

const MIB = 2 ** 20;
const content = randomBytes(12 * MIB + 5);
/** For tests in which the number of parts does not matter. */
const small = content.subarray(0, 20_000);
const account = googleAccount();
/** The credentials Secret with a service account's key. */
const withKey = { 'credentials.json': account.keyFile };

freshEnvironment();
const plain = shared(() => FakeGcsServer.start());
const secure = shared(() => FakeGcsServer.start({ tls: true }));
/** Stands for everything outside: whatever Google's library would request on its own ends here. */
const outside = shared(() => LocalServer.start((_request, response) => response.writeHead(404).end()));

beforeEach(() => {
  process.env['GCE_METADATA_HOST'] = new URL(outside().address).host;
  process.env['CLOUDSDK_CONFIG'] = '/nonexistent';
  process.env['HTTPS_PROXY'] = outside().address;
  process.env['NO_PROXY'] = '127.0.0.1';
});

/** What the server has under this key, read without our own code; undefined when there is nothing. */
async function stored(server: FakeGcsServer, { bucket }: TargetInput, key: string): Promise<Buffer | undefined> {
  const path = `/storage/v1/b/${bucket}/o/${encodeURIComponent(key)}?alt=media`;
  const { status, body } = await server.request('GET', path);
  return status === 200 ? body : undefined;
}

/** A proxy all of whose tunnels end at `address`, and the destinations that were requested. */
async function tunnelTo(address: string): Promise<{ address: string; received: string[] } & AsyncDisposable> {
  const received: string[] = [];
  const server = http.createServer().on('connect', (request: IncomingMessage, socket: Duplex) => {
    received.push(request.url ?? '');
    const end = net.connect(Number(new URL(address).port), '127.0.0.1');
    socket.write('HTTP/1.1 200 Connection Established\r\n\r\n');
    pipeline(socket, end, socket).catch(() => undefined);
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as net.AddressInfo;
  return {
    address: `http://127.0.0.1:${port}`,
    received,
    [Symbol.asyncDispose]: async () => {
      server.close();
      server.closeAllConnections();
      await Promise.resolve();
    },
  };
}

/** The credentials Secret that leaves the identity to the environment. */
const onlyCa = async (): Promise<{ caCert: string }> => ({ caCert: (await authority()).pem });
const isChunk = ({ method }: SeenRequest): boolean => method === 'PUT';
const isLastChunk = (request: SeenRequest): boolean => /\/\d+$/.test(request.headers['content-range'] ?? '');
const tokens = ({ requests }: FaultProxy): Set<string | undefined> =>
  new Set(requests.map(({ headers }) => headers.authorization));

describe('identity', () => {
  test('GCS-1: credentials.json signs every request, at an endpoint of its own too', async () => {
    await using behind = await watched(plain());
    const { proxy, target } = behind;
    await upload(await openFor(target, withKey), 'one.snap', content);
    const [token, ...others] = tokens(proxy);
    expect(others).toEqual([]);
    const { payload } = await jwtVerify(token?.replace(/^Bearer /, '') ?? '', account.publicKey);
    expect(payload).toMatchObject({
      iss: account.email,
      scope: 'https://www.googleapis.com/auth/cloud-platform',
    });
  });

  describe('credentials.json of a user', () => {
    const path = `/v1/projects/-/serviceAccounts/${account.email}:generateAccessToken`;
    let received: { path: string | undefined; authorization: string | undefined; body: string }[] = [];
    /** Issues tokens as Google's services do. */
    const google = shared(() => LocalServer.start(giveToken, { tls: true, names: ['iamcredentials.googleapis.com'] }));
    const user = (): object => ({
      type: 'authorized_user',
      client_id: 'client',
      client_secret: 'secret',
      refresh_token: 'of-the-login',
      token_uri: `${google().address}/token`,
    });

    beforeEach(() => {
      received = [];
    });

    function giveToken(request: IncomingMessage, response: ServerResponse): void {
      text(request).then(
        (body) => {
          received.push({ path: request.url, authorization: request.headers.authorization, body });
          const expireTime = new Date(Date.now() + 3_600_000).toISOString();
          const ofUser = { access_token: 'of-the-user', expires_in: 3_600, token_type: 'Bearer' };
          const token = request.url === '/token' ? ofUser : { accessToken: 'of-the-account', expireTime };
          response.setHeader('content-type', 'application/json').end(JSON.stringify(token));
        },
        () => response.destroy(),
      );
    }

    /** The tokens that a store sees who is given this file. */
    async function seenWith(file: object, gcs: TargetInput['gcs'] = {}): Promise<(string | undefined)[]> {
      await using behind = await watched(plain());
      const credentials = { ...(await onlyCa()), 'credentials.json': JSON.stringify(file) };
      await upload(await openFor({ ...behind.target, gcs }, credentials), 'one.snap', small);
      return [...tokens(behind.proxy)];
    }

    test('GCS-1: is exchanged for a token', async () => {
      expect(await seenWith(user())).toEqual(['Bearer of-the-user']);
      expect(received.map(({ body }) => body)).toEqual([expect.stringContaining('refresh_token=of-the-login')]);
    });

    test('reaches the token service through the proxy and with the CA of the store', async () => {
      await using proxy = await ForwardProxy.start();
      delete process.env['NO_PROXY'];
      const file = { 'credentials.json': JSON.stringify(user()) };
      const target = plain().target(await plain().newBucket(), { proxy: proxy.address() });
      await using store = await openFor(target, { ...file, ...(await onlyCa()) });
      await expect(store.head('any', neverAborted)).resolves.toBeUndefined();
      expect([...proxy.destinations]).toEqual([google(), plain()].map(({ address }) => new URL(address).host));
      await using other = await openFor(target, file);
      await expect(other.head('any', neverAborted)).rejects.toThrow(/token service.*unknown authority/);
    });

    test('bills its quota project, unless the store refuses that', async () => {
      await using behind = await watched(plain());
      const message = 'Caller does not have required permission: serviceusage.services.use on project mine';
      behind.proxy.inject({
        when: ({ headers }) => headers['x-goog-user-project'] === 'mine',
        respondWith: { status: 403, body: JSON.stringify({ error: { code: 403, message } }) },
      });
      const file = JSON.stringify({ ...user(), quota_project_id: 'mine' });
      const store = await openFor(behind.target, { ...(await onlyCa()), 'credentials.json': file });
      await expect(store.head('any', neverAborted)).resolves.toBeUndefined();
      expect(behind.proxy.requests.map(({ headers }) => headers['x-goog-user-project'])).toEqual(['mine', undefined]);
    });

    test('GCS-1: may name the service account that the user acts as', async () => {
      const impersonated = {
        type: 'impersonated_service_account',
        service_account_impersonation_url: `${google().address}${path}`,
        source_credentials: user(),
      };
      expect(await seenWith(impersonated)).toEqual(['Bearer of-the-account']);
      expect(received.at(-1)).toMatchObject({ path, authorization: 'Bearer of-the-user' });
      expect(received.at(-1)?.body).toContain('devstorage.full_control');
    });

    test('acts as gcs.impersonateServiceAccount, with tokens of the service that Google has for that', async () => {
      await using proxy = await tunnelTo(google().address);
      process.env['HTTPS_PROXY'] = proxy.address;
      expect(await seenWith(user(), { impersonateServiceAccount: account.email })).toEqual(['Bearer of-the-account']);
      expect(proxy.received).toEqual(['iamcredentials.googleapis.com:443']);
      expect(received.at(-1)).toMatchObject({ path, authorization: 'Bearer of-the-user' });
    });
  });

  test("GCS-2: without a key the pod's identity is received for at the metadata server", async () => {
    await using metadata = await LocalServer.start((request, response) => {
      response.setHeader('metadata-flavor', 'Google');
      response.setHeader('content-type', 'application/json');
      const isToken = request.url?.includes('/service-accounts/default/token') === true;
      response.end(JSON.stringify(isToken ? { access_token: 'of-the-pod', expires_in: 3_600 } : {}));
    });
    process.env['GCE_METADATA_HOST'] = new URL(metadata.address).host;
    process.env['METADATA_SERVER_DETECTION'] = 'assume-present';
    await using behind = await watched(secure());
    const { proxy, target } = behind;
    await upload(await openFor(target, await onlyCa()), 'one.snap', small);
    expect([...tokens(proxy)]).toEqual(['Bearer of-the-pod']);
  });

  test('the metadata server is reached directly, although NO_PROXY does not list it', async () => {
    await using proxy = await ForwardProxy.start();
    await using metadata = await LocalServer.start((_request, response) => {
      response.setHeader('metadata-flavor', 'Google').setHeader('content-type', 'application/json');
      response.end(JSON.stringify({ access_token: 'of-the-pod', expires_in: 3_600 }));
    });
    delete process.env['NO_PROXY'];
    Object.assign(process.env, {
      GCE_METADATA_HOST: new URL(metadata.address).host,
      METADATA_SERVER_DETECTION: 'assume-present',
      HTTPS_PROXY: proxy.address(),
    });
    await using store = await openFor(secure().target(await secure().newBucket()), await onlyCa());
    await expect(store.head('any', neverAborted)).resolves.toBeUndefined();
    expect([...proxy.destinations]).toEqual([new URL(secure().address).host]);
  });

  test('GCS-2: a projected token is exchanged as configured in GOOGLE_APPLICATION_CREDENTIALS', async () => {
    const exchanged: string[] = [];
    await using sts = await LocalServer.start((request, response) => {
      request.setEncoding('utf8').on('data', (body: string) => exchanged.push(body));
      request.on('end', () => {
        response.setHeader('content-type', 'application/json');
        response.end(JSON.stringify({ access_token: 'exchanged', expires_in: 3_600, token_type: 'Bearer' }));
      });
    });
    const config = {
      type: 'external_account',
      audience: '//iam.googleapis.com/projects/1/locations/global/workloadIdentityPools/pool/providers/kube',
      subject_token_type: 'urn:ietf:params:oauth:token-type:jwt',
      token_url: `${sts.address}/v1/token`,
      credential_source: { file: await temporaryFile('token', 'of-the-service-account') },
    };
    process.env['GOOGLE_APPLICATION_CREDENTIALS'] = await temporaryFile('adc.json', JSON.stringify(config));
    await using behind = await watched(secure());
    const { proxy, target } = behind;
    await upload(await openFor(target, await onlyCa()), 'one.snap', small);
    expect([...tokens(proxy)]).toEqual(['Bearer exchanged']);
    expect(exchanged.join()).toContain('subject_token=of-the-service-account');
  });

  test('a metadata server that starts after the pod is waited for', async () => {
    let received = 0;
    await using metadata = await LocalServer.start((_request, response) => {
      response.setHeader('metadata-flavor', 'Google').setHeader('content-type', 'application/json');
      // The library itself tries four times in a row.
      if ((received += 1) <= 6) response.writeHead(503);
      response.end(JSON.stringify({ access_token: 'of-the-pod', expires_in: 3_600 }));
    });
    process.env['GCE_METADATA_HOST'] = new URL(metadata.address).host;
    process.env['METADATA_SERVER_DETECTION'] = 'assume-present';
    const store = await openWithFastRetries(secure().target(await secure().newBucket()), await onlyCa());
    await expect(store.head('any', neverAborted)).resolves.toBeUndefined();
  });

  test('a metadata server that is silent ends the attempt in time', async () => {
    await using metadata = await LocalServer.start(() => undefined);
    process.env['GCE_METADATA_HOST'] = new URL(metadata.address).host;
    process.env['METADATA_SERVER_DETECTION'] = 'assume-present';
    const store = await openFor(secure().target('any'), await onlyCa(), 500);
    await expect(store.head('any', neverAborted)).rejects.toMatchObject({
      code: 'store-login',
      message: 'no Google credentials: no response for 500 ms',
    });
  });
});

test('snapshots get the storage class, and all that is written is encrypted with the key', async () => {
  await using behind = await watched(plain());
  const { proxy, target } = behind;
  const kmsKey = 'projects/p/locations/eu/keyRings/r/cryptoKeys/k';
  const store = await openFor({ ...target, kmsKey, storageClass: 'NEARLINE' }, {});
  await upload(store, 'one.snap', small);
  await store.putNew('one.snap.json', Buffer.from('{}'), neverAborted);
  const begun = proxy.requests.filter(({ method }) => method === 'POST');
  expect(begun.map(({ query }) => query.get('kmsKeyName'))).toEqual([kmsKey, kmsKey]);
  const classOf = async (key: string): Promise<unknown> => {
    const { body } = await plain().request('GET', `/storage/v1/b/${target.bucket}/o/${key}`);
    return (JSON.parse(body.toString()) as { storageClass?: string }).storageClass;
  };
  expect(await classOf('one.snap')).toBe('NEARLINE');
  expect(await classOf('one.snap.json')).not.toBe('NEARLINE');
});

describe('GCS-3: gcs.project', () => {
  test('is named as the one to bill, with every request', async () => {
    await using behind = await watched(plain());
    const { proxy, target } = behind;
    await upload(await openFor({ ...target, gcs: { project: 'payer' } }, {}), 'one.snap', content);
    expect(new Set(proxy.requests.map(({ headers }) => headers['x-goog-user-project']))).toEqual(new Set(['payer']));
  });

  test('is left out when the credentials may not bill it, since few buckets need it', async () => {
    await using behind = await watched(plain());
    const { proxy, target } = behind;
    const message = 'Caller does not have required permission: serviceusage.services.use on project payer';
    proxy.inject({
      when: ({ headers }) => headers['x-goog-user-project'] !== undefined,
      respondWith: { status: 403, body: JSON.stringify({ error: { code: 403, message } }) },
    });
    await upload(await openFor({ ...target, gcs: { project: 'payer' } }, {}), 'one.snap', small);
    expect(await stored(plain(), target, 'one.snap')).toEqual(small);
  });
});

test.each([
  ['http', plain],
  ['https', secure],
])('GCS-4: an emulator over %s stores what was sent, in chunks of partSize', async (_scheme, server) => {
  await using behind = await watched(server());
  const { proxy, target } = behind;
  const store = await openFor(target, server().credentials);
  const result = await upload(store, 'ns/one.snap', content);
  expect(result).toMatchObject({ bytes: content.length, parts: 3 });
  expect(await stored(server(), target, 'ns/one.snap')).toEqual(content);
  expect(proxy.requests.filter(isChunk).map(({ sent }) => sent)).toEqual([5 * MIB, 5 * MIB, 2 * MIB + 5]);
});

test('an object is read with one request, or with its metadata if the response does not name the generation', async () => {
  await using behind = await watched(plain());
  const { proxy, target } = behind;
  const store = await openFor(target, {});
  await store.putNew('one.json', Buffer.from('{}'), neverAborted);
  const read = async (): Promise<string> => text((await store.read('one.json', neverAborted)).chunks);
  expect(await read()).toBe('{}');
  expect(proxy.requests.filter(({ method }) => method === 'GET')).toHaveLength(1);
  proxy.inject({ respondWith: { status: 200, body: '<html>Sign in</html>' }, times: 1 });
  expect(await read()).toBe('{}');
});

test('all requests go to the endpoint of the target, regardless of STORAGE_EMULATOR_HOST', async () => {
  process.env['STORAGE_EMULATOR_HOST'] = outside().address;
  const target = plain().target(await plain().newBucket());
  const store = await openFor(target, {});
  await upload(store, 'one.snap', small);
  await store.putNew('one.snap.json', Buffer.from('{}'), neverAborted);
  expect(await Array.fromAsync(store.list('', neverAborted))).toHaveLength(2);
  expect(await stored(plain(), target, 'one.snap')).toEqual(small);
});

test('GCS-5: a private authority is trusted when caCert names it, and only then', async () => {
  const target = secure().target(await secure().newBucket());
  const distrustful = await openFor(target, withKey);
  await expect(distrustful.head('any', neverAborted)).rejects.toMatchObject({
    code: 'store-unreachable',
    hint: expect.stringContaining('caCert'),
  });
  const ca = await onlyCa();
  // An emulator needs no login.
  for (const credentials of [{ ...withKey, ...ca }, ca]) {
    const store = await openFor(target, credentials);
    await expect(store.head('any', neverAborted)).resolves.toBeUndefined();
  }
});

describe('faults', () => {
  test('a chunk that breaks off is completed, with no byte lost or doubled', async () => {
    await using behind = await watched(plain());
    const { proxy, target } = behind;
    proxy.inject({ when: isChunk, request: cutAfter(3 * MIB), times: 2 });
    await upload(await openWithFastRetries(target, {}), 'one.snap', content);
    expect(await stored(plain(), target, 'one.snap')).toEqual(content);
  });

  test('a read that stalls in the middle of an object is resumed', async () => {
    await using behind = await watched(plain());
    const { proxy, target } = behind;
    const store = await openWithFastRetries(target, {}, 1_000);
    await upload(store, 'one.snap', content);
    proxy.inject({ when: ({ query }) => query.has('alt'), response: stallAfter(4 * MIB), times: 1 });
    expect(await buffer((await store.read('one.snap', neverAborted)).chunks)).toEqual(content);
  });

  test('a web page instead of a list is reported, and not taken for an empty bucket', async () => {
    await using behind = await watched(plain());
    const page = '<html><title>Sign in</title></html>';
    behind.proxy.inject({ respondWith: { status: 200, body: page } });
    const store = await openFor(behind.target, {});
    await expect(Array.fromAsync(store.list('', neverAborted))).rejects.toMatchObject({
      code: 'store-failed',
      message: expect.stringContaining('responded with a web page, "Sign in"'),
    });
  });

  test.each([404, 410])('a session that the store has forgotten (%i) is reported as such', async (status) => {
    await using behind = await watched(plain());
    behind.proxy.inject({ when: isLastChunk, respondWith: { status }, times: 1 });
    const attempt = upload(await openFor(behind.target, {}), 'one.snap', content);
    await expect(attempt).rejects.toThrow(UploadLost);
    expect(await stored(plain(), behind.target, 'one.snap')).toBeUndefined();
  });

  test('an upload continues at the path that the store names, where that lacks the host', async () => {
    await using behind = await watched(plain());
    const location = '/upload/storage/v1/b/bucket/o?uploadType=resumable&upload_id=here';
    behind.proxy.inject({
      when: ({ method }) => method === 'POST',
      respondWith: { status: 200, headers: { location } },
      times: 1,
    });
    await expect(upload(await openFor(behind.target, {}), 'one.snap', small)).rejects.toThrow();
    expect(behind.proxy.requests.filter(isChunk)[0]?.query.get('upload_id')).toBe('here');
  });

  test('a lost response to the last chunk does not make a backup fail, nor a second one', async () => {
    await using behind = await watched(plain());
    const { proxy, target } = behind;
    proxy.inject({ when: isLastChunk, response: cutAfter(0), times: 1 });
    await expect(upload(await openWithFastRetries(target, {}), 'one.snap', content)).resolves.toMatchObject({
      parts: 3,
    });
  });

  test('bytes that were damaged on the way leave no object', async () => {
    await using behind = await watched(plain());
    const { proxy, target } = behind;
    proxy.inject({ when: isChunk, request: flipByte(1_000), times: 1 });
    const attempt = upload(await openFor(target, {}), 'one.snap', content);
    await expect(attempt).rejects.toMatchObject({ code: 'store-unproven' });
    expect(await stored(plain(), target, 'one.snap')).toBeUndefined();
  });
});

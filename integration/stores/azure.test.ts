import { randomBytes } from 'node:crypto';
import type { RequestListener } from 'node:http';
import { text } from 'node:stream/consumers';
import { BlobServiceClient } from '@azure/storage-blob';
import { describe, expect, test } from '@jest/globals';
import { cutAfter, flipByte, throttle } from '../faults/body-faults.ts';
import type { FaultProxy } from '../faults/proxy.ts';
import { type SeenRequest } from '../faults/proxy.ts';
import { AzuriteServer } from '../servers/azurite.ts';
import { ForwardProxy } from '../servers/forward-proxy.ts';
import { tokenIssuer } from '../servers/identities.ts';
import { LocalServer } from '../servers/local-server.ts';
import { shared } from '../servers/shared.ts';
import { neverAborted, openFor, openWithFastRetries, upload } from './backups.ts';
import { freshEnvironment, temporaryFile } from './environment.ts';
import { signatureFor } from './sas.ts';
import { watched } from './watched.ts';

const MIB = 2 ** 20;
const content = randomBytes(12 * MIB + 5);
/** For tests in which the number of parts does not matter. */
const small = content.subarray(0, 20_000);

freshEnvironment();
const plain = shared(() => AzuriteServer.start());
const secure = shared(() => AzuriteServer.start({ tls: true }));

/** What the server has under this key, read without our own code; undefined when there is nothing. */
async function stored(server: AzuriteServer, container: string, key: string): Promise<Buffer | undefined> {
  const { status, body } = await server.request('GET', `${container}/${key}`);
  return status === 200 ? body : undefined;
}

const is =
  (method: string, operation: string) =>
  (request: SeenRequest): boolean =>
    request.method === method && request.query.get('comp') === operation;
const schemes = ({ requests }: FaultProxy): string[] => [
  ...new Set(requests.map(({ headers }) => headers.authorization?.split(':')[0] ?? 'none')),
];

describe('identity', () => {
  // One for all tests: the library keeps to the address that it found first, as long as the process lives.
  let metadataListener: RequestListener;
  const metadata = shared(() => LocalServer.start((request, response) => metadataListener(request, response)));

  test('AZ-1: accountKey signs every request', async () => {
    await using behind = await watched(plain());
    const { proxy, target } = behind;
    await upload(await openFor(target, plain().credentials), 'one.snap', small);
    expect(schemes(proxy)).toEqual([`SharedKey ${plain().account}`]);
    expect(await stored(plain(), target.bucket, 'one.snap')).toEqual(small);
  });

  test('AZ-2: connectionString gives the key, and the address where the target names none', async () => {
    const target = plain().target(await plain().newBucket());
    delete target.endpoint;
    const store = await openFor(target, { connectionString: plain().connectionString });
    await upload(store, 'one.snap', small);
    expect(await stored(plain(), target.bucket, 'one.snap')).toEqual(small);
  });

  test("AZ-3: without a key the pod's federated token is exchanged for one of the store", async () => {
    const received: string[] = [];
    await using authority = await entraId(received);
    Object.assign(process.env, {
      AZURE_AUTHORITY_HOST: authority.address,
      AZURE_TENANT_ID: 'tenant',
      AZURE_CLIENT_ID: 'client',
      AZURE_FEDERATED_TOKEN_FILE: await temporaryFile('token', 'of-the-service-account'),
    });
    await expectUploadWithToken();
    expect(new URLSearchParams(received[0]).get('client_assertion')).toBe('of-the-service-account');
  });

  test('a service principal logs in with its secret', async () => {
    const received: string[] = [];
    await using authority = await entraId(received);
    process.env['AZURE_AUTHORITY_HOST'] = authority.address;
    await expectUploadWithToken({ tenantId: 'tenant', clientId: 'application', clientSecret: 'its-secret' });
    const login = new URLSearchParams(received[0]);
    expect([login.get('client_id'), login.get('client_secret')]).toEqual(['application', 'its-secret']);
  });

  test('Entra ID is reached through the proxy and with the CA of the store', async () => {
    await using authority = await entraId([]);
    await using proxy = await ForwardProxy.start();
    process.env['AZURE_AUTHORITY_HOST'] = authority.address;
    const { caCert = '' } = secure().credentials;
    const principal = { tenantId: 'tenant', clientId: 'behind-a-proxy', clientSecret: 'its-secret' };
    const target = secure().target(await secure().newBucket());
    await using store = await openFor({ ...target, proxy: proxy.address() }, { ...principal, caCert });
    await expect(store.head('any', neverAborted)).resolves.toBeUndefined();
    expect([...proxy.destinations]).toEqual([authority, secure()].map(({ address }) => new URL(address).host));
    await using other = await openFor(target, principal);
    await expect(other.head('any', neverAborted)).rejects.toMatchObject({ code: 'store-login' });
  });

  test('AZ-3: without either, the managed identity of the node is used', async () => {
    metadataListener = (_request, response) => {
      response.setHeader('content-type', 'application/json');
      void storeToken().then((token) => response.end(JSON.stringify(token)));
    };
    process.env['AZURE_POD_IDENTITY_AUTHORITY_HOST'] = metadata().address;
    await expectUploadWithToken();
  });

  test('a metadata server that is silent blocks neither beyond the timeout nor after an abort', async () => {
    const controller = new AbortController();
    const reason = new Error('interrupted by the test');
    metadataListener = () => controller.abort(reason);
    process.env['AZURE_POD_IDENTITY_AUTHORITY_HOST'] = metadata().address;
    // Tokens are kept for each client in the whole process.
    process.env['AZURE_CLIENT_ID'] = 'another-client';
    const { caCert = '' } = secure().credentials;
    const withLongTimeout = await openFor(secure().target('any'), { caCert }, 3_600_000);
    await expect(withLongTimeout.head('any', controller.signal)).rejects.toBe(reason);
    const store = await openFor(secure().target('any'), { caCert }, 500);
    await expect(store.head('any', neverAborted)).rejects.toMatchObject({
      code: 'store-login',
      message: 'no Azure token: no response for 500 ms',
    });
  });

  /** Azurite takes only tokens that are for the store, in time and from Microsoft's issuer. */
  async function storeToken(): Promise<object> {
    const claims = { iss: 'https://sts.windows.net/tenant/', aud: 'https://storage.azure.com' };
    const access_token = await tokenIssuer().sign(claims);
    const expires_on = Math.floor(Date.now() / 1_000) + 600;
    return { access_token, token_type: 'Bearer', expires_in: 600, expires_on };
  }

  /** Issues a token for every request, and records the bodies. */
  function entraId(received: string[]): Promise<LocalServer> {
    return LocalServer.start(
      (request, response) => {
        void text(request).then(async (body) => {
          if (request.method === 'POST') received.push(body);
          const address = `https://${request.headers.host}/tenant`;
          const known = {
            issuer: `${address}/v2.0`,
            authorization_endpoint: `${address}/oauth2/v2.0/authorize`,
            token_endpoint: `${address}/oauth2/v2.0/token`,
            jwks_uri: `${address}/discovery/v2.0/keys`,
          };
          response.setHeader('content-type', 'application/json');
          response.end(JSON.stringify(request.method === 'POST' ? await storeToken() : known));
        });
      },
      { tls: true },
    );
  }

  async function expectUploadWithToken(credentials: Record<string, string> = {}): Promise<void> {
    await using behind = await watched(secure());
    const { proxy, target } = behind;
    const { caCert = '' } = secure().credentials;
    await upload(await openFor(target, { ...credentials, caCert }), 'one.snap', small);
    expect(schemes(proxy).every((scheme) => scheme.startsWith('Bearer '))).toBe(true);
    expect(await stored(secure(), target.bucket, 'one.snap')).toEqual(small);
  }
});

test('snapshots get tier and tags, manifests the tags, and both the encryption scope', async () => {
  await using behind = await watched(plain());
  const { proxy, target } = behind;
  const { bucket } = target;
  const azure = { storageAccount: plain().account, encryptionScope: 'backups' };
  const options = { azure, storageClass: 'cool', tags: { team: 'platform' } };
  const store = await openFor({ ...target, ...options }, plain().credentials);
  await upload(store, 'one.snap', small);
  await store.putNew('one.snap.json', Buffer.from('{}'), neverAborted);
  const owner = BlobServiceClient.fromConnectionString(plain().connectionString).getContainerClient(bucket);
  const blobs = [owner.getBlobClient('one.snap'), owner.getBlobClient('one.snap.json')];
  const properties = await Promise.all(blobs.map((blob) => blob.getProperties()));
  expect(properties.map(({ accessTier }) => accessTier)).toEqual(['Cool', 'Hot']);
  const tags = await Promise.all(blobs.map((blob) => blob.getTags()));
  expect(tags.map((each) => each.tags)).toEqual([{ ...options.tags, 'openbao-backup': 'snapshot' }, options.tags]);
  // Azurite knows no scopes.
  const writes = proxy.requests.filter(({ method }) => method === 'PUT');
  expect(writes.every(({ headers }) => headers['x-ms-encryption-scope'] === 'backups')).toBe(true);
});

test('a tag with @ is refused before anything is sent, and does not prevent reading', async () => {
  await using behind = await watched(plain());
  const store = await openFor({ ...behind.target, tags: { owner: 'ops@example.com' } }, plain().credentials);
  const refusal = {
    code: 'config',
    message: expect.stringContaining('target.tags: the tag "owner" contains @'),
  };
  await expect(store.begin('one.snap', neverAborted)).rejects.toMatchObject(refusal);
  await expect(store.putNew('one.json', Buffer.from('{}'), neverAborted)).rejects.toMatchObject(refusal);
  expect(behind.proxy.requests).toEqual([]);
  await expect(store.head('one.snap', neverAborted)).resolves.toBeUndefined();
});

test('an empty response is not taken for an empty container', async () => {
  await using behind = await watched(plain());
  behind.proxy.inject({ respondWith: { status: 200 } });
  const store = await openFor(behind.target, plain().credentials);
  await expect(Array.fromAsync(store.list('', neverAborted))).rejects.toMatchObject({ code: 'store-failed' });
});

test('a tier whose blobs cannot be compared is refused', async () => {
  const target = plain().target('any', { storageClass: 'Archive' });
  await expect(openFor(target, plain().credentials)).rejects.toMatchObject({
    message: 'target.storageClass: "Archive" is not one of Hot, Cool, Cold',
  });
});

test('AZ-5: azure.container is used instead of bucket', async () => {
  const container = await plain().newBucket();
  const target = plain().target('not-there', { azure: { storageAccount: plain().account, container } });
  await upload(await openFor(target, plain().credentials), 'one.snap', small);
  expect(await stored(plain(), container, 'one.snap')).toEqual(small);
});

test.each([
  ['http', plain],
  ['https', secure],
])('AZ-6: Azurite over %s has what was sent, in blocks of partSize', async (_scheme, server) => {
  const target = server().target(await server().newBucket(), { partSize: 5 * MIB });
  const result = await upload(await openFor(target, server().credentials), 'ns/one.snap', content);
  expect(result).toMatchObject({ bytes: content.length, parts: 3 });
  expect(await stored(server(), target.bucket, 'ns/one.snap')).toEqual(content);
  const list = await server().request('GET', `${target.bucket}/ns/one.snap?comp=blocklist`);
  const sizes = [...list.body.toString().matchAll(/<Size>(\d+)</g)].map(([, size]) => Number(size));
  expect(sizes).toEqual([5 * MIB, 5 * MIB, 2 * MIB + 5]);
});

test('TUNE-2: as many blocks are on their way as concurrency allows', async () => {
  await using behind = await watched(plain());
  const { proxy, target } = behind;
  const isBlock = is('PUT', 'block');
  // Long enough on their way to meet each other.
  proxy.inject({ when: isBlock, request: throttle(20 * MIB) });
  const store = await openFor({ ...target, concurrency: 2 }, plain().credentials);
  await upload(store, 'one.snap', Buffer.concat([content, content]));
  const blocks = proxy.requests.filter(isBlock);
  // A block whose connection broke is sent again.
  expect(blocks.filter(({ status }) => status === 201)).toHaveLength(5);
  expect(Math.max(...blocks.map(({ atOnce }) => atOnce))).toBe(2);
});

test('AZ-7: a private authority is trusted when caCert names it, and only then', async () => {
  const target = secure().target(await secure().newBucket());
  const { accountKey = '', caCert = '' } = secure().credentials;
  const distrustful = await openFor(target, { accountKey });
  await expect(distrustful.head('any', neverAborted)).rejects.toMatchObject({
    code: 'store-unreachable',
    hint: expect.stringContaining('caCert'),
  });
  const store = await openFor(target, { accountKey, caCert });
  await expect(store.head('any', neverAborted)).resolves.toBeUndefined();
});

test.each(['sasToken', 'connectionString'])(
  'credentials in %s that may only write still make a verified backup',
  async (field) => {
    const target = plain().target(await plain().newBucket());
    const signature = signatureFor(plain(), 'wc', 'o');
    const credentials = {
      sasToken: `?${signature}`,
      connectionString: `BlobEndpoint=${plain().address};SharedAccessSignature=${signature}`,
    }[field];
    const result = await upload(await openFor(target, { [field]: credentials ?? '' }), 'one.snap', content);
    expect(result.provenBy).toBe('crc64 of each block, checked by the store; its list of blocks may not be read');
  },
);

test('distinguishes an archived object from a broken one', async () => {
  const target = plain().target(await plain().newBucket());
  const store = await openFor(target, plain().credentials);
  await upload(store, 'one.snap', small);
  const owner = BlobServiceClient.fromConnectionString(plain().connectionString);
  await owner.getContainerClient(target.bucket).getBlobClient('one.snap').setAccessTier('Archive');
  await expect(store.read('one.snap', neverAborted)).rejects.toMatchObject({ code: 'object-archived' });
  await expect(store.head('one.snap', neverAborted)).resolves.toMatchObject({ bytes: small.length });
});

describe('faults', () => {
  test('a block that was damaged on the way is refused, and sent again', async () => {
    await using behind = await watched(plain());
    const { proxy, target } = behind;
    proxy.inject({ when: is('PUT', 'block'), request: flipByte(1_000), times: 1 });
    await upload(await openWithFastRetries(target, plain().credentials), 'one.snap', content);
    expect(proxy.requests.filter(({ status }) => status === 400)).toHaveLength(1);
    expect(await stored(plain(), target.bucket, 'one.snap')).toEqual(content);
  });

  test('a lost response to the commit does not make a backup fail', async () => {
    await using behind = await watched(plain());
    const { proxy, target } = behind;
    proxy.inject({ when: is('PUT', 'blocklist'), response: cutAfter(0), times: 1 });
    await upload(await openWithFastRetries(target, plain().credentials), 'one.snap', content);
    expect(await stored(plain(), target.bucket, 'one.snap')).toEqual(content);
  });

  test('an object whose blocks cannot be compared, although that is permitted, is removed', async () => {
    await using behind = await watched(plain());
    const { proxy, target } = behind;
    proxy.inject({ when: is('GET', 'blocklist'), respondWith: { status: 400 } });
    const attempt = upload(await openFor(target, plain().credentials), 'one.snap', small);
    await expect(attempt).rejects.toMatchObject({ code: 'store-failed' });
    expect(await stored(plain(), target.bucket, 'one.snap')).toBeUndefined();
  });
});

/** Every store gets the same broken answers to a listing, and takes none for a list. */
import { beforeAll, describe, expect, test } from '@jest/globals';
import type { ObjectStore } from '../../src/stores/store.ts';
import { endAfter } from '../faults/body-faults.ts';
import type { Fault } from '../faults/proxy.ts';
import { AzuriteServer } from '../servers/azurite.ts';
import { FakeGcsServer } from '../servers/fake-gcs.ts';
import { MinioServer } from '../servers/minio.ts';
import { shared } from '../servers/shared.ts';
import type { StoreServer } from '../servers/store-server.ts';
import { neverAborted, openWithFastRetries } from './backups.ts';
import { type Watched, watched } from './watched.ts';

const KEYS = ['ns/a.snap', 'ns/b.snap', 'ns/c.snap'];
const XML = 'application/xml';

describe.each<[string, () => Promise<StoreServer>, string, string]>([
  [
    's3',
    () => MinioServer.start(),
    XML,
    '<ListBucketResult><IsTruncated>true</IsTruncated>' +
      '<NextContinuationToken>a</NextContinuationToken></ListBucketResult>',
  ],
  ['gcs', () => FakeGcsServer.start(), 'application/json', '{"kind":"storage#objects","nextPageToken":"a"}'],
  [
    'azure',
    () => AzuriteServer.start(),
    XML,
    '<EnumerationResults><Blobs/><NextMarker>a</NextMarker></EnumerationResults>',
  ],
])('%s', (_provider, start, ownType, endlessPage) => {
  const server = shared(start);
  const behind = shared((): Promise<Watched> => watched(server()));
  let store: ObjectStore;

  beforeAll(async () => {
    store = await openWithFastRetries(behind().target, server().credentials);
    for (const key of KEYS) await store.putNew(key, Buffer.from(key), neverAborted);
  });

  /** The keys that are listed, or the code of the failure. */
  function listWith(fault: Fault): Promise<unknown> {
    let isActive = true;
    behind().proxy.inject({ ...fault, when: () => isActive });
    return Array.fromAsync(store.list('ns/', neverAborted), ({ key }) => key)
      .catch((error: unknown) => (error as { code: string }).code)
      .finally(() => (isActive = false));
  }

  test.each([
    ['a sign-in page', 'text/html', '<!doctype html><html><title>Sign in</title></html>'],
    ['a page that is labelled like a list', ownType, '<html><body>Maintenance</body></html>'],
    ['foreign XML', XML, '<?xml version="1.0"?><Response><Name>gateway</Name></Response>'],
    ['an empty object', 'application/json', '{}'],
    ['nothing', ownType, ''],
    ['a page that names itself as the next', ownType, endlessPage],
  ])('%s is refused', async (_what, type, body) => {
    expect(await listWith({ respondWith: { status: 200, body, headers: { 'content-type': type } } })).toBe(
      'store-failed',
    );
  });

  test('a list that ends early is refused, wherever it ends', async () => {
    expect(await listWith({})).toEqual(KEYS);
    const bytes = behind().proxy.requests.at(-1)?.received ?? 0;
    const ends = Array.from({ length: 40 }, (_none, at) => Math.ceil(((at + 1) * (bytes - 2)) / 40));
    const results = [];
    for (const end of ends) results.push(await listWith({ response: endAfter(end) }));
    expect(results).toEqual(ends.map(() => 'store-failed'));
  });
});

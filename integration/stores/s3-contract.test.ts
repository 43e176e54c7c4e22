/**
 * What the simulation relies on besides the contract of all stores. Each test runs with MinIO and with the store in
 * memory.
 */
import { text } from 'node:stream/consumers';
import { setTimeout } from 'node:timers/promises';
import { describe, expect, test } from '@jest/globals';
import type { Right } from '../../simulation/store/memory-store.ts';
import { asFailure } from '../../src/base/failure.ts';
import { isStoreFull } from '../../src/stores/failures.ts';
import { isMarker, type ObjectStore, type ObjectVersion, type Upload, type Versions } from '../../src/stores/store.ts';
import { MinioServer } from '../servers/minio.ts';
import { shared } from '../servers/shared.ts';
import { anyKey, content, keys, neverAborted, upload } from './backups.ts';
import { bucketsInMemory, bucketsOf, type TestBucket } from './s3-buckets.ts';

const BODY = Buffer.from('content');
const FORBIDDEN = 'store-forbidden';
const LATER = new Date(Date.now() + 24 * 3_600_000);

/** The outcome of each call when nothing is wrong. */
const USUAL = {
  list: 'ok',
  head: 'ok',
  headMissing: 'none',
  read: 'ok',
  readMissing: 'object-missing',
  putNew: 'ok',
  putExisting: 'object-exists',
  begin: 'ok',
  beginExisting: 'object-exists',
  commit: 'ok',
  commitExisting: 'object-exists',
  delete: 'ok',
  deleteMissing: 'ok',
  abortStale: 'ok',
  isEnabled: 'ok',
  listVersions: 'ok',
  readVersion: 'ok',
  protection: 'versions',
};
type Outcomes = typeof USUAL;

const minio = shared(() => MinioServer.start());

describe.each([
  { name: 'MinIO', newBucket: bucketsOf(minio) },
  { name: 'in memory', newBucket: bucketsInMemory },
])('S3: $name', ({ newBucket }) => {
  describe('versions', () => {
    test.each(['versions', 'lock'] as const)(
      'with %s, a deletion hides an object behind a marker, and frees its key',
      async (protection) => {
        await using bucket = await newBucket(protection);
        const store = await bucket.open();
        await write(store, 'ns/a', ['first', undefined]);
        expect(await keys(store)).toEqual([]);
        expect(await store.head('ns/a', neverAborted)).toBeUndefined();
        expect(await codeOf(content(store, 'ns/a'))).toBe('object-missing');

        await write(store, 'ns/a', ['second']);
        await write(store, 'other', ['x']);
        expect((await content(store, 'ns/a')).toString()).toBe('second');
        expect([...(await versionsOf(store).list('ns/', neverAborted)).keys()]).toEqual(['ns/a']);
        const history = await historyOf(store, 'ns/a');
        expect(history.map(({ bytes }) => bytes)).toEqual([5, 0, 6]);
        expect(history.map(isMarker)).toEqual([false, true, false]);
        const read = history.map((version) => readVersion(store, version).catch(toCode));
        expect(await Promise.all(read)).toEqual(['first', 'store-failed', 'second']);
      },
    );

    test('a deletion of what is not there leaves no marker', async () => {
      await using bucket = await newBucket('versions');
      const store = await bucket.open();
      await write(store, 'twice', ['x', undefined, undefined]);
      await write(store, 'never', [undefined]);
      expect((await historyOf(store, 'twice')).map(isMarker)).toEqual([false, true]);
      expect(await historyOf(store, 'never')).toEqual([]);
    });

    test('the ETag is the same only for the same bytes, written in the same way', async () => {
      await using bucket = await newBucket('versions');
      const store = await bucket.open();
      await write(store, 'a', ['one', undefined, 'one', undefined, 'two', undefined]);
      await upload(store, 'a', Buffer.from('one'));
      const etags = (await historyOf(store, 'a')).flatMap(({ etag }) => etag ?? []);
      expect(etags.map((etag) => etags.indexOf(etag))).toEqual([0, 0, 2, 3]);
    });

    test('a bucket without versions lists only its objects, and forgets a deleted one', async () => {
      await using bucket = await newBucket();
      const store = await bucket.open();
      await write(store, 'kept', ['first', undefined, 'second']);
      await write(store, 'gone', ['x']);
      const [gone] = await historyOf(store, 'gone');
      await store.delete('gone', neverAborted);
      const listed = [...(await versionsOf(store).list('', neverAborted)).values()].flat();
      expect(await Promise.all(listed.map((version) => readVersion(store, version)))).toEqual(['second']);
      expect(await codeOf(readVersion(store, gone))).toBe('store-failed');
    });

    test.each([
      [undefined, { kind: 'nothing' }],
      ['versions', { kind: 'versions' }],
      ['lock', { kind: 'lock', days: 30, removable: false }],
    ] as const)('KEY-3: reports the protection of a bucket with %s', async (protection, expected) => {
      await using bucket = await newBucket(protection);
      const store = await bucket.open();
      expect(await store.protection?.(neverAborted)).toEqual(expected);
      expect(await versionsOf(store).isEnabled(neverAborted)).toBe(protection !== undefined);
      expect(await (await bucket.open(['read'])).protection?.(neverAborted)).toEqual({
        kind: 'unknown',
        needs: 's3:GetBucketObjectLockConfiguration and s3:GetBucketVersioning',
      });
    });

    test.each([true, false])('only some responses show whether there are versions: %s', async (has) => {
      await using bucket = await newBucket(has ? 'versions' : undefined);
      const seenAfter = async (call: (store: ObjectStore) => Promise<unknown>): Promise<unknown> => {
        const store = await bucket.open();
        await call(store);
        return store.versions?.isSeen;
      };
      expect(await seenAfter((store) => historyOf(store, 'a'))).toBeUndefined();
      expect(await seenAfter((store) => upload(store, 'a', BODY))).toBeUndefined();
      expect(await seenAfter((store) => keys(store))).toBeUndefined();
      expect(await seenAfter((store) => store.head('a', neverAborted))).toBeUndefined();
      expect(await seenAfter((store) => versionsOf(store).isEnabled(neverAborted))).toBeUndefined();
      expect(await seenAfter((store) => store.putNew('b', BODY, neverAborted))).toBe(has);
      expect(await seenAfter((store) => content(store, 'a'))).toBe(has);
      expect(await seenAfter((store) => historyOf(store, 'a'))).toBe(has);
      expect(await seenAfter((store) => store.delete('a', neverAborted))).toBeUndefined();
    });
  });

  describe('rights', () => {
    const NO_LIST = { ...fail('list', 'abortStale', 'isEnabled', 'listVersions'), protection: 'unknown' };
    const NO_READ = { ...fail('read', 'readVersion'), beginExisting: 'ok' };
    const NO_DELETE = fail('delete', 'deleteMissing');

    test.each<[Right[], Partial<Outcomes>]>([
      [['list', 'read', 'write', 'delete'], {}],
      [['read', 'write', 'delete'], NO_LIST],
      [['list', 'write', 'delete'], NO_READ],
      [['list', 'read', 'delete'], fail('putNew', 'begin', 'commit', 'abortStale')],
      [['list', 'read', 'write'], NO_DELETE],
      [['write'], { ...NO_LIST, ...NO_READ, ...NO_DELETE, ...fail('head', 'headMissing', 'readMissing') }],
    ])('%j decide which calls are refused', async (rights, refused) => {
      await using bucket = await newBucket('versions');
      const callAll = await prepareCalls(bucket);
      expect(await callAll(await bucket.open(rights))).toEqual({ ...USUAL, ...refused });
    });

    test('where a missing key is hidden from a client that may not list, asking for it is refused', async () => {
      await using bucket = await newBucket('versions');
      const callAll = await prepareCalls(bucket);
      bucket.hideMissing('missing');
      const found = await callAll(await bucket.open(['read', 'write', 'delete']));
      expect(found).toEqual({ ...USUAL, ...NO_LIST, ...fail('headMissing', 'readMissing') });
    });

    test('a client that may not read cannot clean up after a commit that found its key taken', async () => {
      await using bucket = await newBucket();
      const store = await bucket.open(['list', 'write', 'delete']);
      await store.putNew('taken', BODY, neverAborted);
      const begun = await beginWithBody(store, 'taken');
      expect(await codeOf(begun.commit())).toBe('object-exists');
      expect(await begun.abort()).toMatchObject({ code: FORBIDDEN });
      expect(await abortAll(store, 'taken')).toEqual({ ended: [], finished: ['taken'] });
    });
  });

  describe('faults', () => {
    test('during an outage every call fails as unreachable, also those of an upload that has begun', async () => {
      await using bucket = await newBucket('versions');
      const callAll = await prepareCalls(bucket);
      const store = await bucket.open();
      const begun = await beginWithBody(store, 'a');
      await bucket.stop();
      expect(new Set(Object.values(await callAll(store)))).toEqual(new Set(['store-unreachable']));
      expect(await codeOf(begun.commit())).toBe('store-unreachable');
      expect(await begun.abort()).toMatchObject({ code: 'store-unreachable' });
    });

    test('a full store refuses new objects, and nothing else', async () => {
      await using bucket = await newBucket('versions');
      const callAll = await prepareCalls(bucket);
      await bucket.fill();
      const store = await bucket.open();
      expect(await callAll(store)).toEqual({ ...USUAL, putNew: 'store-failed', commit: 'store-failed' });
      expect(await keys(store)).toEqual(['there']);
      expect(await store.putNew('more', BODY, neverAborted).catch(isStoreFull)).toBe(true);
    });

    test('an upload that another client has aborted cannot be committed', async () => {
      await using bucket = await newBucket();
      const store = await bucket.open();
      const begun = await beginWithBody(store, 'lost');
      expect(await abortAll(await bucket.open(), 'lost')).toEqual({ ended: ['lost'], finished: [] });
      await beginWithBody(store, 'lost');
      expect(await codeOf(begun.commit())).toBe('store-failed');
      expect(await begun.abort()).toBeUndefined();
      expect(await keys(store)).toEqual([]);
    });

    test('uploads of one key end one by one, and an abort after the commit changes nothing', async () => {
      await using bucket = await newBucket();
      const store = await bucket.open();
      await beginWithBody(store, 'thrice');
      const aborted = await beginWithBody(store, 'thrice');
      const committed = await beginWithBody(store, 'thrice');
      await aborted.abort();
      await committed.commit();
      expect(await committed.abort()).toBeUndefined();
      expect(await abortAll(store, 'thrice')).toEqual({ ended: [], finished: ['thrice'] });
      expect(await content(store, 'thrice')).toEqual(BODY);
    });
  });

  test('head gives the time of the listing in whole seconds', async () => {
    await using bucket = await newBucket();
    const store = await bucket.open();
    await store.putNew('a', BODY, neverAborted);
    const [listed] = await Array.fromAsync(store.list('', neverAborted));
    const found = await store.head('a', neverAborted);
    expect(found?.modified.getTime()).toBe(listed?.modified.setMilliseconds(0));
  });
});

/** Stores what the calls need. The result makes each call with a client. */
async function prepareCalls(bucket: TestBucket): Promise<(store: ObjectStore) => Promise<Outcomes>> {
  const owner = await bucket.open();
  for (const key of ['there', 'doomed']) await owner.putNew(key, BODY, neverAborted);
  const [version] = await historyOf(owner, 'there');
  await beginWithBody(owner, 'stale/a');
  return async (store) => {
    const head = (key: string): Promise<string> =>
      store.head(key, neverAborted).then((found) => (found ? 'ok' : 'none'), toCode);
    return {
      list: await codeOf(keys(store)),
      head: await head('there'),
      headMissing: await head('missing'),
      read: await codeOf(content(store, 'there')),
      readMissing: await codeOf(content(store, 'missing')),
      putNew: await codeOf(store.putNew('new.json', BODY, neverAborted)),
      putExisting: await codeOf(store.putNew('there', BODY, neverAborted)),
      begin: await codeOf(store.begin('begun', neverAborted)),
      beginExisting: await codeOf(store.begin('there', neverAborted)),
      commit: await codeOf(upload(store, 'new.snap', BODY)),
      commitExisting: await codeOf(upload(store, 'there', BODY)),
      delete: await codeOf(store.delete('doomed', neverAborted)),
      deleteMissing: await codeOf(store.delete('never', neverAborted)),
      abortStale: await codeOf(abortAll(store, 'stale/')),
      isEnabled: await codeOf(versionsOf(store).isEnabled(neverAborted)),
      listVersions: await codeOf(historyOf(store, 'there')),
      readVersion: await codeOf(readVersion(store, version)),
      protection: (await store.protection?.(neverAborted).then(({ kind }) => kind, toCode)) ?? 'none',
    };
  };
}

function fail(...calls: (keyof Outcomes)[]): Partial<Outcomes> {
  return Object.fromEntries(calls.map((call) => [call, FORBIDDEN]));
}

function toCode(error: unknown): string {
  return asFailure(error).code;
}

function codeOf(call: Promise<unknown>): Promise<string> {
  return call.then(() => 'ok', toCode);
}

/** Writes each text to a key in turn, and deletes the key for each `undefined`. */
async function write(store: ObjectStore, key: string, steps: readonly (string | undefined)[]): Promise<void> {
  for (const step of steps) {
    if (step === undefined) await store.delete(key, neverAborted);
    else await store.putNew(key, Buffer.from(step), neverAborted);
    // The S3 client orders versions and markers by their times.
    await setTimeout(2);
  }
}

async function beginWithBody(store: ObjectStore, key: string): Promise<Upload> {
  const begun = await store.begin(key, neverAborted);
  await begun.write(BODY);
  return begun;
}

/** MinIO lists the uploads of all its buckets together, so tests that look at the result use a prefix of their own. */
function abortAll(store: ObjectStore, prefix: string): Promise<unknown> {
  return store.abortStaleUploads(prefix, LATER, neverAborted, anyKey);
}

function versionsOf({ versions }: ObjectStore): Versions {
  if (versions === undefined) throw new Error('the store has no versions');
  return versions;
}

async function historyOf(store: ObjectStore, key: string): Promise<readonly ObjectVersion[]> {
  return (await versionsOf(store).list(key, neverAborted)).get(key) ?? [];
}

async function readVersion(store: ObjectStore, version: ObjectVersion | undefined): Promise<string> {
  if (version === undefined) throw new Error('the version is not listed');
  return text((await versionsOf(store).read(version, neverAborted)).chunks);
}

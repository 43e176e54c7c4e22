/** What every {@link ObjectStore} does, the one in memory included. */
import { randomBytes } from 'node:crypto';
import { expect, test } from '@jest/globals';
import type { ObjectInfo, ObjectStore, Upload } from '../../src/stores/store.ts';
import { until } from '../servers/until.ts';
import { anyKey, content, keys, neverAborted, upload } from './backups.ts';

/** The size of parts that the tests expect. */
export const PART_SIZE = 5 * 2 ** 20;
/** Two full parts and a bit. */
const CONTENT = randomBytes(2 * PART_SIZE + 12_345);
/** Just enough for one part to be sent before the commit. */
const ONE_PART = CONTENT.subarray(0, PART_SIZE + 1);
const SMALL = CONTENT.subarray(0, 12_345);

/** The stores of one kind. */
export interface Subject {
  /** A store with a bucket of its own, and parts of {@link PART_SIZE}. */
  readonly fresh: () => Promise<ObjectStore>;
  readonly toMissingBucket: () => Promise<ObjectStore>;
  /** Whether abandoned uploads can be seen and ended. */
  readonly listsUploads: boolean;
  /** Whether an administrator's write creates a bucket that is missing. */
  readonly createsBuckets?: boolean;
}

/** Declares the tests that need nothing but a store. */
export function testContract({ fresh, toMissingBucket, listsUploads, createsBuckets }: Subject): void {
  test('shows an object only after its commit, and gives back what was written', async () => {
    const store = await fresh();
    const begun = await store.begin('ns/one.snap', neverAborted);
    await begun.write(CONTENT);
    expect(await keys(store)).toEqual([]);
    expect(await store.head('ns/one.snap', neverAborted)).toBeUndefined();

    const stored = await begun.commit();
    expect(stored).toMatchObject({ key: 'ns/one.snap', bytes: CONTENT.length, parts: 3 });
    expect(stored.provenBy).not.toBe('');
    expect(await store.head('ns/one.snap', neverAborted)).toMatchObject({ bytes: CONTENT.length });
    expect(await content(store, 'ns/one.snap')).toEqual(CONTENT);
  });

  test('lets a read end after its beginning, and gives the whole object to the next one', async () => {
    const store = await fresh();
    await upload(store, 'one.snap', ONE_PART);
    const run = new AbortController();
    for await (const chunk of (await store.read('one.snap', run.signal)).chunks) {
      expect(chunk.equals(ONE_PART.subarray(0, chunk.length))).toBe(true);
      break;
    }
    run.abort();
    expect((await content(store, 'one.snap')).equals(ONE_PART)).toBe(true);
  });

  test('leaves nothing of an aborted upload', async () => {
    const store = await fresh();
    const begun = await store.begin('ns/one.snap', neverAborted);
    await begun.write(ONE_PART);
    await expect(begun.abort()).resolves.toBeUndefined();
    expect(await keys(store)).toEqual([]);
  });

  test('ends a write soon after its signal is aborted, with the reason, and can clean up after it', async () => {
    const store = await fresh();
    const controller = new AbortController();
    const begun = await store.begin('ns/one.snap', controller.signal);
    const writing = fill(begun);
    const reason = new Error('interrupted by the test');
    setImmediate(() => controller.abort(reason));
    await expect(writing).rejects.toBe(reason);
    await expect(begun.abort()).resolves.toBeUndefined();
    expect(await keys(store)).toEqual([]);
  });

  test('never replaces an object', async () => {
    const store = await fresh();
    await upload(store, 'one.snap', SMALL);
    await store.putNew('one.json', Buffer.from('first'), neverAborted);
    const taken = { code: 'object-exists' };
    await expect(upload(store, 'one.snap', Buffer.from('second'))).rejects.toMatchObject(taken);
    await expect(store.putNew('one.snap', Buffer.from('second'), neverAborted)).rejects.toMatchObject(taken);
    await expect(store.putNew('one.json', Buffer.from('second'), neverAborted)).rejects.toMatchObject(taken);
    expect(await content(store, 'one.snap')).toEqual(SMALL);
    expect((await content(store, 'one.json')).toString()).toBe('first');
  });

  test('lets one of two writers win a race for a key, and keeps what that one wrote', async () => {
    const store = await fresh();
    const race = ['one', 'two'].map(async (text) => {
      const begun = await store.begin('raced.snap', neverAborted);
      await begun.write(Buffer.from(text));
      return { begun, text };
    });
    const results = await Promise.allSettled(
      (await Promise.all(race)).map(async ({ begun, text }) => {
        try {
          await begun.commit();
          return text;
        } catch (error) {
          await begun.abort();
          throw error;
        }
      }),
    );
    const won = results.filter((result) => result.status === 'fulfilled').map(({ value }) => value);
    const lost = results.filter((result) => result.status === 'rejected');
    expect(lost).toEqual([
      { status: 'rejected', reason: expect.objectContaining({ code: 'object-exists' }) as unknown },
    ]);
    expect([(await content(store, 'raced.snap')).toString()]).toEqual(won);
  });

  test('takes keys with unusual characters as they are', async () => {
    const store = await fresh();
    const names = ['a b', 'a+b', 'a%20b', 'a&b=c', 'ü/é/日本', "it's", '(1)', 'x;y', 'a~b', 'q?x#y'].sort();
    for (const name of names) await store.putNew(name, Buffer.from(name), neverAborted);
    expect((await keys(store)).sort()).toEqual(names);
    for (const name of names) expect((await content(store, name)).toString()).toBe(name);
    await upload(store, 'großes Objekt + 1%.snap', ONE_PART);
    expect(await store.head('großes Objekt + 1%.snap', neverAborted)).toMatchObject({
      bytes: ONE_PART.length,
    });
  });

  test.each(['lost+found/ns/', '.snapshot/ns/', 'Mixed Case/é/', 'e\u0301/.hidden/'])(
    'lists below %j whatever a key opens there',
    async (prefix) => {
      const store = await fresh();
      const written = ['1.snap', '1.snap.json', '1.snap.intact-1'].map((name) => prefix + name).sort();
      for (const key of written) await store.putNew(key, Buffer.from(key), neverAborted);
      expect(await keys(store, prefix)).toEqual(written);
      expect(await keys(store, `${prefix}1.snap.j`)).toEqual([`${prefix}1.snap.json`]);
      for (const key of written) expect((await content(store, key)).toString()).toBe(key);
    },
  );

  test('deletes one object and no other, and does not mind one that is gone', async () => {
    const store = await fresh();
    for (const key of ['a', 'a.json', 'b']) await store.putNew(key, Buffer.from(key), neverAborted);
    await store.delete('a', neverAborted);
    await store.delete('a', neverAborted);
    await store.delete('never/was/there', neverAborted);
    expect(await keys(store)).toEqual(['a.json', 'b']);
  });

  test('lists nothing in an empty bucket and below an unused prefix', async () => {
    const store = await fresh();
    expect(await keys(store)).toEqual([]);
    expect(await keys(store, 'unused/prefix/')).toEqual([]);
  });

  test('aborts old uploads below the prefix, and leaves young ones and those of others', async () => {
    const store = await fresh();
    const left = await store.begin('ours/left.snap', neverAborted);
    const others = await store.begin('others/busy.snap', neverAborted);
    for (const begun of [left, others]) await begun.write(ONE_PART);
    const [past, future] = [-1, 1].map((hours) => new Date(Date.now() + hours * 3_600_000)) as [Date, Date];
    expect(await store.abortStaleUploads('ours/', past, neverAborted, anyKey)).toEqual({
      ended: [],
      finished: [],
    });
    // Azure knows of an upload, and SeaweedFS of its age, only when its first part has arrived.
    const aborted = async (): Promise<readonly string[] | false> => {
      const { ended } = await store.abortStaleUploads('ours/', future, neverAborted, (key) => key.endsWith('.snap'));
      return (!listsUploads || ended.length > 0) && ended;
    };
    const foreign = await store.begin('ours/foreign.tar', neverAborted);
    await foreign.write(ONE_PART);
    expect(await until('the upload is aborted', aborted)).toEqual(listsUploads ? ['ours/left.snap'] : []);
    await others.commit();
    expect(await content(store, 'others/busy.snap')).toEqual(ONE_PART);
    await left.abort();
    await foreign.commit();
    expect(await content(store, 'ours/foreign.tar')).toEqual(ONE_PART);
    await store.delete('ours/foreign.tar', neverAborted);
    expect(await keys(store)).toEqual(['others/busy.snap']);
  });

  test('reports a missing object or bucket', async () => {
    const store = await fresh();
    await expect(content(store, 'none.snap')).rejects.toMatchObject({ code: 'object-missing' });
    const nowhere = await toMissingBucket();
    await expect(keys(nowhere)).rejects.toMatchObject({ code: 'bucket-missing' });
  });

  if (createsBuckets) {
    test('keeps what is written to a missing bucket, which the server creates', async () => {
      const store = await toMissingBucket();
      await upload(store, 'one.snap', SMALL);
      expect((await content(store, 'one.snap')).equals(SMALL)).toBe(true);
    });
  } else {
    test('refuses to write to a missing bucket', async () => {
      const nowhere = await toMissingBucket();
      const missing = { code: 'bucket-missing' };
      await expect(nowhere.begin('one.snap', neverAborted)).rejects.toMatchObject(missing);
      await expect(nowhere.putNew('one.json', Buffer.from('x'), neverAborted)).rejects.toMatchObject(missing);
    });
  }
}

/**
 * Declares the test of a long listing.
 * @param writeAndList stores objects that contain their own key in a new bucket, and lists `ns/cluster/`
 */
export function testListing(pageSize: number, writeAndList: (keys: string[]) => Promise<ObjectInfo[]>): void {
  test('lists three pages of objects in order, and none from beside the prefix', async () => {
    const length = 2 * pageSize + 1;
    const wanted = Array.from({ length }, (_, i) => `ns/cluster/${String(i).padStart(5, '0')}.json`);
    const foreign = ['a', 'ns/cluste', 'ns/cluster-2/1.json', 'ns/cluster.json', 'ns/clusters/1.json', 'z'];
    const before = Date.now();
    const found = await writeAndList([...foreign, ...wanted].reverse());
    expect(found.map(({ key }) => key)).toEqual(wanted);
    expect(found.every(({ key, bytes }) => bytes === key.length)).toBe(true);
    // The store's clock is this machine's here; some report full seconds only.
    expect(found.every(({ modified }) => modified.getTime() >= before - 2_000)).toBe(true);
  }, 600_000);
}

/** Writes until it is aborted. */
async function fill(begun: Upload): Promise<never> {
  for (;;) await begun.write(CONTENT);
}

import { describe, expect, test } from '@jest/globals';
import type { MemoryStore } from '../../../simulation/store/memory-store.ts';
import { listedIds } from '../../archive/engine-list.ts';
import { manifestKey } from '../../archive/keys.ts';
import { aManifest } from '../../archive/testing/manifest.ts';
import { contentsWith, DAY_MS } from '../../history/testing/days.ts';
import { evaluateLatest } from '../../history/verdict.ts';
import { runMaintenance } from '../maintenance/maintenance.ts';
import { addBackup, ago, backup, emptyStore, NOW, repositoryIn, snapshotsIn } from '../testing/backups.ts';
import { parseManifest } from './manifest-io.ts';

const { signal } = new AbortController();
const convert = (contents: object, more = {}) =>
  parseManifest(JSON.stringify({ ...aManifest(), version: 1, contents, ...more }));

const OF_0_3 = { entries: 70, mounts: 5, engines: 'apps:24:10:9 keys:4 people:4 unused:3 new:3' };
const OF_0_4 = { ...OF_0_3, lasting: { entries: 30, mounts: 3, engines: 'kt2ii0k0' } };
const OF_0_5 = { ...OF_0_4, separate: 'keys:2 people:5:1:0' };
const OF_0_6 = { ...OF_0_5, ids: { keys: 'keys:aaaaaabbbbbb', authMethods: 'users', namespaces: '' } };
const WITHOUT_IDS = ['authMethods', 'namespaces', 'externalKeys'];

test.each([
  [OF_0_4, 't:keys:2 i:people:4 k:new:0:0:0', WITHOUT_IDS],
  [OF_0_5, 't:keys:2:2 i:people:4:5:1:0 k:new:0:0:0', WITHOUT_IDS],
  [{ ...OF_0_5, separate: '+2 people:5:1:0' }, 't:keys:2 i:people:4:5:1:0 k:new:0:0:0', WITHOUT_IDS],
  [OF_0_6, 't:keys:2:2:aaaaaabbbbbb i:people:4:5:1:0 k:new:0:0:0 a:users', ['externalKeys']],
])('the lists of a manifest become one, and what they lack stays unknown: %#', (contents, list, unlisted) => {
  expect(convert(contents)).toEqual(
    aManifest({ contents: { entries: 30, engines: 3, list: `k:apps:24:10:9 ${list}`, unlisted } }),
  );
});

test.each([
  { entries: 30, mounts: 2 },
  OF_0_3,
  { ...OF_0_4, lasting: { entries: -1 } },
  ...['', 'k', '1kk', 'k k', 'kk-1', 'kkkkkk'].map((engines) => ({
    ...OF_0_4,
    lasting: { ...OF_0_4.lasting, engines },
  })),
])('a manifest without usable lasting counts has no counts, and stays a backup: %j', (contents) => {
  expect(convert(contents)).toEqual(aManifest());
});

test('two engines with one short ID do not shift the others', () => {
  const { contents } = convert({ engines: 'a:9 a:8 b:6', lasting: { entries: 8, mounts: 3, engines: 'p4s1t3' } });
  expect(contents?.list).toBe('p:a:4 t:b:3');
});

test('a full list may have left out engines as large as its last, with keys', () => {
  const engines = Array.from({ length: 1_500 }, (_, at) => `${at}:${2_000 - at}`).join(' ');
  const { contents } = convert({ engines, lasting: { entries: 1, mounts: 1_600, engines: 'x'.repeat(1_500) } });
  expect([contents && listedIds(contents).engines.size, contents?.largestUnlisted]).toEqual([
    1_500,
    { entries: 501, keys: 501 },
  ]);
});

test('a version before 2.0 is one of Vault', () => {
  expect(convert(OF_0_3, { openbao: { version: '1.14.1' } }).product).toBe('vault');
});

describe('in a bucket with both versions', () => {
  async function addOld(store: MemoryStore, age: number, contents: object | undefined, more = {}): Promise<string> {
    const key = await addBackup(store, age * DAY_MS, 100 - age, more);
    const { body, modified } = store.bucket.get(manifestKey(key)) ?? {};
    const manifest = { ...(JSON.parse(String(body)) as object), version: 1, contents };
    store.bucket.put(manifestKey(key), Buffer.from(JSON.stringify(manifest)), modified);
    return key;
  }

  /** Makes a backup. Returns whether its run holds retention, and whether it and a later restore have a doubt. */
  async function alarms(store: MemoryStore, list: string, maxCount = 1): Promise<boolean[]> {
    const key = await addBackup(store, 0, 100, {
      contents: { ...contentsWith('', 30), list },
      source: { role: 'leader', address: 'here' },
    });
    const made = parseManifest(String(store.bucket.get(manifestKey(key))?.body));
    const run = { repository: repositoryIn(store), policy: { abandonedAfter: DAY_MS, maxCount }, now: NOW, signal };
    const { held, verdict } = await runMaintenance({ ...run, made });
    const { doubts } = evaluateLatest(await repositoryIn(store).list(signal), { now: NOW });
    return [held !== undefined, verdict?.doubt !== undefined, doubts.length > 0];
  }

  const SAME = 't:keys:2:2:aaaaaabbbbbb k:apps:24:10:9 i:people:4:5:1:0 a:users';
  const [NONE, ALL] = [false, true].map((each) => [each, each, each]);

  test.each([OF_0_3, OF_0_4, OF_0_5, OF_0_6])('the upgrade is no loss, and old sidecars go: %#', async (contents) => {
    const store = emptyStore();
    const old = await addOld(store, 1, contents);
    for (const suffix of ['counts', 'lasting']) store.bucket.put(`${old}.${suffix}`, Buffer.from('{}'));
    expect(await alarms(store, SAME)).toEqual(NONE);
    expect(store.bucket.objects(old)).toEqual([]);
  });

  test.each([
    ['an engine', OF_0_4, SAME.replace('k:apps:24:10:9', '')],
    ['a key', OF_0_5, SAME.replace('2:2:aaaaaa', '1:1:')],
    ['a key that another replaces', OF_0_6, SAME.replace('bbbbbb', 'cccccc')],
    ['all keys, while the settings stay', OF_0_6, SAME.replace('t:keys:2:2:aaaaaabbbbbb', 'x:keys:1')],
  ])('the loss of %s is noticed, and the old manifest is not rewritten', async (_what, contents, list) => {
    const store = emptyStore();
    const key = manifestKey(await addOld(store, 1, contents));
    const before = store.bucket.get(key);
    expect(await alarms(store, list)).toEqual(ALL);
    expect(store.bucket.get(key)).toBe(before);
  });

  const found = { kind: 'EntriesLost', firstBad: backup(DAY_MS).key, keepsAll: false };
  test.each([
    'This backup has data that newer ones lack.',
    JSON.stringify({ breaks: [{ ...found, engine: { id: 'apps', hasVanished: false } }] }),
  ])('the mark of a backup without counts holds, although the engine was filled again: %s', async (mark) => {
    const store = emptyStore();
    const good = await addOld(store, 2, OF_0_3);
    store.bucket.put(`${good}.keep`, Buffer.from(mark));
    expect(await alarms(store, SAME)).toEqual(ALL);
    expect(await snapshotsIn(store)).toContain(good);
  });

  test.each([
    ['is confirmed', {}, {}, NONE],
    ['is not confirmed', { proven: false }, {}, ALL],
    ['went into other servers', { addresses: ['elsewhere'] }, {}, ALL],
    ['went into an older clone', {}, { raft: { index: 5, term: 1 } }, ALL],
    ['went into new servers', {}, { cluster: { id: '0123abcd-scratch', name: '' } }, ALL],
  ])('a restore that 0.2.0 has marked ends a loss, or not, if it %s', async (_what, changes, servers, alarm) => {
    const store = emptyStore();
    const good = await addOld(store, 4, OF_0_3);
    store.bucket.put(`${good}.keep`, Buffer.from('This backup has data that newer ones lack.'));
    await addOld(store, 3, OF_0_3);
    const saved = await addOld(store, 2, OF_0_3, { kind: 'pre-restore', ...servers });
    const mark = { key: good, clusterId: aManifest().cluster.id, addresses: ['here'], proven: true, ...changes };
    store.bucket.put(`${saved}.replaced`, Buffer.from(JSON.stringify(mark)), ago(1.5 * DAY_MS));
    expect(await alarms(store, SAME)).toEqual(alarm);
  });

  test.each([
    ['0.1.0', NONE],
    ['0.2.0', ALL],
  ])('a cluster ID that returns after a pre-restore backup of %s shows a restore, or not', async (executor, alarm) => {
    const store = emptyStore();
    const cluster = { id: '0123abcd-empty', name: '' };
    await addOld(store, 3, undefined);
    await addOld(store, 2, undefined, { cluster });
    await addOld(store, 1, undefined, { cluster, kind: 'pre-restore', executor });
    expect(await alarms(store, SAME, 9)).toEqual(alarm);
  });
});

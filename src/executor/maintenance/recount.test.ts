import { describe, expect, test } from '@jest/globals';
import type { MemoryStore } from '../../../simulation/store/memory-store.ts';
import { manifestKey } from '../../archive/keys.ts';
import { type BackupManifest, describeArchive } from '../../archive/manifest.ts';
import { stateEntry } from '../../archive/testing/entries.ts';
import { pack, snapshotFiles } from '../../archive/testing/generate.ts';
import { readState } from '../../archive/testing/read-state.ts';
import { DAY_MS } from '../../history/testing/days.ts';
import { evaluateLatest } from '../../history/verdict.ts';
import { ago, backup, emptyStore, NOW, repositoryIn } from '../testing/backups.ts';
import { runMaintenance } from './maintenance.ts';

const { signal } = new AbortController();
const hashes = (folder: string, count: number): string[] =>
  Array.from({ length: count }, (_none, at) => `${folder}/${String(at).padStart(64, '0')}`);

const SERVER = [
  ...hashes('core/versions', 30),
  ...hashes('logical/secret', 20),
  'logical/ssh/roles/a',
  'logical/ssh/salt',
];
const APPS = hashes('logical/apps', 6);
const SHORT_LIVED = {
  'AppRole secret IDs': hashes('auth/approle/secret_id/role', 200),
  'one-time passwords': hashes('logical/ssh/otp', 6),
  'an empty namespace': ['assignment/allow_all', 'provider/default']
    .map((key) => `namespaces/team/logical/identity/oidc_provider/${key}`)
    .concat('namespaces/team/logical/identity/oidc_tokens/named_keys/default'),
};

/** Stores a backup with these storage keys, as the present executor, that of 0.3.0 or that of 0.1.0 does. */
async function add(
  store: MemoryStore,
  age: number,
  keys: readonly string[],
  by: 'first' | 'old' | 'new',
): Promise<BackupManifest> {
  const content = Buffer.concat([...SERVER, ...keys].sort().map((key) => stateEntry(key)));
  const body = Buffer.concat([...pack(snapshotFiles({ stateBytes: 1, content, index: 100 - age }), 1)]);
  const { contents, ...described } = describeArchive((await readState([body])).archive, 'static');
  const counted = {
    new: contents,
    old: contents && { ...contents, lasting: undefined },
    first: contents && { entries: contents.entries, mounts: contents.mounts },
  }[by];
  const manifest = { ...backup(age * DAY_MS), ...described, contents: counted };
  store.bucket.put(manifest.key, body, manifest.finished);
  store.bucket.put(manifestKey(manifest.key), Buffer.from(JSON.stringify(manifest)), manifest.finished);
  return manifest;
}

/**
 * Whether a run after this backup holds retention, whether its report has a doubt, and whether a later restore has one.
 */
async function alarms(store: MemoryStore, made: BackupManifest): Promise<boolean[]> {
  const policy = { abandonedAfter: DAY_MS };
  const { held, verdict } = await runMaintenance({
    repository: repositoryIn(store),
    policy,
    made,
    now: NOW,
    signal,
  });
  const { doubts } = evaluateLatest(await repositoryIn(store).list(signal), { now: NOW });
  return [held !== undefined, verdict?.doubt !== undefined, doubts.length > 0];
}

const [NONE, ALL] = [false, true].map((each) => [each, each, each]);
const mark = (store: MemoryStore, good: BackupManifest, bad: BackupManifest, more: object): void => {
  const breaks = [{ kind: 'EntriesLost', firstBad: bad.key, keepsAll: false, ...more }];
  store.bucket.put(`${good.key}.keep`, Buffer.from(JSON.stringify({ breaks })));
};

describe.each([
  ['new', 'new'],
  ['old', 'new'],
  ['new', 'old'],
  ['old', 'old'],
] as const)('between a backup of the %s executor and one of the %s', (first, second) => {
  test.each(Object.entries(SHORT_LIVED))('the end of %s is no loss', async (_what, keys) => {
    const store = emptyStore();
    await add(store, 3, keys, first);
    await add(store, 2, keys, first);
    await add(store, 1, [], second);
    expect(await alarms(store, await add(store, 0, [], 'new'))).toEqual(NONE);
  });

  test('a lost engine is one, also beside credentials that grow', async () => {
    const store = emptyStore();
    await add(store, 2, APPS, first);
    await add(store, 1, SHORT_LIVED['AppRole secret IDs'], second);
    expect(await alarms(store, await add(store, 0, [], 'new'))).toEqual(ALL);
  });
});

test.each([
  ['AppRole secret IDs', { keepsAll: true }],
  ['one-time passwords', { engine: { id: 'ssh', hasVanished: false } }],
] as const)(
  'the mark that an earlier executor has left for %s raises no alarm, and goes after 30 days',
  async (name, found) => {
    const store = emptyStore();
    const good = await add(store, 32, SHORT_LIVED[name], 'old');
    mark(store, good, await add(store, 31, [], 'old'), found);
    expect(await alarms(store, await add(store, 0, [], 'new'))).toEqual(NONE);
    expect([`${good.key}.keep`, `${good.key}.counts`].map((key) => store.bucket.get(key))).toEqual([
      undefined,
      undefined,
    ]);
  },
);

test('a transit engine that has only its settings left has lost its key', async () => {
  const store = emptyStore();
  const settings = ['logical/transit/config/keys'];
  await add(store, 1, [...settings, 'logical/transit/archive/a', 'logical/transit/policy/a'], 'new');
  expect(await alarms(store, await add(store, 0, settings, 'new'))).toEqual(ALL);
});

test('the mark of an earlier executor for a true loss stays, also if the backup that showed it is gone and the engine was filled again', async () => {
  const store = emptyStore();
  const good = await add(store, 2, APPS, 'old');
  mark(store, good, backup(DAY_MS), { engine: { id: 'apps', hasVanished: false } });
  expect(await alarms(store, await add(store, 0, APPS, 'new'))).toEqual(ALL);
});

test.each([
  ['a clock that was ahead', -1, undefined],
  ['an earlier origin', 1, 'earlier'],
])('an engine is missed that only a backup of 0.1.0 with %s has', async (_what, age, origin) => {
  const store = emptyStore();
  const good = await add(store, age, APPS, 'first');
  const stored = ago(DAY_MS);
  const snapshot = store.bucket.get(good.key)?.body ?? Buffer.alloc(0);
  store.bucket.put(good.key, snapshot, stored);
  store.bucket.put(manifestKey(good.key), Buffer.from(JSON.stringify({ ...good, origin })), stored);
  const made = { ...(await add(store, 0, [], 'new')), raft: good.raft };
  const policy = { abandonedAfter: DAY_MS };
  const { held } = await runMaintenance({ repository: repositoryIn(store), policy, made, now: NOW, signal });
  expect(held?.losses).toContainEqual(expect.objectContaining({ engine: 'apps' }));
});

test('a run that deletes the first backup with a loss leaves nothing to count for the next', async () => {
  const store = emptyStore();
  await add(store, 4, APPS, 'old');
  for (const age of [3, 2, 1]) await add(store, age, [], 'old');
  const made = await add(store, 0, [], 'new');
  const policy = { abandonedAfter: DAY_MS, maxCount: 3 };
  const maintain = () => runMaintenance({ repository: repositoryIn(store), policy, made, now: NOW, signal });
  const counted = (): string[] =>
    store.bucket.objects('').flatMap((each) => (each.key.endsWith('.lasting') ? each.key : []));
  expect((await maintain()).deleted).toEqual([backup(3 * DAY_MS).key]);
  const before = counted();
  await maintain();
  expect(counted()).toEqual(before);
});

test('an engine that was lost between two backups of 0.1.0 is a loss', async () => {
  const store = emptyStore();
  await add(store, 3, APPS, 'first');
  await add(store, 2, [], 'first');
  await add(store, 1, [], 'first');
  const [isHeld, , isRestoreRefused] = await alarms(store, await add(store, 0, [], 'new'));
  expect({ isHeld, isRestoreRefused }).toEqual({ isHeld: true, isRestoreRefused: true });
});

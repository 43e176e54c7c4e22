import { describe, expect, jest, test } from '@jest/globals';
import type { MemoryStore } from '../../../simulation/store/memory-store.ts';
import { manifestKey, objectKey } from '../../archive/keys.ts';
import type { BackupManifest } from '../../archive/manifest.ts';
import { shortId } from '../../archive/short-id.ts';
import { asFailure, Failure, type FailureCode, sentence } from '../../base/failure.ts';
import { historyWithMarks, type MarkedBackup } from '../../history/testing/past.ts';
import { evaluateLatest, type LatestQuery } from '../../history/verdict.ts';
import { ago, backup, LOCATION, NOW, repositoryIn, storeWith } from '../testing/backups.ts';
import { summarizePredecessors } from './predecessor.ts';
import { type BackupQuery, backupsToTry, LATEST, selectBackup } from './select.ts';
import { findUnusable } from './unusable.ts';

test('the latest backup is one of the given origin, if it has made any', async () => {
  const own = { ...backup(2), origin: 'own' };
  const other = { ...backup(1), origin: 'other' };
  const latestFor = async (origin?: string) => {
    const selector = { wanted: LATEST, origin, now: NOW, withoutManifest: false };
    return (await selectBackup(repositoryIn(storeWith(own, other)), selector, new AbortController().signal)).key;
  };
  expect(await latestFor('own')).toBe(own.key);
  expect(await latestFor('one that was rebuilt')).toBe(other.key);
  expect(await latestFor()).toBe(other.key);
});

test.each(['store-forbidden', 'store-failed'] as const)(
  'an old backup is not restored silently because the newest one cannot be read (%s)',
  async (code) => {
    const old = backup(2);
    const newest = backup(1);
    const store = storeWith(old, newest);
    const read = store.read.bind(store);
    jest.spyOn(store, 'read').mockImplementation((key) => {
      const isLocked = key === manifestKey(newest.key);
      return isLocked ? Promise.reject(new Failure(code, 'no')) : read(key);
    });
    const selector = { wanted: LATEST, now: NOW, withoutManifest: false };
    const { signal } = new AbortController();
    await expect(selectBackup(repositoryIn(store), selector, signal)).rejects.toMatchObject({
      code: 'store-forbidden',
      message: expect.stringContaining(`${newest.key} is newer than ${old.key}`),
    });
    const before = newest.started;
    expect(await selectBackup(repositoryIn(store), { ...selector, before }, signal)).toMatchObject({
      key: old.key,
    });
  },
);

const HOUR = 3_600_000;
const signal = new AbortController().signal;
const selector: BackupQuery = { wanted: LATEST, now: NOW, withoutManifest: false };

/** The key that is selected, or the failure as people read it. */
function outcome(store: MemoryStore, changes: Partial<BackupQuery> = {}): Promise<string> {
  return selectBackup(repositoryIn(store), { ...selector, ...changes }, signal).then(
    ({ key }) => key,
    (error: unknown) => sentence(asFailure(error)),
  );
}

function archive(store: MemoryStore, key: string): void {
  const read = store.read.bind(store);
  store.read = (name) =>
    name.startsWith(key) ? Promise.reject(new Failure('object-archived', `${name}: is archived`)) : read(name);
}

const DAMAGES: [string, FailureCode, (store: MemoryStore, manifest: BackupManifest) => unknown][] = [
  ['is cut', 'not-a-backup', (store, { key }) => store.bucket.put(key, Buffer.from('sn'))],
  [
    'has junk as its manifest',
    'not-a-backup',
    (store, { key }) => store.bucket.put(manifestKey(key), Buffer.from('{')),
  ],
  [
    'is of a newer format',
    'not-a-backup',
    (store, each) => store.bucket.put(manifestKey(each.key), Buffer.from(JSON.stringify({ ...each, version: 3 }))),
  ],
  ['has lost its manifest', 'not-a-backup', (store, { key }) => store.delete(manifestKey(key))],
  ['has lost its snapshot', 'object-missing', (store, { key }) => store.delete(key)],
  ['is archived', 'object-archived', (store, { key }) => archive(store, key)],
];

describe.each(DAMAGES)('a backup that %s', (_what, code, damage) => {
  const oldest = backup(3 * HOUR);
  const old = backup(2 * HOUR);
  const newest = backup(HOUR);
  const damaged = async (...broken: BackupManifest[]): Promise<MemoryStore> => {
    const store = storeWith(oldest, old, newest);
    for (const each of broken) await damage(store, each);
    return store;
  };

  test('makes latest an error that names the next older one, and is in the inventory', async () => {
    const store = await damaged(newest);
    const failure = await outcome(store);
    expect(failure).toContain(`${newest.key} is newer than ${old.key}, and cannot be used`);
    expect(failure).toContain(`(${code})`);
    expect(failure).toContain(`The next older backup is ${old.key}`);
    expect(await outcome(store, { before: newest.started })).toBe(old.key);
    expect(findUnusable(await repositoryIn(store).list(signal), selector)).toBe(newest.key);
  });

  test('does not matter when it is older than the latest', async () => {
    const store = await damaged(old);
    expect(await outcome(store)).toBe(newest.key);
    expect(findUnusable(await repositoryIn(store).list(signal), selector)).toBeUndefined();
  });

  test('is named once to a command that continues with older backups', async () => {
    const steps = async (broken: BackupManifest): Promise<string[][]> =>
      (await Array.fromAsync(backupsToTry(repositoryIn(await damaged(broken)), selector, signal))).map(
        ({ manifest, skipped }) => [...skipped, manifest].map(({ key }) => key),
      );
    expect(await steps(newest)).toEqual([[newest.key, old.key], [oldest.key]]);
    expect(await steps(old)).toEqual([[newest.key], [old.key, oldest.key]]);
  });
});

test('a young snapshot without a manifest is a warning, unless it is the copy of an old one', async () => {
  const old = backup(48 * HOUR);
  const copied = backup(24 * HOUR);
  const young = backup(60_000);
  const store = storeWith(old);
  store.bucket.put(young.key, Buffer.from('snap'), ago(1_000));
  const warn = jest.fn();
  expect(await outcome(store, { warn })).toBe(old.key);
  expect(warn.mock.calls).toEqual([[expect.stringContaining(`${young.key} is newer and has no manifest yet`)]]);
  store.bucket.put(copied.key, Buffer.from('snap'), ago(1_000));
  expect(await outcome(store)).toContain(`${copied.key} is newer than ${old.key}`);
});

test('latest warns if retention keeps an older backup for its data', async () => {
  const good = backup(2 * HOUR);
  const latest = backup(HOUR);
  const store = storeWith(good, latest);
  store.bucket.put(`${good.key}.keep`, Buffer.from('kept'));
  const warn = jest.fn();
  expect(await outcome(store, { warn })).toBe(latest.key);
  await outcome(store, { warn, accepted: latest.key });
  expect(warn.mock.calls).toEqual([[expect.stringContaining(`lacks data of the older ${shortId(good.key)}`)]]);
});

test('archived backups are known by their keys, and selecting one fails as archived', async () => {
  const old = backup(2 * HOUR);
  const newest = backup(HOUR);
  const store = storeWith(old, newest);
  archive(store, old.key);
  expect(await outcome(store, { before: newest.started })).toContain('(object-archived)');
  expect((await repositoryIn(store).list(signal)).archived).toMatchObject([{ key: old.key }]);
});

describe('a backup from the future', () => {
  const future = { ...backup(-5 * 8_760 * HOUR), raft: { index: 999_999, term: 3 } };
  const real = backup(HOUR);
  const storedAt = (time: Date): MemoryStore => {
    const store = storeWith(real, future);
    store.bucket.put(future.key, Buffer.from('snap'), time);
    return store;
  };

  test('is named and skipped if the store received a real one later', async () => {
    const warn = jest.fn();
    expect(await outcome(storedAt(ago(2 * HOUR)), { warn })).toBe(real.key);
    expect(warn.mock.calls.map(String)).toEqual([expect.stringMatching(`${future.key}: .* in the future`)]);
  });

  test('is an error if it may have the newest data: the clock of this machine may be the wrong one', async () => {
    expect(await outcome(storedAt(NOW))).toMatch(/is newer than .* in the future .*Check the clocks/);
  });
});

test('a backup that was stored last and has the highest index is not skipped because its clock was behind', async () => {
  const first = backup(2 * HOUR);
  const behind = { ...backup(9 * HOUR), raft: { index: 50, term: 3 } };
  const store = storeWith(first, behind);
  expect(await outcome(store)).toBe(first.key);
  store.bucket.put(behind.key, Buffer.from('snap'), ago(HOUR));
  expect(await outcome(store)).toMatch(new RegExp(`two backups: ${first.key} .* ${behind.key}`));
});

test('latest warns after a restore of an older backup, until the next backup', async () => {
  const at = (index: number): BackupManifest => ({ ...backup((9 - index) * HOUR), raft: { index, term: 1 } });
  const saved = (index: number): BackupManifest => ({ ...at(index), kind: 'pre-restore' });
  const good = at(1);
  const bad = at(2);
  const warnings = async (last: BackupManifest, restored?: BackupManifest): Promise<unknown[]> => {
    const store = storeWith(good, bad, last);
    const { key, raft, cluster } = restored ?? last;
    const record = { key, raftIndex: raft.index, clusterId: cluster.id, addresses: ['a'], proven: true };
    if (restored) store.bucket.put(`${last.key}.replaced`, Buffer.from(JSON.stringify(record)), last.finished);
    const warn = jest.fn();
    await outcome(store, { warn });
    return warn.mock.calls.flat();
  };
  expect(await warnings(saved(3), good)).toEqual([
    expect.stringMatching(`^backup ${shortId(bad.key)} .*discarded.*${shortId(good.key)}`),
  ]);
  expect(await warnings(saved(4), saved(3))).toEqual([expect.stringContaining(`${saved(3).key} has since`)]);
  expect(await warnings(saved(3), bad)).toEqual([]);
  expect(await warnings(at(3))).toEqual([]);
});

test.each(['the same', 'a later'])('latest reports a restore of another backup into %s origin', async (origin) => {
  const at = (index: number): BackupManifest => ({
    ...backup((9 - index) * HOUR),
    raft: { index, term: 1 },
    origin: 'the same',
  });
  const saved = (index: number): BackupManifest => ({ ...at(index), kind: 'pre-restore', origin });
  const good = at(1);
  const latest = at(2);
  const newer = saved(3);
  const last = saved(4);
  const discarded = async ({ key, raft, cluster }: BackupManifest, before?: Date): Promise<unknown> => {
    const store = storeWith(good, latest, newer, last);
    const addresses = [latest.source?.address ?? 'a'];
    const record = { key, raftIndex: raft.index, clusterId: cluster.id, addresses, proven: true };
    store.bucket.put(`${last.key}.replaced`, Buffer.from(JSON.stringify(record)), last.finished);
    return (await selectBackup(repositoryIn(store), { ...selector, before }, signal)).doubts?.[0]?.alternative;
  };
  expect(await discarded(good)).toBe(good.key);
  expect(await discarded(newer)).toBe(newer.key);
  expect(await discarded(latest)).toBeUndefined();
  expect(await discarded(newer, newer.started)).toBeUndefined();
});

const findPredecessor = (backups: readonly MarkedBackup[], query: LatestQuery) =>
  summarizePredecessors(evaluateLatest(historyWithMarks(backups), query).predecessors, query.now);

/** The mark of 0.2.0 for a restore right after a backup. */
function markReplaced({ bucket }: MemoryStore, last: BackupManifest, { key, cluster }: BackupManifest): void {
  const mark = { key, clusterId: cluster.id, addresses: [], proven: true };
  bucket.put(`${last.key}.replaced`, Buffer.from(JSON.stringify(mark)), last.finished);
}

describe('a cluster that was created again', () => {
  const made = (
    hours: number,
    origin: string,
    id: string,
    kind: BackupManifest['kind'] = 'scheduled',
  ): BackupManifest => {
    const each = backup(hours * HOUR);
    const cluster = { id: id.repeat(12), name: '' };
    const key = objectKey({ ...LOCATION, time: each.started, kind, clusterId: cluster.id });
    return { ...each, key, kind, origin, cluster };
  };
  const older = made(9, 'old', 'a');
  const lost = made(8, 'old', 'a');
  const empty = made(3, 'new', 'b');
  const all = [older, lost, empty];

  test.each(['new', 'a third one', undefined])('makes latest show both candidates (origin %s)', async (origin) => {
    expect(await outcome(storeWith(...all), { origin })).toMatch(
      new RegExp(`two backups: ${empty.key} .* ${lost.key} .*\\(config\\)`),
    );
  });

  test('makes latest show the first cluster too after a second loss', async () => {
    const third = made(1, 'new', 'c');
    expect(await outcome(storeWith(...all, third))).toContain(
      `3 backups: ${third.key} of the newest cluster with this name, or ${lost.key}, ${empty.key} of earlier ones`,
    );
  });

  test('stays in doubt when it gets the origin of its predecessor after its first backup', async () => {
    const next = made(2, 'old', 'b');
    expect(await outcome(storeWith(...all, next), { origin: 'old' })).toMatch(
      new RegExp(`two backups: ${next.key} .* ${lost.key} `),
    );
  });

  test('gets the old data without a question until it has a backup, and with a time before that', async () => {
    const saved = made(3, 'new', 'b', 'pre-restore');
    expect(await outcome(storeWith(older, lost, saved), { origin: 'new' })).toBe(lost.key);
    expect(await outcome(storeWith(...all), { origin: 'new', before: ago(4 * HOUR) })).toBe(lost.key);
  });

  test('stays in doubt for a time before the old data was restored', async () => {
    const store = storeWith(...all, made(2, 'new', 'b', 'pre-restore'), made(1, 'new', 'a'));
    expect(await outcome(store, { origin: 'new', before: ago(1.5 * HOUR) })).toMatch(
      new RegExp(`two backups: ${empty.key} .* ${lost.key} `),
    );
    expect(await outcome(store, { origin: 'new', before: ago(4 * HOUR) })).toBe(lost.key);
    expect(await outcome(store, { origin: 'new', before: ago(20 * HOUR) })).toMatch('give a later time');
  });

  test('is in doubt with the same origin too, until its data is accepted', async () => {
    const rebuilt = made(3, 'old', 'b');
    const store = storeWith(older, lost, rebuilt);
    expect(await outcome(store, { origin: 'old' })).toMatch(new RegExp(`two backups: ${rebuilt.key} .* ${lost.key} `));
    expect(await outcome(store, { origin: 'old', accepted: rebuilt.key })).toBe(rebuilt.key);
    expect(await outcome(store, { origin: 'old', before: ago(4 * HOUR) })).toBe(lost.key);
    // A pre-restore backup shows no restore: the cluster may have been lost before it.
    const unfinished = storeWith(lost, made(5, 'old', 'a', 'pre-restore'), rebuilt);
    expect(await outcome(unfinished, { origin: 'old' })).toMatch('two backups');
    expect(await outcome(unfinished, { origin: 'old', before: ago(4 * HOUR) })).toBe(lost.key);
  });

  test('never gets discarded data by a time, also after retention has deleted the old backups', async () => {
    const restored = made(1, 'new', 'a');
    const store = storeWith(empty, restored);
    markReplaced(store, empty, lost);
    expect(await outcome(store, { origin: 'new', before: ago(1.5 * HOUR) })).toMatch(
      /has since been restored, which is of another cluster \(config\)/,
    );
    expect(await outcome(store, { origin: 'new', before: ago(1.5 * HOUR) })).toContain(
      `full names: ${lost.key} and ${empty.key}`,
    );
    expect(await outcome(store, { origin: 'new' })).toBe(restored.key);
  });

  test('is in doubt also if its predecessor had undone a restore', async () => {
    const before = made(7, 'old', 'a', 'pre-restore');
    const between = made(6, 'old', 'c', 'pre-restore');
    const rebuilt = made(3, 'old', 'b');
    const store = storeWith(lost, before, between, rebuilt);
    for (const [from, to] of [
      [before, between],
      [between, before],
    ] as const) {
      markReplaced(store, from, to);
    }
    expect(await outcome(store, { origin: 'old' })).toMatch('two backups');
    expect(await outcome(store, { origin: 'old', before: ago(4 * HOUR) })).toBe(lost.key);
  });

  test('rehearses only its own backups, with a warning', async () => {
    const warn = jest.fn();
    const tried = backupsToTry(repositoryIn(storeWith(...all)), { ...selector, ignorePredecessor: true, warn }, signal);
    expect(await Array.fromAsync(tried)).toMatchObject([{ manifest: { key: empty.key } }]);
    expect(warn.mock.calls.map(String)).toEqual([expect.stringContaining(lost.key)]);
  });

  test('counts its predecessors if there are several', () => {
    const found = findPredecessor([...all, made(1, 'third', 'c')], { now: NOW, origin: 'third' });
    expect(found).toMatchObject({ count: 3, newest: empty.key, clusters: 2 });
  });

  test('has a predecessor until a restore has taken over', async () => {
    const successor = { now: NOW, origin: 'new' };
    const finished = lost.finished.toISOString();
    expect(findPredecessor(all, successor)).toEqual({ count: 2, newest: lost.key, finished });
    const restored = made(2, 'new', 'a');
    expect(findPredecessor([...all, restored], successor)).toMatchObject({ newest: empty.key });
    const taken = all.map((each) =>
      each === empty
        ? { ...each, replacedBy: { key: lost.key, clusterId: lost.cluster.id, addresses: [], proven: true } }
        : each,
    );
    expect(findPredecessor([...taken, restored], successor)).toBeUndefined();
    const store = storeWith(...all, restored);
    markReplaced(store, empty, lost);
    expect(await outcome(store, { origin: 'new' })).toBe(restored.key);
    // After the next disaster, the empty backups of the second cluster raise no question.
    const again = [...taken, restored, made(1, 'third', 'a')];
    expect(findPredecessor(again, { now: NOW, origin: 'third' })).toBeUndefined();
  });

  test('has none once its data is accepted, but a leftover or foreign setting accepts nothing', async () => {
    const after = (accepted: string) => findPredecessor(all, { now: NOW, origin: 'new', accepted })?.count;
    expect([empty.key, lost.key].map(after)).toEqual([undefined, 2]);
    expect(await outcome(storeWith(...all), { accepted: lost.key })).toMatch('two backups');
    const wrong = [older.key, empty.key.replace('prod', 'test'), made(-99, 'new', 'b').key, 'yes'];
    expect(wrong.map(after)).toEqual([2, 2, 2, 2]);
    expect(await outcome(storeWith(...all), { accepted: empty.key })).toBe(empty.key);
  });

  test('without origins is known by its cluster ID, until a restore has replaced its data', async () => {
    const first = { ...lost, origin: undefined };
    const second = { ...empty, origin: undefined };
    const store = storeWith(first, second);
    expect(await outcome(store)).toMatch(new RegExp(`two backups: ${empty.key} .* ${lost.key}`));
    expect(await outcome(store, { accepted: empty.key })).toBe(empty.key);

    const restored = { ...made(2, '', 'a'), origin: undefined };
    expect(await outcome(storeWith(first, second, restored))).toContain('two backups');
    const pruned = storeWith(second, restored);
    markReplaced(pruned, second, lost);
    expect(await outcome(pruned)).toBe(restored.key);
  });

  test('without origins stays ambiguous while two clusters make backups in turn', async () => {
    const on = (hours: number, id: string, address: string): BackupManifest => ({
      ...made(hours, '', id),
      origin: undefined,
      source: { role: 'leader', address },
    });
    const before = [on(3, 'b', 'https://b'), on(2, 'a', 'https://a')];
    expect(await outcome(storeWith(...before, on(1, 'b', 'https://b')))).toContain('two backups');
    expect(await outcome(storeWith(...before, on(1, 'b', 'https://a')))).toContain('two backups');
  });

  describe('and restores into a scratch server', () => {
    const on = (address: string, each: BackupManifest): BackupManifest => ({
      ...each,
      source: { role: 'leader', address },
    });
    const live = (hours: number, id: string): BackupManifest => on('https://live', made(hours, 'old', id));
    const saved = (hours: number, id: string): BackupManifest =>
      on('https://scratch', made(hours, 'old', id, 'pre-restore'));
    const first = live(8, 'a');
    const rebuilt = live(7, 'b');
    const next = live(1, 'b');
    const record = (store: MemoryStore, from: BackupManifest, { key, cluster }: BackupManifest): unknown =>
      store.bucket.put(
        `${from.key}.replaced`,
        Buffer.from(
          JSON.stringify({
            key,
            raftIndex: 1,
            clusterId: cluster.id,
            addresses: ['https://scratch'],
            proven: true,
          }),
        ),
        from.finished,
      );

    test.each([[[]], [[next]]])('stays in doubt after both candidates were tried there (%#)', async (later) => {
      const fresh = saved(5, 'c');
      const tried = saved(4, 'a');
      const store = storeWith(first, rebuilt, fresh, tried, ...later);
      record(store, fresh, first);
      record(store, tried, rebuilt);
      expect(await outcome(store)).toMatch(new RegExp(`two backups: .* or ${first.key} `));
      // Without a terminal, the record is next to the last backup with the scratch server's ID.
      const scripted = storeWith(first, rebuilt, ...later);
      record(scripted, first, rebuilt);
      expect(await outcome(scripted)).toMatch(new RegExp(`two backups: .* or ${first.key} `));
    });

    test('stays in doubt if that server has the same address', async () => {
      const fresh = saved(5, 'c');
      const store = storeWith(first, on('https://scratch', rebuilt), fresh, on('https://scratch', next));
      record(store, fresh, first);
      expect(await outcome(store)).toMatch(new RegExp(`two backups: ${next.key} .* or ${first.key} `));
    });

    test('stays accepted after the earlier data was tried there', async () => {
      const fresh = saved(5, 'c');
      const store = storeWith(first, rebuilt, fresh, next);
      record(store, fresh, first);
      expect(await outcome(store, { accepted: rebuilt.key })).toBe(next.key);
    });

    test('is settled if that server makes the backups from then on', async () => {
      const fresh = saved(5, 'c');
      const moved = on('https://scratch', live(1, 'a'));
      const store = storeWith(first, rebuilt, fresh, moved);
      record(store, fresh, first);
      expect(await outcome(store)).toBe(moved.key);
    });
  });

  test('warns of a predecessor whose backups are all archived, until the new data is accepted', async () => {
    const store = storeWith(lost, empty);
    archive(store, lost.key);
    const warn = jest.fn();
    expect(await outcome(store, { warn })).toBe(empty.key);
    await outcome(store, { warn, accepted: empty.key });
    expect(warn.mock.calls.map(String)).toEqual([expect.stringMatching(`earlier cluster .*${lost.key}`)]);
  });

  test('latest of the old origin ignores the rebuilt cluster', async () => {
    expect(await outcome(storeWith(...all), { origin: 'old' })).toBe(lost.key);
  });
});

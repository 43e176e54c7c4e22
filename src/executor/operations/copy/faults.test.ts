import { expect, jest, test } from '@jest/globals';
import type { MemoryStore } from '../../../../simulation/store/memory-store.ts';
import { partialKey } from '../../../archive/keys.ts';
import { aManifest } from '../../../archive/testing/manifest.ts';
import { Failure } from '../../../base/failure.ts';
import type { Limits } from '../../../history/retention-limits.ts';
import { evaluateLatest } from '../../../history/verdict.ts';
import { previewPlan } from '../../maintenance/plan.ts';
import { addBackup, ago, repositoryIn, snapshotsIn } from '../../testing/backups.ts';
import { HOUR, signal, stores, warningsIn, writes } from '../../testing/copies.ts';
import { recordRestore } from '../../testing/restores.ts';

/** Four backups and a pre-restore backup, and a function that records a restore in either store. */
async function restorable() {
  const made = await stores(4);
  const { from, keys } = made;
  const { id: clusterId = '' } = (await repositoryIn(from).readManifest(keys[0], signal))?.cluster ?? {};
  await addBackup(from, 4 * HOUR, 200, { kind: 'pre-restore' });
  let count = 0;
  const restore = async (store: MemoryStore, at: number, isPending = false): Promise<void> => {
    const time = ago(HOUR - (count += 1));
    await recordRestore(store, {
      restored: keys[at] ?? '',
      time,
      clusterId: isPending ? undefined : clusterId,
    });
  };
  return { ...made, restore };
}

/** The backup that `latest` names first as restored. */
async function lastRestoredIn(store: MemoryStore): Promise<string | undefined> {
  return evaluateLatest(await repositoryIn(store).list(signal), { now: ago(0) }).doubts[0]?.alternative;
}

test.each([false, true])('the copy names the last of many restores; unconfirmed: %s', async (isPending) => {
  const { from, to, keys, copy, restore } = await restorable();
  for (const at of [0, 1, 2, 0]) {
    await restore(from, at, isPending);
    await copy({ maxCount: 1 });
    expect(await lastRestoredIn(to)).toBe(keys[at]);
    expect(await snapshotsIn(to)).toEqual(expect.arrayContaining([keys[at], keys[3]]));
  }
  writes(to);
  await copy({ maxCount: 1 });
  expect(writes(to)).toEqual([]);
});

test.each([[[0]], [[1, 0]]])('a restore from the copy outlasts earlier ones from the source: %j', async (earlier) => {
  const { from, to, keys, copy, restore } = await restorable();
  for (const at of earlier) {
    await restore(from, at);
    await copy();
  }
  await restore(to, 2);
  await copy({ maxCount: 1 });
  expect(await lastRestoredIn(to)).toBe(keys[2]);
  expect(await snapshotsIn(to)).toContain(keys[2]);
  await restore(from, 1);
  await copy();
  expect(await lastRestoredIn(to)).toBe(keys[1]);
});

test.each([0, 3])('the last restore counts, beside whichever backup it is recorded: %i', async (at) => {
  const { from, to, keys, copy, restore } = await restorable();
  await restore(from, 1);
  await copy();
  await addBackup(to, 3 * HOUR, 201, { kind: 'pre-restore' });
  await restore(to, 3 - at);
  await restore(from, at);
  await copy();
  // The restore of the latest backup may have been a test, so the one before it still counts.
  expect(await lastRestoredIn(to)).toBe(keys[0]);
});

test('a restore from a copy that was behind counts after it has caught up, until the next backup', async () => {
  const { from, to, keys, copy, restore } = await restorable();
  await copy();
  await addBackup(from, 2 * HOUR, 201);
  await restore(to, 0);
  await copy({ maxCount: 1 });
  expect(await lastRestoredIn(to)).toBe(keys[0]);
  const repository = repositoryIn(to);
  const policy = { maxCount: 1, abandonedAfter: HOUR };
  const catalogue = await repository.list(signal);
  expect(previewPlan({ repository, catalogue, policy, now: ago(0), signal }).delete).toEqual([]);
  await addBackup(from, HOUR / 2, 202);
  expect((await copy({ maxCount: 1 })).deleted).toContain(keys[0]);
  expect(await warningsIn(to)).toEqual([]);
});

test('a snapshot that an interrupted run has left hides no later restore', async () => {
  const { from, to, keys, copy, restore } = await restorable();
  const left = await addBackup(from, 5.5 * HOUR, 104);
  await addBackup(from, 5 * HOUR, 105);
  await restore(from, 1);
  to.bucket.put(left, Buffer.concat(await Array.fromAsync(await repositoryIn(from).read(left, signal))), ago(HOUR / 2));
  await repositoryIn(from).delete(left, signal);
  expect((await copy()).backups.map(({ key }) => key)).toContain(left);
  expect(await lastRestoredIn(to)).toBe(keys[1]);
});

test('copies a pending restore record that is newer than the one in the copy', async () => {
  const { from, to, keys, copy, restore } = await restorable();
  await copy();
  await restore(to, 0);
  await restore(from, 1, true);
  await copy();
  expect(await lastRestoredIn(to)).toBe(keys[1]);
});

test('one run brings a restore from a source that has been copied back to', async () => {
  const { from, to, keys, copy, restore } = await restorable();
  await restore(from, 0);
  await copy();
  await restore(to, 1);
  await copy({}, { source: repositoryIn(to), destination: repositoryIn(from) });
  await restore(from, 2);
  await copy();
  expect(await lastRestoredIn(to)).toBe(keys[2]);
  writes(to);
  await copy();
  expect(writes(to)).toEqual([]);
});

test('the record of a partial restore is copied once, and stays that of a partial one', async () => {
  const { from, to, keys, copy } = await stores(3);
  const record = { restored: keys[0], sha256: 'a'.repeat(64), time: ago(HOUR), servers: ['here'], engines: ['1234'] };
  const key = partialKey(repositoryIn(from).prefix, record.time, '0123abcd');
  from.bucket.put(key, Buffer.from(JSON.stringify(record)), record.time);
  await copy();
  expect(await repositoryIn(to).list(signal)).toMatchObject({ restores: [], partialRestores: [record] });
  writes(to);
  await copy();
  expect(writes(to)).toEqual([]);
});

test('a copy that may not delete gets each record', async () => {
  const { from, to, keys, copy, restore } = await restorable();
  jest.spyOn(to, 'delete').mockRejectedValue(new Failure('store-forbidden', 'no'));
  const notes = [];
  for (const at of [0, 1, 2]) {
    await restore(from, at);
    notes.push((await copy()).notes);
  }
  expect([notes.flat(), await lastRestoredIn(to)]).toEqual([[], keys[2]]);
});

test.each(['.snap', '.keep', '.json'])('a %s that the destination loses is not blamed on the source', async (end) => {
  const { from, to, keys, copy } = await stores(1);
  from.bucket.put(`${keys[0]}.keep`, Buffer.from('held'));
  to.bucket.onChange(({ key, now }) => {
    if (now === undefined || !key.endsWith(end)) return;
    to.bucket.delete(key);
    throw new Failure('object-missing', 'gone');
  });
  await expect(copy()).rejects.toMatchObject({
    code: 'store-failed',
    hint: expect.stringContaining('The source is not affected'),
  });
});

test('a hint about a setting names the destination', async () => {
  const { to, copy } = await stores(1);
  jest.spyOn(to, 'list').mockImplementation(() => {
    throw new Failure('bucket-missing', 'no such bucket', { hint: 'Correct target.bucket.' });
  });
  await expect(copy()).rejects.toMatchObject({
    code: 'bucket-missing',
    hint: "Correct target.bucket. This is about the destination's settings.",
  });
});

test.each<[Limits, number[]]>([
  [{}, []],
  [{ maxCount: 2 }, [0, 1]],
  [{ maxAge: 6.5 * HOUR }, [0, 1]],
  [{ maxCount: 1, keep: { yearly: 1 } }, [1, 2]],
  [{ maxCount: 1, pinned: ['zzzzzzzz'] }, []],
])('a dry run shows what the run deletes with %j', async (limits, deleted) => {
  const { from, to, keys, copy } = await stores(3);
  await copy();
  const next = await addBackup(from, HOUR, 200);
  writes(to);
  const expected = {
    copied: [next],
    deleted: deleted.map((at) => keys[at]),
    failure: limits.pinned && expect.objectContaining({ code: 'retention-failed' }),
  };
  expect(await copy(limits, { dryRun: true })).toMatchObject(expected);
  expect(writes(to)).toEqual([]);
  expect(await copy(limits)).toMatchObject(expected);
});

test('a dry run shows a hold', async () => {
  const { from, keys, copy } = await stores(2);
  await copy();
  await addBackup(from, HOUR, 5);
  expect(await copy({ maxCount: 1 }, { dryRun: true })).toMatchObject({
    deleted: [],
    held: { lastGood: keys[1] },
  });
});

test('a snapshot that an interrupted run has left is completed, and deleted if it is no longer wanted', async () => {
  const { from, to, keys, copy } = await stores(1);
  await copy();
  await to.delete(`${keys[0]}.json`);
  const next = await addBackup(from, HOUR, 200);
  expect(await copy({ maxCount: 1 })).toMatchObject({ copied: [keys[0], next], deleted: [keys[0]] });
  expect(await snapshotsIn(to)).toEqual([next]);
});

test.each([true, false])('one that the source has deleted becomes a backup if it is whole: %s', async (isWhole) => {
  const { from, to, keys, copy } = await stores(2);
  await copy();
  await to.delete(`${keys[1]}.json`);
  if (!isWhole) to.bucket.put(keys[1], Buffer.from('cut'));
  await repositoryIn(from).delete(keys[1], signal);
  await addBackup(from, HOUR, 200);
  const { backups, notes } = await copy();
  expect(backups.some(({ key }) => key === keys[1])).toBe(isWhole);
  expect(notes).toEqual(isWhole ? [] : [expect.stringContaining(`${keys[1]} has no manifest`)]);
  expect(await snapshotsIn(to)).toContain(keys[1]);
});

test('with nothing to copy, each store is listed once', async () => {
  const { from, to, copy } = await stores(2);
  await copy();
  for (const store of [from, to]) store.requests.length = 0;
  await copy({ maxCount: 2 });
  for (const { requests } of [from, to]) expect(requests.filter((each) => each.startsWith('list'))).toHaveLength(1);
});

test('a copy of the past says why the retention of the destination wants none of it', async () => {
  const { from, to, keys, copy } = await stores(3);
  await addBackup(to, HOUR, 200);
  expect(await copy({ maxCount: 1 })).toMatchObject({ copied: [], notes: [] });
  Object.assign(from, { live: to });
  const note = expect.stringContaining(`3 backup(s) up to ${keys[2]} are not copied: the destination's retention`);
  expect(await copy({ maxCount: 1 })).toMatchObject({ copied: [], notes: [note] });
  expect(await copy()).toMatchObject({ copied: keys, notes: [] });
});

test.each(['is corrupt', 'is truncated', 'is marked as damaged', 'has no manifest'])(
  'the copy gets and keeps a restored backup if the one with the record %s',
  async (fault) => {
    const { from, to, keys, copy, restore } = await restorable();
    await restore(from, 0);
    const key = (await snapshotsIn(from)).at(-1) ?? '';
    const { bytes = 0 } = (await repositoryIn(from).readManifest(key, signal)) ?? {};
    if (fault === 'has no manifest') await from.delete(`${key}.json`);
    else if (fault === 'is marked as damaged') from.bucket.put(`${key}.damaged`, Buffer.from('x'), ago(0));
    else from.bucket.put(key, Buffer.alloc(fault === 'is corrupt' ? bytes : 1), ago(4 * HOUR));
    expect([...(await copy({ maxCount: 1 })).skipped.keys()]).toEqual(fault === 'has no manifest' ? [] : [key]);
    expect(await lastRestoredIn(to)).toBe(keys[0]);
    expect(await copy({ maxCount: 1 })).toMatchObject({ deleted: [] });
    expect(await snapshotsIn(to)).toEqual([keys[0], keys[3]]);

    const next = await addBackup(from, 0, 300);
    await copy({ maxCount: 1 });
    expect(await snapshotsIn(to)).toEqual([next]);
  },
);

test('a copy notes a record of a restore that cannot be read', async () => {
  const { from, keys, copy } = await stores(3);
  from.bucket.put(`${keys[2]}.replaced`, Buffer.from('{'));
  expect((await copy({ maxCount: 1 })).notes).toEqual([expect.stringContaining('may lack the restored backup')]);
});

test.concurrent('a copy that the destination does not list fails, and says whose settings are meant', async () => {
  const { to, copy } = await stores(3);
  jest.spyOn(to.bucket, 'listing').mockReturnValue([]);
  await expect(copy()).rejects.toMatchObject({
    code: 'store-failed',
    hint: expect.stringContaining("the destination's settings"),
  });
});

test('a full destination applies its lower limits, and then catches up', async () => {
  const { from, to, keys, copy } = await stores(4);
  await copy();
  const next = await addBackup(from, 0, 300);
  Object.defineProperty(to.bucket, 'isFull', { get: () => to.bucket.listing('').length >= 8 });
  await expect(copy({ maxCount: 5 })).rejects.toMatchObject({
    code: 'store-failed',
    hint: expect.stringContaining('its retention has nothing to delete'),
  });
  expect(await snapshotsIn(to)).toEqual(keys);
  expect(await copy({ maxCount: 2 })).toMatchObject({ copied: [next], deleted: keys.slice(0, 3) });
  expect(await snapshotsIn(to)).toEqual([keys[3], next]);
});

test('a full destination keeps its last backup', async () => {
  const { from, to, keys, copy } = await stores(2);
  await copy();
  await addBackup(from, 0, 300);
  to.bucket.isFull = true;
  await expect(copy({ maxCount: 1 })).rejects.toMatchObject({ code: 'store-failed' });
  expect(await snapshotsIn(to)).toEqual([keys[1]]);
});

test('a restore that is dated ahead does not follow a later backup in the copy', async () => {
  const { from, to, keys, copy } = await stores(2);
  await recordRestore(from, { restored: keys[0], time: ago(-3 * HOUR), clusterId: aManifest().cluster.id });
  for (const { key, body } of from.bucket.objects(''))
    if (key.includes('/restore-')) from.bucket.put(key, body, ago(2 * HOUR));
  await addBackup(from, HOUR, 200);
  await copy();
  expect([await lastRestoredIn(from), await lastRestoredIn(to)]).toEqual([undefined, undefined]);
});

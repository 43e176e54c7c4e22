import { expect, test } from '@jest/globals';
import { manifestKey, parsePeriodKey } from '../../archive/keys.ts';
import { Failure } from '../../base/failure.ts';
import { contentsWith, DAY_MS } from '../../history/testing/days.ts';
import { runMaintenance } from '../maintenance/maintenance.ts';
import { prune } from '../operations/prune/prune.ts';
import { addBackup, ago, emptyStore, repositoryIn, snapshotsIn } from '../testing/backups.ts';
import { parseManifest } from './manifest-io.ts';

const { signal } = new AbortController();
const ageOn = (day: number): number => (200 - day) * DAY_MS;

/** A bucket whose engine `b` is gone from day 1 on. */
async function bucketWithLoss(keepLostDays?: number) {
  let today = 0;
  const store = emptyStore(() => ago(ageOn(today)));
  const run = (keepLostFor?: number) => ({
    repository: repositoryIn(store),
    policy: { maxCount: 1, abandonedAfter: DAY_MS, keepLostFor: keepLostFor && keepLostFor * DAY_MS },
    now: ago(ageOn(today)),
    signal,
  });
  const add = (day: number, days?: number, engines = 'a:90') => {
    today = day;
    return addBackup(store, ageOn(day), day + 1, {
      contents: contentsWith(engines),
      keepLostSeconds: days && days * 86_400,
    });
  };
  const backUp = async (day: number, days?: number) => {
    const key = await add(day, days);
    return runMaintenance({ ...run(days), made: parseManifest(String(store.bucket.get(manifestKey(key))?.body)) });
  };
  const good = await add(0, keepLostDays, 'a:90 b:9');
  await add(1, keepLostDays);
  const records = () => store.bucket.objects().filter(({ key }) => parsePeriodKey(key));
  return {
    store,
    backUp,
    records,
    prune: (days?: number) => prune({ ...run(days), dryRun: false }),
    isKept: async () => (await snapshotsIn(store)).includes(good),
  };
}

test('the setting of prune turns no alarm into a period', async () => {
  const bucket = await bucketWithLoss();
  await bucket.backUp(45);
  expect((await bucket.prune(30)).held?.reason).toBe('EntriesLost');
  expect([await bucket.isKept(), bucket.records()]).toEqual([true, []]);
});

test('the setting of prune lengthens a period for all later runs, and its records go after the backup', async () => {
  const bucket = await bucketWithLoss(5);
  await bucket.prune(1);
  await bucket.prune(20);
  expect(bucket.records().map(({ key }) => parsePeriodKey(key)?.until)).toEqual([ago(ageOn(6)), ago(ageOn(21))]);
  expect((await bucket.backUp(20, 5)).keptLosses?.losses).toMatchObject([{ until: ago(ageOn(21)).toISOString() }]);
  await bucket.backUp(21, 5);
  expect(await bucket.isKept()).toBe(false);
  await bucket.backUp(22, 5);
  expect(bucket.records()).toEqual([]);
});

test('a record that cannot be read still keeps its backup until the date in its name', async () => {
  const bucket = await bucketWithLoss(90);
  await bucket.prune();
  for (const { key } of bucket.records()) bucket.store.bucket.put(key, Buffer.from('<html>'));
  await bucket.backUp(2, 1);
  await bucket.backUp(3, 1);
  await bucket.backUp(90, 1);
  expect(await bucket.isKept()).toBe(true);
});

test('nothing is deleted while a period cannot be stored', async () => {
  const bucket = await bucketWithLoss(90);
  bucket.store.putNew = () => Promise.reject(new Failure('store-forbidden', 'may not write'));
  const { deleted, failure } = await bucket.backUp(2, 1);
  expect([deleted, failure?.message]).toEqual([[], 'retention: may not write']);
});

import { expect, test } from '@jest/globals';
import { manifestKey, parseObjectKey } from '../../archive/keys.ts';
import { contentsWith, DAY_MS } from '../../history/testing/days.ts';
import { startRecord } from '../operations/restore/records.ts';
import { parseManifest } from '../repository/manifest-io.ts';
import { addBackup, ago, emptyStore, NOW, repositoryIn } from '../testing/backups.ts';
import { runMaintenance } from './maintenance.ts';

const { signal } = new AbortController();

/** A store whose second backup has lost an engine, and a function that makes one more without it. */
async function afterLoss() {
  const store = emptyStore();
  const good = await addBackup(store, 9 * DAY_MS, 1, { contents: contentsWith('a:90 b:9') });
  const backUp = async (days: number, accepted?: string) => {
    const key = await addBackup(store, days * DAY_MS, 20 - days, { contents: contentsWith('a:90') });
    const made = parseManifest(String(store.bucket.get(manifestKey(key))?.body));
    const policy = { maxCount: 1, abandonedAfter: DAY_MS };
    return runMaintenance({ repository: repositoryIn(store), policy, made, accepted, now: NOW, signal });
  };
  return { store, good, backUp, held: (await backUp(8)).held };
}

test.each([
  ['with its manifest', ['', '.json']],
  ['without its manifest', ['']],
])(
  'the last good backup has vanished %s: each run reports that, until a backup is accepted',
  async (_how, suffixes) => {
    const { store, good, backUp } = await afterLoss();
    for (const suffix of suffixes) await store.delete(good + suffix, signal);
    await backUp(7);
    const { held, failure, deleted } = await backUp(6);
    expect([held?.losses, failure]).toEqual([
      [{ what: expect.stringContaining('no longer in the store'), engine: 'b' }],
      undefined,
    ]);
    expect(deleted.filter((key) => parseObjectKey(key))).toHaveLength(1);
    expect((await backUp(5, held?.key)).held).toBeUndefined();
    expect(store.bucket.get(`${good}.keep`)).toBeUndefined();
  },
);

test('a restore stores the acceptance that it is given', async () => {
  const { store, held, backUp } = await afterLoss();
  const started = { restored: held?.key, time: ago(7.5 * DAY_MS) };
  await startRecord(repositoryIn(store), started, signal, { accepted: held?.key });
  expect((await backUp(7)).held).toBeUndefined();
});

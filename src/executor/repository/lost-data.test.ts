import { expect, test } from '@jest/globals';
import { manifestKey } from '../../archive/keys.ts';
import { shortId } from '../../archive/short-id.ts';
import { backup, NOW, repositoryIn, storeWith } from '../testing/backups.ts';
import { LATEST, selectBackup } from './select.ts';

const { signal } = new AbortController();
const kept = backup(9);
const latest = backup(8);

test.each([
  ['is marked as damaged', `${kept.key}.damaged`],
  ['is truncated', kept.key],
  ['has an invalid manifest', manifestKey(kept.key)],
])('latest warns of lost data until it is accepted if the backup with it %s', async (_, damaged) => {
  const store = storeWith(kept, latest);
  store.bucket.put(damaged, Buffer.from('x'), kept.finished);
  const warnings = async (accepted?: string): Promise<string[]> => {
    const found: string[] = [];
    const selector = { wanted: LATEST, withoutManifest: false, now: NOW, accepted };
    await selectBackup(repositoryIn(store), { ...selector, warn: (each) => found.push(String(each)) }, signal);
    return found.filter((each) => each.includes('lacks data'));
  };
  expect(await warnings()).toEqual([]);

  store.bucket.put(`${kept.key}.keep`, Buffer.from('x'), latest.finished);
  expect(await warnings()).toEqual([expect.stringContaining(`the older ${shortId(kept.key)}`)]);
  expect(await warnings(latest.key)).toEqual([]);
});

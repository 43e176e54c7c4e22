import { expect, test } from '@jest/globals';
import { aManifest } from '../archive/testing/manifest.ts';
import type { ListedBackup } from './backup.ts';
import { EMPTY_PAST } from './history.ts';
import { latestOfEachVersion } from './products.ts';
import { contentsWith, DAY_MS, dayKey } from './testing/days.ts';

const OLD = { openbao: { version: '2.6.6' } };
const NEW = { openbao: { version: '2.7.4' } };

/** The way back to 2.6.6. @param restores each with its day, and the day of the restored backup */
function wayBack(days: Partial<ListedBackup>[], restores: [number, number][] = []) {
  const backups = days.map((changes, day) => {
    const time = new Date(day * DAY_MS);
    const common = { key: dayKey(day), raft: { index: day, term: 1 }, contents: contentsWith('a:9 b:90') };
    return aManifest({ ...common, started: time, finished: time, ...changes });
  });
  const recorded = restores.map(([day, of]) => ({
    record: '',
    restored: dayKey(of),
    received: new Date(day * DAY_MS),
  }));
  const history = { ...EMPTY_PAST, backups, restores: recorded };
  return latestOfEachVersion(history, backups.at(-1) ?? aManifest(), { now: new Date(9 * DAY_MS) }).at(-1);
}

test.each<[string, Parameters<typeof wayBack>, string | undefined]>([
  ['nothing has happened', [[OLD, OLD, NEW]], undefined],
  ['a later backup was restored', [[OLD, OLD, NEW, NEW, NEW], [[3.5, 2]]], undefined],
  ['data was lost only after the upgrade', [[OLD, OLD, { ...NEW, contents: contentsWith('b:90') }]], undefined],
  ['an older one was restored, and no backup has followed', [[OLD, OLD], [[1.5, 0]]], 'Restored'],
  ['an older one was restored before the upgrade', [[OLD, OLD, NEW], [[1.5, 0]]], 'Restored'],
  ['an older one was restored after the upgrade', [[OLD, OLD, NEW, NEW], [[2.5, 0]]], 'Restored'],
  ['it lacks an engine', [[OLD, { ...OLD, contents: contentsWith('b:90') }]], 'EntriesLost'],
  ['it is of an empty successor', [[OLD, { ...OLD, cluster: { id: 'new', name: '' } }]], 'OtherCluster'],
])('the newest backup of a version has the doubts of latest if %s', (_what, history, reason) => {
  const doubt = reason && { reason, alternatives: ['00'] };
  expect(wayBack(...history)).toEqual({ version: '2.6.6', key: dayKey(1), doubt });
});

import { posix } from 'node:path';
import { expect, test } from '@jest/globals';
import { historyWithMarks, type MarkedBackup } from '../../../history/testing/past.ts';
import { backup } from '../../testing/backups.ts';
import { rollbacksIn } from './discarded.ts';

const rollbackIn = (backups: MarkedBackup[], key: string) => rollbacksIn(historyWithMarks(backups))(key);
const SERVER = 'https://bao:8200';
const numbered = (number: number): MarkedBackup => backup((10 - number) * 3_600_000);

/** The backups 0 to 4. @param restores what was restored after a backup: its number, or any key */
function historyWith(restores: Record<number, number | string>, address = SERVER): MarkedBackup[] {
  return [0, 1, 2, 3, 4].map((number): MarkedBackup => {
    const own = numbered(number);
    const restored = restores[number];
    const key = typeof restored === 'number' ? numbered(restored).key : restored;
    const record = { raftIndex: 1, clusterId: own.cluster.id, addresses: [address], proven: true };
    return {
      ...own,
      source: { ...own.source, address: SERVER } as MarkedBackup['source'],
      ...(key !== undefined && { replacedBy: { ...record, key } }),
    };
  });
}

/**
 * Each case: the backup that was restored after a backup, by their numbers; and what has discarded each of the backups
 * 0 to 4.
 */
test.each<[string, Record<number, number>, (number | undefined)[], string?]>([
  ['no restore', {}, []],
  ['a restore that backups have followed', { 2: 0 }, [undefined, 0, 0]],
  ['a restore that no backup has followed', { 4: 3 }, [undefined, undefined, undefined, undefined, 3]],
  ['a restore of the latest backup', { 2: 2 }, []],
  ['a restore that was undone', { 2: 0, 3: 2 }, [undefined, undefined, undefined, 2]],
  ['a restore of a backup from after a restore', { 1: 0, 3: 2 }, [undefined, 0, undefined, 2]],
  ['a test on other servers', { 2: 0 }, [], 'https://scratch:8200'],
])('RECOVER-5: discarded backups are known after %s', (_what, restores, expected, address = SERVER) => {
  const backups = historyWith(restores, address);
  expect(backups.map(({ key }) => rollbackIn(backups, key)?.key)).toEqual(
    backups.map((_backup, at) => (expected[at] === undefined ? undefined : numbered(expected[at]).key)),
  );
});

test.each<[string, Record<number, number | string>, number, boolean]>([
  ['an earlier state', { 3: 1 }, 1, true],
  ['a backup from after another restore', { 1: 0, 3: 2 }, 2, true],
  ['a file with the name of a backup', { 3: `/tmp/${posix.basename(numbered(1).key)}` }, 1, true],
  ['the data that an earlier restore had discarded', { 2: 0, 3: 2 }, 2, false],
  ['the data that the restore of a file had discarded', { 2: 'z.snap', 3: 1 }, 1, false],
])('RECOVER-5: the shared values are known after a restore of %s', (_what, restores, restored, shares) => {
  const { key, started } = numbered(restored);
  expect(rollbackIn(historyWith(restores), numbered(3).key)).toEqual({
    key,
    ...(shares && { sharedUntil: started }),
  });
});

test.each([
  './good.snap',
  'zz.snap',
  '/var/zz/good.snap',
  `zz/zz/${posix.basename(numbered(-1).key)}`,
  `aa/aa/${posix.basename(numbered(5).key)}`,
])('RECOVER-5: a restore of %s discards all values of the backups before it, until it is undone', (key) => {
  expect(rollbackIn(historyWith({ 2: key }), numbered(1).key)).toEqual({ key });
  expect(rollbackIn(historyWith({ 2: key }), numbered(3).key)).toBeUndefined();
  expect(rollbackIn(historyWith({ 2: key, 3: 2 }), numbered(1).key)).toBeUndefined();
});

test('RECOVER-5: a restored backup keeps its place after retention has deleted it', () => {
  const backups = historyWith({ 3: 1 }).toSpliced(1, 1);
  const { key, started } = numbered(1);
  expect(rollbackIn(backups, numbered(0).key)).toBeUndefined();
  expect(rollbackIn(backups, numbered(2).key)).toEqual({ key, sharedUntil: started });
});

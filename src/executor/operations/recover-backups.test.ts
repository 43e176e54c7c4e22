import { expect, test } from '@jest/globals';
import type { ListedBackup } from '../repository/catalogue.ts';
import { backup } from '../testing/backups.ts';
import { rolledBackTo } from './recover-backups.ts';

const SERVER = 'https://bao:8200';
const numbered = (number: number): ListedBackup => backup((10 - number) * 3_600_000);

/** Each case: the backup that was restored after a backup, by their numbers; and what has discarded each of the backups 0 to 4. */
test.each<[string, Record<number, number>, (number | undefined)[], string?]>([
  ['no restore', {}, []],
  ['a restore that backups have followed', { 2: 0 }, [undefined, 0, 0]],
  ['a restore that no backup has followed', { 4: 3 }, [undefined, undefined, undefined, undefined, 3]],
  ['a restore of the latest backup', { 2: 2 }, []],
  ['a restore that was undone', { 2: 0, 3: 2 }, [undefined, undefined, undefined, 2]],
  ['a restore of a backup from after a restore', { 1: 0, 3: 2 }, [undefined, 0, undefined, 2]],
  ['a test on other servers', { 2: 0 }, [], 'https://scratch:8200'],
])('RECOVER-5: discarded backups are known after %s', (_what, restores, expected, address = SERVER) => {
  const backups = [0, 1, 2, 3, 4].map((number): ListedBackup => {
    const own = numbered(number);
    const restored = restores[number];
    const record = { raftIndex: 1, clusterId: own.cluster.id, addresses: [address], proven: true };
    return {
      ...own,
      source: { ...own.source, address: SERVER } as ListedBackup['source'],
      ...(restored !== undefined && { replacedBy: { ...record, key: numbered(restored).key } }),
    };
  });
  expect(backups.map(({ key }) => rolledBackTo(backups, key))).toEqual(
    backups.map((_backup, at) => (expected[at] === undefined ? undefined : numbered(expected[at]).key)),
  );
});

import { describe, expect, test } from '@jest/globals';
import { objectKey, type BackupKind } from '../../snapshot/keys.ts';
import { aManifest } from '../../snapshot/testing/manifest.ts';
import { ago, LOCATION } from '../testing/backups.ts';
import type { ListedBackup } from '../../history/backup.ts';
import { doubtsAbout } from './predecessor.ts';

const [FIRST, REBUILT] = ['11111111', '22222222'];
const timeAt = (hour: number): Date => ago((100 - hour) * 3_600_000);

function madeAt(hour: number, kind: BackupKind, { id = FIRST, index = hour } = {}): ListedBackup {
  const time = timeAt(hour);
  const key = objectKey({ ...LOCATION, time, kind, clusterId: id });
  const [cluster, raft] = [
    { id, name: '' },
    { index, term: 1 },
  ];
  return aManifest({ key, kind, cluster, raft, started: time, finished: time });
}

/** A backup with the record of a restore at this hour. */
function replaced(backup: ListedBackup, by: ListedBackup, hour: number, address = 'here'): ListedBackup {
  const { key, raft, cluster } = by;
  const record = { key, raftIndex: raft.index, clusterId: cluster.id, addresses: [address], proven: true };
  return { ...backup, replacedBy: { ...record, time: timeAt(hour).toISOString() } };
}

describe('a restore that is recorded beside an earlier backup', () => {
  const [full, empty] = [madeAt(1, 'scheduled'), madeAt(2, 'scheduled', { id: REBUILT })];
  const [p1, p2] = [madeAt(3, 'pre-restore', { id: REBUILT }), madeAt(5, 'pre-restore')];
  const isDiscarded = (latest: ListedBackup, ...others: ListedBackup[]): boolean =>
    doubtsAbout(latest, [full, ...others, latest], {}).isDiscarded;

  test('counts at its own time', () => {
    expect(isDiscarded(empty, replaced(p1, full, 4), replaced(p2, empty, 6))).toBe(false);
    expect(isDiscarded(empty, replaced(p1, full, 7), replaced(p2, empty, 6))).toBe(true);
    expect(isDiscarded(empty, replaced(p1, full, 7), replaced(p2, empty, 8))).toBe(false);
    expect(isDiscarded(madeAt(3, 'scheduled', { id: REBUILT }), replaced(empty, full, 4))).toBe(true);
  });

  test('does not count again if a wrong clock dates it after the backups of its result', () => {
    const latest = madeAt(6, 'scheduled');
    const doubts = doubtsAbout(latest, [full, empty, replaced(p1, full, 50), latest], {});
    expect(doubts).toEqual({ predecessors: [], isDiscarded: false });
  });
});

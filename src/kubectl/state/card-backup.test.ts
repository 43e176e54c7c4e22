import { expect, test } from '@jest/globals';
import type { BackupMade } from '../../health/history.ts';
import { backupForCard as chooseFor, wasPassedOver } from './card-backup.ts';

const made = (day: number, kind: BackupMade['kind'], id: string): BackupMade =>
  ({
    key: `prod/bao/202612${day}T030000.000Z-${kind}-${id}.snap`,
    kind,
    time: `2026-12-${day}T03:00:00Z`,
  }) as BackupMade;

const CREATED = '2026-12-14T00:00:00Z';
const choose = (status: object, created = CREATED, ...restores: object[]) =>
  chooseFor({ metadata: { name: 'bao', creationTimestamp: created }, status } as never, restores as never);
const backupForCard = (status: object, created?: string) => choose(status, created)?.made;

test('after a restore, the card has the restored backup, or the latest with a warning', () => {
  const lastSuccess = made(13, 'pre-restore', 'cccccccc');
  const empty = made(12, 'manual', 'bbbbbbbb');
  const restored = made(11, 'manual', 'aaaaaaaa');
  const doubt = { reason: 'Restored', alternative: restored.key };
  const restore = {
    spec: { cluster: 'bao' },
    status: { key: restored.key, startTime: '2026-12-13T04:00:00Z' },
  };
  const byOperator = (...recent: BackupMade[]) => choose({ backup: { lastSuccess, recent } }, CREATED, restore);
  const byVerdict = (...recent: BackupMade[]) =>
    choose({ backup: { lastSuccess, recent, verdict: { latest: empty.key, doubt } } });
  for (const among of [byOperator, byVerdict]) {
    expect(among(lastSuccess, empty, restored)).toEqual({ made: restored });
    expect(among(lastSuccess, empty)).toEqual({ made: empty, doubt });
  }
});

test('after a start from the backup before an empty cluster, the card has that backup and its seal key', () => {
  const empty = { ...made(12, 'manual', 'bbbbbbbb'), sealKeyId: 'k2' };
  const restored = made(11, 'manual', 'aaaaaaaa');
  const initFrom = { backup: restored.key, sealKeyIds: ['k1'] };
  const status = { clusterId: 'aaaaaaaa-0000', initFrom, backup: { recent: [empty, restored] } };
  expect(backupForCard(status)).toEqual({ ...restored, sealKeyId: 'k1' });
  expect([empty, restored].map(({ key }) => wasPassedOver(status, key))).toEqual([true, false]);
});

test('after a start from an older backup, the card has that one until the cluster makes its own', () => {
  const discarded = made(12, 'manual', 'aaaaaaaa');
  const restored = made(11, 'manual', 'aaaaaaaa');
  const status = { clusterId: 'aaaaaaaa-0000', initFrom: { backup: restored.key } };
  const backup = { lastSuccess: discarded, recent: [discarded, restored] };
  const created = '2026-12-12T12:00:00Z';
  expect(backupForCard({ ...status, backup }, created)?.key).toBe(restored.key);
  const lastSuccess = made(13, 'manual', 'aaaaaaaa');
  expect(backupForCard({ ...status, backup: { ...backup, lastSuccess } }, created)).toBe(lastSuccess);
});

test('a cluster that came back empty has the latest backup of its predecessor on the card', () => {
  const latest = made(12, 'manual', 'aaaaaaaa');
  const status = { clusterId: 'bbbbbbbb-0000', backup: { recent: [latest, made(11, 'manual', 'aaaaaaaa')] } };
  expect(backupForCard(status)).toBe(latest);
  expect(wasPassedOver(status, latest.key)).toBe(false);
});

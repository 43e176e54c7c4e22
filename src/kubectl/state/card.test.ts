import { expect, test } from '@jest/globals';
import type { BackupMade } from '../../model/backup/history.ts';
import { backupForCard } from './card.ts';

const made = (day: number, kind: BackupMade['kind'], id: string): BackupMade =>
  ({ key: `prod/bao/202612${day}T030000.000Z-${kind}-${id}.snap`, kind }) as BackupMade;

test('after the restore of an earlier cluster, the card has a backup of its data or none', () => {
  const lastSuccess = made(13, 'pre-restore', 'cccccccc');
  const [empty, restored] = [made(12, 'manual', 'bbbbbbbb'), made(11, 'manual', 'aaaaaaaa')];
  const among = (...recent: BackupMade[]): BackupMade | undefined =>
    backupForCard({ clusterId: 'aaaaaaaa-0000', backup: { lastSuccess, recent } });
  expect(among(lastSuccess, empty, restored)).toBe(restored);
  expect(among(lastSuccess, empty)).toBeUndefined();
});

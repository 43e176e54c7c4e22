import { describe, expect, test } from '@jest/globals';
import { retentionFinding } from './decisions.ts';

describe('retention', () => {
  const lastSuccess = { key: 'k2', kind: 'scheduled', bytes: 1, time: '2026-01-02T03:00:10Z' };
  const retentionHeld = {
    reason: 'OtherCluster' as const,
    message: 'k2 is from another cluster',
    backup: 'k2',
  };
  const names = { namespace: 'team', cluster: 'bao' };

  test('RET-3: is held until the backup with other data is accepted, by the command in the message', () => {
    const [held] = retentionFinding({ lastSuccess, retentionHeld }, names, 'k1');
    expect(held).toMatchObject({ type: 'RetentionHeld', status: 'True', reason: 'OtherCluster' });
    expect(held?.message.split('\n')).toEqual([
      'k2 is from another cluster. No old backup is deleted until you accept this one. If its data is right, run:',
      'kubectl annotate --overwrite openbaocluster bao openbao.org/accepted-backup=k2 --namespace=team',
    ]);
    const [accepted] = retentionFinding({ lastSuccess, retentionHeld }, names, 'k2');
    expect(accepted).toMatchObject({ status: 'False', reason: 'NotHeld' });
  });

  test('is not held otherwise, and has no condition before the first backup', () => {
    expect(retentionFinding({ lastSuccess }, names, undefined)).toMatchObject([{ reason: 'NotHeld' }]);
    expect(retentionFinding({}, names, undefined)).toEqual([]);
  });
});

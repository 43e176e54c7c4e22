import { expect, test } from '@jest/globals';
import type { RestoreStatus } from '../../api/restore.ts';
import { completedMessage } from './completed-message.ts';
import type { RestoreObservation } from './observed.ts';

const after = (status: RestoreStatus, seen: Partial<RestoreObservation> = {}): string =>
  completedMessage({ restore: { status } as RestoreObservation['restore'], elapsed: 0, ...seen }).replace(
    /^.*?from the backup/,
    '',
  );

test('a restore that changes no key, or whose executor reports none, adds nothing to its message', () => {
  expect([after({ keys: { changes: [] } }), after({ steps: ['Restart'] })]).toEqual(['', '']);
});

test('external servers that stay unsealed after a forced restore get the keys, the restart and the rekey', () => {
  const keys = { changes: [{ key: 'UnsealKeys', isCertain: true, shares: '3/5' }] } as const;
  const message = after({ keys, steps: ['Restart', 'Unseal'], sealType: 'shamir' }, { external: { product: 'vault' } });
  expect(message).toMatch(
    /^\. The unseal keys of the backup \(3 of 5\) come back.*Restart each server.*vault operator unseal.*vault operator rekey$/,
  );
});

test('what the operator rotates again is not left to the user', () => {
  const changes = (['SealKey', 'RecoveryKeys', 'RootKey'] as const).map((key) => ({ key, isCertain: true }));
  const message = after({ keys: { changes }, sealType: 'static' }, { rotatesAgain: true });
  expect(message).toMatch(/the operator now rotates them again\. The recovery keys of the backup come back/);
  expect(message).not.toContain('sys/rotate/root');
});

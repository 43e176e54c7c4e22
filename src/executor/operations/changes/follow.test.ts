import { expect, test } from '@jest/globals';
import { Failure } from '../../../base/failure.ts';
import { backup } from '../../testing/backups.ts';
import { FULL, HOUR, sandboxOf } from '../../testing/kv-history.ts';
import { follow } from './follow.ts';

const older = backup(HOUR);
const newer = backup(0);

/** Follows a secret through two backups, of which the older one fails. */
function followWith(failure: Failure, isGone = false): ReturnType<typeof follow> {
  const stops = [older, newer].map((manifest) => ({ manifest, isDiscarded: false, restores: [] }));
  return follow(
    {
      route: { stops, unusable: [], otherCluster: undefined },
      withBackup: ({ key, finished }, _scope, read) =>
        key === older.key ? Promise.reject(failure) : read(sandboxOf(FULL, finished)),
      isGone: () => Promise.resolve(isGone),
      onProgress: () => undefined,
    },
    'secret/other',
  );
}

test('a backup that retention deletes during the run is no damage, but a missing snapshot is', async () => {
  const missing = new Failure('object-missing', 'no such object');

  expect((await followWith(missing, true)).result).toMatchObject({
    backups: [{ backup: newer.key }],
    unread: [],
  });
  expect((await followWith(missing)).result.unread).toMatchObject([{ backup: older.key, code: 'object-missing' }]);
});

test.each(['store-unreachable', 'interrupted'] as const)('%s ends the run', async (code) => {
  await expect(followWith(new Failure(code, 'stopped'))).rejects.toMatchObject({ code });
});

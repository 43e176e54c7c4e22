import { expect, test } from '@jest/globals';
import { Failure } from '../../base/failure.ts';
import { backup, NOW, repositoryIn, storeWith } from '../testing/backups.ts';
import { runMaintenance } from './maintenance.ts';

const DAY = 24 * 3_600_000;

test('with an invalid rule the limits delete nothing, and the failure names the rule', async () => {
  const old = backup(3 * DAY);
  const made = backup(0);
  const input = {
    repository: repositoryIn(storeWith(old, made)),
    made,
    policy: { maxCount: 1, abandonedAfter: DAY },
    now: NOW,
    signal: new AbortController().signal,
  };
  const invalidRules = new Failure('config', '--pin: is invalid');
  expect(await runMaintenance({ ...input, invalidRules })).toMatchObject({
    deleted: [],
    inventory: { count: 2 },
    failure: { code: 'retention-failed', message: expect.stringContaining('--pin: is invalid') },
  });
  expect((await runMaintenance(input)).deleted).toEqual([old.key]);
});

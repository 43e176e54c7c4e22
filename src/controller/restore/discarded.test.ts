import { expect, test } from '@jest/globals';
import type { Observed } from './observed.ts';
import { decide } from './phases.ts';
import { aContext } from './testing/context.ts';

const keyOf = (day: number): string => `team/bao/202612${day}T030000.000Z-scheduled-0123abcd.snap`;
const [OLDER, LATEST] = [keyOf(16), keyOf(17)];

function afterCheck(verified: object, source: object = {}, ...restores: object[]) {
  const { restore, wanted } = aContext({ status: { phase: 'Preparing' }, wanted: { source } });
  const job = { job: {}, outcome: { report: { verified: { key: LATEST, ...verified } } } };
  return decide({ restore, wanted, elapsed: 0, due: 'check', job, restores } as unknown as Observed).progress;
}

const earlier = (status: object = {}, cluster = 'bao'): object => ({
  spec: { cluster, source: { copy: 'offsite' } },
  status: { phase: 'Completed', key: `second/${OLDER}`, startTime: '2026-12-17T09:00:00Z', ...status },
});

test('latest is not restored if the store has the record of a later restore', () => {
  expect(afterCheck({ discarded: { restored: OLDER } })).toEqual({
    phase: 'Failed',
    failureCode: 'config',
    message:
      `the latest backup, ${LATEST}, may have data that was discarded: ${OLDER} was restored after it. ` +
      "The cluster's data is unchanged. To retry, create a new OpenBaoRestore that names the backup in source.key",
  });
  expect(afterCheck({ discarded: {} }).phase).toBe('Failed');
});

test('nor after a restore from a copy, of which the store has no record', () => {
  expect(afterCheck({}, {}, earlier())).toMatchObject({
    phase: 'Failed',
    message: expect.stringContaining(`second/${OLDER} of copy offsite was restored after it`),
  });
});

test.each<[string, object, object[]]>([
  ['it is named', { key: LATEST }, [earlier()]],
  ['the time is before that restore', { before: '2026-12-17T08:00:00Z' }, [earlier()]],
  ['it is of another cluster', { cluster: 'other' }, [earlier()]],
  ['that restore was into another cluster', {}, [earlier({}, 'other')]],
  ['that restore has failed', {}, [earlier({ phase: 'Failed' })]],
  ['it was made after that restore', {}, [earlier({ startTime: '2026-12-17T02:00:00Z' })]],
  [
    'it was restored again',
    {},
    [earlier({ key: `second/${LATEST}`, startTime: '2026-12-17T10:00:00Z' }), earlier()],
  ],
])('it is restored if %s', (_why, source, restores) => {
  expect(afterCheck({}, source, ...restores)).toMatchObject({ phase: 'Preparing', key: LATEST });
});

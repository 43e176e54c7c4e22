import { expect, test } from '@jest/globals';
import type { Observed } from './observed.ts';
import { decide } from './decide.ts';
import { AS_LATEST } from '../../model/restores.ts';
import { checkJob } from './jobs.ts';
import { aContext } from './testing/restores.ts';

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

test('latest is refused if the store has the record of a later restore', () => {
  expect(afterCheck({ discarded: { restored: OLDER } })).toMatchObject({
    phase: 'Failed',
    failureCode: 'config',
    message: expect.stringContaining(
      `${LATEST}, may have data that was discarded: ${OLDER} was restored after it`,
    ),
  });
  expect(afterCheck({ discarded: {} }).message).toContain('another backup was restored');
});

test('also after a restore from a copy, of which the store has no record', () => {
  expect(afterCheck({}, {}, earlier()).message).toContain(
    `second/${OLDER} of copy offsite was restored after it`,
  );
});

test('the result repeats the warning of an earlier operator', () => {
  const { restore } = aContext({ status: { phase: 'Settling', key: LATEST, warning: 'it is old' } });
  const seen = { restore, elapsed: 0, job: { job: {}, outcome: {} }, hasAccess: true, isVerified: true };
  expect(decide(seen as unknown as Observed).progress).toMatchObject({
    phase: 'Completed',
    message: expect.stringContaining(`restored ${LATEST}. Warning: it is old. Log in again`),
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
])('latest is taken if %s', (_why, source, restores) => {
  expect(afterCheck({}, source, ...restores)).toMatchObject({
    phase: 'Preparing',
    key: LATEST,
  });
});

test.each(['EntriesLost', 'OtherServers', 'OfALaterRelease'])(
  'latest is refused for the doubt %s',
  (reason) => {
    expect(afterCheck({ doubt: { reason, alternative: OLDER } })).toMatchObject({
      phase: 'Failed',
      message: expect.stringContaining(OLDER),
    });
  },
);

test.each([
  [LATEST, 'Preparing'],
  [OLDER, 'Failed'],
])('with %s shown as the latest, the Job asks for latest again: %s', (key, phase) => {
  const context = aContext({ status: { phase: 'Preparing' }, wanted: { source: { key } } });
  const restore = {
    ...context.restore,
    metadata: { ...context.restore.metadata, annotations: { [AS_LATEST]: 'true' } },
  };
  expect(checkJob({ ...context, restore }).spec?.template.spec?.containers[0]?.args?.slice(0, 2)).toEqual([
    'verify',
    'latest',
  ]);
  const job = { job: {}, outcome: { report: { verified: { key: LATEST } } } };
  const seen = { restore, wanted: context.wanted, elapsed: 0, due: 'check', job };
  expect(decide(seen as unknown as Observed).progress.phase).toBe(phase);
});

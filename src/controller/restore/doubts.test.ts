import { expect, test } from '@jest/globals';
import { TWO_LOSSES } from '../../health/testing/verdicts.ts';
import { AS_LATEST, AS_LATEST_BEFORE } from '../../model/restores.ts';
import { decide } from './decide.ts';
import { verifyBackupJob } from './jobs.ts';
import type { RestoreObservation } from './observed.ts';
import { aContext } from './testing/restores.ts';

const keyOf = (day: number): string => `team/bao/202612${day}T030000.000Z-scheduled-0123abcd.snap`;
const OLDER = keyOf(16);
const LATEST = keyOf(17);

function afterCheck(verified: object, source: object = {}, ...restores: object[]) {
  const { restore, wanted } = aContext({ status: { phase: 'Preparing' }, wanted: { source } });
  const job = { job: {}, outcome: { report: { verified: { key: LATEST, ...verified } } } };
  return decide({ restore, wanted, elapsed: 0, due: 'check', job, restores } as unknown as RestoreObservation).progress;
}

const earlier = (status: object = {}, cluster = 'bao'): object => ({
  metadata: { name: 'earlier' },
  spec: { cluster, source: { copy: 'offsite' } },
  status: { phase: 'Completed', key: `second/${OLDER}`, startTime: '2026-12-17T09:00:00Z', ...status },
});

test('latest is refused if the store has the record of a later restore', () => {
  expect(afterCheck({ doubt: { reason: 'Restored', alternative: OLDER } })).toMatchObject({
    phase: 'Failed',
    failureCode: 'config',
    message: expect.stringContaining(`${LATEST}, may have data that was discarded: ${OLDER} was restored after it`),
  });
  expect(afterCheck({ doubt: { reason: 'Restored' } }).message).toContain('another backup was restored');
});

test('also after a restore from a copy, of which the store has no record', () => {
  expect(afterCheck({}, {}, earlier()).message).toContain(`second/${OLDER} of copy offsite was restored after it`);
});

test.each<[string, object, object[]]>([
  ['it is named', { key: LATEST }, [earlier()]],
  ['the time is before that restore', { before: '2026-12-17T08:00:00Z' }, [earlier()]],
  ['it is of another cluster', { cluster: 'other' }, [earlier()]],
  ['that restore was into another cluster', {}, [earlier({}, 'other')]],
  ['that restore has failed', {}, [earlier({ phase: 'Failed' })]],
  ['it was made after that restore', {}, [earlier({ startTime: '2026-12-17T02:00:00Z' })]],
  ['it was restored again', {}, [earlier({ key: `second/${LATEST}`, startTime: '2026-12-17T10:00:00Z' }), earlier()]],
])('latest is taken if %s', (_why, source, restores) => {
  expect(afterCheck({}, source, ...restores)).toMatchObject({
    phase: 'Preparing',
    key: LATEST,
  });
});

test.each(['EntriesLost', 'OtherServers', 'OfALaterRelease'])('latest is refused for the doubt %s', (reason) => {
  expect(afterCheck({ doubt: { reason, alternative: OLDER } })).toMatchObject({
    phase: 'Failed',
    message: expect.stringContaining(OLDER),
  });
});

test.each([
  [LATEST, { [AS_LATEST]: 'true' }, 'Preparing', []],
  [OLDER, { [AS_LATEST]: 'true' }, 'Failed', []],
  [LATEST, { [AS_LATEST_BEFORE]: '2026-12-19T00:00:00Z' }, 'Preparing', ['--before=2026-12-19T00:00:00Z']],
  [OLDER, { [AS_LATEST_BEFORE]: '2026-12-19T00:00:00Z' }, 'Failed', ['--before=2026-12-19T00:00:00Z']],
])('with %s shown as the latest by %j, the Job asks for latest again: %s', (key, annotations, phase, flags) => {
  const context = aContext({ status: { phase: 'Preparing' }, wanted: { source: { key } } });
  const restore = {
    ...context.restore,
    metadata: { ...context.restore.metadata, annotations },
  };
  expect(verifyBackupJob({ ...context, restore }).spec?.template.spec?.containers[0]?.args?.slice(0, -2)).toEqual([
    'verify',
    'latest',
    ...flags,
  ]);
  const job = { job: {}, outcome: { report: { verified: { key: LATEST } } } };
  const seen = { restore, wanted: context.wanted, elapsed: 0, due: 'check', job };
  expect(decide(seen as unknown as RestoreObservation).progress.phase).toBe(phase);
});

function refused(outcome: object, wanted: object = {}) {
  const context = aContext({ status: { phase: 'Preparing' }, wanted });
  const seen = { ...context, elapsed: 0, due: 'check', job: { job: {}, outcome } };
  return decide(seen as unknown as RestoreObservation).progress;
}

const IN_DOUBT = {
  report: { verified: { key: TWO_LOSSES.latest, doubt: TWO_LOSSES.doubt }, verdict: TWO_LOSSES },
};
const AMBIGUOUS = {
  failure: { code: 'config', message: 'ambiguous', hint: 'kubectl openbao cut' },
  report: { verdict: TWO_LOSSES },
};

test.each([IN_DOUBT, AMBIGUOUS])(
  'a refusal has every candidate, with a command that repeats the restore',
  (outcome) => {
    const wanted = {
      source: { copy: 'offsite', before: '2026-12-19T00:00:00Z' },
      tokenSecretRef: { name: 'login' },
    };
    const { phase, failureCode, refusal, message } = refused(outcome, wanted);
    expect([phase, failureCode, refusal?.candidates]).toEqual(['Failed', 'config', TWO_LOSSES.candidates]);
    expect(message.match(/kubectl .*/g)).toEqual(
      TWO_LOSSES.candidates.map(
        ({ key }) => `kubectl openbao restore bao --backup=${key} --copy=offsite --token-secret=login --namespace=team`,
      ),
    );
  },
);

test.each([{ force: true }, { preRestoreSnapshot: false }, { source: { target: { bucket: 'old' } } }])(
  'with %j, which the plugin cannot repeat, a refusal has the keys and no command',
  (wanted) => {
    const { message } = refused(IN_DOUBT, wanted);
    expect(message).toContain(`\n${TWO_LOSSES.latest}: made`);
    expect(message).not.toContain('kubectl');
  },
);

test('the backup of a restore from a copy is offered with that copy', () => {
  expect(afterCheck({}, {}, earlier()).message).toContain(`--backup=second/${OLDER} --copy=offsite`);
});

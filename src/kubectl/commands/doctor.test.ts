import { expect, test } from '@jest/globals';
import type { Condition } from '../../api/condition.ts';
import type { Words } from '../../base/words.ts';
import type { JobOutcome } from '../../health/job-outcome.ts';
import type { KubeClient } from '../../kube/client.ts';
import { overviewOf } from '../diagnosis/overview.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { changedCluster, forbidden, stateOf } from '../testing/states.ts';
import { describeDoctorResult, doctorResult, requestListing } from './doctor.ts';

const ENDED = '2026-12-20T18:30:00.000Z';
const lastSuccess = { key: 'b', kind: 'manual', time: '2026-12-20T18:00:00Z', bytes: 1 };
const backup = { count: 2, lastSuccess, listedTime: lastSuccess.time };
const cluster = changedCluster({ backup });

const listing = (...keys: string[]): object => ({
  findings: [],
  inventory: { count: keys.length, bytes: 0, newest: keys[0] },
  recent: keys.map((key) => ({ key })),
});
const outcomeOf = (report: object | undefined, failure?: object): JobOutcome =>
  ({ job: 'job', ended: new Date(ENDED), report: report && { ...report, failure }, failure }) as JobOutcome;
const resultOf = (outcome: JobOutcome | undefined, more: Partial<ClusterState> = {}) =>
  doctorResult(stateOf('prod', { cluster, ...more }), outcome);

test('an error is shown once: with the findings, or alone if there are none', () => {
  const failure = { code: 'store-login', message: 's3://b: wrong key', hint: 'Compare it.' };
  const findings = [
    { side: 'server', check: 'login', what: 'OpenBao: login', ok: true, optional: false, says: 'works' },
    {
      side: 'store',
      check: 'write',
      what: 'store: write',
      ok: false,
      optional: false,
      says: failure.message,
      hint: failure.hint,
    },
  ];
  const result = resultOf(outcomeOf({ findings, policy: 'the policy' }, failure));
  expect(result.exitCode).toBe(21);
  const text = String(describeDoctorResult(result));
  expect(text).toMatch(
    /^ok {6}OpenBao: login: works\nFAILED {2}store: write: s3:\/\/b: wrong key\n +Compare it.\n[^]*the policy$/,
  );
  expect(text.match(/wrong key/g)).toHaveLength(1);
  for (const report of [{}, undefined])
    expect(String(describeDoctorResult(resultOf(outcomeOf(report, failure))))).toBe(
      'FAILED  s3://b: wrong key (store-login). Compare it.',
    );
});

test('the latest backup of the status has to be in the bucket, if that may be listed', () => {
  for (const report of [listing(), listing('a')])
    expect(resultOf(outcomeOf(report))).toMatchObject({
      exitCode: 25,
      attention: [{ commands: ['kubectl openbao backup prod --wait'] }],
    });
  for (const report of [listing('b', 'a'), listing('c'), {}])
    expect(resultOf(outcomeOf(report))).toMatchObject({ exitCode: 0, attention: [] });
  expect(String(describeDoctorResult(resultOf(outcomeOf({ findings: [] }))))).toContain('not compared');
});

test('fails while the newest object in the bucket is unusable, whatever the status has', () => {
  const inventory = { count: 2, bytes: 0, newest: 'b', unusable: 'c' };
  expect(resultOf(outcomeOf({ ...listing('b', 'a'), inventory })).exitCode).toBe(25);
});

test('fails if the CronJob that it has tested differs from the spec', () => {
  const conditions: Condition[] = [
    {
      type: 'BackupReady',
      status: 'False',
      reason: 'NotApplied',
      message: '',
      lastTransitionTime: ENDED,
    },
  ];
  const paused = { cluster: changedCluster({ backup, conditions }) };
  expect(resultOf(outcomeOf(listing('b', 'a')), paused).exitCode).toBe(2);
});

test('a check without a report has not passed', () => {
  const result = resultOf({ ...outcomeOf(undefined), succeeded: true });
  expect(result.exitCode).not.toBe(0);
  expect(String(describeDoctorResult(result))).toMatch(/^FAILED .*result is unknown/);
});

test('a requested listing that has failed is not waited for', () => {
  const metadata = { annotations: { 'openbao.org/list-backups': ENDED } };
  const targetFailure = { code: 'bucket-missing', message: 'no bucket' };
  const failed = changedCluster({ backup: { ...backup, targetFailure } }, metadata);
  expect(JSON.stringify(overviewOf(stateOf('prod', { cluster: failed })))).not.toContain('not listed it');
});

test('keeps failing after the operator has noticed the loss, until there is a newer backup', () => {
  const unusable = { reason: 'BackupMissing' as const, backup: 'b' };
  const noticed = { cluster: changedCluster({ backup: { count: 0, lastSuccess: undefined, unusable } }) };
  expect(resultOf(outcomeOf(listing()), noticed).exitCode).toBe(25);
  expect(resultOf(outcomeOf(listing('c')), noticed).exitCode).toBe(0);
});

test('fails without the seal key, and names a key that it may not read', () => {
  const outcome = outcomeOf(listing('b', 'a'));
  expect(resultOf(outcome, { sealKeys: { state: 'missing' } })).toMatchObject({
    exitCode: 2,
    attention: [{ says: expect.stringContaining('seal key') }],
  });
  const blind = resultOf(outcome, { sealKeys: 'forbidden' });
  expect(blind.exitCode).toBe(0);
  expect(String(describeDoctorResult(blind))).toContain('Unchecked: the seal key');
});

test('keeps advice that has no command', () => {
  expect(resultOf(undefined, { operator: { state: 'absent' } }).attention).toHaveLength(1);
});

/** The patches of the cluster and the log after a check. */
async function request(outcome: JobOutcome, respond: () => Promise<unknown> = () => Promise.resolve()) {
  const patches: { metadata: object }[] = [];
  const lines: string[] = [];
  const patch = (_kind: unknown, _ref: unknown, body: { metadata: object }) => (patches.push(body), respond());
  const progress = { log: (line: Words) => lines.push(String(line)), signal: new AbortController().signal };
  await requestListing({ client: { patch } as unknown as KubeClient }, cluster, outcome, progress);
  return { patches, lines };
}

test.each([
  ['is empty', outcomeOf(listing())],
  ['lacks an older backup', outcomeOf(listing('b'))],
  ['has as many backups, but not the latest', outcomeOf(listing('a', '0'))],
  ['is gone', outcomeOf({}, { code: 'bucket-missing' })],
])('if the bucket %s, status is not healthy until the operator has listed it', async (_what, outcome) => {
  const { patches } = await request(outcome);
  expect(patches).toEqual([
    { metadata: { uid: cluster.metadata.uid, annotations: { 'openbao.org/list-backups': ENDED } } },
  ]);
  const stateWith = (listedTime: string): string =>
    overviewOf(
      stateOf('prod', {
        cluster: changedCluster({ backup: { ...backup, listedTime } }, patches[0]?.metadata),
      }),
    ).state;
  expect(stateWith(backup.listedTime)).toBe('needs attention');
  expect(stateWith(ENDED)).toBe('healthy');
});

test('requests no listing if the status is right, and warns if it may not request one', async () => {
  for (const report of [listing('b', 'a'), {}]) expect((await request(outcomeOf(report))).patches).toEqual([]);
  expect((await request(outcomeOf(listing()), forbidden)).lines).toEqual([
    expect.stringContaining('you may not patch'),
  ]);
});

import { expect, test } from '@jest/globals';
import type { RestoreStatus } from '../../api/restore.ts';
import { Failure } from '../../base/failure.ts';
import type { Member } from '../../model/members.ts';
import { decide } from './decide.ts';
import type { ObservedJob, RestoreObservation } from './observed.ts';
import { statusAfter } from './reconcile.ts';
import { needsRestart } from './restarts.ts';
import { aContext } from './testing/restores.ts';

const MINUTE = 60_000;

/** What follows in a phase from what is seen: the act, if there is one, the phase, and the message. */
function next(phase: RestoreStatus['phase'], seen: Partial<RestoreObservation>): string {
  const { restore, wanted } = aContext({ status: { phase, key: 'a.snap' } });
  const { act, progress } = decide({ restore, wanted, cluster: 'bao', elapsed: 0, ...seen });
  return [act, progress.phase, progress.message].filter(Boolean).join(': ');
}

/** A Job that has ended with a report, or with a failure. */
function ended(report: object, code?: string): ObservedJob {
  const failure = code === undefined ? undefined : { code, message: 'no' };
  const outcome = { report, failure } as NonNullable<ObservedJob['outcome']>;
  return { name: 'undo-x', job: {} as NonNullable<ObservedJob['job']>, outcome, isActive: false };
}

const RUNNING: ObservedJob = { name: 'undo-x', job: {} as NonNullable<ObservedJob['job']>, isActive: true };
const LOST: ObservedJob = { name: 'undo-x', isActive: false };
const MEMBER = { pod: 'bao-1' } as Member;
const failure = (code: ConstructorParameters<typeof Failure>[0]): Failure => new Failure(code, 'no');
const TWO_KEYS = { key: 'a.snap', sealKeyId: 'k1', rootSealKeyId: 'k0' };
const UNCHANGED =
  "The cluster's data is unchanged. To retry, create a new OpenBaoRestore with source.before: '2026-12-18T09:00:00Z'";

test.each<[string, Partial<RestoreObservation>]>([
  ['Preparing: waiting for backups to be paused', {}],
  ['Pending: bao is not ready', { obstacle: 'bao is not ready' }],
  ['Pending: no (no-leader)', { failure: failure('no-leader') }],
  [`Failed: no (config). ${UNCHANGED}`, { failure: failure('config') }],
  [`Failed: could not start within an hour: no cluster. ${UNCHANGED}`, { absence: 'no cluster', elapsed: 61 * MINUTE }],
])('a restore that is Pending: %s', (expected, seen) => {
  expect(next('Pending', seen)).toBe(expected);
});

test.each<[string, Partial<RestoreObservation>]>([
  ['Pending: no cluster', { absence: 'no cluster' }],
  ['Preparing: waiting for a backup', { obstacle: 'waiting for a backup' }],
  ['run: Preparing: verifying the backup', { due: 'check', job: LOST }],
  [
    'Preparing: verifying the backup; Job undo-x has not started: no node',
    { due: 'check', job: { ...RUNNING, problem: 'no node' } },
  ],
  [
    "Failed: no (object-missing). The cluster's data is unchanged. The bucket has no such backup: " +
      'create a new OpenBaoRestore with an existing one in source.key, or with another source.target',
    { due: 'check', job: ended({}, 'object-missing') },
  ],
  [
    "Failed: no (config). The cluster's data is unchanged. " +
      'To retry, create a new OpenBaoRestore that names the backup in source.key',
    { due: 'check', job: ended({}, 'config') },
  ],
  [`Failed: the report of the verification was lost. ${UNCHANGED}`, { due: 'check', job: ended({}) }],
  ['Preparing: a.snap is verified', { due: 'check', job: ended({ verified: { key: 'a.snap' } }) }],
  [
    'Failed: the backup needs seal key k0, but OpenBaoCluster bao uses k1. ' +
      'Add that key with kubectl openbao seal-key load ' +
      `FILE --for=bao --add --namespace=team, or restore into a new cluster that has it. ${UNCHANGED}`,
    {
      due: 'check',
      job: ended({ verified: { key: 'a.snap', sealKeyId: 'k0' } }),
      servers: { sealKeyIds: ['k1'] },
    },
  ],
  [
    'Failed: the root key in the backup needs seal key k0, but OpenBaoCluster bao uses k1. ' +
      'Add that key as previous_key in ' +
      `spec.unseal.config first, as the manual shows under "Change the seal key". ${UNCHANGED}`,
    { due: 'check', job: ended({ verified: TWO_KEYS }), servers: { sealKeyIds: ['k1'] } },
  ],
  [
    'Preparing: a.snap is verified',
    { due: 'check', job: ended({ verified: TWO_KEYS }), servers: { sealKeyIds: ['k1', 'k0'] } },
  ],
  [
    "Failed: no (snapshot-unproven). The cluster's data is unchanged. " +
      'This backup is damaged: create a new OpenBaoRestore with an ' +
      'older one in source.key. The cluster lists the latest in status.backup.recent',
    { due: 'check', job: ended({}, 'snapshot-unproven') },
  ],
  ['run: Preparing: checking that the members are isolated', { due: 'isolation', job: LOST }],
  ['Preparing: checking that the members are isolated', { due: 'isolation', job: RUNNING }],
  [`Failed: no (network-open). ${UNCHANGED}`, { due: 'isolation', job: ended({}, 'network-open') }],
  ['run: Preparing: backing up the current data', { due: 'snapshot', job: LOST }],
  [
    'Failed: the current data could not be backed up: no (store-login). ' +
      'To restore without that backup, set preRestoreSnapshot to ' +
      `false. ${UNCHANGED}`,
    { due: 'snapshot', job: ended({}, 'store-login') },
  ],
  [
    'Preparing: the current data is backed up as b.snap',
    { due: 'snapshot', job: ended({ backup: { key: 'b.snap' } }, 'retention-failed') },
  ],
  ['create: Preparing: verifying the backup once more and sending it to the leader', { due: 'restore' }],
])('a restore that is Preparing: %s', (expected, seen) => {
  expect(next('Preparing', seen)).toBe(expected);
});

test.each<[string, Partial<RestoreObservation>]>([
  ['Restoring: no cluster', { absence: 'no cluster' }],
  [
    'Unknown: the restore had started, and its result cannot be checked: no cluster',
    { absence: 'no cluster', elapsed: 61 * MINUTE },
  ],
  ['Restoring: Job undo-x was deleted; waiting for its pod to stop', { job: { ...LOST, isActive: true } }],
  ['Settling: waiting for all members to serve the restored data', { job: LOST }],
  ['Settling: waiting for all members to serve the restored data', { job: ended({}, 'no-report') }],
  [`Failed: no (login-refused). ${UNCHANGED}`, { job: ended({}, 'login-refused') }],
])('a restore that is Restoring: %s', (expected, seen) => {
  expect(next('Restoring', seen)).toBe(expected);
});

const REPLACED = ended({ restored: { key: 'a.snap', proven: true } });
const UNSURE =
  'could not confirm whether a.snap was restored. The cluster is serving. ' +
  'Read a secret that was changed after the backup: if it ' +
  'still has the newer value, create a new OpenBaoRestore';

test.each<[string, Partial<RestoreObservation>]>([
  ['Settling: no', { job: REPLACED, failure: failure('restore-dropped') }],
  [`Failed: no. ${UNCHANGED}`, { job: REPLACED, failure: failure('restore-dropped'), elapsed: MINUTE }],
  [
    'restart: Settling: no; bao-1 is restarting',
    { job: REPLACED, failure: failure('restore-unsettled'), elapsed: MINUTE, restart: MEMBER },
  ],
  ['Unknown: no (restore-unsettled)', { job: REPLACED, failure: failure('restore-unsettled'), elapsed: 31 * MINUTE }],
  ['restart: Settling: bao-1 is restarting', { job: REPLACED, restart: MEMBER }],
  ['Settling: unseal it', { job: REPLACED, userTask: 'unseal it', failure: failure('restore-unsettled') }],
  [
    'Unknown: no (restore-unsettled)',
    {
      job: REPLACED,
      userTask: 'unseal it',
      failure: failure('restore-unsettled'),
      elapsed: 25 * 60 * MINUTE,
    },
  ],
  ['Settling: the only copy', { job: REPLACED, restart: MEMBER, kept: 'the only copy', elapsed: 5 * MINUTE }],
  [
    'log in: Settling: all members serve; the operator is logging in',
    { job: REPLACED, restart: MEMBER, kept: 'the only copy', elapsed: 31 * MINUTE },
  ],
  [`Unknown: no (no-report). ${UNSURE}`, { job: ended({}, 'no-report'), hasAccess: true }],
  [`Unknown: ${UNSURE}`, { job: ended({}), hasAccess: true }],
  [
    'Completed: restored a.snap. Log in again: users, policies and tokens are now the ones from the backup',
    { job: ended({}, 'no-report'), isVerified: true, hasAccess: true },
  ],
  [
    'Completed: restored a.snap. Log in again: users, policies and tokens are now the ones from the backup. ' +
      'The operator can no longer ' +
      'log in. Give it the token of an administrator, which it uses once to create its login: ' +
      'bao token create -orphan -ttl=1h -field=token | kubectl create secret ' +
      'generic bao-admin-token --from-file=token=/dev/stdin --namespace=team',
    { job: REPLACED, hasAccess: false },
  ],
])('a restore that is Settling: %s', (expected, seen) => {
  expect(next('Settling', seen)).toBe(expected);
});

test('external standbys that serve reads need a restart after a restore', () => {
  const standby = (version?: string) => needsRestart({ active: false, version });
  expect([standby('2.5.0'), standby('2.6.2'), standby('3.0.0')]).toEqual([true, true, true]);
  expect([standby('2.4.4'), standby(undefined)]).toEqual([false, false]);
  expect(needsRestart({ active: true, version: '2.6.2' })).toBe(false);
});

test('a deleted restore does not wait for users any longer', () => {
  const { restore } = aContext({ status: { phase: 'Settling', key: 'a.snap' } });
  const metadata = { ...restore.metadata, deletionTimestamp: '2026-12-18T10:00:00Z' };
  const seen = { restore: { ...restore, metadata }, elapsed: 0, job: REPLACED, userTask: 'unseal it' };
  expect(decide(seen).progress).toMatchObject({
    phase: 'Unknown',
    message: 'the OpenBaoRestore was deleted, and the restore is not complete: unseal it',
  });
});

test('force does not skip the check of the root key, which OpenBao would not notice', () => {
  const { wanted } = aContext({ wanted: { force: true } });
  const seen = { wanted, due: 'check', job: ended({ verified: TWO_KEYS }) } as const;
  expect(next('Preparing', { ...seen, servers: { sealKeyIds: ['k1'] } })).toMatch(/^Failed: the root key .* k0/);
  expect(next('Preparing', { ...seen, servers: { sealKeyIds: [] } })).toMatch(
    /^Failed: the Secret .* is gone or empty/,
  );
  expect(next('Preparing', { ...seen, servers: { sealKeyIds: ['k2'] } })).toMatch(
    /^Preparing: a\.snap is verified, and the restore is forced\. The backup needs seal key k1, but the servers have k2/,
  );
});

test('the status has fields for the failure code, and for a task of the user', () => {
  const progressIn = (phase: RestoreStatus['phase'], seen: Partial<RestoreObservation>) =>
    decide({ restore: aContext({ status: { phase } }).restore, elapsed: 0, ...seen }).progress;
  expect(progressIn('Preparing', { due: 'check', job: ended({}, 'object-missing') })).toMatchObject({
    failureCode: 'object-missing',
  });
  const waiting = progressIn('Settling', { job: REPLACED, userTask: 'unseal it' });
  const { restore } = aContext({ status: { phase: 'Settling' } });
  const status = statusAfter(restore, waiting, new Date());
  expect(status.waitingForUser).toBe(true);
  const later = progressIn('Settling', { job: REPLACED });
  expect(statusAfter({ ...restore, status }, later, new Date()).waitingForUser).toBeUndefined();
});

test('a backup that does not fit fails before anything is sent, and a forced one records its steps', () => {
  const { restore, wanted } = aContext({ status: { phase: 'Preparing' }, wanted: { force: true } });
  const job = ended({ verified: { key: 'a.snap', product: 'openbao', sealType: 'shamir' } });
  const into = (servers: RestoreObservation['servers'] & object) =>
    decide({ restore, wanted, elapsed: 0, due: 'check', job, servers }).progress;
  expect(into({ product: 'vault' })).toMatchObject({
    phase: 'Failed',
    failureCode: 'restore-refused',
    message: expect.stringContaining('runs Vault'),
  });
  expect(into({ sealType: 'transit' })).toMatchObject({ phase: 'Preparing', steps: ['Restart', 'Migrate'] });
});

test('the refusal of a newer version names the newest backup of the version of the servers, with its command', () => {
  const { restore, wanted } = aContext({ status: { phase: 'Preparing' } });
  const earlierVersions = [{ version: '2.4.0', key: 'old.snap' }];
  const job = ended({ verified: { key: 'a.snap', openbaoVersion: '2.6.2', earlierVersions } });
  const servers = { product: 'openbao', version: '2.4.0' } as const;
  expect(decide({ restore, wanted, elapsed: 0, due: 'check', job, servers }).progress).toMatchObject({
    phase: 'Failed',
    message: expect.stringMatching(/the newest backup of 2.4.0: run `kubectl openbao restore .*--backup=old.snap/),
  });
});

test('a backup whose data cannot fit the volumes is refused, with both sizes', () => {
  const job = ended({ verified: { key: 'a.snap', bytes: 10e9, databaseBytes: 20e9 } });
  expect(next('Preparing', { due: 'check', job, volumeSize: '10Gi' })).toMatch(
    /^Failed: the backup needs more than 20\.0 GB .* spec\.storage\.size of OpenBaoCluster bao is 10Gi/,
  );
  expect(next('Preparing', { due: 'check', job, volumeSize: '40Gi' })).toBe('Preparing: a.snap is verified');
});

test('members get more time to come back with a large backup', () => {
  const { restore } = aContext({ status: { phase: 'Settling', key: 'a.snap', bytes: 10e9 } });
  const seen = { restore, job: ended({}), failure: failure('restore-unsettled') };
  expect(next('Settling', { ...seen, elapsed: 129 * MINUTE })).toMatch(/^Settling/);
  expect(next('Settling', { ...seen, elapsed: 131 * MINUTE })).toMatch(/^Unknown/);
});

/** Causes what each alert reports, one after the other in one cluster, and types the commands of its runbook. */
import { expect, test } from '@jest/globals';
import { examplesFor } from '../../../scripts/docs/examples.ts';
import { run } from '../../../scripts/run.ts';
import { clusterSpecSchema } from '../../../src/api/cluster/spec.ts';
import type { Finding } from '../../../src/api/condition.ts';
import type { ConditionType, Reason } from '../../../src/api/reasons.ts';
import { certificateHosts } from '../../../src/controller/manifests/access.ts';
import { issueCertificate, makeAuthority } from '../../../src/controller/manifests/certificates.ts';
import { desired } from '../../../src/kube/apply.ts';
import { Secret, Service } from '../../../src/kube/kinds.ts';
import { OpenBaoClusters } from '../../../src/model/clusters.ts';
import { namesOf } from '../../../src/model/names.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { endOf } from '../harness/job.ts';
import { applyCluster, chooseEmptyStart, type SpecInput, untilCondition } from '../harness/managed.ts';
import { type Differences, typeExample } from '../harness/manual.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { RELEASE } from '../harness/release.ts';
import { markKeysSaved } from '../harness/seal-keys.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { succeeds, Terminal } from '../harness/terminal.ts';

const examples = examplesFor(import.meta.filename);
const space = shared(() => TestNamespace.create('runbooks'));
const store = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.withBao(space().name));

let target: NonNullable<SpecInput['backup']>['target'];

/** Types the next block of a runbook. */
function type(runbook: string, { section = 'What to do', ...rest }: Differences & { section?: string } = {}) {
  return typeExample(terminal(), space().name, examples.take(`docs/runbooks/${runbook}.md`, section), rest);
}

const condition = <Type extends ConditionType>(type: Type, status: Finding['status'], reason?: Reason<Type>) =>
  untilCondition(space(), 'bao', { type, status, ...(reason !== undefined && { reason }) } as Pick<
    Finding,
    'type' | 'status'
  >);

const changeBackup = (backup: object) =>
  space().client.patch(OpenBaoClusters, { namespace: space().name, name: 'bao' }, { spec: { backup } });

/** Lets the operator reconcile now, instead of within a minute. */
const poke = () => space().kubectl('annotate', '--overwrite', 'obc/bao', `poked=${Date.now()}`);

function putWrongCredentials(name: string): Promise<void> {
  const stringData = { ...store().credentials, secretAccessKey: 'expired' };
  return space().apply(desired(Secret, { metadata: { name }, stringData }));
}

async function asAdministrator(commands: string): Promise<void> {
  expect(await terminal().inLogin('bao', commands)).toMatchObject(succeeds());
}

/** Runs a Job of a CronJob to its end, and returns the name of its backup, if it has made one. */
async function runJob(cronJob: string, name: string): Promise<string> {
  await space().kubectl('create', 'job', `--from=cronjob/${cronJob}`, name);
  return (await endOf(space(), name)).report?.backup?.key ?? '';
}

test('OpenBaoBackupNeverRan: the first backup is made, and status shows that there is no schedule', async () => {
  ({ target } = await store().backupFrom(space()));
  await applyCluster(space(), 'bao', { replicas: 1, backup: { target } });
  await condition('BackupReady', 'True');
  await condition('Ready', 'True');
  await markKeysSaved(space().client, space().name);
  await condition('BackupHealthy', 'Unknown', 'NoBackupYet');
  await type('backup-never-ran');
  await condition('BackupHealthy', 'True');
  await type('backup-never-ran');
});

test('OpenBaoBackupTooOld: a backup is made, and a suspended schedule is turned on', async () => {
  await changeBackup({ suspend: true });
  await type('backup-too-old');
  // Twelve hours from now, so that no scheduled run comes between the tests.
  const schedule = `0 ${(new Date().getUTCHours() + 12) % 24} * * *`;
  await type('backup-too-old', { section: 'Turn on the schedule', replace: { '0 3 * * *': schedule } });
  await condition('BackupReady', 'True');
  expect(await space().kubectl('get', 'cronjob/bao-backup', '--output=jsonpath={.spec.suspend}')).toBe('false');
});

test('OpenBaoBackupLate: status names a mistyped time zone', async () => {
  await changeBackup({ timeZone: 'Europe/Berlim' });
  await condition('BackupHealthy', 'False', 'ScheduleNotValid');
  await type('backup-late');
  await type('backup-late');
  await changeBackup({ timeZone: null });
  await condition('BackupHealthy', 'True');
  await type('backup-late');
});

test('OpenBaoOperatorDown: a healthy operator holds its lease, and the Jobs of backups are listed', async () => {
  await type('operator-down');
  await type('operator-down');
  expect(await type('operator-down')).toContain(space().name);
});

test('OpenBaoBackupFailed: status names a token that is refused', async () => {
  await space().apply(desired(Secret, { metadata: { name: 'backup-token' }, stringData: { token: 'expired' } }));
  await changeBackup({ tokenSecretRef: { name: 'backup-token' } });
  await condition('BackupHealthy', 'True');
  await runJob('bao-backup', 'bao-backup-1');
  await condition('BackupHealthy', 'False', 'LastRunFailed');
  await type('backup-failed');
  await changeBackup({ tokenSecretRef: null });
  await condition('BackupReady', 'True');
  await type('backup-failed');
  await condition('BackupHealthy', 'True');
});

test('OpenBaoBackupStoreUnreachable: doctor names the wrong credentials', async () => {
  await putWrongCredentials('s3');
  await type('backup-store-unreachable', { code: 21 });
  await space().apply(store().secret('s3'));
  await type('backup-store-unreachable');
});

test('OpenBaoBackupUnusable: the seal key comes back from a member', async () => {
  await space().kubectl('delete', 'secret', 'bao-unseal-key');
  await poke();
  await condition('BackupHealthy', 'False', 'SealKeyMissing');
  await type('backup-unusable');
  await type('backup-unusable', { section: 'The seal key is missing' });
  await markKeysSaved(space().client, space().name);
  await condition('BackupHealthy', 'True');
});

test('OpenBaoBackupCopyFailing: the copy runs again once its credentials are right', async () => {
  await putWrongCredentials('offsite');
  const offsite = { ...target, pathPrefix: 'far', bucket: await store().newBucket() };
  await changeBackup({
    copies: [{ name: 'offsite', target: { ...offsite, credentialsSecretRef: { name: 'offsite' } } }],
  });
  await condition('BackupCopied', 'False', 'CopyFailed');
  await type('copy-failing');
  expect(await type('copy-failing')).toContain('store-login');
  // Before the fix: for new credentials, the operator replaces the Job by itself.
  await type('copy-failing');
  await space().apply(store().secret('offsite'));
  await poke();
  await condition('BackupCopied', 'True');
  await changeBackup({ copies: null });
});

test('OpenBaoRetentionHeld: compare names the lost engine, and accepting ends the hold', async () => {
  await asAdministrator('bao secrets enable -path=shop kv && bao write shop/database password=one');
  await runJob('bao-backup', 'with-engine');
  await asAdministrator('bao secrets disable shop');
  await runJob('bao-backup', 'without-engine');
  await condition('RetentionHeld', 'True', 'EntriesLost');
  const [, OLDER = '', NEWER = ''] = /openbao compare (\w+) (\w+)/.exec(await type('retention-held')) ?? [];
  await type('retention-held', { replace: { OLDER, NEWER } });
  await type('retention-held', { section: 'Accept the loss' });
  await condition('RetentionHeld', 'False');
});

test("OpenBaoOperatorLockedOut: an administrator's token brings back the operator's policies", async () => {
  await asAdministrator('for name in $(bao policy list | grep ^openbao-operator); do bao policy delete $name; done');
  // A change of the spec has the operator log in now, instead of within ten minutes.
  await changeBackup({ timeZone: 'UTC' });
  await condition('OperatorAccess', 'False', 'RightsMissing');
  await type('operator-locked-out');
  const { script } = examples.take('docs/runbooks/operator-locked-out.md', 'Give the operator its rights back');
  await asAdministrator(script.replace('=default', `=${space().name}`));
  await condition('OperatorAccess', 'True');
});

test('OpenBaoOperatorFailing: the log names a quota', async () => {
  await space().kubectl('create', 'quota', 'objects', '--hard=count/services=0');
  await space().kubectl('delete', 'service', 'bao');
  const log = ['logs', 'deployment/openbao-operator', `--namespace=${RELEASE.namespace}`, '--since=1m'];
  const failure = new RegExp(`^(?=.*${space().name})(?=.*exceeded quota).*reconcile failed`, 'm');
  await until('a reconcile has failed', async () => failure.test(await run('kubectl', log)));
  // Other suites have failures too.
  await type('operator-failing', { replace: { 'tail -5': `grep ${space().name} | tail -5` } });
  await space().kubectl('delete', 'quota', 'objects');
  await poke();
  await space().until(Service, 'bao', 'is back', () => true);
});

test('OpenBaoClusterNotReady: status names a sealed member', async () => {
  await asAdministrator('bao operator seal');
  await condition('Ready', 'False');
  // A member that has only just stopped serving gets no advice.
  await until(
    'status advises',
    async () => (await terminal().type('kubectl openbao status')).output.includes('unseal themselves'),
    300_000,
  );
  await type('cluster-not-ready');
  await type('cluster-not-ready');
  await space().kubectl('delete', 'pod', 'bao-0');
  await condition('Ready', 'True');
});

test('OpenBaoBackupNotRestorable: after a damaged backup, a new one passes its rehearsal', async () => {
  await changeBackup({ rehearsal: { schedule: '0 4 29 2 *' } });
  await condition('BackupReady', 'True');
  await store().damage(target.bucket, await runJob('bao-backup', 'to-be-damaged'));
  await runJob('bao-rehearsal', 'bao-rehearsal-1');
  await condition('BackupRestorable', 'False');
  await condition('BackupHealthy', 'False', 'BackupDamaged');
  await type('backup-not-restorable');
  await type('backup-unusable', { section: 'The backup is gone or damaged' });
  await type('backup-not-restorable');
  await condition('BackupRestorable', 'True');
  await type('backup-not-restorable', { section: 'Rehearsals have stopped' });
  await changeBackup({ rehearsal: null });
});

test('OpenBaoBackupsVanished: status and events report an emptied bucket', async () => {
  await store().empty(target.bucket);
  await space().kubectl('annotate', '--overwrite', 'obc/bao', `openbao.org/list-backups=${new Date().toISOString()}`);
  await condition('BackupsIntact', 'False', 'Vanished');
  await type('backup-vanished');
  await type('backup-vanished');
  await condition('BackupHealthy', 'True');
});

test('OpenBaoPredecessorBackups: status offers the backups of a cluster that came back empty', async () => {
  await space().kubectl('delete', 'openbaocluster', 'bao', '--cascade=foreground');
  await space().kubectl('delete', 'pvc', 'data-bao-0');
  await applyCluster(space(), 'bao', { replicas: 1, backup: { target } });
  await condition('Initialized', 'False', 'BackupsFound');
  await chooseEmptyStart(space(), 'bao');
  await condition('Ready', 'True');
  await condition('PredecessorBackups', 'True');
  await type('backup-predecessor');
});

test('OpenBaoCertificateExpiring: status names the Secret', async () => {
  const issued = new Date(Date.now() - 350 * 86_400_000);
  const ca = await makeAuthority('company', issued);
  const names = namesOf({ metadata: { name: 'bao', namespace: space().name, uid: '', generation: 1 } });
  const { certificate, key } = await issueCertificate(ca, certificateHosts(names, clusterSpecSchema.parse({})), issued);
  const stringData = { 'tls.crt': certificate, 'tls.key': key, 'ca.crt': ca.certificate };
  await space().apply(desired(Secret, { metadata: { name: 'company-tls' }, stringData }));
  await applyCluster(space(), 'bao', {
    replicas: 1,
    tls: { mode: 'External', secretRef: { name: 'company-tls' } },
  });
  await condition('CertificatesValid', 'False', 'ExpiresSoon');
  await type('certificate-expiring');
});

test('all examples are typed', () => expect(examples.left()).toEqual([]));

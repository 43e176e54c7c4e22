import { expect, test } from '@jest/globals';
import { desired } from '../../../src/kube/apply.ts';
import { Secret } from '../../../src/kube/kinds.ts';
import { OpenBaoRestores } from '../../../src/model/restores.ts';
import { shared } from '../../servers/shared.ts';
import { endOf } from '../harness/job.ts';
import { applyCluster, ManagedCluster, type SpecInput, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { createRestore, untilPhase } from '../harness/restored.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { Terminal } from '../harness/terminal.ts';

const FILE = '/openbao/audit/audit.log';
const NAMES_THE_VOLUME = `"file" writes to ${FILE}, which is on no writable volume. Set spec.auditStorage`;
const VOLUME = {
  volumes: [{ name: 'audit', emptyDir: {} }],
  volumeMounts: [{ name: 'audit', mountPath: '/openbao/audit' }],
} satisfies SpecInput;
const audit = (name: string, file: string) => ({
  configuration: { audit: [{ file: { [name]: { options: { file_path: file } } } }] },
});

const space = shared(() => TestNamespace.create('audit-restore'));
const store = shared(() => StoreInCluster.open('s3'));
let backup: NonNullable<SpecInput['backup']>;
const bao = shared(async () => {
  backup = await store().backupFrom(space());
  return ManagedCluster.start(space(), 'bao', {
    ...audit('file', FILE),
    ...VOLUME,
    backup: { ...backup, rehearsal: {} },
  });
});
/** The backup whose audit device writes to the volume. */
let key = '';

/** Resolves when a leader has served with the audit device of this name, and no member is left to replace. */
async function untilServed(name: string): Promise<void> {
  await bao().until(`serves with ${name}`, ({ served }) => served?.auditDevices?.[0]?.path === name);
  await untilCondition(space(), 'bao', { type: 'Reconciling', status: 'False', reason: 'UpToDate' });
}

async function run(cronJob: 'backup' | 'rehearsal') {
  await space().kubectl('create', 'job', `--from=cronjob/bao-${cronJob}`, cronJob);
  const { uid, report } = await endOf(space(), cronJob);
  await bao().until('contains the run', (status) => status.backup?.countedJobs?.includes(uid) === true);
  return report;
}

test('AUDIT-2: a rehearsed backup is no longer restorable once the volume of its audit device is gone', async () => {
  await untilServed('file');
  await bao().setSecret('greeting', 'backed up');
  key = (await run('backup'))?.backup?.key ?? '';
  expect((await run('rehearsal'))?.rehearsal?.auditDevices).toMatchObject([{ path: 'file', file: FILE }]);
  await bao().setSecret('greeting', 'later');

  await bao().change(audit('stdout', 'stdout'));
  await untilServed('stdout');
  await untilCondition(space(), 'bao', { type: 'BackupRestorable', status: 'True' });
  await bao().change({ volumes: null, volumeMounts: null });
  const misfit = { type: 'BackupRestorable', status: 'False', reason: 'AuditDeviceMisfit' } as const;
  expect((await untilCondition(space(), 'bao', misfit)).message).toContain(NAMES_THE_VOLUME);
  await untilServed('stdout');
});

test('AUDIT-1: its restore waits with the volume named, and completes once the member has it', async () => {
  await createRestore(space(), 'undo', { cluster: 'bao', source: { key }, preRestoreSnapshot: false });
  await space().until(OpenBaoRestores, 'undo', 'waits', ({ status }) => status?.waitingForUser === true);
  await using terminal = await Terminal.open(space().name);
  const shown = (await terminal.type('kubectl openbao status bao')).output.replace(/\s+/g, ' ');
  expect(shown).toContain('The restore undo is waiting for you');
  expect(shown).toContain(NAMES_THE_VOLUME);
  expect(await bao().secret('greeting')).toBe('later');

  await bao().change(VOLUME);
  const { status } = await untilPhase(space(), 'undo', 'Completed', 'Failed', 'Unknown');
  expect(status).toMatchObject({ phase: 'Completed', audit: { devices: [{ file: FILE }] } });
  await untilCondition(space(), 'bao', { type: 'Ready', status: 'True' });
  expect(await bao().secret('greeting')).toBe('backed up');
});

test('AUDIT-1: a new cluster waits for that volume too, and then starts with the backup', async () => {
  const namespace = space().name;
  const { data } = (await space().client.get(Secret, { namespace, name: 'bao-unseal-key' })) ?? {};
  await space().apply(desired(Secret, { metadata: { namespace, name: 'copy-unseal-key' }, data }));
  const spec = { replicas: 1, initFrom: { source: { key, target: backup.target } } } as const;
  await applyCluster(space(), 'copy', spec);
  const waits = { type: 'Initialized', status: 'False', reason: 'AuditDeviceMisfit' } as const;
  expect((await untilCondition(space(), 'copy', waits)).message).toContain(NAMES_THE_VOLUME);

  await applyCluster(space(), 'copy', { ...spec, auditStorage: { size: '1Gi' } });
  await untilCondition(space(), 'copy', { type: 'Initialized', status: 'True', reason: 'Restored' });
  await using copy = await ManagedCluster.reach(space(), 'copy', 1);
  expect(await copy.secret('greeting')).toBe('backed up');
});

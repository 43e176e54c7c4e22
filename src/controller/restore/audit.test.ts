import { describe, expect, test } from '@jest/globals';
import { auditDevicesIn } from '../../../simulation/openbao/audit.ts';
import { describeMountsWithoutPlugin } from '../../api/mount-types.ts';
import { Job, Pod } from '../../kube/kinds.ts';
import { staticKey } from '../testing/openbao-fixture.ts';
import { initRequests } from '../testing/origin.ts';
import { SEAL_KEY } from '../testing/running-cluster.ts';
import { auditAfterCheck, auditAfterReading } from './audit.ts';
import { auditJob, restoreBackupJob, restoreJob, verifyBackupJob } from './jobs.ts';
import type { ObservedJob } from './observed.ts';
import { aContext, BACKUP } from './testing/restores.ts';
import { RestoringCluster } from './testing/restoring-cluster.ts';

const FILE = '/openbao/audit/audit.log';
const audit = (name: string, file: string) => [{ file: { [name]: { options: { file_path: file } } } }];
const VOLUME = {
  volumes: [{ name: 'audit', emptyDir: {} }],
  volumeMounts: [{ name: 'audit', mountPath: '/openbao/audit' }],
};

/** A restore of a backup whose device `file` writes to a file. */
function prepare(file: string, scenario: Parameters<typeof RestoringCluster.prepare>[0] = {}) {
  return RestoringCluster.prepare({
    replicas: 1,
    ...scenario,
    source: ({ openbao }) =>
      openbao.start('source', {
        keys: [staticKey(SEAL_KEY)],
        initialize: initRequests({ sealKey: SEAL_KEY }),
        ca: undefined,
        audit: { devices: auditDevicesIn(audit('file', file)), writable: ['/openbao/audit'] },
      }),
  });
}

/** Reconciles cluster and restore in turn, until the restore is as wanted. */
async function until(kube: RestoringCluster, isReached: () => boolean): Promise<void> {
  for (let steps = 0; !isReached(); steps += 1) {
    if (steps > 120) throw new Error(`stays ${kube.status.phase ?? ''}: ${kube.status.message ?? ''}`);
    await kube.reconcile('bao');
    await kube.reconcileRestore();
    await kube.pass(4_000);
  }
}

const untilWaiting = (kube: RestoringCluster) => until(kube, () => kube.status.waitingForUser === true);
const untilCompleted = (kube: RestoringCluster) => until(kube, () => kube.status.phase === 'Completed');

describe('AUDIT-1: a restore whose backup has an audit device', () => {
  test.each([
    ['a volume', 3, VOLUME],
    ['auditStorage', 1, { auditStorage: { size: '1Gi' } }],
  ])('waits for %s, and continues once all %i members have it', async (_what, replicas, fix) => {
    const kube = await prepare(FILE, { replicas });
    await untilWaiting(kube);
    expect(kube.status).toMatchObject({
      phase: 'Pending',
      audit: { devices: [{ path: 'file', file: FILE }] },
    });
    expect(kube.status.message).toContain(`"file" writes to ${FILE}, which is on no writable volume`);
    expect(kube.status.message).toContain('Set spec.auditStorage');
    expect([kube.replacements, kube.status.snapshot, kube.restarted]).toEqual([0, undefined, []]);

    kube.change(fix);
    await kube.reconcileRestore();
    expect([kube.status.phase, kube.status.waitingForUser]).toEqual(['Pending', undefined]);
    await until(kube, () => kube.status.phase === 'Preparing');
    for (const name of kube.disks.keys())
      expect(JSON.stringify(kube.get(Pod, name)?.spec?.containers)).toContain('"/openbao/audit"');
    await untilCompleted(kube);
    expect(kube.replacements).toBe(1);
  });

  test('waits until a device of the spec with the same name is renamed, and the leader runs with that', async () => {
    const kube = await prepare('stdout', {
      spec: { configuration: { audit: audit('file', '/tmp/audit.log') } },
    });
    await untilWaiting(kube);
    expect(kube.status.message).toContain('a new name, such as "file-2"');
    kube.change({ configuration: { audit: audit('file-2', '/tmp/audit.log') } });
    await kube.reconcileRestore();
    expect(kube.status.phase).toBe('Pending');
    await untilCompleted(kube);
  });

  test('waits with force too, and fails after an hour with the data unchanged', async () => {
    const kube = await prepare(FILE, { wanted: { force: true } });
    await untilWaiting(kube);
    await kube.pass(61 * 60_000);
    await kube.reconcileRestore();
    expect([kube.status.phase, kube.replacements]).toEqual(['Failed', 0]);
    expect(kube.status.message).toMatch(/^could not start within an hour: .*Set spec.auditStorage/);
  });

  test('does not wait if the members fit', async () => {
    const kube = await prepare(FILE, { spec: VOLUME });
    await kube.until('Completed');
    expect(kube.status.audit).toEqual({ devices: [expect.objectContaining({ file: FILE })] });
  });

  test.each([1, 3])(
    'continues if it cannot be read, says so while none of %i members leads, and ends once the volume is there',
    async (replicas) => {
      const kube = await prepare(FILE, { replicas });
      const failure = { code: 'rehearsal-failed', exitCode: 44, message: 'the seal is out of reach' };
      kube.changeReport = (report) => ('auditDevices' in report ? { failure } : report);
      await until(kube, () => kube.status.phase === 'Settling' && /not checked/.test(kube.status.message ?? ''));
      expect(kube.status.message).toContain(
        'not checked: the audit devices and plugins of the backup: Job undo-audit: the seal is out of reach',
      );
      kube.change(VOLUME);
      await untilCompleted(kube);
    },
  );
});

test('a backup without audit devices needs no further Job', async () => {
  const kube = await RestoringCluster.prepare({ replicas: 1, spec: { version: '2.6.6' } });
  await kube.until('Completed');
  expect([kube.status.audit, kube.get(Job, 'undo-audit')]).toEqual([{ devices: [] }, undefined]);
});

test.each([
  [false, 'Failed'],
  [true, 'Completed'],
])('a backup with a mount whose plugin the members lack, with force: %s', async (force, phase) => {
  const kube = await prepare('stdout', { wanted: { force } });
  const withoutPlugin = describeMountsWithoutPlugin(['auth/ldap/ (ldap)']);
  kube.changeReport = (report) => ('auditDevices' in report ? { ...report, withoutPlugin } : report);
  await until(kube, () => kube.status.phase === phase);
  expect(kube.status.message?.includes('auth/ldap/ (ldap)')).toBe(!force);
});

test('the mounts of a backup are read if the members have a version that lacks some types', () => {
  const verified = { hasAuditDevices: false, product: 'openbao', openbaoVersion: '2.6.6' };
  const job = { name: 'job', outcome: { succeeded: true, report: { verified } } } as ObservedJob;
  expect(auditAfterCheck(aContext({}), job, { version: '2.6.6' })).toEqual({ devices: [] });
  expect(auditAfterCheck(aContext({}), job, { version: '2.7.4' })).toBeUndefined();
});

describe('what is not checked', () => {
  const ended = (report: object) => ({ name: 'job', outcome: { succeeded: true, report } }) as ObservedJob;

  test('is named for a backup whose data has an unknown format, and for external servers', () => {
    expect(auditAfterCheck(aContext({}), ended({ verified: {} }))?.notChecked).toContain('does not report');
    const external = aContext({
      spec: { backup: BACKUP, external: { addresses: ['https://localhost:8200'] } },
    });
    const found = auditAfterCheck(external, ended({ verified: { hasAuditDevices: true } }));
    expect(found?.notChecked).toContain('external servers');
  });

  test('is named for a socket that stays enabled', () => {
    const device = { path: 'out', type: 'socket', digest: '0', address: 'localhost:9', isFromApi: true };
    expect(auditAfterReading(aContext({}), ended({ auditDevices: [device] }))).toEqual({
      devices: [device],
      notChecked: expect.stringContaining('out/ (localhost:9)'),
    });
  });

  test.each([
    [2, undefined],
    [4, 'the audit devices and plugins of the backup: Job job has not read them within 3 minutes: no node fits'],
  ])('after %i minutes without a pod is %s', (minutes, expected) => {
    const ctx = aContext({});
    const creationTimestamp = new Date(ctx.operator.now().getTime() - minutes * 60_000).toISOString();
    const job = { name: 'job', job: { metadata: { creationTimestamp } }, problem: 'no node fits' };
    expect(auditAfterReading(ctx, job as ObservedJob)?.notChecked).toBe(expected);
  });
});

test('only the Job that reads audit devices has the seal key, and it has no login and never runs spec.image', () => {
  const ctx = aContext({ wanted: { image: 'localhost/any' } });
  for (const job of [verifyBackupJob(ctx), restoreBackupJob(ctx, 'snapshot', BACKUP), restoreJob(ctx, 'key', {})])
    expect(JSON.stringify(job)).not.toContain(ctx.names.unsealKey);
  const reading = JSON.stringify(auditJob(ctx, 'key'));
  expect(reading).toContain(ctx.names.unsealKey);
  expect(reading).not.toMatch(/localhost\/any|serviceAccountToken|openbao.org\/members/);
});

import { describe, expect, test } from '@jest/globals';
import { CronJob, Job, Pod, Secret } from '../../kube/kinds.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { OpenBaoRestores } from '../../model/restores.ts';
import { RestoringCluster } from './testing/restoring-cluster.ts';

/** Expects that the status names the backup, and the only one that was made before its restore. */
function expectKeys({ key, status, world }: RestoringCluster): void {
  const keys = world
    .bucketNamed('backups')
    .objects()
    .map((object) => object.key);
  const made = keys.filter((name) => /pre-restore.*\.snap$/.test(name));
  expect([status.key, status.snapshot]).toEqual([key, ...made]);
}

const reasonsOf = ({ events }: RestoringCluster): string[] => events.map(({ reason }) => reason);

describe('a restore', () => {
  test('verifies the backup, backs up the current data, and replaces it once', async () => {
    const kube = await RestoringCluster.prepare();
    await kube.until('Completed');
    expectKeys(kube);
    expect(kube.status.message?.replace(kube.key, 'KEY')).toMatch(/^restored KEY\. Log in again/);
    expect([kube.replacements, reasonsOf(kube)]).toEqual([1, ['RestoreCompleted', 'RestoreCompleted']]);
    const conditions = kube.status.conditions?.map(({ type, status, reason }) => [type, status, reason]);
    expect(conditions).toEqual([
      ['Complete', 'True', 'Completed'],
      ['Reconciling', 'False', 'Completed'],
      ['Stalled', 'False', 'Completed'],
    ]);
  });

  test('is the same wherever a reconcile is interrupted: after its first write, its second, and so on', async () => {
    const whole = await RestoringCluster.prepare();
    whole.writesLeft = 1_000;
    await whole.until('Completed');
    const writes = 1_000 - whole.writesLeft;
    expect(writes).toBeGreaterThan(10);
    for (let cut = 0; cut < writes; cut += 1) {
      const kube = await RestoringCluster.prepare();
      kube.writesLeft = cut;
      await kube.until('Completed').catch(() => undefined);
      kube.writesLeft = Infinity;
      // Jobs that it released run while the operator is down.
      await kube.pass(15_000);
      await kube.until('Completed');
      expect([cut, kube.replacements]).toEqual([cut, 1]);
      expectKeys(kube);
    }
  });

  test('is kept in Kubernetes, and marked for copies of it, before its pod may replace anything', async () => {
    const suspended: boolean[] = [];
    for (let writes = 0; suspended.at(-1) !== false; writes += 1) {
      const kube = await RestoringCluster.prepare();
      await kube.until('Restoring');
      kube.writesLeft = writes;
      await kube.reconcileRestore().catch(() => undefined);
      suspended.push(kube.get(Job, 'undo-restore')?.spec?.suspend === true);
      const { finalizers, annotations, uid } = kube.restore.metadata;
      if (suspended.at(-1) === true) continue;
      expect([finalizers, annotations]).toEqual([
        ['openbao.org/restore'],
        {
          'openbao.org/begun': uid,
          'openbao.org/cluster-uid': kube.get(OpenBaoClusters, 'bao')?.metadata.uid,
        },
      ]);
    }
    // Three of the writes mark the volumes with the seal key of the backup.
    expect(suspended).toEqual([...Array<boolean>(5).fill(true), false]);
  });

  test('that is deleted stops its pod, and ends when the members show which data they have', async () => {
    const kube = await RestoringCluster.prepare();
    await kube.until('Restoring');
    await kube.reconcileRestore();
    const { metadata } = kube.restore;
    expect(metadata.finalizers).toEqual(['openbao.org/restore']);
    kube.api.delete(OpenBaoRestores, metadata);
    await kube.reconcileRestore();
    expect(kube.get(Job, 'undo-restore')).toBeUndefined();
    await kube.pass(60_000);
    await kube.until('Settling');
    await kube.pass(60_000);
    await kube.reconcileRestore();
    expect(kube.status.phase).toBe('Failed');
    expect(kube.status.message).toMatch(/^Job undo-restore was deleted\. The cluster's data is unchanged/);
    await kube.reconcileRestore();
    expect(kube.get(OpenBaoRestores, 'undo')).toBeUndefined();
  });

  test('that was copied, and had run, does not run again', async () => {
    const kube = await RestoringCluster.prepare();
    const metadata = { ...kube.restore.metadata, annotations: { 'openbao.org/begun': 'another' } };
    kube.put(OpenBaoRestores, { ...kube.restore, metadata });
    await kube.reconcileRestore();
    expect(kube.status.phase).toBe('Failed');
  });

  test('restarts members that have sealed themselves, and leaves those alone that are new', async () => {
    const kube = await RestoringCluster.prepare();
    await kube.until('Settling');
    await kube.restart(['bao-1']);
    kube.openbao.seal('bao-1', 'bao-2');
    await kube.pass(45_000);
    await kube.reconcileRestore();
    expect(kube.status.message).toMatch(/servers are not back.*bao-2 is restarting$/s);
    expect(kube.deleted).toEqual(['bao-2']);
  });

  test.each([
    ['another key', /bao-1 has to restart, and cannot: .*holds the seal key \w+, and the data needs/],
    [undefined, /bao-1 has to restart, and cannot: .*is missing/],
  ])('restarts no member while the Secret holds %s, and does not end as Completed', async (key, message) => {
    const kube = await RestoringCluster.prepare();
    await kube.until('Restoring');
    if (key === undefined) kube.delete(Secret, 'bao-unseal-key');
    else kube.putSealKey('bao', key);
    await kube.until('Settling');
    await kube.reconcileRestore();
    expect(kube.status).toMatchObject({ phase: 'Settling', message: expect.stringMatching(message) });
    await kube.pass(31 * 60_000);
    await kube.reconcileRestore();
    expect(kube.status).toMatchObject({ phase: 'Unknown', message: expect.stringMatching(message) });
    expect([kube.deleted, kube.restarted]).toEqual([[], []]);
  });

  test('that waits for a cluster without a quorum names the survivor', async () => {
    const kube = await RestoringCluster.prepare();
    for (const member of ['bao-0', 'bao-2']) kube.disks.delete(member);
    await kube.restart(['bao-0', 'bao-2']);
    await kube.pass(10 * 60_000);
    await kube.reconcile('bao');
    await kube.reconcileRestore();
    expect(kube.status.phase).toBe('Pending');
    expect(kube.status.message).toMatch(/the quorum is lost: .* bao-1 still has the data/);
  });

  test('queries only existing members, even if spec.replicas has grown meanwhile', async () => {
    const kube = await RestoringCluster.prepare();
    await kube.until('Restoring');
    kube.change({ replicas: 5 });
    await kube.until('Completed');
    expect(reasonsOf(kube)).toContain('RestoreCompleted');
  });

  test('whose pod is lost with its node checks what became of the data', async () => {
    const kube = await RestoringCluster.prepare();
    await kube.until('Restoring');
    await kube.reconcileRestore();
    const labels = {
      'batch.kubernetes.io/controller-uid': kube.get(Job, 'undo-restore')?.metadata.uid,
    };
    const metadata = { name: 'lost', labels, deletionTimestamp: kube.api.now() };
    kube.put(Pod, { metadata, status: { phase: 'Running' } });
    kube.later(0.5);
    await kube.reconcileRestore();
    expect(kube.status.phase).toBe('Restoring');
    kube.later(1);
    await kube.reconcileRestore();
    expect(kube.status.phase).toBe('Settling');
  });

  test.each<[string, (kube: RestoringCluster) => void]>([
    [
      'waiting for OpenBaoRestore first, which was created earlier',
      (kube) =>
        kube.put(OpenBaoRestores, {
          ...kube.restore,
          metadata: { ...kube.restore.metadata, name: 'first', uid: 'first' },
        }),
    ],
    [
      'waiting for new backups to be paused',
      (kube) => {
        const runs = { spec: { suspend: false, template: {} } };
        kube.put(CronJob, {
          metadata: { name: 'bao-backup' },
          spec: { schedule: '', jobTemplate: runs },
        });
      },
    ],
    [
      'OpenBaoCluster bao is not ready: it is new',
      (kube) => kube.putCluster('bao', { replicas: 3 }, { initialized: true }),
    ],
    ['OpenBaoCluster bao is paused (spec.paused is true)', (kube) => kube.change({ paused: true })],
    [
      'spec.cluster: OpenBaoCluster bao does not exist in namespace team',
      (kube) => kube.delete(OpenBaoClusters, 'bao'),
    ],
  ])('begins later: %s', async (message, prepare) => {
    const kube = await RestoringCluster.prepare();
    prepare(kube);
    for (let steps = 0; steps < 3; steps += 1) await kube.reconcileRestore();
    expect(kube.status.message).toBe(message);
    expect(kube.get(Job, 'undo-check')).toBeUndefined();
  });

  test('repairs the login of the operator, or reports that it could not', async () => {
    for (const hasRecoveryLogin of [true, false]) {
      const kube = await RestoringCluster.prepare();
      await kube.until('Settling');
      for (const role of ['operator', 'restore']) kube.openbao.request('DELETE', `auth/openbao-operator/role/${role}`);
      if (!hasRecoveryLogin) kube.openbao.request('DELETE', 'sys/auth/openbao-operator-recovery');
      await kube.until('Completed');
      expect(kube.status.phase).toBe('Completed');
      expect(kube.status.message?.includes('can no longer log in')).toBe(!hasRecoveryLogin);
    }
  });
});

import { describe, expect, test } from '@jest/globals';
import { CronJob, Job, Pod, Secret, StatefulSet } from '../../kube/kinds.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { OpenBaoRestores } from '../../model/restores.ts';
import { digestOf } from '../../model/seal-keys.ts';
import { LABELS, MEMBERS, READY, Scene } from './testing/scene.ts';

describe('a restore', () => {
  test('verifies the backup, backs up the current data, and replaces it once', async () => {
    const scene = new Scene();
    await scene.until('Completed');
    expect(scene.status).toMatchObject({ key: 'a.snap', snapshot: 'before.snap' });
    expect(scene.status.message).toMatch(/^restored a\.snap\. Log in again/);
    expect(scene.log).toEqual(['data replaced', 'RestoreCompleted', 'RestoreCompleted']);
    const conditions = scene.status.conditions?.map(({ type, status, reason }) => [type, status, reason]);
    expect(conditions).toEqual([
      ['Complete', 'True', 'Completed'],
      ['Reconciling', 'False', 'Completed'],
      ['Stalled', 'False', 'Completed'],
    ]);
  });

  test('is the same wherever a reconcile is interrupted: after its first write, its second, and so on', async () => {
    const whole = new Scene();
    whole.kube.writesLeft = 1_000;
    await whole.until('Completed');
    const writes = 1_000 - whole.kube.writesLeft;
    expect(writes).toBeGreaterThan(10);
    for (let cut = 0; cut < writes; cut += 1) {
      const scene = new Scene();
      scene.kube.writesLeft = cut;
      await scene.until('Completed').catch(() => undefined);
      scene.kube.writesLeft = Infinity;
      // Jobs that it released run while the operator is down.
      scene.work();
      await scene.until('Completed');
      expect([cut, ...scene.log.filter((line) => line === 'data replaced')]).toEqual([cut, 'data replaced']);
      expect(scene.status).toMatchObject({ key: 'a.snap', snapshot: 'before.snap' });
    }
  });

  test('is kept in Kubernetes, and marked for copies of it, before its pod may replace anything', async () => {
    const suspended: boolean[] = [];
    for (let writes = 0; suspended.at(-1) !== false; writes += 1) {
      const scene = new Scene();
      await scene.until('Restoring');
      scene.kube.writesLeft = writes;
      await scene.reconcile().catch(() => undefined);
      suspended.push(scene.kube.get(Job, 'undo-restore')?.spec?.suspend === true);
      const { finalizers, annotations, uid } = scene.restore.metadata;
      if (suspended.at(-1) === true) continue;
      expect([finalizers, annotations]).toEqual([['openbao.org/restore'], { 'openbao.org/begun': uid }]);
    }
    expect(suspended).toEqual([true, true, true, false]);
  });

  test('that is deleted stops its pod, and ends when the members show which data they have', async () => {
    const scene = new Scene();
    await scene.until('Restoring');
    await scene.reconcile();
    const { metadata } = scene.restore;
    expect(metadata.finalizers).toEqual(['openbao.org/restore']);
    const deleted = { ...metadata, deletionTimestamp: '2026-12-18T10:00:00Z' };
    scene.kube.put(OpenBaoRestores, { ...scene.restore, metadata: deleted });
    await scene.reconcile();
    expect(scene.kube.get(Job, 'undo-restore')).toBeUndefined();
    scene.minutes = 1;
    await scene.until('Settling');
    scene.minutes = 2;
    await scene.reconcile();
    expect(scene.status.phase).toBe('Failed');
    expect(scene.status.message).toMatch(/^Job undo-restore was deleted\. The cluster's data is unchanged/);
    await scene.reconcile();
    expect(scene.restore.metadata.finalizers).toEqual([]);
  });

  test('that was copied, and had run, does not run again', async () => {
    const scene = new Scene();
    const metadata = { ...scene.restore.metadata, annotations: { 'openbao.org/begun': 'another' } };
    scene.kube.put(OpenBaoRestores, { ...scene.restore, metadata });
    await scene.reconcile();
    expect(scene.status.phase).toBe('Failed');
  });

  test('restarts members that have sealed themselves, and leaves those alone that are new', async () => {
    const scene = new Scene();
    await scene.until('Settling');
    for (const member of ['bao-1', 'bao-2']) {
      scene.kube.openbao.set(member, { state: 'sealed' });
      scene.kube.putMember('bao', member, { ready: false, labels: { ...LABELS, 'openbao-sealed': 'true' } });
    }
    const young = scene.kube.get(Pod, 'bao-1');
    const metadata = { ...young?.metadata, creationTimestamp: '2026-12-18T10:00:20Z' };
    scene.kube.put(Pod, { ...young, metadata } as never);
    scene.minutes = 1;
    await scene.reconcile();
    expect(scene.status.message).toMatch(/servers are not back.*bao-2 is restarting$/s);
    expect(['bao-1', 'bao-2'].filter((member) => scene.kube.get(Pod, member) === undefined)).toEqual([
      'bao-2',
    ]);
  });

  test.each([
    ['another key', /bao-1 has to restart, and cannot: .*holds the key \w+, and the data needs/],
    [undefined, /bao-1 has to restart, and cannot: .*is missing/],
  ])('restarts no member while the Secret holds %s, and does not end as Completed', async (key, message) => {
    const scene = new Scene();
    const { kube } = scene;
    for (const name of MEMBERS) {
      const annotations = { 'openbao.org/sealed-by': digestOf('key') };
      kube.putVolume('bao', name, { 'openbao.org/set-up': 'true' }, { annotations });
    }
    kube.putMember('bao', 'bao-1', { ready: true, labels: { ...LABELS, 'openbao-version': '2.6.2' } });
    await scene.until('Restoring');
    if (key === undefined) kube.delete(Secret, 'bao-unseal-key');
    else kube.putSealKey('bao', key);
    await scene.until('Settling');
    await scene.reconcile();
    expect(scene.status).toMatchObject({ phase: 'Settling', message: expect.stringMatching(message) });
    scene.minutes = 31;
    await scene.reconcile();
    expect(scene.status).toMatchObject({ phase: 'Unknown', message: expect.stringMatching(message) });
    expect(kube.get(Pod, 'bao-1')).toBeDefined();
  });

  test('that waits for a cluster without a quorum names the survivor', async () => {
    const scene = new Scene();
    const { kube } = scene;
    for (const name of MEMBERS) {
      const ready = name === 'bao-1';
      kube.putMember('bao', name, { ready, labels: { 'openbao-initialized': String(ready) } });
      kube.startServer(name);
    }
    kube.putCluster('bao', { replicas: 3 }, { initialized: true });
    await kube.reconcile('bao');
    await scene.reconcile();
    expect(scene.status.phase).toBe('Pending');
    expect(scene.status.message).toMatch(/the quorum is lost: .* bao-1 still has the data/);
  });

  test('queries only existing members, even if spec.replicas has grown meanwhile', async () => {
    const scene = new Scene();
    const ownerReferences = [{ uid: 'cluster bao' }];
    const set = { metadata: { name: 'bao', ownerReferences }, spec: { replicas: 3 } };
    scene.kube.put(StatefulSet, set as never);
    await scene.until('Restoring');
    scene.kube.putCluster('bao', { replicas: 5 }, { initialized: true, conditions: [...READY] });
    await scene.until('Completed');
    expect(scene.log).toContain('RestoreCompleted');
  });

  test('whose pod is lost with its node checks what became of the data', async () => {
    const scene = new Scene();
    await scene.until('Restoring');
    await scene.reconcile();
    const labels = {
      'batch.kubernetes.io/controller-uid': scene.kube.get(Job, 'undo-restore')?.metadata.uid,
    };
    const metadata = { name: 'lost', labels, deletionTimestamp: '2026-12-18T10:00:00Z' };
    scene.kube.put(Pod, { metadata, status: { phase: 'Running' } } as never);
    scene.minutes = 0.5;
    await scene.reconcile();
    expect(scene.status.phase).toBe('Restoring');
    scene.minutes = 1.5;
    await scene.reconcile();
    expect(scene.status.phase).toBe('Settling');
  });

  test.each<[string, (scene: Scene) => void]>([
    [
      'waiting for OpenBaoRestore first, which was created earlier',
      ({ kube, restore }) =>
        kube.put(OpenBaoRestores, {
          ...restore,
          metadata: { ...restore.metadata, name: 'first', uid: 'first' },
        }),
    ],
    [
      'waiting for new backups to be paused',
      ({ kube }) => {
        const runs = { spec: { suspend: false, template: {} } };
        kube.put(CronJob, {
          metadata: { name: 'bao-backup' },
          spec: { schedule: '', jobTemplate: runs },
        });
      },
    ],
    [
      'OpenBaoCluster bao is not ready: it is new',
      ({ kube }) => kube.putCluster('bao', { replicas: 3 }, { initialized: true }),
    ],
    [
      'OpenBaoCluster bao is paused (spec.paused is true)',
      ({ kube }) => kube.putCluster('bao', { paused: true }, { initialized: true, conditions: [...READY] }),
    ],
    [
      'spec.cluster: OpenBaoCluster bao does not exist in namespace team',
      ({ kube }) => kube.delete(OpenBaoClusters, 'bao'),
    ],
  ])('begins later: %s', async (message, prepare) => {
    const scene = new Scene();
    prepare(scene);
    for (let steps = 0; steps < 3; steps += 1) await scene.reconcile();
    expect(scene.status.message).toBe(message);
    expect(scene.kube.get(Job, 'undo-check')).toBeUndefined();
  });

  test('repairs the login of the operator, or reports that it could not', async () => {
    for (const hasRecoveryLogin of [true, false]) {
      const scene = new Scene();
      const { openbao } = scene.kube;
      await scene.until('Settling');
      Object.assign(openbao, { roles: [], hasRecoveryLogin });
      openbao.intercept = ({ method, path, token }) => {
        // The login derived from the seal key rewrites the operator's login.
        if (method === 'POST' && path.startsWith('auth/openbao-operator/role/') && token === 's.recovery') {
          openbao.roles = ['operator', 'restore'];
        }
        return undefined;
      };
      await scene.until('Completed');
      expect(scene.status.phase).toBe('Completed');
      expect(scene.status.message?.includes('can no longer log in')).toBe(!hasRecoveryLogin);
    }
  });
});

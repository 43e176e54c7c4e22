import { describe, expect, test } from '@jest/globals';
import { CronJob, Job, Pod, Secret, StatefulSet } from '../../kube/kinds.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { OpenBaoRestores } from '../../model/restores.ts';
import { digestOf } from '../../model/seal-keys.ts';
import { LABELS, MEMBERS, READY, RestoreFixture } from './testing/fixture.ts';

describe('a restore', () => {
  test('verifies the backup, backs up the current data, and replaces it once', async () => {
    const fixture = new RestoreFixture();
    await fixture.until('Completed');
    expect(fixture.status).toMatchObject({ key: 'a.snap', snapshot: 'before.snap' });
    expect(fixture.status.message).toMatch(/^restored a\.snap\. Log in again/);
    expect(fixture.log).toEqual(['data replaced', 'RestoreCompleted', 'RestoreCompleted']);
    const conditions = fixture.status.conditions?.map(({ type, status, reason }) => [type, status, reason]);
    expect(conditions).toEqual([
      ['Complete', 'True', 'Completed'],
      ['Reconciling', 'False', 'Completed'],
      ['Stalled', 'False', 'Completed'],
    ]);
  });

  test('is the same wherever a reconcile is interrupted: after its first write, its second, and so on', async () => {
    const whole = new RestoreFixture();
    whole.kube.writesLeft = 1_000;
    await whole.until('Completed');
    const writes = 1_000 - whole.kube.writesLeft;
    expect(writes).toBeGreaterThan(10);
    for (let cut = 0; cut < writes; cut += 1) {
      const fixture = new RestoreFixture();
      fixture.kube.writesLeft = cut;
      await fixture.until('Completed').catch(() => undefined);
      fixture.kube.writesLeft = Infinity;
      // Jobs that it released run while the operator is down.
      fixture.work();
      await fixture.until('Completed');
      expect([cut, ...fixture.log.filter((line) => line === 'data replaced')]).toEqual([
        cut,
        'data replaced',
      ]);
      expect(fixture.status).toMatchObject({ key: 'a.snap', snapshot: 'before.snap' });
    }
  });

  test('is kept in Kubernetes, and marked for copies of it, before its pod may replace anything', async () => {
    const suspended: boolean[] = [];
    for (let writes = 0; suspended.at(-1) !== false; writes += 1) {
      const fixture = new RestoreFixture();
      await fixture.until('Restoring');
      fixture.kube.writesLeft = writes;
      await fixture.reconcile().catch(() => undefined);
      suspended.push(fixture.kube.get(Job, 'undo-restore')?.spec?.suspend === true);
      const { finalizers, annotations, uid } = fixture.restore.metadata;
      if (suspended.at(-1) === true) continue;
      expect([finalizers, annotations]).toEqual([['openbao.org/restore'], { 'openbao.org/begun': uid }]);
    }
    expect(suspended).toEqual([true, true, true, false]);
  });

  test('that is deleted stops its pod, and ends when the members show which data they have', async () => {
    const fixture = new RestoreFixture();
    await fixture.until('Restoring');
    await fixture.reconcile();
    const { metadata } = fixture.restore;
    expect(metadata.finalizers).toEqual(['openbao.org/restore']);
    fixture.kube.api.delete(OpenBaoRestores, metadata);
    await fixture.reconcile();
    expect(fixture.kube.get(Job, 'undo-restore')).toBeUndefined();
    fixture.minutes = 1;
    await fixture.until('Settling');
    fixture.minutes = 2;
    await fixture.reconcile();
    expect(fixture.status.phase).toBe('Failed');
    expect(fixture.status.message).toMatch(/^Job undo-restore was deleted\. The cluster's data is unchanged/);
    await fixture.reconcile();
    expect(fixture.kube.get(OpenBaoRestores, 'undo')).toBeUndefined();
  });

  test('that was copied, and had run, does not run again', async () => {
    const fixture = new RestoreFixture();
    const metadata = { ...fixture.restore.metadata, annotations: { 'openbao.org/begun': 'another' } };
    fixture.kube.put(OpenBaoRestores, { ...fixture.restore, metadata });
    await fixture.reconcile();
    expect(fixture.status.phase).toBe('Failed');
  });

  test('restarts members that have sealed themselves, and leaves those alone that are new', async () => {
    const fixture = new RestoreFixture();
    await fixture.until('Settling');
    for (const member of ['bao-1', 'bao-2']) {
      fixture.kube.openbao.set(member, { state: 'sealed' });
      fixture.kube.putMember('bao', member, {
        ready: false,
        labels: { ...LABELS, 'openbao-sealed': 'true' },
      });
    }
    const young = fixture.kube.get(Pod, 'bao-1');
    const metadata = { ...young?.metadata, creationTimestamp: '2026-12-18T10:00:20Z' };
    fixture.kube.put(Pod, { ...young, metadata } as never);
    fixture.minutes = 1;
    await fixture.reconcile();
    expect(fixture.status.message).toMatch(/servers are not back.*bao-2 is restarting$/s);
    expect(['bao-1', 'bao-2'].filter((member) => fixture.kube.get(Pod, member) === undefined)).toEqual([
      'bao-2',
    ]);
  });

  test.each([
    ['another key', /bao-1 has to restart, and cannot: .*holds the key \w+, and the data needs/],
    [undefined, /bao-1 has to restart, and cannot: .*is missing/],
  ])('restarts no member while the Secret holds %s, and does not end as Completed', async (key, message) => {
    const fixture = new RestoreFixture();
    const { kube } = fixture;
    for (const name of MEMBERS) {
      const annotations = { 'openbao.org/sealed-by': digestOf('key') };
      kube.putVolume('bao', name, { 'openbao.org/set-up': 'true' }, { annotations });
    }
    kube.putMember('bao', 'bao-1', { ready: true, labels: { ...LABELS, 'openbao-version': '2.6.2' } });
    await fixture.until('Restoring');
    if (key === undefined) kube.delete(Secret, 'bao-unseal-key');
    else kube.putSealKey('bao', key);
    await fixture.until('Settling');
    await fixture.reconcile();
    expect(fixture.status).toMatchObject({ phase: 'Settling', message: expect.stringMatching(message) });
    fixture.minutes = 31;
    await fixture.reconcile();
    expect(fixture.status).toMatchObject({ phase: 'Unknown', message: expect.stringMatching(message) });
    expect(kube.get(Pod, 'bao-1')).toBeDefined();
  });

  test('that waits for a cluster without a quorum names the survivor', async () => {
    const fixture = new RestoreFixture();
    const { kube } = fixture;
    for (const name of MEMBERS) {
      const ready = name === 'bao-1';
      kube.putMember('bao', name, { ready, labels: { 'openbao-initialized': String(ready) } });
      kube.startServer(name);
    }
    kube.putCluster('bao', { replicas: 3 }, { initialized: true });
    await kube.reconcile('bao');
    await fixture.reconcile();
    expect(fixture.status.phase).toBe('Pending');
    expect(fixture.status.message).toMatch(/the quorum is lost: .* bao-1 still has the data/);
  });

  test('queries only existing members, even if spec.replicas has grown meanwhile', async () => {
    const fixture = new RestoreFixture();
    const ownerReferences = [{ uid: 'cluster-bao' }];
    const set = { metadata: { name: 'bao', ownerReferences }, spec: { replicas: 3 } };
    fixture.kube.put(StatefulSet, set as never);
    await fixture.until('Restoring');
    fixture.kube.putCluster('bao', { replicas: 5 }, { initialized: true, conditions: [...READY] });
    await fixture.until('Completed');
    expect(fixture.log).toContain('RestoreCompleted');
  });

  test('whose pod is lost with its node checks what became of the data', async () => {
    const fixture = new RestoreFixture();
    await fixture.until('Restoring');
    await fixture.reconcile();
    const labels = {
      'batch.kubernetes.io/controller-uid': fixture.kube.get(Job, 'undo-restore')?.metadata.uid,
    };
    const metadata = { name: 'lost', labels, deletionTimestamp: '2026-12-18T10:00:00Z' };
    fixture.kube.put(Pod, { metadata, status: { phase: 'Running' } });
    fixture.minutes = 0.5;
    await fixture.reconcile();
    expect(fixture.status.phase).toBe('Restoring');
    fixture.minutes = 1.5;
    await fixture.reconcile();
    expect(fixture.status.phase).toBe('Settling');
  });

  test.each<[string, (fixture: RestoreFixture) => void]>([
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
    const fixture = new RestoreFixture();
    prepare(fixture);
    for (let steps = 0; steps < 3; steps += 1) await fixture.reconcile();
    expect(fixture.status.message).toBe(message);
    expect(fixture.kube.get(Job, 'undo-check')).toBeUndefined();
  });

  test('repairs the login of the operator, or reports that it could not', async () => {
    for (const hasRecoveryLogin of [true, false]) {
      const fixture = new RestoreFixture();
      const { openbao } = fixture.kube;
      await fixture.until('Settling');
      Object.assign(openbao, { roles: [], hasRecoveryLogin });
      openbao.intercept = ({ method, path, token }) => {
        // The login derived from the seal key rewrites the operator's login.
        if (method === 'POST' && path.startsWith('auth/openbao-operator/role/') && token === 's.recovery') {
          openbao.roles = ['operator', 'restore'];
        }
        return undefined;
      };
      await fixture.until('Completed');
      expect(fixture.status.phase).toBe('Completed');
      expect(fixture.status.message?.includes('can no longer log in')).toBe(!hasRecoveryLogin);
    }
  });
});

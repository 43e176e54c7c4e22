import { expect, test } from '@jest/globals';
import { Pod, Secret, StatefulSet } from '../../kube/kinds.ts';
import { digestOf } from '../../model/seal-keys.ts';
import { LABELS, MEMBERS, RestoreFixture } from './testing/fixture.ts';

/** A cluster whose members load another Raft TLS key when they restart, as after a backup of another cluster. */
class Restarting extends RestoreFixture {
  readonly restarted: string[] = [];
  /** The most members that were down or not ready at once. */
  mostDown = 0;
  readonly #members: readonly string[];

  constructor(members = MEMBERS, wanted: object = {}) {
    super(members, wanted);
    this.#members = members;
  }

  /** Also does the work of Kubernetes: a deleted pod comes back in one step, and is ready in the next. */
  override work(): void {
    super.work();
    if (this.status.phase === 'Settling') this.minutes += 0.1;
    const down = this.#members.filter(
      (name) => this.kube.get(Pod, name)?.status?.conditions?.[0]?.status !== 'True',
    );
    this.mostDown = Math.max(this.mostDown, down.length);
    for (const name of down) this.#start(name);
  }

  #start(name: string): void {
    const { kube } = this;
    const starting = kube.get(Pod, name);
    const creationTimestamp = starting?.metadata.creationTimestamp ?? this.now.toISOString();
    kube.putMember('bao', name, { ready: starting !== undefined, labels: LABELS });
    const pod = kube.get(Pod, name);
    kube.put(Pod, { ...pod, metadata: { ...pod?.metadata, creationTimestamp } } as never);
    if (starting !== undefined) return;
    this.restarted.push(name);
    this.#elect();
  }

  /** Only members with the same key reach each other. Those in the minority fall behind. */
  #elect(): void {
    const { openbao } = this.kube;
    const old = this.#members.filter((name) => !this.restarted.includes(name));
    const majority = old.length > this.restarted.length ? old : this.restarted;
    openbao.peers = openbao.peers.map((peer) => ({ ...peer, leader: peer.node_id === majority[0] }));
    for (const name of majority) openbao.set(name, { appliedIndex: 100 + this.restarted.length });
  }
}

test.each([
  [['bao-0'], ['bao-0']],
  [MEMBERS, ['bao-1', 'bao-2', 'bao-0']],
  [
    [...MEMBERS, 'bao-3', 'bao-4'],
    ['bao-1', 'bao-2', 'bao-3', 'bao-4', 'bao-0'],
  ],
])(
  'a restore restarts %j one by one and the leader last, also while they cannot reach each other',
  async (members, order) => {
    const fixture = new Restarting(members);
    await fixture.until('Completed');
    expect(fixture.restarted).toEqual(order);
    expect(fixture.mostDown).toBe(1);
    const ready = members.map((name) => fixture.kube.get(Pod, name)?.status?.conditions?.[0]?.status);
    expect(ready).toEqual(members.map(() => 'True'));
  },
);

test('a restarted member that cannot start is replaced once the spec is corrected', async () => {
  const scene = new Restarting(['bao-0']);
  const { kube } = scene;
  await scene.until('Settling');
  scene.minutes += 1;
  const pod = kube.get(Pod, 'bao-0');
  const labels = { ...pod?.metadata.labels, 'controller-revision-hash': 'typo' };
  const metadata = { ...pod?.metadata, labels, creationTimestamp: scene.now.toISOString() };
  const waiting = { reason: 'CreateContainerConfigError', message: 'secret "typo" not found' };
  const status = { phase: 'Pending', containerStatuses: [{ name: 'openbao', state: { waiting } }] };
  kube.put(Pod, { ...pod, metadata, status } as never);
  kube.openbao.set('bao-0', { state: 'sealed' });
  const isKeptWith = async (updateRevision: string): Promise<boolean> => {
    const owner = { apiVersion: 'v1', kind: 'OpenBaoCluster', name: 'bao', uid: 'cluster-bao' };
    kube.put(StatefulSet, { metadata: { name: 'bao', labels, ownerReferences: [owner] } });
    const set = kube.get(StatefulSet, 'bao');
    const observedGeneration = set?.metadata.generation;
    kube.put(StatefulSet, { ...set, status: { observedGeneration, updateRevision } } as never);
    await scene.reconcile();
    return kube.get(Pod, 'bao-0') !== undefined;
  };
  expect(await isKeptWith('typo')).toBe(true);
  expect(await isKeptWith('corrected')).toBe(false);
});

test('each member restarts exactly once, wherever a reconcile is interrupted', async () => {
  for (let writes = 0, isWhole = false; !isWhole; writes += 1) {
    const fixture = new Restarting();
    await fixture.until('Settling');
    fixture.kube.writesLeft = writes;
    isWhole = await fixture.until('Completed').then(
      () => true,
      () => false,
    );
    fixture.kube.writesLeft = Infinity;
    fixture.work();
    await fixture.until('Completed');
    expect([writes, fixture.restarted, fixture.mostDown]).toEqual([writes, ['bao-1', 'bao-2', 'bao-0'], 1]);
  }
});

test.each([
  ['is catching up', { appliedIndex: 50 }, []],
  ['has not received the snapshot', { appliedIndex: 50, clusterId: 'old' }, ['bao-1']],
])('no further member restarts while one %s', async (_what, facts, restarted) => {
  const fixture = new Restarting();
  await fixture.until('Settling');
  if (restarted.length > 0) await fixture.reconcile();
  fixture.work();
  fixture.kube.openbao.set('bao-2', facts);
  for (let steps = 0; steps < 6; steps += 1) {
    await fixture.reconcile();
    fixture.work();
  }
  expect([fixture.status.phase, fixture.restarted]).toEqual(['Settling', restarted]);
});

test('the only member does not restart while the Secret lacks the seal key', async () => {
  const fixture = new Restarting(['bao-0']);
  await fixture.until('Settling');
  fixture.kube.delete(Secret, 'bao-unseal-key');
  await fixture.reconcile();
  expect(fixture.status.message).toMatch(/^bao-0 has to restart, and cannot: .*is missing/);
  expect(fixture.kube.get(Pod, 'bao-0')).toBeDefined();
});

test.each([
  ['its own seal key', digestOf('key'), 'Completed', ['bao-0']],
  ['another seal key', '0ld0ld00', 'Unknown', []],
  ['an unknown seal key', undefined, 'Completed', []],
])(
  'after a forced restore with %s, the only member restarts only if it can unseal again',
  async (_key, sealKeyId, end, restarted) => {
    const fixture = new Restarting(['bao-0'], { force: true });
    fixture.verified = { key: 'a.snap', sealKeyId };
    await fixture.until('Settling');
    if (end === 'Unknown') fixture.minutes = 31;
    await fixture.until(end);
    expect(fixture.restarted).toEqual(restarted);
    expect(fixture.status.message?.includes('needs seal key 0ld0ld00')).toBe(end === 'Unknown');
  },
);

test('a leader that has sealed itself restarts at once, while the Job still waits for it', async () => {
  const fixture = new RestoreFixture();
  await fixture.until('Restoring');
  await fixture.reconcile();
  await fixture.reconcile();
  expect(fixture.kube.get(Pod, 'bao-0')).toBeDefined();
  fixture.kube.putMember('bao', 'bao-0', { ready: false, labels: { ...LABELS, 'openbao-sealed': 'true' } });
  await fixture.reconcile();
  expect(fixture.status).toMatchObject({
    phase: 'Restoring',
    message: expect.stringMatching(/bao-0 is restarting$/),
  });
  expect(MEMBERS.filter((name) => fixture.kube.get(Pod, name) === undefined)).toEqual(['bao-0']);
});

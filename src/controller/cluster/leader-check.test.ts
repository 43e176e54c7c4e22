import { describe, expect, test } from '@jest/globals';
import { storedAuditTable } from '../../../simulation/openbao/audit.ts';
import { attentionFor } from '../../advice/attention.ts';
import { adviceSubject } from '../../advice/subject.ts';
import { Pod } from '../../kube/kinds.ts';
import { PROBE_PATH } from '../../openbao/probe.ts';
import { RunningCluster, type SpecFields } from '../testing/running-cluster.ts';

const conditionOf = ({ cluster }: RunningCluster, wanted: string) =>
  cluster.status?.conditions?.find(({ type }) => type === wanted);
const stepDowns = ({ openbao }: RunningCluster) =>
  openbao.writes.filter((write) => write.endsWith('sys/step-down')).length;

function adviceOf(kube: RunningCluster) {
  const pods = kube.api.list(Pod, {});
  return attentionFor(adviceSubject({ cluster: kube.cluster, pods, restores: [], unseen: [], now: kube.now() }));
}

const audit = (name: string, options: object) => ({
  configuration: { audit: [{ file: { [name]: { options } } }] },
});
const FILE = { file_path: '/openbao/audit/audit.log' };
const IN_FILE: SpecFields = {
  ...audit('file', FILE),
  volumes: [{ name: 'audit', emptyDir: {} }],
  volumeMounts: [{ name: 'audit', mountPath: '/openbao/audit' }],
};
/** OpenBao refuses a prefix unless it is allowed, which the operator does not know. */
const UNUSABLE = audit('other', { file_path: 'stdout', prefix: 'bao' });

describe('Ready', () => {
  test("is False with the server's error while the leader fails requests, and True again afterwards", async () => {
    const kube = await new RunningCluster().start({ replicas: 3 });
    kube.openbao.leader.failsAudit = true;
    await kube.run(3);
    const ready = conditionOf(kube, 'Ready');
    expect(ready).toMatchObject({ status: 'False', reason: 'NotServing' });
    expect(ready?.message).toMatch(/^the leader bao-0 answers requests with 500 "internal error"/);
    expect(adviceOf(kube)[0]).toMatchObject({ says: ready?.message });
    expect([adviceOf(kube)[0]?.actions[0]?.action, kube.cluster.status?.leader]).toEqual(['showPodLog', undefined]);
    expect(kube.restarted).toEqual([]);
    kube.openbao.leader.failsAudit = false;
    await kube.run(1);
    expect(conditionOf(kube, 'Ready')?.status).toBe('True');
  });

  test('is False while the only member has the label of the leader and cannot lead, and names the change', async () => {
    const kube = await new RunningCluster().start();
    kube.change(UNUSABLE);
    await kube.run(5);
    expect(conditionOf(kube, 'Ready')).toMatchObject({ status: 'False', reason: 'NotServing' });
    expect(conditionOf(kube, 'Ready')?.message).toMatch(
      /^no member leads: bao-0 .*active cluster node not found.*Undo the last change of spec.configuration.audit:/,
    );
    kube.change({ configuration: null });
    await kube.run(4);
    expect(conditionOf(kube, 'Ready')?.status).toBe('True');
  });

  test("stays True when the operator's login is refused", async () => {
    const kube = await new RunningCluster().start();
    kube.openbao.request('DELETE', 'sys/auth/openbao-operator');
    await kube.restart();
    kube.operator.maintenanceSchedule.forget(kube.cluster.metadata);
    await kube.run(2);
    expect(conditionOf(kube, 'OperatorAccess')?.reason).toBe('LoginRefused');
    expect(conditionOf(kube, 'Ready')?.status).toBe('True');
  });

  test('stays True when the operator cannot reach the leader, and is Unknown once the members have changed', async () => {
    const kube = await new RunningCluster().start();
    kube.openbao.intercept = () => new Error('connect ETIMEDOUT');
    await kube.run(2);
    expect(conditionOf(kube, 'Ready')?.status).toBe('True');
    await kube.restart();
    await kube.run(2);
    expect(conditionOf(kube, 'Ready')).toMatchObject({ status: 'Unknown', reason: 'Unreachable' });
  });

  test.each([403, 404])('takes a refusal with %i for an answer', async (status) => {
    const kube = await new RunningCluster().start();
    kube.openbao.intercept = ({ path }) => (path === PROBE_PATH ? { status, body: { errors: ['no'] } } : undefined);
    await kube.restart();
    await kube.run(2);
    expect(conditionOf(kube, 'Ready')?.status).toBe('True');
  });
});

describe('a hand-over to members that cannot lead', () => {
  test('is tried twice, leaves the working member alone, names the change, and ends when that is undone', async () => {
    const kube = await new RunningCluster().start({ replicas: 3 });
    kube.change(UNUSABLE);
    await kube.run(30);
    expect(kube.restarted).toEqual(['bao-1', 'bao-2']);
    expect(stepDowns(kube)).toBe(2);
    expect(conditionOf(kube, 'Ready')?.status).toBe('True');
    const stalled = conditionOf(kube, 'Stalled');
    expect(stalled).toMatchObject({ status: 'True', reason: 'HandOverFailed' });
    expect(stalled?.message).toMatch(/Do not delete bao-0.*Undo the last change of spec.configuration.audit/);
    expect(JSON.stringify(adviceOf(kube))).not.toMatch(/deletePods|kubectl delete/);

    kube.change({ configuration: null });
    await kube.run(6);
    expect(kube.restarted).toEqual(['bao-1', 'bao-2', 'bao-1', 'bao-2']);
    expect(stepDowns(kube)).toBe(2);
    expect(conditionOf(kube, 'Stalled')?.status).toBe('False');
    expect(conditionOf(kube, 'Reconciling')?.status).toBe('False');
  });

  test('stops too if the successor leads and fails requests, which is replaced when the change is undone', async () => {
    const kube = await new RunningCluster().start({ replicas: 3 });
    kube.change(audit('new', { file_path: 'stdout' }));
    while (kube.restarted.length < 2) await kube.run(1);
    for (const member of kube.restarted) kube.openbao.server(member).failsAudit = true;
    await kube.run(8);
    expect(kube.restarted).toEqual(['bao-1', 'bao-2']);
    expect(conditionOf(kube, 'Ready')?.reason).toBe('NotServing');
    expect(conditionOf(kube, 'Stalled')?.reason).toBe('HandOverFailed');

    kube.change({ configuration: null });
    await kube.run(10);
    expect(kube.restarted).not.toContain('bao-0');
    expect(conditionOf(kube, 'Ready')?.status).toBe('True');
    expect(conditionOf(kube, 'Reconciling')?.status).toBe('False');
  });

  test('rolls a blue/green upgrade back', async () => {
    const upgrade = { strategy: 'BlueGreen', preUpgradeSnapshot: false };
    const kube = await new RunningCluster().start({ version: '2.6.6', upgrade });
    kube.change({ version: '2.6.9', ...UNUSABLE });
    for (let times = 0; times < 30 && conditionOf(kube, 'Upgraded')?.reason !== 'RolledBack'; times += 1)
      await kube.run(1);
    expect(conditionOf(kube, 'Upgraded')?.message).toContain('bao-0 has stepped down 2 times');
    await kube.run(10);
    expect(stepDowns(kube)).toBe(2);
    expect(kube.restarted).not.toContain('bao-0');
    expect(kube.openbao.peers).toEqual([{ node_id: 'bao-0', leader: true, voter: true }]);
  });
});

test('members of which none can lead get a corrected spec', async () => {
  const kube = await new RunningCluster().start({ replicas: 3 });
  kube.change(UNUSABLE);
  await kube.reconcile('bao');
  await kube.restart();
  await kube.run(4);
  expect(conditionOf(kube, 'Ready')?.reason).toBe('NotServing');
  kube.change({ configuration: null });
  await kube.run(12);
  expect(conditionOf(kube, 'Ready')?.status).toBe('True');
  expect(conditionOf(kube, 'Reconciling')?.status).toBe('False');
});

describe('a change of audit devices', () => {
  const TO_STDOUT = audit('stdout', { file_path: 'stdout' });
  const NO_VOLUME = { volumes: null, volumeMounts: null };

  test.each<[string, SpecFields, RegExp]>([
    ['adds an option', audit('file', { ...FILE, hmac_accessor: 'false' }), /"file" have changed.*new name/],
    [
      'drops the volume with the device',
      { ...TO_STDOUT, ...NO_VOLUME },
      /^spec.volumeMounts.*"file".*Put the volume back/,
    ],
    ['drops only the volume', NO_VOLUME, /^spec.volumeMounts/],
    [
      'makes the volume read-only',
      { volumeMounts: [{ name: 'audit', mountPath: '/openbao/audit', readOnly: true }] },
      /^spec.volumeMounts/,
    ],
    ['adds a file without a volume', audit('new', { file_path: '/openbao/audit-2/log' }), /"new" writes to/],
  ])('that %s is stopped before a member is replaced', async (_what, change, message) => {
    const kube = await new RunningCluster().start(IN_FILE);
    kube.change(change);
    await kube.run(4);
    expect(kube.restarted).toEqual([]);
    expect(conditionOf(kube, 'Ready')?.status).toBe('True');
    expect(conditionOf(kube, 'Stalled')).toMatchObject({ status: 'True', reason: 'NeedsAttention' });
    expect(conditionOf(kube, 'Stalled')?.message).toMatch(message);
  });

  test('that is stopped does not hide an outage', async () => {
    const kube = await new RunningCluster().start(IN_FILE);
    kube.change(NO_VOLUME);
    kube.openbao.leader.failsAudit = true;
    await kube.run(4);
    expect(adviceOf(kube).slice(0, 2)).toMatchObject([
      { says: expect.stringContaining('answers requests with 500') },
      { says: expect.stringContaining('Put the volume back') },
    ]);
  });

  test('drops the volume in a second step, but only once a new member has led', async () => {
    const kube = await new RunningCluster().start({ replicas: 3, ...IN_FILE });
    kube.change(TO_STDOUT);
    await kube.run(2);
    kube.change(NO_VOLUME);
    await kube.run(1);
    expect(conditionOf(kube, 'Stalled')?.status).toBe('True');
    kube.change({ ...IN_FILE, ...TO_STDOUT });
    await kube.run(8);
    kube.change(NO_VOLUME);
    await kube.run(8);
    expect(conditionOf(kube, 'Stalled')?.status).toBe('False');
    expect(conditionOf(kube, 'Ready')?.status).toBe('True');
    expect(kube.restarted).toHaveLength(6);
  });

  test('is not refused while no member can lead, as after a restore of other devices', async () => {
    const kube = await new RunningCluster().start(IN_FILE);
    const options = { ...FILE, hmac_accessor: 'false' };
    const devices = { file: { type: 'file', description: '', options } };
    kube.world.openbao.change(kube.openbao.leader, ({ storage }) =>
      storage.put('core/audit', storedAuditTable(devices)),
    );
    await kube.restart();
    await kube.run(3);
    expect(conditionOf(kube, 'Ready')?.reason).toBe('NotServing');
    kube.change(audit('file', options));
    await kube.run(4);
    expect(conditionOf(kube, 'Ready')?.status).toBe('True');
  });
});

test('members that leave when three become one are not taken for the last copy', async () => {
  const kube = await new RunningCluster().start({ replicas: 3 });
  kube.change({ replicas: 1 });
  const reasons = new Set<string | undefined>();
  // No time passes, so the pods of the surplus members are still there.
  for (let times = 0; times < 6; times += 1) {
    await kube.reconcile('bao');
    reasons.add(conditionOf(kube, 'Stalled')?.reason);
  }
  expect(kube.openbao.peers).toHaveLength(1);
  expect([...reasons]).toEqual(['Progressing']);
});

import { describe, expect, test } from '@jest/globals';
import { PersistentVolumeClaim, Pod, Secret, StatefulSet } from '../../kube/kinds.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { labelsOf } from '../../model/names.ts';
import { afterEachWrite, OperatorFixture } from '../testing/operator-fixture.ts';
import { RunningCluster, SEAL_KEY } from '../testing/running-cluster.ts';
import { hasRestarted } from './set-up.ts';

const SET_UP = { 'openbao.org/set-up': 'true' };

/** A cluster whose first member was killed while it was set up, so that it can never start. */
async function halfSetUp(prepare: (kube: OperatorFixture) => void): Promise<OperatorFixture> {
  const kube = new OperatorFixture();
  kube.putCluster('bao', { replicas: 3 });
  kube.putSealKey('bao');
  kube.putVolume('bao', 'bao-0');
  kube.putMember('bao', 'bao-0', { ready: false });
  const pod = kube.get(Pod, 'bao-0');
  if (pod === undefined) throw new Error('no pod');
  const lastState = { terminated: { exitCode: 1, message: 'cluster already has state' } };
  const server = { name: 'openbao', lastState, restartCount: 1, ready: false, image: '', imageID: '' };
  kube.put(Pod, { ...pod, status: { ...pod.status, containerStatuses: [server] } });
  prepare(kube);
  await kube.reconcile('bao');
  return kube;
}

const isThere = (kube: OperatorFixture) =>
  [kube.get(PersistentVolumeClaim, 'data-bao-0'), kube.get(Pod, 'bao-0')].map((one) => one !== undefined);

/** Makes the API server return newer objects of a kind than the operator's cache has. */
const learnsLate = (changed: object, now: object) => (kube: OperatorFixture) => {
  const { client } = kube.operator;
  const get = client.get.bind(client) as (kind: object, ref: object) => Promise<object>;
  Object.assign(client, {
    get: async (kind: object, ref: { name: string }) => {
      const stored = await get(kind, ref);
      return kind === changed && !ref.name.includes('green') ? { ...stored, ...now } : stored;
    },
  });
};

test('a set-up that was interrupted starts over with a new volume', async () => {
  expect(isThere(await halfSetUp(() => undefined))).toEqual([false, false]);
});

const FAILED_REQUEST = 'initialize.[a (0)]: request.[jwt (1)]: failed to evaluate request';

test.each([
  ['after', (log: string) => `${FAILED_REQUEST}: no such path\n${log}\n${log}\n`],
  ['within', (log: string) => `${FAILED_REQUEST}:\n${log}\n1 error occurred:\n\t* no such path\n\n`],
  [
    'in another format before',
    (log: string) =>
      `${log}\n2026-12-20T23:31:31.001Z [ERROR] failed to initialize:\n  error=\n` +
      `  | ${FAILED_REQUEST}: 1 error occurred:\n` +
      `  | \\t* no such path\n  | \n  \n${FAILED_REQUEST}: 1 error occurred:`,
  ],
])('log lines %s the cause of a failure are left out of it', async (_where, output) => {
  const log = '2026-12-20T08:55:34.021Z [ERROR] core: failed to unlock initialization lock: error="no peer"';
  const kube = await halfSetUp((there) => {
    const pod = there.get(Pod, 'bao-0');
    const lastState = { terminated: { exitCode: 1, message: output(log) } };
    const server = { name: 'openbao', lastState, restartCount: 1, ready: false, image: '', imageID: '' };
    there.put(Pod, { ...pod, metadata: { name: 'bao-0' }, status: { containerStatuses: [server] } });
  });
  const conditions = kube.get(OpenBaoClusters, 'bao')?.status?.conditions;
  const message = `OpenBao initialization failed: ${FAILED_REQUEST}: no such path`;
  expect(conditions).toContainEqual(expect.objectContaining({ type: 'Stalled', status: 'True', message }));
});

test.each([
  ['stops before it begins', {}, undefined],
  ['continues if OpenBao is configured to accept it', { unsafe_allow_api_audit_creation: true }, 'bao'],
])('a set-up with an audit device %s', async (_how, configuration, expected) => {
  const kube = new OperatorFixture();
  const request = {
    name: 'log-requests',
    operation: 'update',
    path: 'sys/audit/stdout',
    data: { type: 'file' },
  };
  kube.putCluster('bao', { configuration, selfInit: { requests: [request] } });
  await kube.reconcile('bao');
  expect(kube.get(StatefulSet, 'bao')?.metadata.name).toBe(expected);
  const stalled = kube.get(OpenBaoClusters, 'bao')?.status?.conditions?.find(({ type }) => type === 'Stalled');
  if (expected === undefined)
    expect(stalled?.message).toMatch(
      /^spec.selfInit.requests, log-requests: .*sys\/audit\/stdout.*spec.configuration.audit.*"Audit log"/,
    );
  else expect(stalled?.status).toBe('False');
});

test('a secret at a path like that of an audit device is no audit device', async () => {
  const kube = new OperatorFixture();
  const data = { data: { owner: 'security' } };
  const request = { name: 'note', operation: 'update', path: 'secret/data/sys/audit/note', data };
  kube.putCluster('bao', { selfInit: { requests: [request] } });
  await kube.reconcile('bao');
  expect(kube.get(StatefulSet, 'bao')).toBeDefined();
});

test.each<[string, (kube: OperatorFixture) => void]>([
  ['another member has a volume', (kube) => kube.putVolume('bao', 'bao-1')],
  [
    'the volume is older than the cluster',
    (kube) => kube.putVolume('bao', 'bao-0', {}, { creationTimestamp: '2026-12-17T09:00:00Z' }),
  ],
  ['the cluster was set up a moment ago', learnsLate(OpenBaoClusters, { status: { initialized: true } })],
  [
    'its volume was marked a moment ago',
    learnsLate(PersistentVolumeClaim, { metadata: { labels: { ...labelsOf('bao', 'server'), ...SET_UP } } }),
  ],
])('a set-up does not start over if %s', async (_where, prepare) => {
  expect(isThere(await halfSetUp(prepare))).toEqual([true, true]);
});

test.each([
  ['09:00:01', false],
  ['09:00:09', true],
])('a pod of %s on a volume of 09:00:00 has restarted: %s', (time, expected) => {
  const made = (at: string) => ({
    metadata: { name: 'bao-0', uid: '1', resourceVersion: '1', creationTimestamp: `2026-12-18T${at}Z` },
  });
  const pod = { apiVersion: 'v1', kind: 'Pod', ...made(time) };
  const volume = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', ...made('09:00:00') };
  expect(hasRestarted({ pod, volume })).toBe(expected);
});

describe('a first member that is ready', () => {
  /** It runs since a moment after its volume was made. */
  async function firstReady(change: (kube: OperatorFixture) => void = () => undefined): Promise<OperatorFixture> {
    const kube = new OperatorFixture();
    kube.putCluster('bao', { replicas: 3 });
    kube.putSealKey('bao');
    await kube.reconcile('bao');
    kube.putVolume('bao', 'bao-0');
    const { metadata } = kube.get(PersistentVolumeClaim, 'data-bao-0') ?? { metadata: { name: '', uid: '' } };
    kube.api.patch(PersistentVolumeClaim, metadata, {
      metadata: { annotations: { 'pv.kubernetes.io/bound-by-controller': 'yes' } },
      spec: { volumeName: `pvc-${metadata.uid}` },
    });
    kube.putMember('bao', 'bao-0', { ready: true });
    kube.openbao.serve(['bao-0']);
    change(kube);
    return kube;
  }

  const look = (kube: OperatorFixture) => ({
    members: kube.get(StatefulSet, 'bao')?.spec?.replicas,
    setsUp: kube.get(Secret, 'bao-bootstrap') !== undefined,
    isMarked: kube.get(PersistentVolumeClaim, 'data-bao-0')?.metadata.labels?.['openbao.org/set-up'] === 'true',
  });
  const stalledIn = (kube: OperatorFixture) =>
    kube.get(OpenBaoClusters, 'bao')?.status?.conditions?.find(({ type }) => type === 'Stalled');

  test('is marked before others join it, and they find nothing to set up, wherever a reconcile is interrupted', async () => {
    const scenes = await afterEachWrite(firstReady, look);
    expect(scenes[0]).toEqual({ members: 1, setsUp: true, isMarked: false });
    expect(scenes.at(-1)).toEqual({ members: 2, setsUp: false, isMarked: true });
    expect(scenes.filter(({ members, setsUp, isMarked }) => members !== 1 && (setsUp || !isMarked))).toEqual([]);
  });

  test('is checked again soon while it has no leader', async () => {
    const kube = await firstReady(({ openbao }) => {
      openbao.stepDownFor('bao-0');
    });
    expect(await kube.reconcile('bao')).toBe(2_000);
    expect(look(kube)).toEqual({ members: 1, setsUp: true, isMarked: false });
  });

  test('is left alone if it does not know the operator', async () => {
    const kube = await firstReady(({ openbao }) => {
      openbao.serve(['bao-0'], { foreign: true });
    });
    await kube.reconcile('bao');
    expect(stalledIn(kube)).toMatchObject({ status: 'True', reason: 'ForeignData' });
    expect(isThere(kube)).toEqual([true, true]);
  });

  test('starts over if it does not know the operator since it was interrupted', async () => {
    const kube = await firstReady((there) => {
      there.openbao.serve(['bao-0'], { foreign: true });
      const pod = there.get(Pod, 'bao-0');
      const server = { name: 'openbao', restartCount: 1, ready: true, image: '', imageID: '' };
      there.put(Pod, {
        metadata: { name: 'bao-0' },
        ...pod,
        status: { ...pod?.status, containerStatuses: [server] },
      });
    });
    await kube.reconcile('bao');
    expect(stalledIn(kube)).toMatchObject({ reason: 'SetUpFailed' });
    expect(isThere(kube)).toEqual([false, false]);
  });
});

test.each(['OpenBao initialization failed: ', 'OpenBao was not set up to its end: '])(
  'the cause of a failure is read from a status that begins with "%s"',
  async (prefix) => {
    const kube = await halfSetUp((there) => {
      const last = {
        type: 'Stalled',
        status: 'True',
        reason: 'SetUpFailed',
        message: `${prefix}no such path`,
      } as const;
      const conditions = [{ ...last, lastTransitionTime: '2026-12-18T09:59:00Z', observedGeneration: 1 }];
      there.putCluster('bao', { replicas: 3 }, { conditions });
    });
    const stalled = kube.get(OpenBaoClusters, 'bao')?.status?.conditions?.find(({ type }) => type === 'Stalled');
    expect(stalled?.message).toBe(`${prefix}no such path`);
  },
);

describe('a first member that does not become ready after a restart', () => {
  const REFUSAL = '[ERROR] error unsealing core: error="self-initialization failed: refusing to unseal"';

  /** The volume is from 09:00:00, and it is 10:00:00 now. */
  function restarted({ version = '2.6.2', startedAt = '09:59:30', created = '09:00:05' } = {}) {
    return (kube: OperatorFixture): void => {
      kube.putMember('bao', 'bao-0', { ready: false, labels: { 'openbao-version': version } });
      const pod = kube.get(Pod, 'bao-0');
      const metadata = { ...pod?.metadata, creationTimestamp: `2026-12-18T${created}Z` };
      const state = { running: { startedAt: `2026-12-18T${startedAt}Z` } };
      const containerStatuses = [{ name: 'openbao', restartCount: 0, state }];
      kube.put(Pod, { metadata, status: { ...pod?.status, containerStatuses } } as never);
    };
  }

  /** Its pod is being deleted, and the server has exited with this output. */
  const exited = (message: string) => (kube: OperatorFixture) => {
    const metadata = { ...kube.get(Pod, 'bao-0')?.metadata, deletionTimestamp: '2026-12-18T10:01:00Z' };
    const containerStatuses = [{ name: 'openbao', state: { terminated: { exitCode: 1, message } } }];
    kube.put(Pod, { metadata, status: { containerStatuses } } as never);
  };

  test('is stopped, and keeps its volume', async () => {
    expect(isThere(await halfSetUp(restarted()))).toEqual([true, false]);
  });

  test.each([
    [REFUSAL, [false, false]],
    ['[ERROR] failed to reach the KMS', [true, true]],
  ])('loses its volume only if it then reports an incomplete set-up: %s', async (output, expected) => {
    expect(isThere(await halfSetUp(exited(output)))).toEqual(expected);
  });

  test('is checked again soon while it may still be starting', async () => {
    const kube = await halfSetUp(restarted({ startedAt: '09:59:55' }));
    expect([await kube.reconcile('bao'), ...isThere(kube)]).toEqual([2_000, true, true]);
  });

  test.each([
    ['is the first on its volume', { created: '09:00:01' }],
    ['has a version that does not hang', { version: '2.4.0' }],
    ['was created minutes after its volume, so that a slow start can finish', { created: '09:04:00' }],
  ])('is left alone if it %s', async (_case, facts) => {
    expect(isThere(await halfSetUp(restarted(facts)))).toEqual([true, true]);
  });

  test('is deleted if it waits for a volume that is being deleted', async () => {
    const kube = await halfSetUp((there) => {
      there.putVolume('bao', 'bao-0', {}, { deletionTimestamp: '2026-12-18T09:59:59Z' });
      there.putMember('bao', 'bao-0', { ready: false });
      there.put(Pod, { ...there.get(Pod, 'bao-0'), spec: { nodeName: 'node', containers: [] } } as never);
    });
    expect(kube.get(PersistentVolumeClaim, 'data-bao-0')).toBeDefined();
    // A pod on a node stays until the kubelet has stopped it.
    expect(kube.get(Pod, 'bao-0')?.metadata.deletionTimestamp).toBeDefined();
  });
});

test('a disk with a Shamir seal is foreign, and asks for no seal key', async () => {
  const kube = new RunningCluster();
  const { openbao } = kube;
  openbao.serve(['bao-0'], { sealKey: SEAL_KEY });
  kube.disks.set('bao-0', openbao.server('bao-0').disk);
  openbao.stop('bao-0');
  kube.keepVolume('bao-0');
  kube.putCluster('bao', { replicas: 1 });
  // What 2.4.0 and 2.6.2 report when they start with a static seal on such data.
  const body = { type: 'static', initialized: true, sealed: true, migration: true, version: '2.6.2' };
  openbao.intercept = ({ path }) => (path === 'sys/seal-status' ? { status: 200, body } : undefined);

  await kube.run(6);

  const { conditions, unusableSecrets, initialized } = kube.cluster.status ?? {};
  const stalled = conditions?.find(({ type }) => type === 'Stalled');
  expect([stalled?.reason, unusableSecrets, initialized]).toEqual(['ForeignData', undefined, false]);
  expect(kube.get(PersistentVolumeClaim, 'data-bao-0')?.metadata.deletionTimestamp).toBeUndefined();
});

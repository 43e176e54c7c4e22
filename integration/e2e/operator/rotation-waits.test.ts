import { expect, test } from '@jest/globals';
import { IMAGES } from '../../../emulators/images.ts';
import { laterVersion } from '../../../emulators/versions.ts';
import { Pod, Secret } from '../../../src/kube/kinds.ts';
import { OpenBaoRestores } from '../../../src/model/restores.ts';
import { imageIn } from '../../../src/model/server-pod.ts';
import { keyIdIn } from '../../../src/seal-keys/keys.ts';
import { shared } from '../../servers/shared.ts';
import { ManagedCluster, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { nameRelease, signalProgram } from '../harness/node.ts';
import { createRestore } from '../harness/restored.ts';
import { requestRotation, untilRotation } from '../harness/rotation.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { succeeds, Terminal } from '../harness/terminal.ts';

const space = shared(() => TestNamespace.create('rotation-waits'));
const s3 = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.open(space().name));
const bao = shared(async () => {
  const backup = await s3().backupFrom(space());
  return ManagedCluster.start(space(), 'bao', { replicas: 3, image: IMAGES.previousOpenbao, backup });
});

const members = () =>
  space().client.list(Pod, { namespace: space().name, labels: 'app.kubernetes.io/component=server' });
const images = async () => [...new Set((await members()).map(imageIn))];
const keyId = async () => keyIdIn(await space().until(Secret, bao().names.unsealKey, 'exists', () => true));

function untilWaitingFor(reason: string) {
  return bao().until(
    `has a rotation that waits for ${reason}`,
    ({ sealKeyRotation }) =>
      sealKeyRotation?.phase === 'Pending' && sealKeyRotation.message.includes(`waiting for ${reason}`),
  );
}

test('ROTATE-4: a rotation keeps the key until a member is back, and a restore and an upgrade have ended', async () => {
  await untilCondition(space(), 'bao', { type: 'Reconciling', status: 'False' });
  await bao().setSecret('precious', 'backed up');
  const made = await terminal().type('kubectl openbao backup --wait');
  expect(made).toEqual(succeeds());
  await bao().setSecret('precious', 'changed since');
  const old = await keyId();
  const { status } = await bao().until('has a leader', ({ leader }) => leader !== undefined);
  const name = status?.leader === 'bao-2' ? 'bao-1' : 'bao-2';
  const standby = await space().until(Pod, name, 'exists', () => true);

  await signalProgram(standby, 'SIGSTOP');
  try {
    await bao().until('has lost a member', ({ members: ready }) => ready === '2/3');
    await requestRotation(terminal());
    await untilWaitingFor(`all members: ${name} is not ready`);
    await bao().change({ image: IMAGES.nextOpenbao });
    await untilWaitingFor('the upgrade to end');
    // The pre-upgrade backup is a later one.
    const [key] = /\S+\.snap/.exec(made.output) ?? [];
    await createRestore(space(), 'before', { cluster: 'bao', source: { key } });
    await untilWaitingFor('OpenBaoRestore before to end');
    expect(await keyId()).toBe(old);
  } finally {
    await signalProgram(standby, 'SIGCONT');
  }

  expect(await untilRotation(bao(), 'AddingKey')).toMatchObject({ from: old });
  const restore = await space().client.get(OpenBaoRestores, { namespace: space().name, name: 'before' });
  expect(restore?.status).toMatchObject({ phase: 'Completed' });
  expect(await images()).toEqual([IMAGES.nextOpenbao]);
}, 900_000);

test('ROTATE-4: a restore and an upgrade wait for a rotation, and the upgrade follows it', async () => {
  const image = await nameRelease(laterVersion(1));
  await bao().change({ image });
  await untilCondition(space(), 'bao', { type: 'Upgraded', status: 'False', reason: 'SealKeyRotating' });
  await createRestore(space(), 'during', { cluster: 'bao' });
  await untilRotation(bao(), 'Settling');
  // While members restart, the restore names them instead.
  const waiting = await space().until(OpenBaoRestores, 'during', 'names the rotation', ({ status }) =>
    Boolean(status?.message?.includes('waiting for the rotation of the seal key')),
  );
  expect(waiting.status?.phase).toBe('Pending');
  // Its backup has the old key, and would start a second rotation.
  await space().kubectl('delete', 'openbaorestore', 'during');

  await untilRotation(bao(), 'RemovingKey');
  const { phase, rehearsal } = await untilRotation(bao(), 'Completed', 'Failed');
  expect(phase).toBe('Completed');
  await untilCondition(space(), 'bao', { type: 'Upgraded', status: 'True' });
  expect(await images()).toEqual([image]);
  const created = (await members()).map(({ metadata }) => Date.parse(metadata.creationTimestamp));
  // Kubernetes rounds times down to seconds.
  expect(Math.min(...created)).toBeGreaterThan(Date.parse(rehearsal?.time ?? '') - 1_000);
  expect(await bao().secret('precious')).toBe('backed up');
}, 900_000);

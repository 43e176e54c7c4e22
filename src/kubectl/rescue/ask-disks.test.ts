import { expect, test } from '@jest/globals';
import { PersistentVolumeClaim, Pod, Secret } from '../../kube/kinds.ts';
import { RESCUED } from '../../model/old-volumes.ts';
import { type MemberState, Scene } from './testing/scene.ts';

const EMPTY: MemberState = { role: 'empty', unreadyFor: 5 };
const DEAD: MemberState = { role: 'unreachable', unreadyFor: 600, container: { ready: true } };
const CRASHES: MemberState = {
  role: 'silent',
  unreadyFor: 5,
  container: { lastState: { terminated: { exitCode: 1, startedAt: '2026-12-18T10:00:00Z' } } },
};
const BOTH = { lost: ['bao-0', 'bao-2'] };

function expectNoRescue(scene: Scene): void {
  expect(scene.peers.size).toBe(0);
  expect(scene.get(PersistentVolumeClaim, 'data-bao-1')?.metadata.annotations?.[RESCUED]).toBeUndefined();
}

test('RESCUE-8: the survivor restarts only after the new members have shown empty disks', async () => {
  const scene = new Scene([DEAD, {}, DEAD]);
  let waits = 0;
  scene.startsAs = () => (waits < 30 ? undefined : EMPTY);
  scene.onStep = (step) => {
    if (step === 'wait') waits += 1;
    if (step === 'restart bao-1') expect(waits).toBe(31);
  };
  await scene.rescue(BOTH);
  expect(scene.peers.size).toBe(1);
  expect(scene.logged.join('\n')).not.toContain('was not checked');
});

test.each<[string, MemberState]>([
  ['follows the others', {}],
  ['leads', { role: 'leader' }],
  ['stays sealed', { role: 'sealed', unreadyFor: 0 }],
])('RESCUE-8: it stops if a new volume has the old data, with which the member %s', async (_how, state) => {
  const scene = new Scene([DEAD, {}, DEAD]);
  scene.startsAs = (name) => (name === 'bao-2' ? state : EMPTY);
  const rescuing = scene.rescue(BOTH);
  await expect(rescuing).rejects.toThrow('bao-2: started with data');
  await expect(rescuing).rejects.toMatchObject({
    hint: expect.stringContaining('Otherwise rename the folder on the storage, delete the pod'),
  });
  expectNoRescue(scene);
});

test.each([
  ['do not start', undefined, 'bao-0 has no volume'],
  ['crash, as on their damaged data', CRASHES, 'bao-0 runs, but does not respond'],
])('RESCUE-8: it stops if members that could elect a leader %s', async (_how, state, message) => {
  const scene = new Scene([DEAD, {}, DEAD]);
  scene.startsAs = () => state;
  await expect(scene.rescue(BOTH)).rejects.toMatchObject({
    message: expect.stringMatching(`^${message}.*elect a leader of their own`),
    hint: expect.stringMatching(/nodes and volumes, or rename their folders.*\n {2}rescue assumeEmpty$/),
  });
  expectNoRescue(scene);
});

test('RESCUE-8: members whose claims were deleted by hand are asked too', async () => {
  const scene = new Scene([EMPTY, {}, EMPTY]);
  for (const name of BOTH.lost) {
    scene.delete(Pod, name);
    scene.delete(PersistentVolumeClaim, `data-${name}`);
  }
  scene.startsAs = () => ({});
  await expect(scene.rescue()).rejects.toThrow('bao-0 and bao-2: started with data');
  expectNoRescue(scene);
});

test.each([
  ['one of three', [DEAD, {}, EMPTY], ['bao-0']],
  ['two of five', [DEAD, {}, DEAD, EMPTY, EMPTY], BOTH.lost],
])('%s that do not start cannot elect a leader, and get only a warning', async (_which, members, lost) => {
  const scene = new Scene(members);
  scene.startsAs = () => undefined;
  await scene.rescue({ lost });
  expect(scene.peers.size).toBe(1);
  expect(scene.logged).toContain(`warning: ${lost.join(' and ')}: not started, so the volume was not checked`);
});

test('--assume-empty does not wait', async () => {
  const scene = new Scene([DEAD, {}, DEAD]);
  const steps: string[] = [];
  scene.onStep = (step) => void steps.push(step);
  await scene.rescue({ ...BOTH, assumeEmpty: true });
  expect(steps).toContain('restart bao-1');
  expect(steps).not.toContain('wait');
});

test('--assume-empty does not pass a member that has shown data', async () => {
  const scene = new Scene([DEAD, {}, DEAD]);
  scene.onStep = (step) => step === 'delete bao-2' && scene.putMember('bao-0', {}, 'new-');
  await expect(scene.rescue({ ...BOTH, assumeEmpty: true })).rejects.toThrow('bao-0: started with data');
  expectNoRescue(scene);
});

test('the survivor does not restart if the seal key is deleted during the wait', async () => {
  const scene = new Scene([DEAD, {}, DEAD]);
  scene.onStep = (step) => step === 'wait' && scene.delete(Secret, 'bao-unseal-key');
  await expect(scene.rescue(BOTH)).rejects.toThrow('with the seal key is missing');
  expectNoRescue(scene);
});

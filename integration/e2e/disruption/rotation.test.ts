import { expect, test } from '@jest/globals';
import type { RotationStatus } from '../../../src/api/cluster/unseal-rotation.ts';
import { ConfigMap, Pod, Secret } from '../../../src/kube/kinds.ts';
import { keyIdIn, retiredKeysIn } from '../../../src/seal-keys/keys.ts';
import { shared } from '../../servers/shared.ts';
import { ManagedCluster, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { killOperator } from '../harness/release.ts';
import { requestRotation, untilRotation } from '../harness/rotation.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { Terminal } from '../harness/terminal.ts';

const space = shared(() => TestNamespace.create('rotation-kills'));
const s3 = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.open(space().name));

const PHASES: readonly RotationStatus['phase'][] = [
  'Pending',
  'AddingKey',
  'Reencrypting',
  'Settling',
  'Verifying',
  'RemovingKey',
  'Rehearsing',
  'Completed',
];

test('ROTATE-2: a rotation ends although the operator is killed in each phase, and members need only the new key', async () => {
  await using bao = await ManagedCluster.start(space(), 'bao', { backup: await s3().backupFrom(space()) });
  const refTo = (name: string) => ({ namespace: space().name, name });
  await untilCondition(space(), 'bao', { type: 'BackupReady', status: 'True' });
  await bao.setSecret('precious', 'through all of this');

  await requestRotation(terminal());
  const killedIn: string[] = [];
  for (const [index, phase] of PHASES.slice(0, -1).entries()) {
    // A short phase may be over before it is seen.
    if ((await untilRotation(bao, ...PHASES.slice(index), 'Failed')).phase !== phase) continue;
    await killOperator();
    killedIn.push(phase);
  }
  const { phase, from, to, rehearsal } = await untilRotation(bao, 'Completed', 'Failed');
  expect({ phase, level: rehearsal?.level }).toEqual({ phase: 'Completed', level: expect.any(Number) });
  expect(killedIn).toEqual(expect.arrayContaining(['AddingKey', 'Settling', 'Verifying', 'RemovingKey', 'Rehearsing']));

  const secret = await space().until(Secret, bao.names.unsealKey, 'exists', () => true);
  expect([keyIdIn(secret), ...retiredKeysIn(secret).keys()]).toEqual([to, from]);
  const configuration = (await space().client.get(ConfigMap, refTo('bao-config')))?.data?.['server.json'];
  expect(configuration).toContain(to);
  expect(configuration).not.toContain('previous_key');
  const before = await space().client.get(Pod, refTo('bao-0'));
  await space().kubectl('delete', 'pod', 'bao-0');
  await space().until(Pod, 'bao-0', 'is another one', ({ metadata }) => metadata.uid !== before?.metadata.uid);
  await space().untilReady('bao-0');
  expect(await bao.secret('precious')).toBe('through all of this');
}, 900_000);

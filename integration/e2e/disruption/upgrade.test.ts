import { expect, test } from '@jest/globals';
import { IMAGES } from '../../../emulators/images.ts';
import { laterVersion } from '../../../emulators/versions.ts';
import type { Reason } from '../../../src/api/reasons.ts';
import { Pod } from '../../../src/kube/kinds.ts';
import { shared } from '../../servers/shared.ts';
import { ManagedCluster, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { killProgram, nameRelease } from '../harness/node.ts';
import { killOperator } from '../harness/release.ts';
import { StoreInCluster } from '../harness/stores/store.ts';

const space = shared(() => TestNamespace.create('upgrade-kills'));
const store = shared(() => StoreInCluster.open('s3'));
const bao = shared(async () => {
  return ManagedCluster.start(space(), 'bao', {
    replicas: 3,
    image: IMAGES.previousOpenbao,
    backup: await store().backupFrom(space()),
    upgrade: { preUpgradeSnapshot: true },
  });
});

async function killLeader(): Promise<void> {
  const { status } = await bao().until('has a leader', ({ leader }) => leader !== undefined);
  const pod = await space().client.get(Pod, { namespace: space().name, name: status?.leader ?? '' });
  if (pod !== undefined) await killProgram(pod);
}

/** Kills the operator whenever the upgrade has come to one of these reasons. */
async function upgradeWithKills(reasons: readonly Reason<'Upgraded'>[]): Promise<void> {
  for (const reason of reasons) {
    await untilCondition(space(), 'bao', { type: 'Upgraded', status: 'False', reason });
    await killOperator();
  }
}

test('an upgrade succeeds although the operator is killed in each phase, and the leader too', async () => {
  await untilCondition(space(), 'bao', { type: 'Reconciling', status: 'False' });
  await bao().setSecret('kept', 'through all of this');
  await bao().change({ image: IMAGES.nextOpenbao });
  await upgradeWithKills(['Snapshot', 'Replacing']);
  await killLeader();
  await untilCondition(space(), 'bao', { type: 'Upgraded', status: 'True' });
  const { status } = await bao().until('has all members', ({ members }) => members === '3/3');
  expect(status?.upgrade).toMatchObject({ phase: 'Complete', snapshot: status?.backup?.lastSuccess?.key });
  // One snapshot was enough.
  expect(status?.backup?.count).toBe(1);
  expect(await bao().secret('kept')).toBe('through all of this');
});

test('a blue/green upgrade succeeds although the operator is killed in each phase', async () => {
  const version = laterVersion(1);
  const image = await nameRelease(version);
  await bao().change({ image, upgrade: { preUpgradeSnapshot: true, strategy: 'BlueGreen' } });
  await upgradeWithKills(['Snapshot', 'Joining', 'TakingOver']);
  await untilCondition(space(), 'bao', { type: 'Upgraded', status: 'True' });
  await bao().until('is complete', ({ upgrade }) => upgrade?.phase === 'Complete' && upgrade.to === version);
  await using green = await ManagedCluster.attach(space(), 'bao', 3, 'bao-green');
  expect(await green.secret('kept')).toBe('through all of this');
});

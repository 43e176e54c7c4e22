import { expect, test } from '@jest/globals';
import { Pod, StatefulSet } from '../../kube/kinds.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';

const START = new Date('2026-12-18T10:00:00Z').getTime();

/** Three members of which the second was replaced for a change of the spec, and does not come up with it. */
async function stuck(): Promise<OperatorFixture> {
  const kube = new OperatorFixture();
  kube.putCluster('bao', { replicas: 3 }, { initialized: true });
  kube.putSealKey('bao');
  await kube.reconcile('bao');
  become(kube, 'new');
  for (const ordinal of [0, 1, 2]) {
    kube.putVolume('bao', `bao-${ordinal}`);
    const labels = {
      'controller-revision-hash': ordinal === 1 ? 'new' : 'old',
      'openbao-active': String(ordinal === 0),
    };
    kube.putMember('bao', `bao-${ordinal}`, { ready: ordinal !== 1, labels });
  }
  return kube;
}

/** Sets which members run the current revision. */
const become = (kube: OperatorFixture, updateRevision: string) =>
  kube.api.patchStatus(StatefulSet, { namespace: 'team', name: 'bao' }, { updateRevision });

async function stalledAfter(kube: OperatorFixture, minutes: number) {
  Object.assign(kube.operator, { now: () => new Date(START + minutes * 60_000) });
  await kube.reconcile('bao');
  return kube.get(OpenBaoClusters, 'bao')?.status?.conditions?.find(({ type }) => type === 'Stalled');
}

test('a change that makes no progress is reported after five minutes, with the fix', async () => {
  const kube = await stuck();
  expect(await stalledAfter(kube, 0)).toMatchObject({ status: 'False' });
  expect(await stalledAfter(kube, 4)).toMatchObject({ status: 'False' });
  const reported = {
    status: 'True',
    reason: 'MemberStuck',
    message: expect.stringContaining('bao-1 is not ready'),
  };
  expect(await stalledAfter(kube, 6)).toMatchObject(reported);
  expect(kube.get(Pod, 'bao-0')).toBeDefined();
  // A restarted operator keeps the condition.
  const { progressDeadline } = new OperatorFixture().operator;
  Object.assign(kube.operator, { progressDeadline });
  expect(await stalledAfter(kube, 7)).toMatchObject(reported);
});

test('a change that was reverted replaces the member that did not come up with it, and no other', async () => {
  const kube = await stuck();
  await stalledAfter(kube, 6);
  become(kube, 'old');
  await stalledAfter(kube, 7);
  expect([0, 1, 2].map((ordinal) => kube.get(Pod, `bao-${ordinal}`) !== undefined)).toEqual([true, false, true]);
});

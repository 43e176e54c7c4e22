import { expect, test } from '@jest/globals';
import { KubeFailure } from '../../kube/failure.ts';
import { KubeEvent, StatefulSet } from '../../kube/kinds.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';

const REFUSAL = 'pods "bao-0" is forbidden: failed quota: team: must specify limits.cpu for: openbao';

/** A new cluster whose first member gets no pod. */
async function withoutPod(prepare: (kube: OperatorFixture) => void): Promise<string | undefined> {
  const kube = new OperatorFixture();
  kube.putCluster('bao', { replicas: 1 });
  await kube.reconcile('bao');
  prepare(kube);
  await kube.reconcile('bao');
  return kube.get(OpenBaoClusters, 'bao')?.status?.conditions?.find(({ type }) => type === 'Ready')?.message;
}

const failedAt = (time: string) => (kube: OperatorFixture) => {
  const uid = kube.get(StatefulSet, 'bao')?.metadata.uid;
  kube.put(KubeEvent, {
    metadata: { name: 'bao.1' },
    regarding: { kind: 'StatefulSet', name: 'bao', uid },
    reason: 'FailedCreate',
    note: `create Pod bao-0 in StatefulSet bao failed error: ${REFUSAL}`,
    deprecatedLastTimestamp: time,
    eventTime: null as never,
  });
};

test('why a member has no pod is in the status', async () => {
  expect(await withoutPod(failedAt('2026-12-18T09:58:00Z'))).toBe(
    `0 of 1 members are ready; Kubernetes cannot create pod bao-0: ${REFUSAL}`,
  );
});

test('an old refusal is not reported for a new pod', async () => {
  expect(await withoutPod(failedAt('2026-12-18T09:10:00Z'))).toBe('0 of 1 members are ready');
});

test.each([400, 403, 500])('where events cannot be read (%d) the status has the command to run', async (code) => {
  const refuse = (kube: OperatorFixture) =>
    Object.assign(kube.operator.client, {
      list: () => Promise.reject(KubeFailure.refused('list Events', { code })),
    });
  expect(await withoutPod(refuse)).toContain('See kubectl describe statefulset bao');
});

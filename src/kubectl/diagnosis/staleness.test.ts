import { expect, test } from '@jest/globals';
import type { ReadOnlyClient } from '../connection/access.ts';
import { describeCluster } from '../render/status.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { readOperatorStates } from '../state/operator.ts';
import { changedCluster, forbidden, operatorDeployment, stateOf } from '../testing/states.ts';
import { overviewOf } from './overview.ts';

const { now } = stateOf('prod');
const ago = (seconds: number): string => new Date(now.getTime() - seconds * 1_000).toISOString();
const overview = (more: Partial<ClusterState>) => overviewOf(stateOf('prod', more));

test.each([
  ['running', [operatorDeployment(1)], undefined],
  ['down', [operatorDeployment(0)], undefined],
  ['absent', [], undefined],
  ['absent', [{ metadata: { name: 'ingress' }, status: { availableReplicas: 1 } }], undefined],
  ['absent', [operatorDeployment(1, 'a', 'a,b')], undefined],
  ['down', [operatorDeployment(1, 'a', 'a'), operatorDeployment(0, 'b', 'b,prod')], undefined],
  ['down', [operatorDeployment(0)], 'openbao-system'],
  ['running', [operatorDeployment(1, 'prod', 'prod')], 'prod'],
  ['unknown', [], 'prod'],
])('the operator is %s (case %#)', async (state, deployments, onlyReadable) => {
  const list = (_kind: unknown, { namespace }: { readonly namespace?: string }) =>
    onlyReadable === undefined || namespace === onlyReadable ? Promise.resolve(deployments) : forbidden();
  const operatorFor = await readOperatorStates({ list } as unknown as ReadOnlyClient, ['openbao-system', 'prod']);
  expect(operatorFor('prod').state).toBe(state);
});

test('a cluster is not healthy while the operator is down or absent', () => {
  const down = overview({
    operator: { state: 'down', namespace: 'ops', name: 'op' },
    typed: ['--namespace=prod'],
  });
  expect(down).toMatchObject({ state: 'needs attention', stale: 'OperatorDown' });
  expect(down.attention[0]?.commands[0]).toBe('kubectl describe deployment op --namespace=ops');
  expect(String(describeCluster(down, now))).toMatch(/^Status +stale: the operator is down$/m);
  expect(overview({ operator: { state: 'absent' } })).toMatchObject({
    state: 'needs attention',
    stale: 'OperatorAbsent',
  });
});

test('what a stopped operator has reported is not shown as current, but a stuck member is', () => {
  const conditions = [
    { type: 'BackupHealthy', status: 'False', reason: 'Late', message: 'late', lastTransitionTime: ago(900) },
  ];
  const pods = stateOf('prod').pods.map((pod, index) => (index === 0 ? { ...pod, status: {} } : pod));
  const broken = { cluster: changedCluster({ conditions } as never), pods, now: new Date(now.getTime() + 600_000) };
  const down = overview({ ...broken, operator: { state: 'down', namespace: 'ops', name: 'op' } });
  expect(String(describeCluster(down, now))).toMatch(
    /What needs attention.*1\. The operator is down.*2\. prod-0.*no longer true\s+3\. late/s,
  );
  expect(overview(broken).attention.map(({ isStale }) => isStale)).toEqual([undefined, undefined]);
});

test.each([
  [5, 'not ready yet'],
  [90, 'needs attention'],
])('a spec that was changed %i s ago and is not observed gives: %s', (seconds, state) => {
  const managedFields = [
    { time: ago(seconds), fieldsV1: { 'f:spec': {} } },
    { time: ago(1), fieldsV1: { 'f:metadata': {} } },
  ];
  const cluster = changedCluster({}, { generation: 2, managedFields });
  expect(overview({ cluster })).toMatchObject({ state, stale: 'GenerationNotObserved' });
});

test('a cluster that the operator has never processed needs attention', () => {
  expect(overview({ cluster: changedCluster({ observedGeneration: -1 }) }).state).toBe('needs attention');
});

test('a user who cannot see the operator is informed, and warned if the next run is long past', () => {
  const operator = { state: 'unknown' } as const;
  expect(String(describeCluster(overview({ operator }), now))).toMatch(
    /: healthy\n[^]*Unchecked whether the operator runs/,
  );
  const withNextRun = (seconds: number) =>
    overview({ operator, cluster: changedCluster({ backup: { nextRun: ago(seconds) } }) });
  expect(withNextRun(60).state).toBe('healthy');
  expect(withNextRun(3_600)).toMatchObject({ state: 'needs attention', stale: 'NotUpdated' });
});

import { expect, test } from '@jest/globals';
import type { ClusterStatus } from '../../api/cluster/status.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { changedCluster, stateOf } from '../testing/states.ts';
import { overviewOf } from './overview.ts';

const { pods } = stateOf('prod');
const LONG_AGO = '2020-01-01T00:00:00Z';

function commandsFor(more: Partial<ClusterState>): string[] {
  return overviewOf(stateOf('prod', more)).attention.flatMap(({ commands }) => commands);
}

/** The members, of which these are sealed. */
function withSealed(...names: string[]): ClusterState['pods'] {
  return pods.map((pod) => {
    if (!names.includes(pod.metadata.name)) return pod;
    const labels = { ...pod.metadata.labels, 'openbao-sealed': 'true', 'openbao-active': 'false' };
    const conditions = [{ type: 'Ready' as const, status: 'False', lastTransitionTime: LONG_AGO }];
    return { ...pod, metadata: { ...pod.metadata, labels }, status: { conditions } };
  });
}

test('a sealed member is offered an empty volume only if the seal key opens the disk of another', () => {
  const [first = '', second = ''] = pods
    .filter(({ metadata }) => metadata.labels?.['openbao-active'] === 'false')
    .map(({ metadata }) => metadata.name);
  expect(commandsFor({ pods: withSealed(first) })).toEqual([
    `kubectl get secret prod-unseal-key && kubectl delete pod ${first}`,
    expect.stringMatching(new RegExp(`^kubectl patch pv .*Retain.* && kubectl delete pvc/data-${first} pod/${first}$`)),
  ]);
  const [two] = overviewOf(stateOf('prod', { pods: withSealed(first, second) })).attention;
  expect(two?.alternative).toContain('Only if their data is the right one');
  const all = withSealed(...pods.map(({ metadata }) => metadata.name));
  expect(commandsFor({ pods: all }).join()).not.toContain('pvc');
});

test('disks that no seal key opens can be left for a backup, but not while a member serves, nor without a backup', () => {
  const stalled = {
    conditions: [
      {
        type: 'Stalled',
        status: 'True',
        reason: 'NeedsAttention',
        message: '',
        lastTransitionTime: LONG_AGO,
      },
    ],
    unusableSecrets: [{ field: 'spec.unseal', name: 'prod-unseal-key', exists: true }],
  } satisfies ClusterStatus;
  const offers = (count: number, members: ClusterState['pods']): string[] =>
    commandsFor({
      cluster: changedCluster({ ...stalled, backup: { count } }),
      pods: members,
      sealKeys: undefined,
    }).filter((command) => command.includes('delete'));
  expect(offers(2, [])).toEqual([expect.stringMatching(/kubectl patch pv .*Retain.*delete openbaocluster prod/)]);
  expect([offers(2, pods), offers(0, [])]).toEqual([[], []]);
});

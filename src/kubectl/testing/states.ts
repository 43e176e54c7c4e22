import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ApiFixture } from '../../../simulation/kubernetes/api-fixture.ts';
import type { Given } from '../../../simulation/kubernetes/api-server.ts';
import type { ClusterStatus } from '../../api/cluster/status.ts';
import { OWN_VERSION } from '../../api/same-version.ts';
import { merge } from '../../api/testing/examples.ts';
import { KubeFailure } from '../../kube/failure.ts';
import { Deployment, Pod } from '../../kube/kinds.ts';
import { labelsOf } from '../../model/names.ts';
import type { ClusterState } from '../state/cluster-state.ts';

type Recorded = Pick<ClusterState, 'cluster' | 'pods'> & { readonly now: string };

/** Clusters that were recorded under a real operator, by name. */
export const RECORDED = JSON.parse(readFileSync(join(import.meta.dirname, 'clusters.json'), 'utf8')) as Record<
  string,
  Recorded
>;

for (const { cluster } of Object.values(RECORDED))
  Object.assign(cluster.status ?? {}, { operatorVersion: OWN_VERSION });

/** The state of a recorded cluster, with a running operator. */
export function stateOf(name: string, more: Partial<ClusterState> = {}): ClusterState {
  const { now, ...recorded } = RECORDED[name] as Recorded;
  return {
    ...recorded,
    restores: [],
    operator: { state: 'running' },
    unseen: [],
    typed: [],
    now: new Date(now),
    ...more,
  };
}

/** The healthy recorded cluster, with changes to its status and metadata. */
export function changedCluster(status: ClusterStatus, metadata: object = {}): ClusterState['cluster'] {
  const { cluster } = stateOf('prod');
  const backup = { ...cluster.status?.backup, ...status.backup };
  return {
    ...cluster,
    metadata: { ...cluster.metadata, ...metadata },
    status: { ...cluster.status, ...status, backup },
  };
}

/** A Deployment of the operator. */
export function operatorDeployment(availableReplicas: number, namespace = 'openbao-system', watched?: string): object {
  const env = [
    { name: 'OPERATOR_EXECUTOR_IMAGE', value: 'localhost/executor' },
    ...(watched === undefined ? [] : [{ name: 'WATCH_NAMESPACES', value: watched }]),
  ];
  return {
    metadata: { name: 'operator', namespace },
    spec: { template: { spec: { containers: [{ env }] } } },
    status: { availableReplicas },
  };
}

/** Rejects as the API server does without a permission. */
export function forbidden(): Promise<never> {
  return Promise.reject(KubeFailure.refused('get', { code: 403, reason: 'Forbidden' }));
}

/** The namespace of the recorded clusters with these pods, and a running operator. */
export function apiWith(pods: ClusterState['pods']): ApiFixture {
  const kube = new ApiFixture('prod');
  const labels = { 'app.kubernetes.io/component': 'controller' };
  kube.put(Deployment, merge(operatorDeployment(1), { metadata: { labels } }) as Given);
  // The recording has only the labels that differ.
  for (const pod of pods)
    kube.put(Pod, merge(pod, { metadata: { labels: { ...labelsOf('', 'server'), ...pod.metadata.labels } } }));
  return kube;
}

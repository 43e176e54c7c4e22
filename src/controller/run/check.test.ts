import { expect, test } from '@jest/globals';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { ClusterStatus } from '../../api/cluster/status.ts';
import type { Stored } from '../../kube/object.ts';
import { evaluateClusters } from './check.ts';

const ready = (status: 'True' | 'False', message: string): ClusterStatus => ({
  conditions: [{ type: 'Ready', status, message, reason: 'Serving', lastTransitionTime: '2026-07-01T12:00:00Z' }],
});

/** The output for a cluster with this status, and the code of the failure. */
function judged(status: ClusterStatus): [string, string | undefined] {
  const lines: string[] = [];
  const metadata = { namespace: 'prod', name: 'bao', uid: '1', generation: 1, resourceVersion: '1' };
  const cluster: Stored<OpenBaoCluster> = {
    apiVersion: 'openbao.org/v1alpha1',
    kind: 'OpenBaoCluster',
    status,
    metadata: { ...metadata, creationTimestamp: '2026-06-01T00:00:00Z' },
  };
  try {
    evaluateClusters([cluster], (line) => lines.push(line));
    return [lines.join(), undefined];
  } catch (error) {
    return [lines.join(), (error as { code: string }).code];
  }
}

test.each([
  [{ ...ready('True', ''), sealed: false }, 'prod/bao: is unsealed and ready', undefined],
  [{ ...ready('True', ''), sealed: true }, 'prod/bao: a member is sealed', 'server-sealed'],
  [ready('False', '1 of 3 members are ready'), 'prod/bao: is not ready: 1 of 3 members are ready', 'no-leader'],
  [{ observedGeneration: -1 }, 'prod/bao: is not ready: the operator has not reconciled it yet', 'no-leader'],
])('%j', (status, description, code) => {
  expect(judged(status)).toEqual([description, code]);
});

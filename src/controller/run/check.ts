import { command } from '../../advice/actions.ts';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { findCondition } from '../../api/condition.ts';
import { Failure } from '../../base/failure.ts';
import { KubeClient } from '../../kube/client.ts';
import { connectToKubernetes } from '../../kube/connect.ts';
import { keyOf, type Stored } from '../../kube/object.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { watchedNamespaces } from '../model/settings.ts';

/**
 * Checks every cluster once, for `helm test`.
 * @param log receives a line for each
 * @throws {Failure} `server-sealed` or `no-leader` if one of them does not serve
 */
export async function checkClusters(
  env: NodeJS.ProcessEnv,
  log: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const client = new KubeClient(await connectToKubernetes(env), { agent: 'openbao-operator-check' });
  try {
    const namespaces = watchedNamespaces(env) ?? [undefined];
    const lists = namespaces.map((namespace) => client.list(OpenBaoClusters, { namespace }, signal));
    evaluateClusters((await Promise.all(lists)).flat(), log);
  } finally {
    client.close();
  }
}

/** What {@link checkClusters} does with what it finds. */
export function evaluateClusters(clusters: readonly Stored<OpenBaoCluster>[], log: (line: string) => void): void {
  if (clusters.length === 0) log('The operator is running. There is no OpenBaoCluster yet.');
  const problems = clusters.map((cluster) => {
    const problem = problemOf(cluster);
    log(`${keyOf(cluster.metadata)}: ${problem ?? 'is unsealed and ready'}`);
    return problem;
  });
  const unready = clusters.filter((_cluster, index) => problems[index] !== undefined);
  if (unready[0] === undefined) return;
  const { name, namespace } = unready[0].metadata;
  throw new Failure(
    problems.includes(SEALED) ? 'server-sealed' : 'no-leader',
    `${unready.length} of ${clusters.length} clusters are not ready`,
    { hint: `For details, run: ${command('describe', { kind: 'openbaocluster', name }, namespace)}` },
  );
}

const SEALED = 'a member is sealed';

function problemOf({ status }: Stored<OpenBaoCluster>): string | undefined {
  if (status?.sealed === true) return SEALED;
  const ready = findCondition(status?.conditions, 'Ready');
  return ready?.status === 'True'
    ? undefined
    : `is not ready: ${ready?.message ?? 'the operator has not reconciled it yet'}`;
}

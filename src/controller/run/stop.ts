import { requireVariable } from '../../base/environment.ts';
import { messageOf } from '../../base/failure.ts';
import { sleep } from '../../base/time.ts';
import { KubeClient } from '../../kube/client.ts';
import { connectToKubernetes } from '../../kube/connect.ts';
import { Deployment, Lease } from '../../kube/kinds.ts';
import type { Ref } from '../../kube/object.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { releaseCluster } from '../cluster/deletion.ts';
import { LEASE, watchedNamespaces } from '../model/settings.ts';

/** Milliseconds that Kubernetes gives the operator to end, and some more. */
const STOP_TIMEOUT_MS = 40_000;

/**
 * Stops the operator and waits until it has resumed all suspended backups: `helm uninstall` removes its permissions
 * together with it. Errors are only logged, since they must not block the uninstall.
 * @param log receives a line for the user
 */
export async function stopOperator(
  env: NodeJS.ProcessEnv,
  log: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const namespace = requireVariable(env, 'POD_NAMESPACE');
  const deployment = { namespace, name: requireVariable(env, 'OPERATOR_DEPLOYMENT') };
  const client = new KubeClient(await connectToKubernetes(env), { agent: 'openbao-operator-stop' });
  try {
    const result = await scaleDownOperator(
      client,
      deployment,
      AbortSignal.any([signal, AbortSignal.timeout(STOP_TIMEOUT_MS)]),
    );
    log(result);
    if (result !== NOT_BY_HELM) await releaseClusters(client, watchedNamespaces(env), signal);
  } catch (error) {
    log(
      `The operator may have stopped before it resumed paused backups and removed its finalizers: ${messageOf(error)}`,
    );
  } finally {
    client.close();
  }
}

/**
 * Removes the finalizers of all clusters, which could not be deleted without the operator otherwise.
 * @param namespaces undefined for all
 */
export async function releaseClusters(
  client: Pick<KubeClient, 'list' | 'patch'>,
  namespaces: readonly string[] | undefined,
  signal: AbortSignal,
): Promise<void> {
  for (const namespace of namespaces ?? [undefined]) {
    for (const cluster of await client.list(OpenBaoClusters, { namespace }, signal))
      await releaseCluster(client, cluster, signal);
  }
}

const NOT_BY_HELM = 'Nothing was stopped: the operator was not installed by Helm, so Helm is not uninstalling it.';

/** Annotation that Helm gives to what it installs. */
const HELM_RELEASE = 'meta.helm.sh/release-name';

/**
 * Scales the operator to zero, and waits until the leader has released the lease, which is its last step.
 * @returns a description of the result
 */
export async function scaleDownOperator(
  client: Pick<KubeClient, 'get' | 'scale'>,
  deployment: Required<Ref>,
  signal: AbortSignal,
): Promise<string> {
  const there = await client.get(Deployment, deployment, signal);
  // `helm template | kubectl apply` creates the hooks of a chart as well, although nothing is being uninstalled.
  if (there !== undefined) {
    if (there.metadata.annotations?.[HELM_RELEASE] === undefined) return NOT_BY_HELM;
    await client.scale(Deployment, deployment, 0, signal);
  }
  const lease = { namespace: deployment.namespace, name: LEASE };
  while ((await client.get(Lease, lease, signal))?.spec?.holderIdentity !== undefined) {
    await sleep(500, signal);
  }
  return 'The operator has stopped. Clusters keep running, and scheduled backups continue.';
}

import { commandForUser } from '../../advice/actions.ts';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { Failure } from '../../base/failure.ts';
import { sleep } from '../../base/time.ts';
import { sentences, warning, type Words, words } from '../../base/words.ts';
import { isRefusal } from '../../kube/failure.ts';
import type { Stored } from '../../kube/object.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import type { Access, ReadOnlyClient } from '../connection/access.ts';

/**
 * The clusters of a namespace, or of all.
 * @throws {Failure} if the CRD is not installed, or the user may not list them
 */
export async function listClusters(
  { client }: Pick<Access<ReadOnlyClient>, 'client'>,
  namespace: string | undefined,
): Promise<Stored<OpenBaoCluster>[]> {
  try {
    return await client.list(OpenBaoClusters, { namespace });
  } catch (error) {
    if (isRefusal(error, 'NotFound')) {
      throw new Failure('config', 'this Kubernetes cluster does not know OpenBaoClusters', {
        hint: 'Install the operator with its Helm chart, or choose another cluster with --context.',
        cause: error,
      });
    }
    if (!isRefusal(error, 'Forbidden')) throw error;
    const where = namespace === undefined ? 'in all namespaces' : `in the namespace ${namespace}`;
    throw new Failure('kubernetes-refused', `you may not list OpenBaoClusters ${where}`, {
      hint:
        namespace === undefined
          ? 'Choose one with --namespace.'
          : 'Choose another one with --namespace, or ask for the role edit in it.',
      cause: error,
    });
  }
}

/** The clusters of the namespace; none if the operator is not installed. */
export function listClustersIfKnown(
  access: Pick<Access<ReadOnlyClient>, 'client' | 'namespace'>,
): Promise<Stored<OpenBaoCluster>[]> {
  return listClusters(access, access.namespace).catch((error: unknown) => {
    if (error instanceof Failure && isRefusal(error.cause, 'NotFound')) return [];
    throw error;
  });
}

/**
 * Finds a cluster by name. Without a name, the namespace must have exactly one.
 * @throws {Failure} `config` if there is no match, or more than one
 */
export async function findCluster(
  access: Pick<Access<ReadOnlyClient>, 'client' | 'namespace'>,
  name: string | undefined,
): Promise<Stored<OpenBaoCluster>> {
  const clusters = await listClusters(access, access.namespace);
  const [only, ...others] = clusters.filter(({ metadata }) => name === undefined || metadata.name === name);
  if (only !== undefined && others.length === 0) return only;
  const names = clusters.map(({ metadata }) => metadata.name);
  const where = `the namespace ${access.namespace}`;
  if (clusters.length === 0) {
    throw new Failure('config', `${where} has no OpenBaoCluster`, { hint: OTHER_NAMESPACES_HINT });
  }
  throw name === undefined
    ? severalClusters(access.namespace, names)
    : new Failure('config', `${where} has no OpenBaoCluster ${name}`, { hint: `It has ${names.join(', ')}.` });
}

/** The failure of a command that names no cluster in a namespace with several. */
export function severalClusters(namespace: string, names: readonly string[]): Failure {
  return new Failure('config', `the namespace ${namespace} has several OpenBaoClusters`, {
    hint: `Name one of them: ${names.join(', ')}.`,
  });
}

/** The hint for a namespace without clusters. */
export const OTHER_NAMESPACES_HINT = sentences(
  words`${commandForUser('findClusters', {})} finds those of other namespaces.`,
  'Choose one with --namespace.',
);

/** Seconds for which the operator may still be applying a changed spec. */
const APPLY_SECONDS = 15;

/**
 * Like {@link findCluster}, but waits until the operator has seen the latest spec. Jobs are made from the CronJob,
 * which right after `kubectl apply` still has the old target and credentials.
 */
export async function findAppliedCluster(
  access: Pick<Access<ReadOnlyClient>, 'client' | 'namespace'>,
  name: string | undefined,
  { log, signal }: { readonly log: (line: Words) => void; readonly signal: AbortSignal },
  wait = sleep,
): Promise<Stored<OpenBaoCluster>> {
  let cluster = await findCluster(access, name);
  for (let left = APPLY_SECONDS; left > 0 && !isObserved(cluster); left -= 1) {
    await wait(1_000, signal);
    cluster = await findCluster(access, cluster.metadata.name);
  }
  if (!isObserved(cluster)) {
    const change = `the last change of ${cluster.metadata.name}`;
    log(warning(`the operator has not applied ${change}, so this may use the earlier target and credentials.`));
  }
  return cluster;
}

function isObserved({ metadata, status }: Stored<OpenBaoCluster>): boolean {
  return status?.observedGeneration === metadata.generation;
}

/**
 * Reads those clusters again whose spec the operator has not seen yet. Only an object that is read by name says when
 * its spec was written, which tells a fresh change from an operator that does not run.
 */
export function withWriteTimes(
  { client }: Pick<Access<ReadOnlyClient>, 'client'>,
  clusters: readonly Stored<OpenBaoCluster>[],
): Promise<Stored<OpenBaoCluster>[]> {
  return Promise.all(
    clusters.map(async (cluster) =>
      isObserved(cluster) ? cluster : ((await client.get(OpenBaoClusters, cluster.metadata)) ?? cluster),
    ),
  );
}

import type { CoreV1Event } from '@kubernetes/client-node';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { Failure } from '../../base/failure.ts';
import { KubeClient } from '../../kube/client.ts';
import { isRefusal } from '../../kube/failure.ts';
import type { Kind, KubeObject, Stored, Wire } from '../../kube/object.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { asArguments, asShellWords, flagValue, type GlobalFlags } from './global-flags.ts';
import { ProxyConnection } from './proxy-connection.ts';
import { readKubeconfig, selectTarget, type Target } from './target.ts';

/** The part of a client that cannot write. */
export type Reader = Pick<KubeClient, 'get' | 'list' | 'read'>;

/** Where a command works, and what it works with. */
export interface Access<Client extends Reader = KubeClient> {
  readonly client: Client;
  readonly namespace: string;
  /** Flags for kubectl that lead to the same server, identity and namespace. They may contain a token: never print them. */
  readonly flags: readonly string[];
  /** The same for printed commands: quoted, without secrets, and without what the kubeconfig already has. */
  readonly typed: readonly string[];
}

/** An {@link Access} that has to be closed. */
export interface OpenAccess extends Access {
  readonly target: Target;
  /** Ends the connection. */
  close(): void;
}

/**
 * Access to what kubectl would reach with the same flags. kubectl itself makes the connection, at the first request.
 * @param signal ends all reads
 * @throws {Failure} `config` without kubectl, without a kubeconfig, or without the context in it
 */
export async function openAccess(
  given: GlobalFlags,
  env: NodeJS.ProcessEnv,
  signal: AbortSignal,
): Promise<OpenAccess> {
  const target = selectTarget(await readKubeconfig(given, signal), given, env);
  const namespace = flagValue(given, 'namespace') ?? target.defaultNamespace;
  const connection = new ProxyConnection(target, signal);
  return {
    client: new KubeClient(connection, { agent: 'kubectl-openbao' }),
    namespace,
    target,
    flags: [...asArguments({ ...target.pinned, namespace: [] }), `--namespace=${namespace}`],
    typed: [
      ...asShellWords({ ...given, namespace: [] }),
      ...asShellWords({ namespace: namespace === target.defaultNamespace ? [] : [namespace] }),
    ],
    close: () => connection.close(),
  };
}

/** Names context, server and namespace. Every command that changes something prints this line first. */
export function describeTarget({ target, namespace }: Pick<OpenAccess, 'target' | 'namespace'>): string {
  return `Context ${target.context ?? '(none)'}, server ${target.server}, namespace ${namespace}`;
}

/** A command of kubectl that does something in the same place, for people to copy. */
export function kubectlCommand({ typed }: Pick<Access, 'typed'>, command: string): string {
  return ['kubectl', command, ...typed].join(' ');
}

/**
 * The clusters of a namespace, or of all.
 * @throws {Failure} with clear words where the operator is not installed, or we may not see them
 */
export async function listClusters(
  { client }: Pick<Access<Reader>, 'client'>,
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

/**
 * The cluster with a name, or the only one of the namespace where none is given.
 * @throws {Failure} `config` where there is no such cluster, or several that could be meant
 */
export async function findCluster(
  access: Pick<Access<Reader>, 'client' | 'namespace'>,
  name: string | undefined,
): Promise<Stored<OpenBaoCluster>> {
  const clusters = await listClusters(access, access.namespace);
  const [only, ...others] = clusters.filter(({ metadata }) => name === undefined || metadata.name === name);
  if (only !== undefined && others.length === 0) return only;
  const names = clusters.map(({ metadata }) => metadata.name).join(', ');
  const where = `the namespace ${access.namespace}`;
  if (clusters.length === 0) {
    throw new Failure('config', `${where} has no OpenBaoCluster`, { hint: OTHER_NAMESPACES_HINT });
  }
  throw name === undefined
    ? new Failure('config', `${where} has several OpenBaoClusters`, { hint: `Name one of them: ${names}.` })
    : new Failure('config', `${where} has no OpenBaoCluster ${name}`, { hint: `It has ${names}.` });
}

/** What helps where a namespace is empty. */
export const OTHER_NAMESPACES_HINT =
  'kubectl openbao status --all-namespaces finds those of other namespaces; choose one with --namespace.';

/** Events by their older API: the role `view` of Kubernetes has no right to the newer one. */
export const CoreEvent: Kind<Wire<CoreV1Event>> = {
  apiVersion: 'v1',
  kind: 'Event',
  plural: 'events',
  namespaced: true,
};

/** The objects of a kind; what we may not see is told in `missing`, and does not end the work. */
export async function listIfAllowed<T extends KubeObject>(
  { client, namespace }: { readonly client: Reader; readonly namespace: string | undefined },
  kind: Kind<T>,
  missing: string[],
  labels?: string,
): Promise<Stored<T>[]> {
  try {
    return await client.list(kind, { namespace, labels });
  } catch (error) {
    if (!isRefusal(error, 'Forbidden', 'NotFound')) throw error;
    missing.push(kind.plural);
    return [];
  }
}

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { Failure } from '../../base/failure.ts';
import { SERVICE_ACCOUNT } from '../../kube/connect.ts';
import { asArguments, flagValue, type GlobalFlags } from './global-flags.ts';
import { kubectlError, runKubectl } from './kubectl.ts';

/** The Kubernetes cluster that a command works in. */
export interface KubeTarget {
  /** Undefined where no kubeconfig names one. */
  readonly context: string | undefined;
  /** URL of the API server, without credentials. */
  readonly server: string;
  /** The namespace that kubectl takes without `--namespace`. */
  readonly defaultNamespace: string;
  /** Whether a credential plugin logs in, which may wait for the user. */
  readonly hasLoginPlugin: boolean;
  /** Global flags that lead kubectl to this server even if the kubeconfig changes in the meantime. */
  readonly pinned: GlobalFlags;
}

const text = z.string().optional();
const name = z.string();
const kubeconfigSchema = z.object({
  'current-context': text,
  contexts: z.array(z.object({ name, context: z.object({ cluster: text, user: text, namespace: text }) })).nullish(),
  clusters: z.array(z.object({ name, cluster: z.object({ server: text, 'tls-server-name': text }) })).nullish(),
  users: z.array(z.object({ name, user: z.object({ exec: z.unknown().optional() }) })).nullish(),
});

/** The merged kubeconfig, as `kubectl config view` prints it. */
export type Kubeconfig = z.infer<typeof kubeconfigSchema>;

/**
 * Has kubectl merge the kubeconfig files. It leaves their secrets out.
 * @throws {Failure} `config` without kubectl, or for a file that it cannot read
 */
export async function readKubeconfig({ kubeconfig }: GlobalFlags, signal: AbortSignal): Promise<Kubeconfig> {
  const file = flagValue({ kubeconfig }, 'kubeconfig');
  // kubectl config view takes a missing file for an empty one.
  if (file !== undefined && !existsSync(file)) {
    throw new Failure('config', `--kubeconfig: the file ${file} does not exist`);
  }
  const args = ['config', 'view', '--output=json', ...asArguments({ kubeconfig })];
  const { code, output, errors } = await runKubectl(args, signal);
  if (code !== 0) throw new Failure('config', `kubeconfig: ${kubectlError(errors)}`);
  return kubeconfigSchema.parse(JSON.parse(output));
}

/**
 * Selects context, server and namespace by kubectl's rules.
 * @param serviceAccount folder in which a pod has its credentials
 * @throws {Failure} `config` for a name that the kubeconfig lacks, or where nothing names a server
 */
export function selectTarget(
  config: Kubeconfig,
  flags: GlobalFlags,
  env: NodeJS.ProcessEnv,
  serviceAccount = SERVICE_ACCOUNT,
): KubeTarget {
  const { context, namespace, cluster, user } = selectEntries(config, flags);
  const pod = podIdentity(env, serviceAccount);
  const common = {
    context,
    defaultNamespace: namespace || (pod?.namespace ?? 'default'),
    hasLoginPlugin: Boolean(user?.exec),
  };
  const pinned = { ...flags, ...(context !== undefined && { context: [context] }) };
  const address = serverFlags(flags, cluster, pod === undefined ? env.KUBERNETES_MASTER : undefined);
  return address === undefined
    ? { ...common, server: serverOfPod(pod, flags), pinned }
    : { ...common, server: withoutCredentials(address.server[0]), pinned: { ...pinned, ...address } };
}

type Cluster = NonNullable<Kubeconfig['clusters']>[number]['cluster'];

interface Entries {
  readonly context: string | undefined;
  readonly namespace: string | undefined;
  readonly cluster: Cluster | undefined;
  readonly user: { readonly exec?: unknown } | undefined;
}

function selectEntries(config: Kubeconfig, flags: GlobalFlags): Entries {
  const context = flagValue(flags, 'context') ?? (config['current-context'] || undefined);
  const { namespace, ...names } = requireEntry('context', config.contexts, context)?.context ?? {};
  const select = <T extends Named>(kind: 'cluster' | 'user', entries: Listed<T>): T | undefined =>
    requireEntry(kind, entries, flagValue(flags, kind)) ?? entries?.find((one) => one.name === names[kind]);
  return {
    context,
    namespace,
    cluster: select('cluster', config.clusters)?.cluster,
    user: select('user', config.users)?.user,
  };
}

interface Named {
  readonly name: string;
}
type Listed<T> = readonly T[] | null | undefined;

function requireEntry<T extends Named>(kind: string, entries: Listed<T>, wanted: string | undefined): T | undefined {
  const found = entries?.find((one) => one.name === wanted);
  if (found !== undefined || wanted === undefined) return found;
  throw new Failure('config', `kubeconfig: there is no ${kind} ${wanted}`, {
    hint: `It has ${entries?.map((one) => one.name).join(', ') || 'none'}.`,
  });
}

/** The flags that name the server. `--server` clears the kubeconfig's `tls-server-name`, so that is repeated. */
function serverFlags(
  flags: GlobalFlags,
  cluster: Cluster = {},
  fallback?: string,
): (GlobalFlags & { readonly server: readonly [string] }) | undefined {
  const given = flagValue(flags, 'server');
  const server = given ?? (cluster.server || fallback);
  if (!server) return undefined;
  const tlsName = flagValue(flags, 'tls-server-name') ?? (given === undefined ? cluster['tls-server-name'] : '');
  return {
    // kubectl proxy needs the scheme that the other commands assume.
    server: [server.includes('://') ? server : `http://${server}`],
    'tls-server-name': tlsName ? [tlsName] : [],
  };
}

function withoutCredentials(server: string): string {
  const shown = server.replace(/(?<=:\/\/)[^/]*@/, '');
  if (URL.canParse(shown)) return shown;
  throw new Failure('config', `the Kubernetes server "${shown}" is not a URL`, {
    hint: 'Correct --server, or server in the kubeconfig.',
  });
}

interface PodIdentity {
  readonly server: string;
  readonly namespace: string;
}

/** Server and namespace that kubectl falls back to inside a pod. */
function podIdentity(env: NodeJS.ProcessEnv, folder: string): PodIdentity | undefined {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port, POD_NAMESPACE: namespace } = env;
  if (!host || !port || !existsSync(join(folder, 'token'))) return undefined;
  const file = join(folder, 'namespace');
  return {
    server: `https://${host.includes(':') ? `[${host}]` : host}:${port}`,
    namespace: namespace || (existsSync(file) && readFileSync(file, 'utf8').trim()) || 'default',
  };
}

/** The flags with which kubectl in a pod goes to localhost:8080 instead of its cluster. */
const NEED_KUBECONFIG = ['as', 'request-timeout', 'disable-compression'];

function serverOfPod(pod: PodIdentity | undefined, flags: GlobalFlags): string {
  const flag = NEED_KUBECONFIG.find((one) => flagValue(flags, one) !== undefined);
  if (pod !== undefined && flag === undefined) return pod.server;
  const cause =
    pod === undefined
      ? 'no kubeconfig names a Kubernetes server for the current context'
      : `--${flag}: kubectl does not combine it with the ServiceAccount of a pod`;
  throw new Failure('config', cause, {
    hint: 'Set KUBECONFIG or --kubeconfig to the file that kubectl uses, or choose a context with --context.',
  });
}

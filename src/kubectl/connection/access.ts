import { PLUGIN_AGENT } from '../../api/same-version.ts';
import { shellWords } from '../../base/shell.ts';
import { KubeClient } from '../../kube/client.ts';
import { asArguments, asShellWords, flagValue, type GlobalFlags } from './global-flags.ts';
import { ProxyConnection } from './proxy-connection.ts';
import { type KubeTarget, readKubeconfig, selectTarget } from './target.ts';

/** The part of a client that cannot write. */
export type ReadOnlyClient = Pick<KubeClient, 'get' | 'list' | 'read'>;

/** The client, namespace and kubectl flags of a command. */
export interface Access<Client extends ReadOnlyClient = KubeClient> {
  readonly client: Client;
  readonly namespace: string;
  /**
   * Flags for kubectl that lead to the same server, identity and namespace. They may contain a token: never print them.
   */
  readonly flags: readonly string[];
  /** The flags for printed commands: quoted, without secrets, and without what the kubeconfig already has. */
  readonly typed: readonly string[];
}

/** An {@link Access} that has to be closed. */
export interface OpenAccess extends Access {
  readonly target: KubeTarget;
  /** Ends the connection. */
  close(): void;
}

/**
 * Access to what kubectl would reach with the same flags. kubectl itself makes the connection, at the first request.
 * @param signal ends all reads
 * @throws {Failure} `config` without kubectl, without a kubeconfig, or without the context in it
 */
export async function openAccess(given: GlobalFlags, env: NodeJS.ProcessEnv, signal: AbortSignal): Promise<OpenAccess> {
  const target = selectTarget(await readKubeconfig(given, signal), given, env);
  const namespace = flagValue(given, 'namespace') ?? target.defaultNamespace;
  const connection = new ProxyConnection(target, signal);
  return {
    client: new KubeClient(connection, { agent: PLUGIN_AGENT }),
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

/** The printed flags with another namespace. */
export function flagsTo(namespace: string, typed: readonly string[]): string[] {
  return [...typed.filter((flag) => !flag.startsWith('--namespace=')), ...shellWords({ namespace })];
}

import { type EgressSees, type Network, policyRules } from '../../../scripts/fallback/policies/rules.ts';
import type { KubeClient } from '../../../src/kube/client.ts';
import { Informer } from '../../../src/kube/informer.ts';
import { ConfigMap, Namespace, NetworkPolicy, Node, Pod, Service } from '../../../src/kube/kinds.ts';
import type { Kind, KubeObject } from '../../../src/kube/object.ts';
import { createLogger } from '../../../src/telemetry/log.ts';
import { newClient } from './access.ts';
import { onNode } from './node.ts';

/** The ConfigMap that marks a locally built node: see images/kind-node/pod-network.yaml. */
const BUILT_NETWORK = { namespace: 'kube-system', name: 'pod-network' } as const;

/**
 * Enforces the NetworkPolicies of a namespace where the cluster's network does not. It rewrites the node's nftables
 * rules whenever a pod or a policy changes. The published node image enforces policies itself, by endpoint addresses.
 */
export class PolicyEnforcer implements AsyncDisposable {
  readonly #client: KubeClient;
  readonly #stop = new AbortController();
  readonly #table: string;
  readonly #egressSees: EgressSees;
  #node = '';
  /** The last change that is on its way to the node. */
  #applied: Promise<unknown> = Promise.resolve();
  #isDue = false;

  private constructor(client: KubeClient, namespace: string, egressSees: EgressSees) {
    this.#client = client;
    this.#egressSees = egressSees;
    // nftables names cannot contain hyphens.
    this.#table = namespace.replaceAll('-', '_');
  }

  /** Resolves when the existing policies are enforced. */
  static async start(namespace: string, egressSees: EgressSees = 'endpoint'): Promise<PolicyEnforcer> {
    const client = await newClient();
    const enforcer = new PolicyEnforcer(client, namespace, egressSees);
    const isBuilt = (await client.get(ConfigMap, BUILT_NETWORK)) !== undefined;
    if (egressSees === 'endpoint' && !isBuilt) return enforcer;
    const log = createLogger('error');
    const watch = <T extends KubeObject>(kind: Kind<T>, namespaces?: readonly string[]): Informer<T> => {
      const informer = new Informer(client, kind, { log, namespaces });
      informer.onChange(() => enforcer.#apply(() => network()));
      void informer.run(enforcer.#stop.signal);
      return informer;
    };
    const [node] = await client.list(Node);
    enforcer.#node = node?.metadata.name ?? '';
    const policies = watch(NetworkPolicy, [namespace]);
    const pods = watch(Pod);
    const namespaces = watch(Namespace);
    const services = watch(Service);
    const network = (): Network => ({
      policies: policies.list(),
      // The address of a finished pod may have been reused.
      pods: pods.list().filter(({ status }) => !['Succeeded', 'Failed'].includes(status?.phase ?? '')),
      namespaces: namespaces.list(),
      services: services.list(),
    });
    await Promise.all([policies, pods, namespaces, services].map(({ synced }) => synced));
    await enforcer.#applied;
    return enforcer;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.#applied;
    if (this.#node !== '') await this.#nft(`table inet ${this.#table} {}\ndelete table inet ${this.#table}`);
    this.#client.close();
  }

  /** Applies one update at a time, and batches the changes made meanwhile. */
  #apply(network: () => Network): void {
    if (this.#isDue) return;
    this.#isDue = true;
    this.#applied = this.#applied.then(async () => {
      this.#isDue = false;
      if (!this.#stop.signal.aborted) {
        await this.#nft(policyRules(this.#table, network(), this.#egressSees));
      }
    });
  }

  #nft(rules: string): Promise<string> {
    return onNode(this.#node, 'sh', '-c', 'printf %s "$1" | nft --file -', 'sh', rules);
  }
}

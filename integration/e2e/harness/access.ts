import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from '../../../scripts/run.ts';
import { sleep } from '../../../src/base/time.ts';
import type { Desired } from '../../../src/kube/apply.ts';
import { KubeClient, type ObjectSelection } from '../../../src/kube/client.ts';
import { connectToKubernetes } from '../../../src/kube/connect.ts';
import { KubeFailure } from '../../../src/kube/failure.ts';
import { Pod } from '../../../src/kube/kinds.ts';
import type { Kind, KubeObject, Stored } from '../../../src/kube/object.ts';
import { isReady } from '../../../src/model/members.ts';
import { PortForward } from './port-forward.ts';

/** Timeout for waits in the cluster. */
const TIMEOUT_MS = 300_000;

/** What tests do in a namespace of the cluster that KUBECONFIG names, as its admin. */
export class NamespaceAccess implements AsyncDisposable {
  readonly name: string;
  readonly client: KubeClient;

  protected constructor(name: string, client: KubeClient) {
    this.name = name;
    this.client = client;
  }

  /** Access to a namespace that is there. */
  static async to(name: string): Promise<NamespaceAccess> {
    return new NamespaceAccess(name, await newClient());
  }

  /** Runs kubectl in this namespace and returns what it prints. */
  kubectl(...args: readonly string[]): Promise<string> {
    return run('kubectl', [`--namespace=${this.name}`, ...args]);
  }

  /** Applies manifests in YAML with kubectl, as users do. */
  async applyText(manifests: string, ...options: readonly string[]): Promise<void> {
    await this.#withFile(manifests, 'apply', ...options);
  }

  /** Fails with the differences if applying these manifests would change anything. */
  async expectNoDifference(manifests: string): Promise<void> {
    await this.#withFile(manifests, 'diff');
  }

  /** Applies objects in this namespace. */
  async apply(...objects: readonly Desired[]): Promise<void> {
    for (const { kind, object } of objects) {
      await this.client.apply(kind, { ...object, metadata: { ...object.metadata, namespace: this.name } });
    }
  }

  /**
   * Watches an object until `check` passes, and returns it. It need not exist yet.
   * @param what goes into the message: "waited 300 s until Job backup `what`"
   */
  async until<T extends KubeObject>(
    kind: Kind<T>,
    name: string,
    what: string,
    check: (object: Stored<T>) => boolean,
  ): Promise<Stored<T>> {
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    let last: Stored<T> | undefined;
    try {
      for await (const object of this.#states(kind, name, signal)) {
        last = object;
        if (check(object)) return object;
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    }
    const state = last === undefined ? 'it is not there' : JSON.stringify({ ...last, metadata: undefined });
    throw new Error(`waited ${TIMEOUT_MS / 1_000} s until ${kind.kind} ${name} ${what}: ${state}`);
  }

  /** Resolves when a pod is ready. */
  async untilReady(pod: string): Promise<void> {
    await this.until(Pod, pod, 'is ready', isReady);
  }

  /**
   * Lets this process reach a port in the cluster.
   * @param pod its name, or `{ labels }`: each connection then goes to a pod with these that is ready, and not about to
   * end
   * @param port of the container
   */
  forward(pod: string | { readonly labels: string }, port: number): Promise<PortForward> {
    const findPod = (): Promise<string> =>
      typeof pod === 'string' ? Promise.resolve(pod) : this.#readyPod(pod.labels);
    return PortForward.open(this.name, findPod, port);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.client.close();
    return Promise.resolve();
  }

  async #readyPod(labels: string): Promise<string> {
    const pods = await this.client.list(Pod, { namespace: this.name, labels });
    const pod = pods.find((one) => isReady(one) && one.metadata.deletionTimestamp === undefined);
    if (pod === undefined) throw new Error(`no pod with ${labels} is ready in ${this.name}`);
    return pod.metadata.name;
  }

  async #withFile(manifests: string, ...command: readonly string[]): Promise<void> {
    const folder = await mkdtemp(join(tmpdir(), 'manifests-'));
    try {
      await writeFile(join(folder, 'all.yaml'), manifests);
      await this.kubectl(...command, `--filename=${folder}`);
    } finally {
      await rm(folder, { recursive: true });
    }
  }

  /** Yields the current state of an object and each change, until `signal` is aborted. */
  async *#states<T extends KubeObject>(
    kind: Kind<T>,
    name: string,
    signal: AbortSignal,
  ): AsyncGenerator<Stored<T>, void> {
    const selection = { namespace: this.name, fields: `metadata.name=${name}` };
    while (!signal.aborted) {
      const { items, resourceVersion } = await this.client.snapshot(kind, selection, signal);
      yield* items;
      yield* this.#changes(kind, { ...selection, resourceVersion }, signal);
    }
  }

  /** Yields each change until the watch ends or breaks. The next list catches up. */
  async *#changes<T extends KubeObject>(
    kind: Kind<T>,
    selection: ObjectSelection & { readonly resourceVersion: string },
    signal: AbortSignal,
  ): AsyncGenerator<Stored<T>, void> {
    try {
      for await (const { type, object } of await this.client.watch(kind, selection, signal)) {
        if (type === 'ADDED' || type === 'MODIFIED') yield object;
      }
    } catch (error) {
      if (!(error instanceof KubeFailure)) throw error;
      await sleep(500, signal);
    }
  }
}

/** A client for the cluster that KUBECONFIG names. */
export async function newClient(): Promise<KubeClient> {
  return new KubeClient(await connectToKubernetes(process.env), { agent: 'e2e' });
}

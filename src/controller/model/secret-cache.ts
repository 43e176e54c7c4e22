import type { KubeClient } from '../../kube/client.ts';
import { Secret } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';

/** The Secrets of one namespace, for one reconcile. The operator may not watch Secrets, so each costs one request. */
export class SecretCache {
  readonly #read: (name: string) => Promise<Stored<Secret> | undefined>;
  readonly #known = new Map<string, Stored<Secret> | undefined>();

  constructor(client: Pick<KubeClient, 'get'>, namespace: string, signal: AbortSignal) {
    this.#read = (name) => client.get(Secret, { namespace, name }, signal);
  }

  /** A Secret as this reconcile last saw it; undefined if it does not exist. */
  async get(name: string): Promise<Stored<Secret> | undefined> {
    return this.#known.has(name) ? this.#known.get(name) : this.reload(name);
  }

  /** A Secret as it is now, for a precondition that is checked right before a write. */
  async reload(name: string): Promise<Stored<Secret> | undefined> {
    const secret = await this.#read(name);
    this.#known.set(name, secret);
    return secret;
  }

  /** Remembers the result of a write, and returns it. */
  learn(secret: Stored<Secret>): Stored<Secret> {
    this.#known.set(secret.metadata.name, secret);
    return secret;
  }
}

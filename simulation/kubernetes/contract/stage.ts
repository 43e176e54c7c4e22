import { KubeClient, type ObjectSelection } from '../../../src/kube/client.ts';
import type { KubeConnection } from '../../../src/kube/connection.ts';
import { KubeFailure } from '../../../src/kube/failure.ts';
import { Pod } from '../../../src/kube/kinds.ts';
import type { Kind, KubeObject, Ref, Stored } from '../../../src/kube/object.ts';

/** A Kubernetes that is held to the contract: a real one, or the simulated one. */
export interface Subject {
  readonly connection: KubeConnection;
  /** A namespace that exists. Scenarios may share it. */
  readonly namespace: string;
  /** Lets milliseconds pass on the clock of the cluster. */
  readonly pause: (milliseconds: number) => Promise<unknown>;
}

/** Tests by their names. */
export type Scenarios = Readonly<Record<string, (stage: Stage) => Promise<void>>>;

/** Milliseconds between two looks at the cluster, and until a wait fails. */
const WAITING = { interval: 250, timeout: 240_000 };
/** Milliseconds in which a controller would have reacted. */
const REACTION_MS = 2_000;

/** What one scenario works with. */
export class Stage implements Disposable {
  readonly client: KubeClient;
  /** A client with another field manager. */
  readonly other: KubeClient;
  readonly namespace: string;
  /** The name and namespace of the scenario's object. Objects of several kinds may have them. */
  readonly ref: { readonly namespace: string; readonly name: string };
  /** Labels for the scenario's objects. */
  readonly labels: Readonly<Record<string, string>>;
  /** Selects the objects with those labels. */
  readonly selection: ObjectSelection & { readonly labels: string };
  readonly #pause: Subject['pause'];
  readonly #stop = new AbortController();

  /** @param name a name that no other scenario has */
  constructor({ connection, namespace, pause }: Subject, name: string) {
    this.client = new KubeClient(connection, { agent: 'contract' });
    this.other = new KubeClient(connection, { agent: 'other' });
    this.namespace = namespace;
    this.ref = { namespace, name };
    this.labels = { scenario: name };
    this.selection = { namespace, labels: `scenario=${name}` };
    this.#pause = pause;
  }

  /** Aborted at the end of the scenario. */
  get signal(): AbortSignal {
    return this.#stop.signal;
  }

  /** The name and namespace of a further object. */
  named(suffix: string): Stage['ref'] {
    return { ...this.ref, name: `${this.ref.name}-${suffix}` };
  }

  /** Waits for the first result of `look` that is neither undefined nor false. */
  async until<T>(look: () => T | Promise<T>): Promise<Exclude<T, undefined | false>> {
    for (let waited = 0; waited < WAITING.timeout; waited += WAITING.interval) {
      const result = await look();
      if (result !== undefined && result !== false) return result as Exclude<T, undefined | false>;
      await this.#pause(WAITING.interval);
    }
    throw new Error(`waited ${WAITING.timeout / 1_000} s in ${this.ref.name} for ${look.toString()}`);
  }

  /** Waits until an object exists and passes a check. */
  untilIs<T extends KubeObject>(
    kind: Kind<T>,
    ref: Ref,
    check: (object: Stored<T>) => boolean = () => true,
  ): Promise<Stored<T>> {
    return this.until(async () => {
      const object = await this.client.get(kind, ref);
      return object !== undefined && check(object) && object;
    });
  }

  /** Waits until an object does not exist. */
  async untilGone(kind: Kind<KubeObject>, ref: Ref): Promise<void> {
    await this.until(async () => (await this.client.get(kind, ref)) === undefined);
  }

  /** Waits for a pod of the scenario that passes a check. */
  untilPod(check: (pod: Stored<Pod>) => boolean): Promise<Stored<Pod>> {
    return this.until(async () => (await this.client.list(Pod, this.selection)).find(check));
  }

  /** Gives the controllers time, before a scenario expects that they have done nothing. */
  async idle(): Promise<void> {
    await this.#pause(REACTION_MS);
  }

  [Symbol.dispose](): void {
    this.#stop.abort();
    this.client.close();
    this.other.close();
  }
}

/** The HTTP status and reason with which a request is refused, as in `409 Conflict`; `accepted` if it is not. */
export async function verdictOn(request: Promise<unknown>): Promise<string> {
  try {
    await request;
    return 'accepted';
  } catch (error) {
    if (!(error instanceof KubeFailure)) throw error;
    return `${error.status} ${error.reason}`;
  }
}

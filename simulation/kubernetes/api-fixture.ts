import { Random } from '../../src/base/testing/oracle.ts';
import { KubeClient } from '../../src/kube/client.ts';
import type { HttpRequest, HttpResponse } from '../../src/kube/http.ts';
import { Namespace } from '../../src/kube/kinds.ts';
import { keyOf, type Kind, type KubeObject, type Ref, type Stored } from '../../src/kube/object.ts';
import type { Verb } from '../../src/kube/request.ts';
import { SimulatedClock } from '../machine/clock.ts';
import { schemaOf } from './admission/schemas.ts';
import { ApiServer, type Given } from './api-server.ts';
import { connectionTo } from './connection.ts';
import { merged } from './json.ts';
import { Refusal } from './objects.ts';
import { type ControlPlane, isWrite, refusing, respond, type Summary, summaryOf } from './rest.ts';
import { TokenSigner } from './tokens.ts';
import { Watches } from './watches.ts';

/** The field manager of the fixture's client. */
const MANAGER = 'fixture';
const NOW = new Date('2026-12-18T10:00:00Z');
const EARLIER = '2026-12-18T09:00:00Z';
/** The signer of tokens. All fixtures share it, since keys and signatures take time. */
const TOKENS = new TokenSigner({ now: () => NOW.getTime() });
/** The clock of watches. It never runs, so a watch reports nothing. */
const WATCH_CLOCK = new SimulatedClock(0);

/**
 * The simulated API server with the real client, for unit tests. No controller runs: a test puts objects there as it
 * needs them.
 */
export class ApiFixture {
  readonly api: ApiServer;
  readonly client: KubeClient;
  readonly namespace: string;
  /** Writes of the client that succeed from now on; those after them are refused. */
  writesLeft = Infinity;
  /** Runs before each request of the client, and may throw a {@link Refusal}. */
  beforeRequest: (request: Summary) => void = () => undefined;
  /** Runs after each write of the client that has succeeded. */
  afterWrite: (request: Summary) => void = () => undefined;
  /** The time of the API server. */
  now = (): Date => NOW;
  readonly #plane: ControlPlane;

  /** @param namespace the namespace of objects that name none */
  constructor(namespace = 'team') {
    const clock = { now: () => this.now().getTime() };
    this.api = new ApiServer(clock, new Random(1));
    this.#plane = {
      api: this.api,
      watches: new Watches(this.api),
      tokens: TOKENS,
      logOf: () => '',
    };
    this.client = new KubeClient(
      connectionTo((request) => this.#respond(request)),
      { agent: MANAGER },
    );
    this.namespace = namespace;
    this.api.create(Namespace, { metadata: { name: namespace } });
  }

  /** An object as it is now. */
  get<T extends KubeObject>(kind: Kind<T>, name: string): Stored<T> | undefined {
    return this.api.get(kind, this.#refOf(kind, name));
  }

  /** The objects of the namespace, such as `Secret team/tls`, in order. */
  all(): string[] {
    const objects = this.api.all().filter(({ metadata }) => metadata.namespace === this.namespace);
    return objects.map(({ kind, metadata }) => `${kind} ${keyOf(metadata)}`).sort();
  }

  /**
   * Stores an object as it is given, see {@link ApiServer.seed}. By default it is an hour old, and has the UID of the
   * one that it replaces. The status of a custom resource counts as applied by the client.
   */
  put<T extends KubeObject>(kind: Kind<T>, object: Given): Stored<T> {
    const ref = merged(this.#refOf(kind, object.metadata.name), {
      namespace: object.metadata.namespace,
    }) as unknown as Ref;
    const metadata = { ...ref, uid: this.api.get(kind, ref)?.metadata.uid, creationTimestamp: EARLIER };
    return this.api.seed(kind, merged({ metadata }, object) as Given, schemaOf(kind.kind) && MANAGER);
  }

  /** Has all requests for these verbs and a kind refused, as without a permission. */
  forbid(kind: Kind<KubeObject>, ...verbs: readonly Verb[]): void {
    this.beforeRequest = (request) => {
      if (request.kind === kind.kind && verbs.includes(request.verb))
        throw new Refusal(403, 'Forbidden', `${kind.plural} is forbidden`);
    };
  }

  /** Removes an object at once. */
  delete(kind: Kind<KubeObject>, name: string): void {
    this.api.remove(kind, this.#refOf(kind, name));
  }

  /** Counts a write. @throws {Refusal} if none is left */
  protected countWrite(): void {
    this.writesLeft -= 1;
    if (this.writesLeft < 0) throw new Refusal(422, '', 'the test allows no further write');
  }

  #refOf({ namespaced }: Kind<KubeObject>, name: string): Ref {
    return namespaced ? { namespace: this.namespace, name } : { name };
  }

  #respond(request: HttpRequest): HttpResponse {
    return refusing(() => {
      const summary = summaryOf(request);
      const writes = isWrite(request);
      this.beforeRequest(summary);
      if (writes) this.countWrite();
      const response = respond(this.#plane, request, WATCH_CLOCK);
      if (writes && response.status < 300) this.afterWrite(summary);
      return response;
    });
  }
}

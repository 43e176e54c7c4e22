import type { KubeConnection } from './connection.ts';
import { isRefusal } from './failure.ts';
import { ServiceAccount } from './kinds.ts';
import { complete, type Kind, type KubeManifest, type KubeObject, type Ref, type Stored, stored } from './object.ts';
import { requestFor, type Verb } from './request.ts';
import { KubeTransport, type TransportOptions } from './transport.ts';
import { eventIn, type WatchEvent } from './watch.ts';

/** Which objects of a kind. */
export interface ObjectSelection {
  /** Default: all namespaces. */
  readonly namespace?: string | undefined;
  /** As for `kubectl -l`: `app=x,tier!=y`. */
  readonly labels?: string | undefined;
  /** As for `kubectl --field-selector`. */
  readonly fields?: string | undefined;
}

/** A consistent list of objects. */
export interface ConsistentList<T extends KubeObject> {
  readonly items: Stored<T>[];
  /** The version from which a watch continues. */
  readonly resourceVersion: string;
}

export interface DeleteOptions {
  /** Precondition: delete only the object with this UID. */
  readonly uid?: string;
  /** Precondition: delete only if the object has not changed since this version. */
  readonly resourceVersion?: string;
  /** Propagation policy for owned objects. Default: Background. */
  readonly dependents?: 'Background' | 'Foreground' | 'Orphan';
  readonly gracePeriodSeconds?: number;
}

/** Part of an object that a merge patch changes; null removes a field. */
export type MergePatch = Readonly<Record<string, unknown>>;

/** A SelfSubjectAccessReview: checks one permission, and stores nothing. */
const AccessReview: Kind<KubeObject> = {
  apiVersion: 'authorization.k8s.io/v1',
  kind: 'SelfSubjectAccessReview',
  plural: 'selfsubjectaccessreviews',
  namespaced: false,
};
/** A SelfSubjectRulesReview: lists our permissions in a namespace. */
const RulesReview: Kind<KubeObject> = {
  ...AccessReview,
  kind: 'SelfSubjectRulesReview',
  plural: 'selfsubjectrulesreviews',
};

/** Page size of lists. */
const PAGE = 500;
/**
 * The shortest time that a watch lasts; the longest is twice that. Each end costs two requests, and each namespace has
 * 12 watches.
 */
const WATCH_SECONDS = 7_200;

/** How often a status is sent while others keep changing its object. */
const STATUS_TRIES = 5;

/**
 * Client of the Kubernetes API. Every call has a timeout, retries transient errors, and fails with a `KubeFailure` or
 * the reason of its signal.
 */
export class KubeClient {
  readonly #transport: KubeTransport;
  readonly #manager: string;

  /** @param options its `agent` is also the field manager of all writes */
  constructor(connection: KubeConnection, options: TransportOptions) {
    this.#transport = new KubeTransport(connection, options);
    this.#manager = options.agent;
  }

  /** Undefined if the object does not exist. */
  async get<T extends KubeObject>(kind: Kind<T>, ref: Ref, signal?: AbortSignal): Promise<Stored<T> | undefined> {
    try {
      return complete(kind, await this.#transport.json(requestFor('get', kind, ref), signal));
    } catch (error) {
      if (isRefusal(error, 'NotFound')) return undefined;
      throw error;
    }
  }

  /** All objects of a selection, across pages. */
  async list<T extends KubeObject>(
    kind: Kind<T>,
    selection?: ObjectSelection,
    signal?: AbortSignal,
  ): Promise<Stored<T>[]> {
    const { items } = await this.snapshot(kind, selection, signal);
    return items;
  }

  /** Like {@link list}, with the resourceVersion of the list. */
  async snapshot<T extends KubeObject>(
    kind: Kind<T>,
    selection: ObjectSelection = {},
    signal?: AbortSignal,
  ): Promise<ConsistentList<T>> {
    const request = requestFor('list', kind, { namespace: selection.namespace });
    const items: Stored<T>[] = [];
    let next: string | undefined;
    for (;;) {
      const query = { ...selectors(selection), limit: PAGE, continue: next };
      const page = (await this.#transport.json({ ...request, query }, signal)) as RawList;
      for (const item of page.items) items.push(stored(kind, item));
      next = page.metadata.continue;
      if (!next) return { items, resourceVersion: page.metadata.resourceVersion };
    }
  }

  /**
   * Watches changes since a {@link ConsistentList}, and resolves once the server responds. The server ends the watch
   * after two to four hours. It fails with reason Expired or Gone if the version is too old: list again then.
   */
  async watch<T extends KubeObject>(
    kind: Kind<T>,
    selection: ObjectSelection & Pick<ConsistentList<T>, 'resourceVersion'>,
    signal: AbortSignal,
  ): Promise<AsyncGenerator<WatchEvent<T>, void>> {
    const query = {
      ...selectors(selection),
      watch: true,
      allowWatchBookmarks: true,
      resourceVersion: selection.resourceVersion,
      timeoutSeconds: Math.round(WATCH_SECONDS * (1 + Math.random())),
    };
    const request = { ...requestFor('watch', kind, { namespace: selection.namespace }), query };
    return this.#transport.lines(request, signal, (line) => eventIn(kind, line));
  }

  /** Fails with reason AlreadyExists if the object exists. */
  async create<T extends KubeObject>(kind: Kind<T>, object: KubeManifest<T>, signal?: AbortSignal): Promise<Stored<T>> {
    return this.#write('create', kind, object, { signal });
  }

  /** Like {@link create}, but a field that the server does not know is refused instead of dropped. */
  async createStrictly<T extends KubeObject>(
    kind: Kind<T>,
    object: KubeManifest<T>,
    signal?: AbortSignal,
  ): Promise<Stored<T>> {
    return this.#write('create', kind, object, { signal, fieldValidation: 'Strict' });
  }

  /** Server-side apply, forced: takes over fields that others have set. Give only fields that are ours. */
  async apply<T extends KubeObject>(kind: Kind<T>, object: KubeManifest<T>, signal?: AbortSignal): Promise<Stored<T>> {
    return this.#write('apply', kind, object, { signal });
  }

  /**
   * Applies the status. Pass all fields that we own. Fails if the object is gone, and with Conflict if the metadata has
   * a UID and another object has taken the name. A server ignores the UID in the status of a custom resource, so the
   * resourceVersion is the precondition.
   */
  async applyStatus<T extends KubeObject & { readonly status?: unknown }>(
    kind: Kind<T>,
    { namespace, name, uid, resourceVersion }: Ref & { readonly uid?: string; readonly resourceVersion?: string },
    status: NonNullable<T['status']>,
    signal?: AbortSignal,
  ): Promise<Stored<T>> {
    let version = resourceVersion;
    for (let tries = 1; ; tries += 1) {
      const object = { metadata: { namespace, name, resourceVersion: version }, status };
      try {
        return await this.#write('apply', kind, object, { signal, subresource: 'status' });
      } catch (error) {
        if (!isRefusal(error, 'Conflict') || tries === STATUS_TRIES) throw error;
        const now = await this.get(kind, { namespace, name }, signal);
        if (now === undefined || now.metadata.uid !== uid) throw error;
        version = now.metadata.resourceVersion;
      }
    }
  }

  /** Sets our finalizers, and keeps those of others. Fails with Conflict if the object is gone. */
  async applyFinalizers<T extends KubeObject>(
    kind: Kind<T>,
    { metadata: { namespace, name, uid } }: Stored<T>,
    finalizers: readonly string[],
    signal?: AbortSignal,
  ): Promise<Stored<T>> {
    return this.#write('apply', kind, { metadata: { namespace, name, uid, finalizers } }, { signal });
  }

  /** Replaces an object. With a `resourceVersion`, fails with Conflict if it has changed since. */
  async replace<T extends KubeObject>(
    kind: Kind<T>,
    object: KubeManifest<T>,
    signal?: AbortSignal,
  ): Promise<Stored<T>> {
    return this.#write('replace', kind, object, { signal });
  }

  /** Patches fields of an existing object. */
  async patch<T extends KubeObject>(
    kind: Kind<T>,
    ref: Ref,
    patch: MergePatch,
    signal?: AbortSignal,
  ): Promise<Stored<T>> {
    const query = { fieldManager: this.#manager };
    const request = { ...requestFor('patch', kind, ref), query, body: patch };
    return stored(kind, await this.#transport.json(request, signal));
  }

  /** Changes how many pods an object has. */
  async scale(kind: Kind<KubeObject>, ref: Ref, replicas: number, signal?: AbortSignal): Promise<void> {
    const request = { ...requestFor('patch', kind, ref, 'scale'), body: { spec: { replicas } } };
    await this.#transport.json(request, signal);
  }

  /** Resolves once the server accepts the deletion, which finalizers may delay. False if the object did not exist. */
  async delete(kind: Kind<KubeObject>, ref: Ref, options: DeleteOptions = {}, signal?: AbortSignal): Promise<boolean> {
    const { uid, resourceVersion, dependents = 'Background', gracePeriodSeconds } = options;
    const body = { propagationPolicy: dependents, gracePeriodSeconds, preconditions: { uid, resourceVersion } };
    try {
      await this.#transport.json({ ...requestFor('delete', kind, ref), body }, signal);
      return true;
    } catch (error) {
      if (isRefusal(error, 'NotFound')) return false;
      throw error;
    }
  }

  /**
   * A new ServiceAccount token for `audience` and for the API server, so that the recipient can use it for a
   * TokenReview.
   * @param seconds lifetime, at least 600
   */
  async createToken(
    account: Ref,
    { audience, seconds }: { readonly audience: string; readonly seconds: number },
    signal?: AbortSignal,
  ): Promise<string> {
    const request = requestFor('create', ServiceAccount, account, 'token');
    const ask = async (audiences?: readonly string[]): Promise<TokenRequest> => {
      const spec = { expirationSeconds: seconds, audiences };
      const body = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec };
      return (await this.#transport.json({ ...request, body }, signal)) as TokenRequest;
    };
    // The API server's own audience is configurable. A token for no particular audience has it.
    const { spec } = await ask();
    const { status } = await ask([...spec.audiences, audience]);
    return status.token;
  }

  /** Whether we may do something with all objects of these kinds in a namespace. */
  async isAllowed(
    verb: Verb,
    kinds: readonly Kind<KubeObject>[],
    namespace: string,
    signal?: AbortSignal,
  ): Promise<boolean> {
    const review = async (kind: Kind<KubeObject>, spec: object): Promise<unknown> => {
      const body = { apiVersion: kind.apiVersion, kind: kind.kind, spec };
      return this.#transport.json({ ...requestFor('create', kind, {}), body }, signal);
    };
    const { status } = (await review(RulesReview, { namespace })) as { status: { resourceRules: Rule[] } };
    for (const kind of kinds) {
      const attributes = { verb, group: groupOf(kind), resource: kind.plural };
      if (status.resourceRules.some((rule) => allows(rule, attributes))) continue;
      // Only RBAC lists its rules. Other authorizers need one access review per permission.
      const spec = { resourceAttributes: { ...attributes, namespace } };
      const response = (await review(AccessReview, spec)) as { status: { allowed: boolean } };
      if (!response.status.allowed) return false;
    }
    return true;
  }

  /** Reads a non-resource path, such as `/version` or `/openid/v1/jwks`. */
  async read(path: string, signal?: AbortSignal): Promise<unknown> {
    return this.#transport.json({ verb: 'get', about: path, path }, signal);
  }

  /** Closes all connections. */
  close(): void {
    this.#transport.close();
  }

  async #write<T extends KubeObject>(
    verb: 'create' | 'apply' | 'replace',
    kind: Kind<T>,
    object: KubeManifest<KubeObject>,
    {
      signal,
      subresource,
      fieldValidation,
    }: { signal: AbortSignal | undefined; subresource?: 'status'; fieldValidation?: 'Strict' },
  ): Promise<Stored<T>> {
    const request = {
      ...requestFor(verb, kind, object.metadata, subresource),
      query: { fieldManager: this.#manager, force: verb === 'apply' ? true : undefined, fieldValidation },
      body: { ...object, apiVersion: kind.apiVersion, kind: kind.kind },
    };
    return stored(kind, await this.#transport.json(request, signal));
  }
}

interface TokenRequest {
  readonly spec: { readonly audiences: readonly string[] };
  readonly status: { readonly token: string };
}

interface RawList {
  readonly metadata: { readonly resourceVersion: string; readonly continue?: string };
  readonly items: readonly unknown[];
}

/** The resource part of an RBAC rule. */
interface Rule {
  readonly verbs: readonly string[];
  readonly apiGroups?: readonly string[];
  readonly resources?: readonly string[];
  /** Objects that it is limited to. */
  readonly resourceNames?: readonly string[];
}

function allows(
  { verbs, apiGroups, resources, resourceNames = [] }: Rule,
  wanted: { readonly verb: string; readonly group: string; readonly resource: string },
): boolean {
  const has = (list: readonly string[] = [], value: string): boolean => list.includes(value) || list.includes('*');
  return (
    resourceNames.length === 0 &&
    has(verbs, wanted.verb) &&
    has(apiGroups, wanted.group) &&
    has(resources, wanted.resource)
  );
}

function groupOf({ apiVersion }: Kind<KubeObject>): string {
  return apiVersion.includes('/') ? (apiVersion.split('/')[0] ?? '') : '';
}

function selectors({ labels, fields }: ObjectSelection): Record<string, string | undefined> {
  return { labelSelector: labels, fieldSelector: fields };
}

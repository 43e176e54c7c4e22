import { Failure } from '../base/failure.ts';
import { withTimeout } from '../base/time.ts';
import type { KubeClient } from './client.ts';
import type { Informer } from './informer.ts';
import type { KubeObject } from './object.ts';

/** What {@link WatchedNamespaces} needs. */
export interface WatchedNamespacesOptions {
  readonly client: KubeClient;
  /** What is to be known of each namespace; made with no namespaces of their own. */
  readonly informers: readonly Informer<KubeObject>[];
  /** Ends all of it. */
  readonly signal: AbortSignal;
}

/** Milliseconds that the first list of a namespace may take. */
const PATIENCE = 60_000;

/**
 * The namespaces that a controller works in: where it is needed, and has its rights. It watches nothing elsewhere, so it
 * needs no right that holds for the whole cluster.
 */
export class WatchedNamespaces {
  readonly #options: WatchedNamespacesOptions;
  readonly #watched = new Map<string, { readonly known: Promise<unknown>; readonly end: AbortController }>();

  constructor(options: WatchedNamespacesOptions) {
    this.#options = options;
  }

  /**
   * Resolves when all objects of a namespace are known.
   * @returns false when we have no rights there
   */
  async watch(namespace: string, signal: AbortSignal): Promise<boolean> {
    const { informers } = this.#options;
    if (!this.#watched.has(namespace) && !(await this.hasAccess(namespace, signal))) return false;
    // Another reconcile may have come first while the server was asked.
    const { known } = this.#watched.get(namespace) ?? this.#begin(namespace);
    await withTimeout(known, PATIENCE, () => {
      const trouble = informers.find((informer) => informer.lastError !== undefined)?.lastError;
      return new Failure(
        'kubernetes-unreachable',
        `namespace ${namespace}: cannot list its objects: ${trouble ?? 'no answer'}`,
      );
    });
    return true;
  }

  /** Whether we have our rights in a namespace now. They may be taken away after it was entered. */
  async hasAccess(namespace: string, signal: AbortSignal): Promise<boolean> {
    const { client, informers } = this.#options;
    const kinds = informers.map(({ kind }) => kind);
    return client.isAllowed('watch', kinds, namespace, signal);
  }

  /** Forgets all objects of a namespace, and follows them no more. */
  unwatch(namespace: string): void {
    this.#watched.get(namespace)?.end.abort();
    this.#watched.delete(namespace);
  }

  #begin(namespace: string): { readonly known: Promise<unknown>; readonly end: AbortController } {
    const { informers, signal } = this.#options;
    const end = new AbortController();
    const until = AbortSignal.any([signal, end.signal]);
    const known = Promise.all(informers.map((informer) => informer.watchNamespace(namespace, until)));
    const entry = { known, end };
    this.#watched.set(namespace, entry);
    return entry;
  }
}

import { Failure } from '../base/failure.ts';
import { withTimeout } from '../base/time.ts';
import type { KubeClient } from './client.ts';
import type { Informer } from './informer.ts';
import type { KubeObject } from './object.ts';

/** What {@link WatchedNamespaces} needs. */
export interface WatchedNamespacesOptions {
  readonly client: KubeClient;
  /** Informers to run in each namespace; created with an empty list of namespaces. */
  readonly informers: readonly Informer<KubeObject>[];
  /** Stops all watches. */
  readonly signal: AbortSignal;
}

/** Milliseconds that the first list of a namespace may take. */
const FIRST_LIST_TIMEOUT_MS = 60_000;

/**
 * The namespaces in which the controller has work and permissions. It watches no others, so it needs no cluster-wide
 * permissions.
 */
export class WatchedNamespaces {
  readonly #options: WatchedNamespacesOptions;
  readonly #watched = new Map<string, { readonly known: Promise<unknown>; readonly end: AbortController }>();

  constructor(options: WatchedNamespacesOptions) {
    this.#options = options;
  }

  /**
   * Resolves when all objects of a namespace are known.
   * @returns false if we have no permissions there
   */
  async watch(namespace: string, signal: AbortSignal): Promise<boolean> {
    const { informers } = this.#options;
    if (!this.#watched.has(namespace) && !(await this.hasAccess(namespace, signal))) return false;
    // Another reconcile may have started the watch during the access check.
    const { known } = this.#watched.get(namespace) ?? this.#begin(namespace);
    await withTimeout(known, FIRST_LIST_TIMEOUT_MS, () => {
      const problem = informers.find((informer) => informer.lastError !== undefined)?.lastError;
      return new Failure(
        'kubernetes-unreachable',
        `namespace ${namespace}: cannot list its objects: ${problem ?? 'no response'}`,
      );
    });
    return true;
  }

  /** Whether we currently have our permissions in a namespace. They can be revoked while it is watched. */
  async hasAccess(namespace: string, signal: AbortSignal): Promise<boolean> {
    const { client, informers } = this.#options;
    const kinds = informers.map(({ kind }) => kind);
    return client.isAllowed('watch', kinds, namespace, signal);
  }

  /** Stops watching a namespace, and drops its objects. */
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

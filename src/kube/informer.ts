import { isDeepStrictEqual } from 'node:util';
import { messageOf } from '../base/failure.ts';
import { sleep } from '../base/time.ts';
import type { Logger } from '../telemetry/log.ts';
import { backoffDelay } from './backoff.ts';
import type { KubeClient, ObjectSelection } from './client.ts';
import { isRefusal, isSilence } from './failure.ts';
import { type Key, keyOf, type Kind, type KubeObject, type Stored } from './object.ts';
import { LONGEST_RETRY_AFTER_MS } from './transport.ts';
import type { WatchEvent } from './watch.ts';

export interface InformerOptions {
  /** Default: all namespaces. Empty: only those added by {@link Informer.watchNamespace}. */
  readonly namespaces?: readonly string[] | undefined;
  /** As for `kubectl -l`. */
  readonly labels?: string;
  readonly log: Logger;
  /** For tests. */
  readonly time?: Time;
}

/** A monotonic clock in milliseconds, and a way to wait. */
interface Time {
  readonly now: () => number;
  readonly sleep: typeof sleep;
}

const MACHINE_TIME: Time = { now: () => performance.now(), sleep };

/** The list and watch state of one selection. */
interface Progress {
  /** The version up to which all changes are known; undefined when a list is due. */
  resourceVersion: string | undefined;
  /** When the server accepted the current watch, in milliseconds of {@link Time}; undefined before that. */
  watchingSince: number | undefined;
  /** Attempts in a row that did not lead to a steady watch. */
  failures: number;
}

/** Called for each change: `now` is undefined if the object was deleted, `before` if it is new. Must return quickly. */
export type OnChange<T extends KubeObject> = (now: Stored<T> | undefined, before: Stored<T> | undefined) => void;

const PAUSE_MS = { first: 500, longest: 10_000 };
/** A watch that ends within this many milliseconds counts as failed, to avoid a busy loop. */
const STEADY_MS = 10_000;

/**
 * A cache of all objects of a kind, kept up to date until stopped, across API server failures. It lists again when a
 * watch ends (after two to four hours) or the server was unreachable or silent, which catches missed events.
 */
export class Informer<T extends KubeObject> {
  readonly kind: Kind<T>;
  /** Resolves after the first list, or when {@link run} ends. */
  readonly synced: Promise<void>;
  readonly #client: KubeClient;
  readonly #options: InformerOptions;
  readonly #objects = new Map<Key, Stored<T>>();
  readonly #handlers = new Set<OnChange<T>>();
  readonly #markSynced: () => void;
  /** Errors by namespace; `logged` is the last message that was logged. */
  readonly #errors = new Map<string | undefined, { message: string; logged: string | undefined }>();

  constructor(client: KubeClient, kind: Kind<T>, options: InformerOptions) {
    this.#client = client;
    this.kind = kind;
    this.#options = options;
    const { promise, resolve } = Promise.withResolvers<undefined>();
    this.synced = promise;
    this.#markSynced = () => resolve(undefined);
    if (options.namespaces?.length === 0) this.#markSynced();
  }

  /** Why the cache is not up to date, such as a missing permission; undefined if it is. */
  get lastError(): string | undefined {
    return this.#errors.values().next().value?.message;
  }

  /** The cached object. It is shared: do not modify it. */
  get(key: Key): Stored<T> | undefined {
    return this.#objects.get(key);
  }

  /** All objects, or those of one namespace. */
  list(namespace?: string): Stored<T>[] {
    const all = [...this.#objects.values()];
    return namespace === undefined ? all : all.filter(({ metadata }) => metadata.namespace === namespace);
  }

  /**
   * Caches the object that a write returned, so that the next reconcile does not see stale data before the watch
   * reports it. Objects that are not cached are ignored.
   */
  learn(object: Stored<T>): void {
    const known = this.#objects.get(keyOf(object.metadata));
    if (known?.metadata.uid === object.metadata.uid && isNewer(object, known)) this.#put(object);
  }

  /** Calls `handler` for each change from now on, until the returned function is called. */
  onChange(handler: OnChange<T>): () => void {
    this.#handlers.add(handler);
    return () => this.#handlers.delete(handler);
  }

  /** Lists and watches until `signal` is aborted. */
  async run(signal: AbortSignal): Promise<void> {
    const { namespaces = [undefined], labels } = this.#options;
    const unlisted = new Set<string | undefined>(namespaces);
    const follow = (namespace: string | undefined): Promise<never> =>
      this.#follow({ namespace, labels }, signal, () => {
        unlisted.delete(namespace);
        if (unlisted.size === 0) this.#markSynced();
      });
    try {
      await Promise.all(namespaces.map(follow));
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      this.#markSynced();
    }
  }

  /**
   * Lists and watches one more namespace until `signal` is aborted, and then drops its objects without notifying
   * handlers. Resolves after the first list, or when it is aborted.
   */
  watchNamespace(namespace: string, signal: AbortSignal): Promise<void> {
    return new Promise((listed) => {
      const forget = (): void => {
        for (const { metadata } of this.list(namespace)) this.#objects.delete(keyOf(metadata));
        this.#errors.delete(namespace);
        listed();
      };
      this.#follow({ namespace, labels: this.#options.labels }, signal, listed).catch(forget);
    });
  }

  /** Runs until `signal` is aborted, and then rejects. */
  async #follow(selection: ObjectSelection, signal: AbortSignal, listed: () => void): Promise<never> {
    const time = this.#options.time ?? MACHINE_TIME;
    const progress: Progress = { resourceVersion: undefined, watchingSince: undefined, failures: 0 };
    for (;;) {
      const resumes = progress.resourceVersion !== undefined;
      let retryAfter = 0;
      progress.watchingSince = undefined;
      try {
        progress.resourceVersion ??= await this.#list(selection, signal);
        listed();
        const from = { ...selection, resourceVersion: progress.resourceVersion };
        const events = await this.#client.watch(this.kind, from, signal);
        progress.watchingSince = time.now();
        this.#report(selection.namespace, undefined);
        await this.#takeAll(events, progress);
      } catch (error) {
        signal.throwIfAborted();
        if (!mayResume(error, progress, time.now())) progress.resourceVersion = undefined;
        retryAfter = retryAfterOf(error);
        if (!isRefusal(error, 'Expired', 'Gone')) this.#report(selection.namespace, error);
        // Normal after a server outage. If a fresh list expires at once, back off.
        else if (resumes) continue;
      }
      progress.failures = wasSteady(progress, time.now()) ? 0 : progress.failures + 1;
      await time.sleep(Math.max(retryAfter, pauseBefore(progress.failures)), signal);
    }
  }

  /** Applies the events of a watch until the server ends it. A list is due then. */
  async #takeAll(events: AsyncIterable<WatchEvent<T>>, progress: Progress): Promise<void> {
    for await (const event of events) {
      this.#take(event);
      progress.resourceVersion = event.object.metadata.resourceVersion;
    }
    progress.resourceVersion = undefined;
  }

  /** Replaces the cache with a new list, and returns its resourceVersion. */
  async #list(selection: ObjectSelection, signal: AbortSignal): Promise<string> {
    const { items, resourceVersion } = await this.#client.snapshot(this.kind, selection, signal);
    const gone = new Map(this.list(selection.namespace).map((object) => [keyOf(object.metadata), object]));
    for (const item of items) {
      gone.delete(keyOf(item.metadata));
      this.#put(item);
    }
    for (const object of gone.values()) this.#drop(object);
    return resourceVersion;
  }

  #take({ type, object }: WatchEvent<T>): void {
    if (type === 'BOOKMARK') return;
    const before = this.#objects.get(keyOf(object.metadata));
    if (type === 'DELETED') this.#drop(object);
    // What was learned from a write is ahead of the watch.
    else if (before === undefined || isNewer(object, before)) this.#put(object);
  }

  #put(object: Stored<T>): void {
    const key = keyOf(object.metadata);
    const before = this.#objects.get(key);
    // After a restore of etcd, the same version can have other contents.
    const isSameVersion = before?.metadata.resourceVersion === object.metadata.resourceVersion;
    if (isSameVersion && isDeepStrictEqual(before, object)) return;
    this.#objects.set(key, object);
    this.#notify(object, before);
  }

  #drop(object: Stored<T>): void {
    const key = keyOf(object.metadata);
    const before = this.#objects.get(key);
    this.#objects.delete(key);
    this.#notify(undefined, before ?? object);
  }

  #notify(now: Stored<T> | undefined, before: Stored<T> | undefined): void {
    for (const handler of this.#handlers) {
      try {
        handler(now, before);
      } catch (error) {
        this.#options.log.error({ err: error, kind: this.kind.kind }, 'a handler of changes failed');
      }
    }
  }

  /** Logs a persistent error once, and its end. A watch that breaks and resumes immediately is not logged. */
  #report(namespace: string | undefined, error: unknown): void {
    const { log } = this.#options;
    const about = { kind: this.kind.kind, namespace };
    const before = this.#errors.get(namespace);
    if (error === undefined) {
      this.#errors.delete(namespace);
      if (before?.logged !== undefined) log.info(about, 'watching again');
      return;
    }
    const message = messageOf(error);
    const isNew = before !== undefined && before.logged !== message;
    this.#errors.set(namespace, { message, logged: isNew ? message : before?.logged });
    log[isNew ? 'warn' : 'debug']({ ...about, err: error }, 'cannot watch; retrying');
  }
}

function wasSteady({ watchingSince }: Progress, now: number): boolean {
  return watchingSince !== undefined && now - watchingSince > STEADY_MS;
}

/**
 * Whether a failed watch may continue without a list. A server that was away or silent may be back with older data: it
 * accepts a watch from a version that it has not reached, and sends nothing.
 */
function mayResume(error: unknown, progress: Progress, now: number): boolean {
  if (isRefusal(error, 'TooManyRequests')) return true;
  if (isRefusal(error, 'Expired', 'Gone') || isSilence(error)) return false;
  return progress.watchingSince !== undefined && (progress.failures === 0 || wasSteady(progress, now));
}

function retryAfterOf(error: unknown): number {
  return isRefusal(error, 'TooManyRequests') ? Math.min(error.retryAfter ?? 0, LONGEST_RETRY_AFTER_MS) : 0;
}

function pauseBefore(failures: number): number {
  return failures === 0 ? 0 : backoffDelay(failures, PAUSE_MS);
}

/**
 * Whether an object is newer than another, by their versions. Versions of one kind grow with each write, so an object
 * of the same name that was created again is newer as well.
 */
function isNewer({ metadata: now }: Stored<KubeObject>, { metadata: before }: Stored<KubeObject>): boolean {
  return BigInt(now.resourceVersion) > BigInt(before.resourceVersion);
}

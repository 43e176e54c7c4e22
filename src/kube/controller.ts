import { isDeepStrictEqual } from 'node:util';
import { Failure } from '../base/failure.ts';
import type { Logger } from '../telemetry/log.ts';
import type { Metrics } from '../telemetry/metrics.ts';
import type { Informer } from './informer.ts';
import { type Key, keyOf, type Kind, type KubeObject, type Stored } from './object.ts';
import { WorkQueue } from './queue.ts';

/** The result of a successful reconcile. */
export interface Result {
  /** Milliseconds after which to reconcile again even without a change. */
  readonly requeueAfter?: number;
}

/** Maps object changes to keys to reconcile: see {@link reconciles}, {@link owns} and {@link watches}. */
export interface WatchSource {
  readonly synced: Promise<void>;
  /**
   * Calls `add` with the keys of all existing objects, and then on each change. Returns a function that unsubscribes.
   */
  readonly feed: (add: (key: Key) => void) => () => void;
}

export interface ControllerOptions {
  /** For logs and metrics: `cluster`. */
  readonly name: string;
  readonly sources: readonly WatchSource[];
  /** Keys reconciled at the same time. One key is never reconciled twice at once. */
  readonly workers: number;
  /**
   * Reconciles the object of `key`, or cleans up if it is gone. Must be idempotent. Its signal is aborted on shutdown,
   * after {@link RECONCILE_TIMEOUT_MS}, and when it ends. A rejection is logged, and the key is retried with backoff.
   */
  readonly reconcile: (key: Key, signal: AbortSignal) => Promise<Result | undefined>;
  readonly log: Logger;
  readonly metrics: Metrics;
}

/** Milliseconds after which a reconcile is aborted, so that it cannot block its key and a worker forever. */
const RECONCILE_TIMEOUT_MS = 600_000;

/** The part of an object that a reconcile depends on. An update that leaves it equal is ignored. */
export type Relevant<T extends KubeObject> = (object: Stored<T>) => unknown;

/** Changes of objects that `keysOf` maps to keys. If a change leads to other keys than before, both are reconciled. */
export function watches<T extends KubeObject>(
  informer: Informer<T>,
  keysOf: (object: Stored<T>) => readonly Key[],
  relevant?: Relevant<T>,
): WatchSource {
  return {
    synced: informer.synced,
    feed(add) {
      for (const object of informer.list()) keysOf(object).forEach(add);
      return informer.onChange((now, before) => {
        if (relevant && now && before && isDeepStrictEqual(relevant(now), relevant(before))) return;
        for (const object of [before, now]) if (object !== undefined) keysOf(object).forEach(add);
      });
    },
  };
}

/** Changes of the reconciled objects themselves. */
export function reconciles<T extends KubeObject>(informer: Informer<T>, relevant?: Relevant<T>): WatchSource {
  return watches(informer, ({ metadata }) => [keyOf(metadata)], relevant);
}

/** Changes of objects that an object of kind `owner` controls reconcile that owner. */
export function owns<T extends KubeObject>(
  informer: Informer<T>,
  owner: Kind<KubeObject>,
  relevant?: Relevant<T>,
): WatchSource {
  const ownerOf = ({ metadata }: Stored<T>): Key[] => {
    const controller = metadata.ownerReferences?.find((reference) => reference.controller);
    if (controller?.kind !== owner.kind || controller.apiVersion !== owner.apiVersion) return [];
    return [keyOf({ namespace: owner.namespaced ? metadata.namespace : undefined, name: controller.name })];
  };
  return watches(informer, ownerOf, relevant);
}

/** Reconciles the keys from its sources until `signal` is aborted, then waits for running reconciles to end. */
export async function runController(options: ControllerOptions, signal: AbortSignal): Promise<void> {
  const { name, sources, workers, metrics } = options;
  const measure = (): void => metrics.queueDepth.set({ controller: name }, queue.depth);
  const queue = new WorkQueue({
    workers,
    work(key) {
      measure();
      return reconcileOne(options, key, signal);
    },
  });
  const add = (key: Key): void => {
    queue.add(key);
    measure();
  };
  const stopped = new Promise((resolve) => signal.addEventListener('abort', resolve, { once: true }));
  const ends = sources.map(({ feed }) => feed(add));
  if (!signal.aborted) await Promise.race([stopped, Promise.all(sources.map(({ synced }) => synced))]);
  if (!signal.aborted) {
    queue.start();
    await stopped;
  }
  for (const end of ends) end();
  await queue.stop();
}

async function reconcileOne(
  { name, reconcile, log, metrics }: ControllerOptions,
  key: Key,
  signal: AbortSignal,
): Promise<number | undefined> {
  const measured = metrics.reconcileSeconds.startTimer({ controller: name });
  const count = (outcome: string): void => metrics.reconciles.inc({ controller: name, outcome });
  const limit = new AbortController();
  const timer = setTimeout(
    () =>
      limit.abort(
        new Failure(
          'internal',
          `${name} ${key}: the reconcile took longer than ${RECONCILE_TIMEOUT_MS / 60_000} minutes`,
        ),
      ),
    RECONCILE_TIMEOUT_MS,
  );
  try {
    const outcome = await reconcile(key, AbortSignal.any([signal, limit.signal]));
    count('done');
    return outcome?.requeueAfter;
  } catch (error) {
    if (!signal.aborted) {
      const expected = error instanceof Failure && error.code !== 'internal';
      count(expected ? 'failed' : 'panicked');
      log[expected ? 'warn' : 'error']({ err: error, controller: name, key }, 'reconcile failed; retrying');
    }
    throw error;
  } finally {
    clearTimeout(timer);
    // Cancel leftover work, and release the listeners of the signal.
    limit.abort();
    measured();
  }
}

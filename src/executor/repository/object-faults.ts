import { Failure, type FailureCode } from '../../base/failure.ts';
import type { ObjectStore } from '../../stores/store.ts';

/** Failures that are about one object, whatever the state of the others. */
const OF_THE_OBJECT: ReadonlySet<FailureCode> = new Set([
  'not-a-backup',
  'snapshot-unproven',
  'object-archived',
  'object-exists',
  'object-missing',
  'store-forbidden',
]);

/** Failures that damage to one object causes, and so does a store that is down. */
const OF_EITHER: ReadonlySet<FailureCode> = new Set(['store-failed', 'store-unreachable', 'store-unproven']);

/**
 * Whether an error is about this one object, so that the others can still be processed. Where the error does not tell,
 * the store is asked for a list.
 * @throws {Failure} of the store when it does not answer that either, or the reason of the signal
 */
export async function isFaultOfObject(
  error: unknown,
  { store, key, signal }: { readonly store: ObjectStore; readonly key: string; readonly signal: AbortSignal },
): Promise<boolean> {
  signal.throwIfAborted();
  if (!(error instanceof Failure)) return false;
  if (!OF_EITHER.has(error.code)) return OF_THE_OBJECT.has(error.code);
  await store.list(key, signal)[Symbol.asyncIterator]().next();
  return true;
}

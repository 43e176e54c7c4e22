/** Distinguishes errors that concern one object from those that concern the whole store. */
import { Failure, type FailureCode } from '../../base/failure.ts';
import { folderOf } from '../../base/paths.ts';
import type { ObjectStore } from '../../stores/store.ts';

/** The codes of failures that concern one object, whatever the state of the other objects. */
const OF_THE_OBJECT: ReadonlySet<FailureCode> = new Set([
  'not-a-backup',
  'snapshot-unproven',
  'object-archived',
  'object-exists',
  'object-missing',
  'store-forbidden',
]);

/** The codes of failures that can come from one damaged object as well as from a store that is down. */
const OF_EITHER: ReadonlySet<FailureCode> = new Set(['store-failed', 'store-unreachable', 'store-unproven']);

/**
 * Whether an error is about this one object, so that the other objects can still be processed. If the error's code
 * leaves that open, a listing shows whether the store works.
 * @throws {Failure} the store's error if that listing fails too, or the reason of an aborted signal
 */
export async function isFaultOfObject(
  error: unknown,
  { store, key, signal }: { readonly store: ObjectStore; readonly key: string; readonly signal: AbortSignal },
): Promise<boolean> {
  signal.throwIfAborted();
  if (!(error instanceof Failure)) return false;
  if (!OF_EITHER.has(error.code)) return OF_THE_OBJECT.has(error.code);
  // The object's own folder is listed, since a bucket policy may allow no other prefix.
  const folder = store.list(folderOf(key), signal);
  await folder[Symbol.asyncIterator]().next();
  return true;
}

/** The codes of failures which mean that one backup cannot be used, while an older backup may be usable. */
const DAMAGE: ReadonlySet<FailureCode> = new Set([
  'snapshot-unproven',
  'not-a-backup',
  'object-missing',
  'object-archived',
]);

/** Whether an error is about one backup, and not about the store or the machine. */
export function isDamage(error: unknown): boolean {
  return error instanceof Failure && DAMAGE.has(error.code);
}

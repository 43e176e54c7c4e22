import { Failure } from '../base/failure.ts';
import type { ObjectStore } from '../stores/store.ts';

/** A marker shows in a listing that a backup has data which newer ones lack, even after a lifecycle rule has archived its manifest. */
const SUFFIX = '.keep';
const TEXT = 'This backup has data that newer ones lack. Retention keeps it until the loss is accepted.\n';

/** The key of a backup's marker. */
export const markerKey = (key: string): string => `${key}${SUFFIX}`;

/** Keys of the backups below a prefix that have a marker. */
export async function listMarked(
  store: ObjectStore,
  prefix: string,
  signal: AbortSignal,
): Promise<Set<string>> {
  const marked = new Set<string>();
  for await (const { key } of store.list(prefix, signal)) {
    if (key.endsWith(`.snap${SUFFIX}`)) marked.add(key.slice(0, -SUFFIX.length));
  }
  return marked;
}

/** Marks a backup. */
export function mark(store: ObjectStore, key: string, signal: AbortSignal): Promise<void> {
  return store.putNew(markerKey(key), Buffer.from(TEXT), signal).catch(throwUnlessHarmless);
}

/** Removes a backup's marker. */
export function unmark(store: ObjectStore, key: string, signal: AbortSignal): Promise<void> {
  return store.delete(markerKey(key), signal).catch(throwUnlessHarmless);
}

/** Credentials that may not write or delete leave markers to another run. */
function throwUnlessHarmless(error: unknown): void {
  if (!(error instanceof Failure && ['object-exists', 'store-forbidden'].includes(error.code))) throw error;
}

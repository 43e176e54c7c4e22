import { asFailure, Failure } from '../../base/failure.ts';
import { manifestKey, parseObjectKey } from '../../snapshot/keys.ts';
import type { Deletion } from '../../snapshot/retention.ts';
import { ObjectProtected } from '../../stores/failures.ts';
import type { ObjectStore } from '../../stores/store.ts';
import type { CheckedPlan } from './plan.ts';
import { removeSidecar, sidecarKey, SIDECARS, writeSidecar } from '../repository/sidecars.ts';

const KEEP_TEXT = 'This backup has data that newer ones lack. Retention keeps it until the loss is accepted.';

/**
 * Marks the backups with lost data, and deletes what a plan gives up. When one deletion fails, the others still happen.
 *
 * The object goes first and its manifest last, so a deletion that is broken off leaves a manifest without an object:
 * that does not count as a backup, and a later run deletes it.
 *
 * The plan may be hours old, so each deletion asks the store again whether its reason still holds.
 * @throws {Failure} `store-forbidden` when deleting is not permitted, `retention-failed` when some could not be deleted
 */
export async function applyPlan(
  store: ObjectStore,
  checked: CheckedPlan,
  options: { readonly deleted: (key: string) => void; readonly signal: AbortSignal },
): Promise<void> {
  const { plan, verified, sidecars } = checked;
  const { withLostData = [] } = plan;
  await updateSidecars(store, checked, options.signal);
  const needed = [...(verified === undefined ? [] : [verified]), ...withLostData];
  const failures: Failure[] = [];
  for (const deletion of plan.delete) {
    const { key } = deletion;
    try {
      if (!(await stillHolds(store, deletion, needed, options.signal))) continue;
      await store.delete(key, options.signal);
      if (parseObjectKey(key)) await store.delete(manifestKey(key), options.signal);
      options.deleted(key);
      await removeSidecars(store, key.replace(/\.json$/, ''), sidecars, options.signal);
    } catch (error) {
      options.signal.throwIfAborted();
      failures.push(asFailure(error));
    }
  }
  throwFirst(failures, plan.delete.length);
}

async function updateSidecars(
  store: ObjectStore,
  { plan, sidecars, released, recounted }: CheckedPlan,
  signal: AbortSignal,
): Promise<void> {
  for (const key of plan.withLostData ?? []) {
    const marker = { key, kind: 'keep' } as const;
    if (!sidecars.has(sidecarKey(marker))) await writeSidecar(store, marker, KEEP_TEXT, signal);
  }
  for (const key of released) await removeSidecar(store, { key, kind: 'keep' }, signal);
  for (const { key } of plan.keep.filter((each) => recounted.has(each.key)))
    await writeSidecar(store, { key, kind: 'counts' }, JSON.stringify(recounted.get(key)), signal);
}

async function removeSidecars(
  store: ObjectStore,
  key: string,
  existing: ReadonlySet<string>,
  signal: AbortSignal,
): Promise<void> {
  for (const kind of SIDECARS) {
    if (existing.has(sidecarKey({ key, kind }))) await removeSidecar(store, { key, kind }, signal);
  }
}

function throwFirst(failures: readonly Failure[], planned: number): void {
  const [first] = failures.toSorted((a, b) => Number(isProtected(a)) - Number(isProtected(b)));
  if (first === undefined) return;
  const message = `${failures.length} of ${planned} old backups could not be deleted: ${first.message}`;
  const isForbidden = failures.every(({ code }) => code === 'store-forbidden');
  const hint = isForbidden && first.hint !== undefined ? first.hint : 'The next run tries again.';
  throw new Failure(isForbidden ? 'store-forbidden' : 'retention-failed', message, { cause: first, hint });
}

const isProtected = (failure: unknown): boolean => failure instanceof ObjectProtected;

/** Whether {@link applyPlan} failed only because the store protects backups from deletion for a time. */
export function isOnlyProtected({ code, cause }: Failure): boolean {
  return code === 'store-forbidden' && isProtected(cause);
}

/**
 * Whether the backups that replace this one still exist, or a manifest still lacks its object.
 * @param needed keys of the verified backup and of those with lost data
 * @throws {Failure} `retention-failed` when one of them is gone: this backup might be the last with its data
 */
async function stillHolds(
  store: ObjectStore,
  { key, newer }: Deletion,
  needed: readonly string[],
  signal: AbortSignal,
): Promise<boolean> {
  if (newer === undefined) return (await store.head(key.replace(/\.json$/, ''), signal)) === undefined;
  for (const backup of new Set([newer, ...needed])) {
    for (const object of [backup, manifestKey(backup)]) {
      if ((await store.head(object, signal)) !== undefined) continue;
      const role = backup === newer ? 'is newer' : 'replaces it';
      throw new Failure('retention-failed', `${key} was kept: ${object}, which ${role}, is gone`);
    }
  }
  return true;
}

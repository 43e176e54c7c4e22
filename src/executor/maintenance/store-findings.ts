/** The small objects by which later runs, and other programs, know what one run has decided. */
import { isAfter, timeOfRestore } from '../../history/history.ts';
import type { StoredBreak } from '../../history/break.ts';
import { acceptedKey, endedKey, parseObjectKey, restoreTime } from '../../archive/keys.ts';
import type { Repository } from '../repository/repository.ts';
import { sidecarKey } from '../repository/sidecars.ts';
import { ignoreRefusal } from '../repository/small-objects.ts';
import type { CheckedPlan } from './plan.ts';

/** Stores an acceptance, the open breaks and new counts, and removes the marks of breaks that have ended. This precedes any deletion. */
export async function storeFindings(
  repository: Repository,
  checked: CheckedPlan,
  signal: AbortSignal,
): Promise<void> {
  const { plan, catalogue, accepted, released, recounted } = checked;
  if (accepted !== undefined && !catalogue.records.includes(acceptedKey(accepted.key)))
    await repository
      .add(acceptedKey(accepted.key), JSON.stringify({ origin: accepted.origin }), signal)
      .catch(ignoreRefusal);
  for (const key of plan.withLostData ?? []) {
    const mark = { key, kind: 'keep' } as const;
    if (catalogue.sidecars.has(sidecarKey(mark)) || !catalogue.modified.has(key)) continue;
    const own = (plan.breaks ?? []).filter(({ withData }) => withData.includes(key));
    const breaks = own.map(({ kind, firstBad, keepsAll, engine }): StoredBreak => ({
      kind,
      firstBad,
      keepsAll,
      engine,
    }));
    await repository.addSidecar(mark, JSON.stringify({ breaks }), signal);
  }
  for (const key of released) await repository.removeSidecar({ key, kind: 'keep' }, signal);
  for (const { key } of plan.keep.filter((each) => recounted.has(each.key)))
    await repository.addSidecar({ key, kind: 'counts' }, JSON.stringify(recounted.get(key)), signal);
}

/**
 * Removes the records of restores that no backup is older than. The last take-over stays, since a copy may still need it.
 * @param gone keys that this run has deleted
 */
export async function removeOldRecords(
  repository: Repository,
  { catalogue }: CheckedPlan,
  gone: ReadonlySet<string>,
  signal: AbortSignal,
): Promise<void> {
  if (gone.size === 0) return;
  const left = catalogue.backups.filter(({ key }) => !gone.has(key));
  const [oldest] = [...catalogue.modified.keys()].filter((key) => !gone.has(key)).sort();
  const limit = parseObjectKey(oldest ?? '')?.time.getTime() ?? 0;
  const lastTakeOver = catalogue.restores.findLast(({ takesOver }) => takesOver === true);
  const isOld = (key: string): boolean => {
    const restore = catalogue.restores.find(({ record }) => key === record || key === endedKey(record));
    if (restore === undefined) return Number(restoreTime(key)) < limit;
    return (
      restore !== lastTakeOver &&
      timeOfRestore(restore) < limit &&
      !left.some((backup) => isAfter(restore, backup))
    );
  };
  // The start goes first: without its end, a restore that was refused would count.
  for (const key of catalogue.records.filter(isOld).reverse()) await repository.remove(key, signal);
}

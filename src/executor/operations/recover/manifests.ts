/** What manifests show about a secrets engine. They have its ID and its counts, but not its path, and no names. */
import { type EngineCounts, listedIds } from '../../../archive/engine-list.ts';
import { type BackupFacts, manifestIn } from '../../../archive/facts.ts';

/**
 * How many further backups are read when the result does not depend on them: those that come next, and those from
 * before a loss.
 */
const CHECKED = { next: 30, beforeLoss: 10 };

/** The engines in a manifest by their short IDs; undefined if it does not list them all. */
export function enginesIn(facts: BackupFacts): ReadonlyMap<string, EngineCounts> | undefined {
  const { contents } = manifestIn(facts) ?? {};
  return contents === undefined || contents.unlisted?.includes('engines') ? undefined : listedIds(contents).engines;
}

function countsOf(facts: BackupFacts, mountId: string | undefined): EngineCounts | undefined {
  return [...(enginesIn(facts) ?? [])].find(([id]) => mountId?.startsWith(id))?.[1];
}

/** Whether a manifest lists an engine, wherever it was mounted. */
export function listsEngine(facts: BackupFacts, mountId: string | undefined): boolean {
  return countsOf(facts, mountId) !== undefined;
}

/** Whether a backup has nothing of an engine that `other` lists. */
export function lacksEngine(facts: BackupFacts, mountId: string | undefined, other: BackupFacts): boolean {
  return listsEngine(other, mountId) && enginesIn(facts) !== undefined && !listsEngine(facts, mountId);
}

/**
 * Whether two manifests prove that something was removed between them: secrets of this engine, or another engine that
 * may have had its path. Equal counts prove nothing.
 * @param created secrets that are known to have been created between them
 */
export function showsLoss(before: BackupFacts, after: BackupFacts, mountId: string | undefined, created = 0): boolean {
  const had = countsOf(before, mountId);
  const has = countsOf(after, mountId);
  if (had !== undefined && has !== undefined)
    return had.secrets > 0 ? has.secrets < had.secrets + created : has.entries < had.entries;
  const left = enginesIn(after);
  return left !== undefined && [...(enginesIn(before)?.keys() ?? [])].some((id) => !left.has(id));
}

interface Listed {
  readonly manifest: BackupFacts;
}

/** The backups after which a manifest shows a loss. @param all the newest first */
export function findBeforeLoss<T extends Listed>(all: readonly T[], mountId: string | undefined): Set<T> {
  return new Set(all.slice(1).filter((each, at) => showsLoss(each.manifest, (all[at] as T).manifest, mountId)));
}

/**
 * Those of `rest` to read when reading hundreds would only delay the result. The caller has to name the others.
 * @param all the newest first
 */
export function chooseToCheck<T extends Listed>(
  all: readonly T[],
  rest: readonly T[],
  mountId: string | undefined,
): Set<T> {
  const beforeLoss = findBeforeLoss(all, mountId);
  const later = rest.slice(CHECKED.next).filter((each) => beforeLoss.has(each));
  return new Set([...rest.slice(0, CHECKED.next), ...later.slice(0, CHECKED.beforeLoss)]);
}

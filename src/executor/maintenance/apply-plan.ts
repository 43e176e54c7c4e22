import { acceptedKey, endedKey, manifestKey, parseObjectKey, restoreTime } from '../../archive/keys.ts';
import { forEachConcurrently } from '../../base/concurrently.ts';
import { asFailure, Failure } from '../../base/failure.ts';
import { type Words, words } from '../../base/words.ts';
import { isAfter, timeOfRestore, toStoredBreak } from '../../history/history.ts';
import type { PlannedDeletion } from '../../history/retention.ts';
import { ObjectProtected } from '../../stores/failures.ts';
import { storeAcceptance } from '../repository/acceptances.ts';
import { snapshotKeyOf } from '../repository/listing.ts';
import { removeEndedPeriods, storePeriods } from '../repository/periods.ts';
import type { Repository } from '../repository/repository.ts';
import { sidecarKey } from '../repository/sidecars.ts';
import { LONGEST_RUN_MS } from '../repository/unusable.ts';
import type { CheckedPlan } from './plan.ts';
import { planRefusal } from './refusals.ts';

/** The callbacks of {@link applyPlan}, through which a caller also learns what happened before a failure. */
interface Applying {
  readonly deleted: (key: string) => void;
  /** Gets the note about an acceptance that could not be stored. */
  readonly noted: (note: Words) => void;
  readonly signal: AbortSignal;
}

/**
 * Stores what the plan has found, and carries out the deletions of a plan, several at a time. If one fails, the others
 * still happen.
 *
 * The plan may be hours old, so each deletion checks its precondition again.
 * @throws {Failure} `store-forbidden` when deleting is not permitted, `retention-failed` when some could not be deleted
 * or a pin names no backup, `config` for an age that was meant as months
 */
export async function applyPlan(
  repository: Repository,
  checked: CheckedPlan,
  { deleted, noted, signal }: Applying,
): Promise<void> {
  const { plan, accepted, catalogue } = checked;
  // Later runs go by the acceptance, so it precedes the removal of marks and any deletion.
  if (accepted !== undefined && !catalogue.records.includes(acceptedKey(accepted.key))) {
    const note = await storeAcceptance(repository, accepted, signal);
    if (note !== undefined) noted(note);
  }
  await storeFindings(repository, checked, signal);
  const refusal = planRefusal(plan);
  if (refusal !== undefined) throw refusal;
  const failures = new Map<PlannedDeletion, Failure>();
  const gone = new Set<string>();
  let lostDataCheck: Promise<string | undefined> | undefined;
  const findGone = (): Promise<string | undefined> =>
    (lostDataCheck ??= findGoneAmong(repository, plan.withLostData ?? [], signal));
  await forEachConcurrently(plan.delete, async (deletion) => {
    try {
      if (await isNewlyRestored(repository, checked, deletion, signal)) return;
      if (!(await deleteChecked(repository, deletion, { ...checked, findGone }, signal))) return;
      deleted(deletion.key);
      gone.add(deletion.key);
      await repository.removeSidecarsOf(snapshotKeyOf(deletion.key), signal);
    } catch (error) {
      signal.throwIfAborted();
      failures.set(deletion, asFailure(error));
    }
  });
  if (gone.size > 0) await tidy(repository, checked, gone, signal);
  throwFirst(
    plan.delete.flatMap((deletion) => failures.get(deletion) ?? []),
    plan.delete.length,
  );
}

/** Whether a backup was restored after the listing. */
async function isNewlyRestored(
  repository: Repository,
  { catalogue }: CheckedPlan,
  { key, newer }: PlannedDeletion,
  signal: AbortSignal,
): Promise<boolean> {
  if (newer === undefined) return false;
  const marked = await repository.storedAt(sidecarKey({ key, kind: 'restored' }), signal);
  const listed = catalogue.restored.get(key);
  // Some stores round the time to seconds in only one of the two responses.
  return marked !== undefined && (listed === undefined || marked.getTime() >= listed.getTime() + 1000);
}

/**
 * Deletes a backup if those that replace it still exist, or a manifest if it still lacks its snapshot.
 * @param checked its `findGone` checks the backups with lost data, once for all deletions of a run
 * @returns whether it was deleted
 * @throws {Failure} `retention-failed` when one of them is gone: this backup might be the last with its data
 */
async function deleteChecked(
  repository: Repository,
  { key, newer }: PlannedDeletion,
  checked: CheckedPlan & { readonly findGone: () => Promise<string | undefined> },
  signal: AbortSignal,
): Promise<boolean> {
  if (newer === undefined) return deleteLeftover(repository, snapshotKeyOf(key), signal);
  const kept = (gone: string, which: string): Failure =>
    new Failure('retention-failed', `${key} was kept: ${gone}, which ${which}, is gone`);
  const withLostData = await checked.findGone();
  if (withLostData !== undefined) throw kept(withLostData, 'replaces it');
  for (const backup of new Set([newer, checked.verified ?? newer])) {
    const gone = await missingPartOf(repository, backup, signal);
    if (gone === undefined) continue;
    if (await isOvertaken(repository, backup, signal)) return false;
    throw kept(gone, backup === newer ? 'is newer' : 'replaces it');
  }
  await removeMark(repository, checked, key, signal);
  await repository.delete(key, signal);
  return true;
}

/**
 * Removes the mark of an ended break from a backup that is about to be deleted. The mark goes first: left alone by a
 * run that is killed, it would be reported as a loss.
 */
async function removeMark(
  repository: Repository,
  { catalogue, released }: CheckedPlan,
  key: string,
  signal: AbortSignal,
): Promise<void> {
  const mark = { key, kind: 'keep' } as const;
  if (catalogue.sidecars.has(sidecarKey(mark)) && !released.includes(key)) await repository.removeSidecar(mark, signal);
}

async function deleteLeftover(repository: Repository, key: string, signal: AbortSignal): Promise<boolean> {
  if (await repository.exists(key, signal)) return false;
  await repository.deleteManifest(key, signal);
  return true;
}

/** Returns a snapshot or manifest of these backups that no longer exists. */
async function findGoneAmong(
  repository: Repository,
  keys: readonly string[],
  signal: AbortSignal,
): Promise<string | undefined> {
  const gone: string[] = [];
  await forEachConcurrently(keys, async (key) => {
    const part = await missingPartOf(repository, key, signal);
    if (part !== undefined) gone.push(part);
  });
  return gone.sort()[0];
}

async function missingPartOf(repository: Repository, key: string, signal: AbortSignal): Promise<string | undefined> {
  for (const object of [key, manifestKey(key)]) if (!(await repository.exists(object, signal))) return object;
  return undefined;
}

/**
 * Whether a backup that is gone has a later backup of its cluster. The run that made the later backup has deleted it,
 * and deletes the rest too.
 */
async function isOvertaken(repository: Repository, gone: string, signal: AbortSignal): Promise<boolean> {
  for await (const { key } of repository.objectsBelow(repository.prefix, signal))
    if (key.endsWith('.json') && followsClosely(snapshotKeyOf(key), gone)) return true;
  return false;
}

/**
 * Whether a backup follows another of its cluster within the time of the longest run. A backup that is much later is
 * dated in the future, and was there before.
 */
function followsClosely(key: string, earlierKey: string): boolean {
  const later = parseObjectKey(key);
  const earlier = parseObjectKey(earlierKey);
  if (later === undefined || earlier === undefined || key === earlierKey) return false;
  const delay = later.time.getTime() - earlier.time.getTime();
  return later.clusterId === earlier.clusterId && delay >= 0 && delay < LONGEST_RUN_MS;
}

function throwFirst(failures: readonly Failure[], planned: number): void {
  const [first] = failures.toSorted((a, b) => Number(isProtected(a)) - Number(isProtected(b)));
  if (first === undefined) return;
  const message = words`${failures.length} of ${planned} old backups could not be deleted: ${first.words}`;
  const isForbidden = failures.every(({ code }) => code === 'store-forbidden');
  const hint = (isForbidden ? first.hintWords : undefined) ?? 'The next run tries again.';
  throw new Failure(isForbidden ? 'store-forbidden' : 'retention-failed', message, { cause: first, hint });
}

const isProtected = (failure: unknown): boolean => failure instanceof ObjectProtected;

/** Whether {@link applyPlan} failed only because the store protects backups from deletion for a time. */
export function isOnlyProtected({ code, cause }: Failure): boolean {
  return code === 'store-forbidden' && isProtected(cause);
}

/**
 * Stores the periods and the open breaks, and removes the marks of breaks that have ended. Later runs go by these
 * objects, so this precedes any deletion.
 */
async function storeFindings(repository: Repository, checked: CheckedPlan, signal: AbortSignal): Promise<void> {
  const { plan, catalogue, released } = checked;
  const periods = plan.newPeriods?.filter(({ key }) => catalogue.modified.has(key)) ?? [];
  // Until a period is stored, only the backups show it, so none may be deleted.
  await storePeriods(repository, periods, signal).catch((error: unknown) => {
    if (plan.delete.length > 0 || asFailure(error).code !== 'store-forbidden') throw error;
  });
  await forEachConcurrently(plan.withLostData ?? [], async (key) => {
    const mark = { key, kind: 'keep' } as const;
    if (catalogue.sidecars.has(sidecarKey(mark)) || !catalogue.modified.has(key)) return;
    const own = (plan.breaks ?? []).filter(({ withData }) => withData.includes(key));
    await repository.addSidecar(mark, JSON.stringify({ breaks: own.map(toStoredBreak) }), signal);
  });
  for (const key of released) await repository.removeSidecar({ key, kind: 'keep' }, signal);
}

/** Removes the records and marks that only deleted backups needed. @param gone keys that this run has deleted */
async function tidy(
  repository: Repository,
  checked: CheckedPlan,
  gone: ReadonlySet<string>,
  signal: AbortSignal,
): Promise<void> {
  const { catalogue } = checked;
  await removeOldRecords(repository, checked, gone, signal);
  await removeEndedPeriods(repository, catalogue, catalogue.lastModified, signal);
  const listed = new Set([
    ...catalogue.modified.keys(),
    ...catalogue.withoutObject.map(({ key }) => snapshotKeyOf(key)),
  ]);
  for (const key of new Set(catalogue.sidecars.values().map(snapshotKeyOf)).difference(listed)) {
    const mark = { key, kind: 'deleting' } as const;
    if (catalogue.sidecars.has(sidecarKey(mark))) await repository.removeSidecar(mark, signal);
  }
}

/**
 * Removes the records of restores that no backup is older than. The last take-over stays, since a copy may still need
 * it.
 * @param gone keys that this run has deleted
 */
async function removeOldRecords(
  repository: Repository,
  { catalogue }: CheckedPlan,
  gone: ReadonlySet<string>,
  signal: AbortSignal,
): Promise<void> {
  const left = catalogue.backups.filter(({ key }) => !gone.has(key));
  const [oldest] = [...catalogue.modified.keys()].filter((key) => !gone.has(key)).sort();
  const limit = parseObjectKey(oldest ?? '')?.time.getTime() ?? 0;
  const lastTakeOver = catalogue.restores.findLast(({ takesOver }) => takesOver === true);
  const isOld = (key: string): boolean => {
    const restore = catalogue.restores.find(({ record }) => key === record || key === endedKey(record));
    if (restore === undefined) return Number(restoreTime(key)) < limit;
    return (
      restore !== lastTakeOver && timeOfRestore(restore) < limit && !left.some((backup) => isAfter(restore, backup))
    );
  };
  // The start goes first: without its end, a restore that was refused would count.
  for (const key of catalogue.records.filter(isOld).reverse()) await repository.remove(key, signal);
}

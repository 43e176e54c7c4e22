import { randomBytes } from 'node:crypto';
import { sameLocation } from '../../../api/target-location.ts';
import { objectProblem } from '../../../archive/backup-names.ts';
import { checkPrefix, keyBelow, parseObjectKey } from '../../../archive/keys.ts';
import { Failure } from '../../../base/failure.ts';
import { sentences, type Words, words } from '../../../base/words.ts';
import { backupName } from '../../../history/acceptance.ts';
import type { ListedBackup } from '../../../history/backup.ts';
import { restoredSince } from '../../../history/history.ts';
import { latestBackup } from '../../../history/latest.ts';
import { findLineage } from '../../../history/lineage.ts';
import { evaluateLatest } from '../../../history/verdict.ts';
import { isStoreFull } from '../../../stores/failures.ts';
import type { Catalogue, Unusable } from '../../repository/catalogue.ts';
import { isDamage } from '../../repository/object-faults.ts';
import { offerToAccept, summarizePredecessors, unusablePredecessor } from '../../repository/predecessor.ts';
import { sidecarKey } from '../../repository/sidecars.ts';
import { hintForEmpty } from '../../repository/unlisted.ts';
import { mayBeRunning, newerUnusable } from '../../repository/unusable.ts';
import { verifyMarked } from '../verify/stored.ts';
import { conflict, copyBackup, damagedCopy, inDestination, type Transfer } from './copy-backup.ts';
import { notesOnCopy } from './notes.ts';
import { type CopyPlanning, correctBackdatedTimes, wantedBackups } from './plan.ts';
import { copyKeepMark, copyRecords, lacksKeepMark } from './records.ts';
import { type Copied, makeRoom, previewCopy, retainCopy, type Retained } from './retention.ts';

/** What `copy` works with. */
export interface CopyInput extends Omit<Transfer, 'from' | 'to'>, Omit<CopyPlanning, 'from' | 'to' | 'prefix'> {
  /** Only plan, and write nothing. */
  readonly dryRun: boolean;
  readonly log: (line: Words) => void;
}

/** What `copy` did. */
export interface CopyResult extends Retained {
  /** Keys in the destination. In a dry run these and `deleted` are what a run would do. */
  readonly copied: readonly string[];
  /** Why backups were not copied, by their keys in the source, newest first. */
  readonly skipped: ReadonlyMap<string, Failure>;
}

/**
 * Copies the backups that the destination lacks and would keep, then applies its retention. The oldest goes first, so
 * an interrupted run leaves a history without gaps. What the source has deleted is of no concern here.
 * @throws {Failure} of either store; `object-missing` if the source has no backup; `config` if the two are one location
 */
export async function copyBackups(input: CopyInput): Promise<CopyResult> {
  const { source, destination, dryRun, signal } = input;
  const listed = await source.list(signal);
  requireBackups(input, listed);
  const to = await listDestination(input, listed).catch(inDestination);
  const prefix = destination.prefix;
  const run = { ...input, from: correctBackdatedTimes(listed, to, prefix), to, prefix };
  if (!dryRun) await requireTwoLocations(run);
  const skipped = findUnusable(run);
  const copied: string[] = [];
  const notes: Words[] = [];
  let outcome: Omit<Copied, 'copied'>;
  try {
    outcome = await copyWanted(run, { skipped, copied, notes });
  } catch (error) {
    if (!isStoreFull(error)) throw error;
    const leftOut = new Set(skipped.keys());
    const freed = await makeRoom(run, { wanted: wantedBackups(run, leftOut), leftOut, copied }, error);
    const rest = await copyBackups(input);
    return { ...rest, copied: [...copied, ...rest.copied], deleted: [...freed, ...rest.deleted] };
  }
  const { wanted } = outcome;
  const retained = await (dryRun ? previewCopy : retainCopy)(run, { ...outcome, copied });
  const { failed = [], reported = [] } = Object.groupBy(
    [...skipped].sort(([a], [b]) => (a < b ? 1 : -1)),
    ([key, failure]) => (isReportedDamage(run, key, failure) ? 'reported' : 'failed'),
  );
  for (const [key, failure] of reported)
    notes.push(words`${key} is not copied, but later backups are: ${objectProblem(failure, key)}`);
  return {
    ...retained,
    copied,
    skipped: new Map(failed),
    notes: [...notes, ...notesOnCopy(run, wanted, skipped), ...retained.notes],
  };
}

async function listDestination(input: CopyInput, from: Catalogue): Promise<Catalogue> {
  const { destination, dryRun, log, signal } = input;
  const to = await destination.list(signal);
  if (dryRun) return to;
  const due = dueMarkedInCopy({ from, to, prefix: destination.prefix });
  const passed = await verifyMarked(destination, due, { log, signal });
  return passed.length > 0 ? destination.list(signal) : to;
}

const INCOMPLETE = ['no-snapshot', 'no-manifest', 'archived'];

type Run = CopyInput & Transfer & CopyPlanning;

/** What a run has done so far. */
interface Done {
  readonly skipped: Map<string, Failure>;
  readonly copied: string[];
  readonly notes: Words[];
}

/** Fails if the source has no backup. An empty source is more likely a wrong setting than nothing to do. */
function requireBackups({ source }: CopyInput, { backups, unusable, shadowingObject }: Catalogue): void {
  if (backups.length > 0) return;
  throw (
    unusable.at(-1)?.failure ??
    new Failure('object-missing', `there is no backup below ${source.prefix} in ${source.url}`, {
      hint: hintForEmpty({ shadowingObject }),
    })
  );
}

/**
 * Fails if the source and the destination are one location with two addresses. That is only possible if the destination
 * has the very manifest of the source.
 */
async function requireTwoLocations({ source, destination, from, to, prefix, signal }: Run): Promise<void> {
  const own = new Map(to.backups.map((backup) => [backup.key, backup]));
  const shared = from.backups.findLast(({ key }) => own.has(keyBelow(prefix, key)));
  if (shared === undefined) return;
  if (own.get(keyBelow(prefix, shared.key))?.firstStored?.getTime() !== shared.firstStored?.getTime()) return;
  const name = randomBytes(4).toString('hex');
  const probe = checkPrefix(prefix) + name;
  await destination.add(probe, 'written by the command copy; may be deleted', signal);
  try {
    if (await source.live.exists(checkPrefix(source.prefix) + name, signal)) throw sameLocation();
  } finally {
    await destination.remove(probe, signal);
  }
}

/**
 * The backups that the listings alone rule out: unusable in the source and not copied before, or in conflict with the
 * destination.
 */
function findUnusable(run: Run): Map<string, Failure> {
  const { destination, from, to, prefix } = run;
  const own = new Map(to.backups.map(({ key, sha256 }) => [key, sha256]));
  const isBroken = ({ reason }: Catalogue['unusable'][number]): boolean =>
    reason === 'damaged' || reason === 'unreadable';
  const broken = new Map(to.unusable.filter(isBroken).map(({ key, failure }) => [key, objectProblem(failure, key)]));
  const marked = new Set(to.unusable.filter(({ mark }) => mark).map(({ key }) => key));
  const found = new Map<string, Failure>();
  for (const { key, failure } of [...from.unusable.filter(isBroken), ...newerIncomplete(run)])
    if (!own.has(keyBelow(prefix, key))) found.set(key, failure);
  for (const { key: original, sha256 } of from.backups) {
    const key = keyBelow(prefix, original);
    const difference = (own.get(key) ?? sha256) === sha256 ? broken.get(key) : 'its SHA-256 differs';
    if (marked.has(key)) found.set(original, damagedCopy(destination, key, run.dryRun));
    else if (difference !== undefined) found.set(original, conflict(destination, key, difference));
  }
  return new Map([...found, ...missingPredecessor(run), ...incompletePredecessor(run)]);
}

/**
 * Backups that are incomplete or archived, and would be the latest or were restored after it. In the copy, nothing
 * would show that they are missing.
 */
function newerIncomplete({ from, to, prefix, now, origin }: Run): Catalogue['unusable'] {
  const archived = new Set(to.archived.map(({ key }) => key));
  const latest = latestBackup(from.backups, now, { origin });
  const newer = newerUnusable(from, latest, { now, origin }).filter((each) => !mayBeRunning(each, now));
  const marked = restoredSince(from, latest, from.unusable);
  return [...newer, ...from.unusable.filter(({ key }) => marked.has(key))]
    .filter(({ key }) => !archived.has(keyBelow(prefix, key)))
    .filter(({ reason }) => INCOMPLETE.includes(reason));
}

/**
 * Returns the failure, by key, for an earlier cluster that has only unusable backups and none in the copy. Without any
 * of its backups, `latest` in the copy would select a rebuilt cluster's data without a warning.
 */
function missingPredecessor(run: Run): [string, Failure][] {
  const { from, to, now, origin, accepted } = run;
  const latest = latestBackup(from.backups, now, { origin });
  const found = latest && unusablePredecessor(from, latest, accepted);
  if (found === undefined) return [];
  const idOf = ({ key }: { readonly key: string }): string | undefined => parseObjectKey(key)?.clusterId;
  if ([...to.backups, ...to.unusable].some((each) => idOf(each) === idOf(found))) return [];
  return [[found.key, predecessorFailure(run, found.failure)]];
}

/**
 * Returns the failures, by key, for the last backups of an earlier cluster that are incomplete or archived, and not in
 * the copy. A rebuilt cluster's backup is no substitute for them, until a person has decided.
 */
function incompletePredecessor(run: Run): [string, Failure][] {
  const { from, to, prefix, now, origin } = run;
  const earlier = latestBackup(predecessorsInSource(run), now);
  if (earlier === undefined) return [];
  const id = parseObjectKey(earlier.key)?.clusterId;
  const present = new Set([...to.backups, ...to.archived].map(({ key }) => key));
  return newerUnusable(from, earlier, { now, origin })
    .filter((each) => parseObjectKey(each.key)?.clusterId === id && !mayBeRunning(each, now))
    .filter(({ key, reason }) => INCOMPLETE.includes(reason) && !present.has(keyBelow(prefix, key)))
    .map(({ key, failure }) => [key, predecessorFailure(run, failure)]);
}

function predecessorFailure({ from, now, origin, accepted }: Run, cause: Failure): Failure {
  const verdict = evaluateLatest(from, { now, origin, accepted });
  const hint = sentences(
    'Keep it: the later backups may be of an empty cluster. Make it usable in the source.',
    offerToAccept(verdict, 'its data'),
  );
  return new Failure('config', words`${cause.words}. It is the last backup of an earlier cluster with this name`, {
    hint,
    cause,
  });
}

async function copyWanted(run: Run, done: Done): Promise<Omit<Copied, 'copied'>> {
  const { to, prefix, dryRun } = run;
  const present = new Set([...to.backups, ...to.archived].map(({ key }) => key));
  const leftOut = new Set(done.skipped.keys());
  const isPresent = ({ key }: ListedBackup): boolean => present.has(keyBelow(prefix, key));
  const offered = run.from.backups.filter(({ key }) => !leftOut.has(key));
  let wanted = wantedBackups(run, leftOut);
  const hasNewRecords = !dryRun && (await copyRecords(run, wanted));
  const outdated = offered.filter((each) => isPresent(each) && lacksKeepMark(run, each));
  for (const backup of dryRun ? [] : outdated) await copyKeepMark(run, backup);
  // Retention deletes no snapshot without a manifest, so one that an interrupted run has left is completed, wanted or
  // not.
  const orphans = new Set(to.orphans.map(({ key }) => key));
  const begun = offered.filter(({ key }) => orphans.has(keyBelow(prefix, key)));
  let isUnchanged = outdated.length === 0 && !hasNewRecords;
  for (;;) {
    const before = leftOut.size;
    const due = new Set([...begun.filter((each) => !wanted.includes(each)), ...wanted]);
    for (const backup of [...due].filter((each) => !isPresent(each) && !leftOut.has(each.key))) {
      isUnchanged = false;
      if (await copyOne(run, backup, done)) present.add(keyBelow(prefix, backup.key));
      else leftOut.add(backup.key);
    }
    if (leftOut.size === before) return { wanted, leftOut, isUnchanged };
    // An older backup may take the place of one that was left out.
    wanted = wantedBackups(run, leftOut);
  }
}

/**
 * Copies one backup, and records the outcome.
 * @returns whether the destination has the backup now
 */
async function copyOne(run: Run, backup: ListedBackup, { skipped, copied, notes }: Done): Promise<boolean> {
  const { source, from, prefix, now, dryRun, signal } = run;
  const { key } = backup;
  if (!dryRun) run.log(`copying ${key}`);
  const failure = dryRun ? undefined : await copyBackup(run, backup);
  if (failure === undefined) copied.push(keyBelow(prefix, key));
  else if (failure.code === 'object-missing' && !(await source.exists(key, signal)))
    notes.push(`${key}: was deleted in the source before it could be copied`);
  else if (failure.code !== 'object-archived' || backup === latestBackup(from.backups, now, run))
    skipped.set(key, adviseKeepingPredecessor(run, backup, failure, skipped));
  else if (isLastOfPredecessor(run, key)) skipped.set(key, predecessorFailure(run, failure));
  else notes.push(`${key}: is archived in the source, and was not copied`);
  return failure === undefined;
}

/**
 * Advises keeping a damaged backup if it is the last that is left of an earlier cluster. The usual advice is to delete
 * it, but without any backup of that cluster, `latest` would no longer refuse.
 */
function adviseKeepingPredecessor(
  run: Run,
  { key, cluster }: ListedBackup,
  failure: Failure,
  skipped: Done['skipped'],
): Failure {
  const own = predecessorsInSource(run).filter((each) => each.cluster.id === cluster.id);
  const left = own.filter((each) => !skipped.has(each.key));
  const isLast = left.length === 1 && left[0]?.key === key;
  return isLast && isDamage(failure) ? predecessorFailure(run, failure) : failure;
}

function isLastOfPredecessor(run: Run, key: string): boolean {
  return summarizePredecessors(predecessorsInSource(run), run.now)?.newest === key;
}

function predecessorsInSource({ from, now, origin, accepted }: Run): readonly ListedBackup[] {
  return evaluateLatest(from, { now, origin, accepted }).predecessors;
}

/**
 * The marked backups of the destination that may have been repaired, and those that would otherwise be reported as a
 * conflict.
 */
function dueMarkedInCopy({ from, to, prefix }: Pick<CopyPlanning, 'from' | 'to' | 'prefix'>): Unusable[] {
  const offered = new Set(from.backups.map(({ key }) => keyBelow(prefix, key)));
  return to.unusable.filter(({ key, mark }) => mark && (mark.isStoredAgain || offered.has(key)));
}

/**
 * Whether a backup that is damaged in the source no longer fails a copy: an earlier run has copied a later one of that
 * cluster, and has reported this one. Nothing can repair it, and a run that fails until retention deletes it would hide
 * every other failure.
 */
function isReportedDamage(planning: CopyPlanning, key: string, { code }: Failure): boolean {
  const { to, prefix, now, origin } = planning;
  if (code !== 'snapshot-unproven' && code !== 'not-a-backup') return false;
  const copied = latestBackup(to.backups, now, { origin });
  if (copied === undefined || copied.key <= keyBelow(prefix, key)) return false;
  const isSameCluster = parseObjectKey(copied.key)?.clusterId === parseObjectKey(key)?.clusterId;
  return isSameCluster && !hasOwnData(planning, key);
}

/**
 * Whether a backup of the source has data that no later one has: it was restored since, or they have lost an engine,
 * and that loss is not accepted.
 */
function hasOwnData({ from, now, origin, accepted }: CopyPlanning, key: string): boolean {
  const isKept = from.sidecars.has(sidecarKey({ key, kind: 'keep' }));
  const latest = latestBackup(from.backups, now, { origin });
  if (latest === undefined) return isKept;
  const isGivenUp = backupName(key) < backupName(findLineage(from, latest, { accepted }).accepted ?? '');
  return (isKept && !isGivenUp) || restoredSince(from, latest, [{ key }]).has(key);
}

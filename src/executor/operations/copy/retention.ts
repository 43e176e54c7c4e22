import { keyBelow, parseObjectKey } from '../../../archive/keys.ts';
import { asFailure, Failure } from '../../../base/failure.ts';
import { byKey } from '../../../base/paths.ts';
import { type Words, words } from '../../../base/words.ts';
import type { ListedBackup } from '../../../history/backup.ts';
import { latestBackup } from '../../../history/latest.ts';
import type { Kept, RetentionPlan } from '../../../history/retention.ts';
import { adoptOrphans } from '../../maintenance/adopt-orphans.ts';
import { applyPlan, isOnlyProtected } from '../../maintenance/apply-plan.ts';
import { type CheckedPlan, planMaintenance, previewPlan } from '../../maintenance/plan.ts';
import { updateIndex } from '../../maintenance/plan-checks.ts';
import { PIN_MISSING, planRefusal } from '../../maintenance/refusals.ts';
import { type Catalogue, endOfAges } from '../../repository/catalogue.ts';
import { snapshotKeyOf } from '../../repository/listing.ts';
import { sidecarKey } from '../../repository/sidecars.ts';
import { mayBeRunning, newerUnusable } from '../../repository/unusable.ts';
import { inDestination, type Transfer } from './copy-backup.ts';
import { type CopyPlanning, pastOfBoth, wantedBackups } from './plan.ts';

/** How a hint names the place of the copy's pins. The usual setting for pins would be that of the source. */
const PINS_OF_COPY = 'the retention of the copy';

/** The destination of a copy after its retention. */
export interface Retained {
  readonly held?: RetentionPlan['held'];
  readonly holdsAll?: RetentionPlan['holdsAll'];
  readonly keptLosses?: RetentionPlan['keptLosses'];
  /** The backups that it has now. */
  readonly backups: readonly ListedBackup[];
  readonly deleted: readonly string[];
  readonly notes: readonly Words[];
  /** Why one of its backups is unusable, or old ones could not be deleted. */
  readonly failure?: Failure | undefined;
}

/** What a run has copied. */
export interface Copied {
  /** The source's backups that the next run would copy again. They are never deleted. */
  readonly wanted: readonly ListedBackup[];
  /** Keys in the source of the backups that cannot be copied. */
  readonly leftOut: ReadonlySet<string>;
  /** Keys in the destination that this run has copied, and so verified. */
  readonly copied: readonly string[];
  /** Whether the run had nothing to write, so that its first listing of the destination is still true. */
  readonly isUnchanged: boolean;
}

/**
 * What {@link retainCopy} would do once the backups are copied, if all checks pass. It reads no snapshot, and writes
 * nothing.
 */
export function previewCopy(run: Transfer & CopyPlanning, { wanted, copied }: Copied): Retained {
  const { destination: repository, to } = run;
  const catalogue = afterCopying(run, new Set(copied));
  const made = madeIn(run, catalogue, copied);
  const plan = previewPlan({ ...run, repository, catalogue, ...(made && { made }) });
  const refusal = planRefusal(plan, PINS_OF_COPY);
  const kept = wantedKeys(run, wanted);
  const deleted = refusal ? [] : plan.delete.map(({ key }) => key).filter((key) => !kept.has(key));
  const { held, holdsAll, keptLosses } = plan;
  return {
    backups: to.backups,
    deleted,
    notes: [],
    held,
    holdsAll,
    keptLosses,
    failure: refusal && retentionFailure(refusal),
  };
}

/** The destination with the backups and the records of restores that a run would add. */
function afterCopying(run: CopyPlanning, copied: ReadonlySet<string>): Catalogue {
  const { from, to, prefix, now } = run;
  const offered = from.backups.map((each) => ({ ...each, key: keyBelow(prefix, each.key) }));
  const added = offered.filter(({ key }) => copied.has(key));
  return {
    ...to,
    ...pastOfBoth(run),
    backups: [...to.backups, ...added].sort(byKey),
    withoutObject: to.withoutObject.filter(({ key }) => !copied.has(snapshotKeyOf(key))),
    modified: new Map([...to.modified, ...added.map(({ key, stored = now }) => [key, stored] as const)]),
    received: new Map([...to.received, ...added.map(({ key }) => [key, now] as const)]),
    lastModified: added.length > 0 ? now : to.lastModified,
  };
}

/** The latest backup, if this run has copied it. */
function madeIn(run: CopyPlanning, { backups }: Catalogue, copied: readonly string[]): ListedBackup | undefined {
  const latest = latestBackup(backups, run.now, run);
  return latest !== undefined && copied.includes(latest.key) ? latest : undefined;
}

/** Lists the destination. Snapshots without a manifest that the source no longer has get one, as after a backup. */
async function listCompleted(
  run: Transfer & CopyPlanning,
  { wanted, leftOut, copied, isUnchanged }: Copied,
): Promise<Pick<Copied, 'wanted'> & { readonly catalogue: Catalogue; readonly notes: readonly Words[] }> {
  const { destination, from, prefix, signal } = run;
  const catalogue = isUnchanged
    ? run.to
    : await destination.list(signal, copied.toSorted().at(-1)).catch(inDestination);
  const made = madeIn(run, catalogue, copied);
  if (made === undefined) return { catalogue, wanted, notes: [] };
  const inSource = new Set([...from.backups, ...from.unusable].map(({ key }) => keyBelow(prefix, key)));
  // An orphan that was not there at the start belongs to another run.
  const left = new Set(run.to.orphans.map(({ key }) => key)).difference(inSource);
  // The store's time is that of the copying, and would date the backup after later backups and restores.
  const orphans = catalogue.orphans
    .filter(({ key }) => left.has(key))
    .map((each) => ({ ...each, modified: parseObjectKey(each.key)?.time ?? each.modified }));
  const { adopted, notes } = await adoptOrphans(destination, { ...catalogue, orphans }, made, signal);
  if (adopted.length === 0) return { catalogue, wanted, notes };
  const to = await destination.list(signal);
  // An adopted backup may displace one that was wanted.
  return { catalogue: to, wanted: wantedBackups({ ...run, to }, leftOut), notes };
}

/** Applies the destination's own retention, with the same checks and the same guard as after a backup. */
export async function retainCopy(run: Transfer & CopyPlanning, done: Copied): Promise<Retained> {
  const { destination: repository, policy, now, signal } = run;
  const { copied } = done;
  const { catalogue, wanted, notes: aboutOrphans } = await listCompleted(run, done);
  const made = madeIn(run, catalogue, copied);
  const checked = keepBackupsStillCopied(
    run,
    await planMaintenance({ ...run, repository, catalogue, ...(made && { made }) }),
    wanted,
  );
  const deleted: string[] = [];
  const notes = [...aboutOrphans, ...checked.notes];
  let failure: Failure | undefined;
  try {
    await applyPlan(repository, checked, {
      deleted: (key) => deleted.push(key),
      noted: (note) => notes.push(note),
      signal,
    });
  } catch (error) {
    signal.throwIfAborted();
    const cause = asFailure(error);
    if (isOnlyProtected(cause)) notes.push(words`retention: not permitted (${cause.words})`);
    else {
      const ofPin = cause.reason === PIN_MISSING ? planRefusal(checked.plan, PINS_OF_COPY) : undefined;
      failure = retentionFailure(ofPin ?? cause);
    }
  }
  notes.push(...(await updateIndex(repository, checked.catalogue, { deleted, hasAdded: !done.isUnchanged }, signal)));
  const before = new Date(endOfAges(catalogue, now).getTime() - policy.abandonedAfter);
  await repository.abortStaleUploads(before, signal).catch((error: unknown) => {
    notes.push(words`abandoned uploads: ${asFailure(error).words}`);
  });
  const damaged = damagedIn(checked);
  const gone = new Set([...deleted, ...damaged.map(({ key }) => key)]);
  const backups = checked.catalogue.backups.filter(({ key }) => !gone.has(key));
  const { held, holdsAll, keptLosses } = checked.plan;
  return {
    backups,
    deleted: deleted.sort(),
    notes,
    held,
    holdsAll,
    keptLosses,
    failure: damageFailure(run, damaged) ?? failure ?? unusableFailure(run, checked.catalogue),
  };
}

/**
 * Applies the retention of a full destination to what it has, as `prune` would. Otherwise lower limits would never take
 * effect there.
 * @returns keys of the deleted backups
 * @throws {Failure} that of the full store, if there are none
 */
export async function makeRoom(
  run: Transfer & CopyPlanning & { readonly log: (line: Words) => void },
  done: Omit<Copied, 'isUnchanged'>,
  full: unknown,
): Promise<readonly string[]> {
  const { deleted, failure } = await retainCopy(run, { ...done, isUnchanged: false });
  for (const key of deleted) run.log(`${run.destination.url} is full, so its retention has deleted ${key}`);
  if (deleted.length > 0) return deleted;
  const why = failure === undefined ? 'has nothing to delete' : words`has failed (${failure.words})`;
  throw asFailure(full).with({
    hint: words`The destination is full, and its retention ${why}. Enlarge it, or lower its limits and copy again.`,
    cause: full,
  });
}

/** The sidecars of the source, by the keys that they have in the destination. */
function sourceSidecars({ from, prefix }: Pick<CopyPlanning, 'from' | 'prefix'>): Set<string> {
  return new Set([...from.sidecars].map((key) => keyBelow(prefix, key)));
}

function retentionFailure(cause: Failure): Failure {
  return cause.with({ code: 'retention-failed', message: words`retention: ${cause.words}`, cause });
}

/** The backups that have failed a check of this run. A lifecycle rule may archive any of them. */
function damagedIn({ plan, catalogue }: CheckedPlan): Kept[] {
  const archived = new Set(catalogue.backups.filter((each) => each.archived).map(({ key }) => key));
  return plan.keep.filter(({ key, reasons }) => reasons.includes('FailedCheck') && !archived.has(key));
}

function damageFailure({ destination }: Transfer, damaged: readonly Kept[]): Failure | undefined {
  const newest = damaged.at(-1);
  if (newest === undefined) return undefined;
  return new Failure('snapshot-unproven', `${newest.key} in ${destination.url} ${newest.because}`, {
    hint:
      'Verify it there. If it is damaged, delete it with prune: ' +
      'the next run copies it again if the source has it.',
  });
}

/**
 * The failure for a destination whose newest backup is unusable. `latest` fails there, and the source may have nothing
 * left to repair it with.
 */
function unusableFailure(run: Transfer & CopyPlanning, catalogue: Catalogue): Failure | undefined {
  const { destination, now, origin } = run;
  const latest = latestBackup(catalogue.backups, now, { origin });
  const found = newerUnusable(catalogue, latest, { now, origin }).find(
    (each) => !['archived', 'future'].includes(each.reason) && !mayBeRunning(each, now),
  );
  if (found === undefined) return undefined;
  return found.failure.with({
    message: words`the newest backup in ${destination.url} cannot be used: ${found.failure.words}`,
    hint: 'Make a new backup, and copy again.',
    cause: found.failure,
  });
}

/** Keys of the backups that the next run would bring back. */
function wantedKeys({ prefix }: CopyPlanning, wanted: readonly ListedBackup[]): Set<string> {
  return new Set(wanted.map(({ key }) => keyBelow(prefix, key)));
}

/** A plan that removes none of the {@link wantedKeys}, nor a marker that the next run would bring back. */
function keepBackupsStillCopied(run: CopyPlanning, checked: CheckedPlan, wanted: readonly ListedBackup[]): CheckedPlan {
  const { plan, released } = checked;
  const keys = wantedKeys(run, wanted);
  const sidecars = sourceSidecars(run);
  return {
    ...checked,
    plan: { ...plan, delete: plan.delete.filter(({ key }) => !keys.has(key)) },
    released: released.filter((key) => !sidecars.has(sidecarKey({ key, kind: 'keep' }))),
  };
}

import type { Inventory, ReportedBackup, ReportedVerdict } from '../../api/report.ts';
import { objectProblem } from '../../archive/backup-names.ts';
import { parseObjectKey } from '../../archive/keys.ts';
import type { BackupManifest } from '../../archive/manifest.ts';
import { asFailure, Failure } from '../../base/failure.ts';
import { firstNames } from '../../base/first-names.ts';
import { byKey } from '../../base/paths.ts';
import { formatDuration } from '../../base/units.ts';
import { field, joinWords, type Words, words } from '../../base/words.ts';
import { isOriginalUpload } from '../../history/order.ts';
import type { RetentionPlan, RetentionPolicy } from '../../history/retention.ts';
import { hasLimit } from '../../history/retention-limits.ts';
import { needsEarlierKeys, noteOnEarlierKeys } from '../../history/unseal-keys.ts';
import { evaluateLatest } from '../../history/verdict.ts';
import { isArchiveClass } from '../../stores/store.ts';
import { type Catalogue, endOfAges } from '../repository/catalogue.ts';
import type { FolderChanges } from '../repository/changes.ts';
import { reportNewestBackups, summarizeBackups } from '../repository/inventory.ts';
import { formatManifest, readManifest } from '../repository/manifest-io.ts';
import { toReportedVerdict } from '../repository/reported-verdict.ts';
import type { Repository } from '../repository/repository.ts';
import { Unlisted } from '../repository/unlisted.ts';
import { adoptOrphans } from './adopt-orphans.ts';
import { applyPlan, isOnlyProtected } from './apply-plan.ts';
import { noteOnFirstBackup } from './endless-backups.ts';
import { planMaintenance } from './plan.ts';
import { updateIndex } from './plan-checks.ts';

/** What maintenance works with. It runs after a backup was made, and never before: a run that fails deletes nothing. */
export interface MaintenanceInput {
  readonly repository: Repository;
  readonly policy: RetentionPolicy;
  /** The error of a rule that the policy lacks. Nothing is deleted then. */
  readonly invalidRules?: Failure | undefined;
  /** The backup just made. The others are compared with it. */
  readonly made: BackupManifest;
  /** Set if no leader has confirmed that the new backup has the latest data. Nothing is deleted then. */
  readonly withoutLeader?: boolean | undefined;
  /** The storage class that the new backup was stored in. */
  readonly storageClass?: string | undefined;
  /** Key of a backup that is right although it seems to have lost data. */
  readonly accepted?: string | undefined;
  /** The addresses of the cluster's servers. */
  readonly addresses?: readonly string[] | undefined;
  readonly now: Date;
  readonly signal: AbortSignal;
}

/** What maintenance did. */
export interface MaintenanceResult extends Pick<RetentionPlan, 'holdsAll'> {
  readonly keptLosses?: RetentionPlan['keptLosses'];
  /** Keys of backups that retention deleted. */
  readonly deleted: readonly string[];
  /** Keys of snapshots whose runs were killed before they could write the manifest; it is written now. */
  readonly adopted: readonly string[];
  /** Keys of abandoned uploads that were aborted. */
  readonly swept: readonly string[];
  /** Why retention kept more than the limits allow. */
  readonly held?: RetentionPlan['held'];
  /** Absent when the credentials may not list. */
  readonly inventory?: Inventory;
  readonly verdict?: ReportedVerdict | undefined;
  /** The newest backups; absent like the inventory. */
  readonly recent?: readonly ReportedBackup[];
  /** Missing permissions and invalid objects. These are no failures. */
  readonly notes: readonly Words[];
  /** What failed. The backup can still be restored by its name. */
  readonly failure?: Failure;
}

/**
 * Looks for the new backup in the listing, adopts orphans, applies retention and aborts stale uploads. A failure of
 * these steps is part of the result, since the backup itself has succeeded.
 * @throws {UnusableBackup} if a restore cannot use the new backup
 */
export async function runMaintenance(input: MaintenanceInput): Promise<MaintenanceResult> {
  const done: Record<'deleted' | 'adopted' | 'swept', string[]> & { notes: Words[] } = {
    deleted: [],
    adopted: [],
    swept: [],
    notes: [],
  };
  const failures = failuresOfRules(input);
  let catalogue: Catalogue | undefined;
  let plan: RetentionPlan | undefined;
  let changes: Promise<FolderChanges> | undefined;
  const { repository, made, policy, signal, now } = input;
  /** Does one step. A missing optional permission becomes a note; any other failure is kept, and the next step runs. */
  const step = async (name: string, act: () => Promise<void>, isNeeded: () => boolean = () => false): Promise<void> => {
    try {
      await act();
    } catch (error) {
      if (error instanceof UnusableBackup) throw error;
      const cause = asFailure(error);
      const isFine = isOnlyProtected(cause) || !isNeeded();
      if (cause.code === 'store-forbidden' && isFine) done.notes.push(words`${name}: not permitted (${cause.words})`);
      else if (cause instanceof Unlisted) failures.unshift(unlistedFailure(cause));
      else failures.push(retentionFailure(name, cause));
    }
  };
  // The store may protect one backup, or all of them for a time. If none may ever be deleted, the bucket outgrows its
  // limit.
  const isGrowing = (): boolean => hasLimit(policy) && done.deleted.length === 0;
  let end = now;

  const retain = async (): Promise<void> => {
    catalogue = await repository.list(signal, made.key);
    requireUsable(made, catalogue);
    // Awaited last, so that its requests add no time.
    changes = repository.readChanges(now, signal);
    end = endOfAges(catalogue, now);
    const { adopted, notes } = await adoptOrphans(repository, catalogue, made, signal);
    const backups = [...catalogue.backups, ...adopted].sort(byKey);
    catalogue = { ...catalogue, backups };
    done.adopted.push(...adopted.map(({ key }) => key));
    done.notes.push(...catalogue.invalid, ...notes);
    const checked = await planMaintenance({ ...input, catalogue });
    ({ plan, catalogue } = checked);
    done.notes.push(
      ...checked.notes,
      ...noteOnFirstBackup(plan, policy, backups, made),
      ...noteOnClock(plan, catalogue, made),
      ...noteOnRekey(backups, made),
    );
    const due = mayDelete(input) ? plan : { ...plan, delete: [], missingPins: [], ageInMonths: undefined };
    await applyPlan(
      repository,
      { ...checked, plan: due },
      { deleted: (key) => done.deleted.push(key), noted: (note) => done.notes.push(note), signal },
    );
  };
  await requireReadableManifest(made, signal);
  requireReadableClass(made, input.storageClass);
  await step('retention', retain, isGrowing);
  if (catalogue !== undefined) {
    done.notes.push(...(await updateIndex(repository, catalogue, { deleted: done.deleted, hasAdded: true }, signal)));
    await step('listing', () => repository.requireStillListed(made.key, signal));
  }
  if (failures[0]?.cause instanceof Unlisted) await repository.noteUnlisted(made.key, signal);
  await step('abandoned uploads', async () => {
    const before = new Date(end.getTime() - policy.abandonedAfter);
    const { ended, finished } = await repository.abortStaleUploads(before, signal);
    done.swept.push(...ended);
    // MinIO lists an upload for a moment after its end, our own included.
    const others = finished.filter((key) => key !== made.key);
    if (others.length > 0) done.notes.push(stillListed(others));
  });

  return {
    ...done,
    deleted: done.deleted.sort(),
    ...findingsIn(plan),
    ...(catalogue && describeRest(catalogue, done.deleted, input, await changes)),
    ...(failures[0] === undefined ? {} : { failure: failures[0] }),
  };
}

/**
 * The note for a hold whose backup is dated before earlier ones. Only the run that has stored the backup knows that a
 * clock is behind: to a later reader, it looks like an old backup that was moved here.
 */
function noteOnClock({ held }: RetentionPlan, { backups, modified }: Catalogue, made: BackupManifest): string[] {
  const stored = modified.get(made.key) ?? made.finished;
  if (held === undefined || isOriginalUpload(made.finished, stored)) return [];
  if (!backups.some(({ started }) => started > made.started)) return [];
  return [
    `the clock of this machine is ${formatDuration(stored.getTime() - made.finished.getTime())} behind that of the ` +
      'store, so this backup is dated before earlier ones, and accepting it may not end the alarm. ' +
      'Correct the clock, and back up again.',
  ];
}

/** The note of the first backup after a rekey. `list` has it for as long as it holds. */
function noteOnRekey(backups: readonly BackupManifest[], made: BackupManifest): string[] {
  const previous = backups.findLast(({ key }) => key < made.key);
  return previous && needsEarlierKeys(previous, made) ? noteOnEarlierKeys(backups, made) : [];
}

function findingsIn({ held, holdsAll = false, keptLosses }: Partial<RetentionPlan> = {}): Pick<
  MaintenanceResult,
  'held' | 'holdsAll' | 'keptLosses'
> {
  return { held, holdsAll, keptLosses };
}

/**
 * Whether this run may delete backups. It may not after a pre-restore backup, since the backup to restore may exceed
 * the limits; nor with an invalid rule, which may be meant to keep any backup; nor without a leader.
 */
function mayDelete({ made, invalidRules, withoutLeader }: MaintenanceInput): boolean {
  return made.kind !== 'pre-restore' && invalidRules === undefined && withoutLeader !== true;
}

function failuresOfRules({ made, invalidRules }: MaintenanceInput): Failure[] {
  if (invalidRules === undefined || made.kind === 'pre-restore') return [];
  return [retentionFailure('the backup was made, but nothing is deleted', invalidRules)];
}

/** What the bucket has after retention. */
function describeRest(
  catalogue: Catalogue,
  deleted: readonly string[],
  { made, accepted, addresses, now }: MaintenanceInput,
  changes: FolderChanges | undefined,
): Pick<MaintenanceResult, 'inventory' | 'verdict' | 'recent'> {
  const gone = new Set(deleted);
  const left = catalogue.backups.filter(({ key }) => !gone.has(key));
  const unusable = catalogue.unusable.filter(({ key }) => !gone.has(key) && !gone.has(`${key}.json`));
  const rest = { ...catalogue, backups: left, unusable };
  const query = { now, origin: made.origin, accepted, addresses };
  // A restore runs on another machine, so the verdict goes by the store's clock and not by this one's.
  const byStore = { ...query, now: catalogue.lastModified };
  const evaluated = evaluateLatest(rest, byStore);
  const inventory = summarizeBackups(rest, query, { made, changes, verdict: evaluated });
  const verdict = toReportedVerdict(rest, byStore, evaluated);
  // A manifest without its snapshot is no backup.
  const count = deleted.filter((key) => parseObjectKey(key) !== undefined).length;
  return {
    inventory: { ...inventory, deleted: count },
    verdict,
    recent: reportNewestBackups(left, now),
  };
}

/**
 * The failure for a backup that the store does not list. The backup is stored, so the exit code is 30: with any other,
 * a script that tries again would pile up backups.
 */
function unlistedFailure(cause: Unlisted): Failure {
  return cause.with({ code: 'backup-unusable', cause });
}

function retentionFailure(step: string, cause: Failure): Failure {
  return cause.with({ code: 'retention-failed', message: words`${step}: ${cause.words}`, cause });
}

/**
 * The note about finished objects whose uploads the store still lists. On Ceph, aborting such an upload, manually or by
 * a lifecycle rule, destroys the object.
 */
function stillListed(keys: readonly string[]): string {
  return `${firstNames(keys, 1)}: the store still lists the upload of this finished object. Do not abort that upload`;
}

/** A run has stored a backup that a restore refuses. It is no success, and no other backup is deleted in its favour. */
export class UnusableBackup extends Failure {
  constructor(key: string, cause: Failure, fix: Words = 'Correct the cause') {
    super('backup-unusable', words`${key} is stored, but a restore cannot use it: ${objectProblem(cause, key)}`, {
      hint: words`Nothing was deleted. ${fix}, and back up again.`,
      cause,
    });
  }
}

/**
 * Reads the manifest of a new backup as a restore does. That takes no request, so it works with credentials that may
 * only write.
 * @throws {UnusableBackup}
 */
export async function requireReadableManifest(made: BackupManifest, signal: AbortSignal): Promise<void> {
  try {
    await readManifest(() => Promise.resolve(formatManifest(made)), made.key, signal);
  } catch (error) {
    throw new UnusableBackup(made.key, asFailure(error));
  }
}

/**
 * Looks for a new backup among those that `latest` passes over. One that these credentials may not read can be read by
 * others, and one whose manifest is not listed yet has been waited for.
 * @throws {UnusableBackup}
 */
export function requireUsable({ key }: BackupManifest, { backups, unusable }: Catalogue): void {
  if (backups.some((each) => each.key === key && each.archived === true)) throw archived(key);
  const found = unusable.find((each) => each.key === key && ['damaged', 'archived'].includes(each.reason));
  if (found !== undefined) throw new UnusableBackup(key, found.failure);
}

/**
 * Like {@link requireUsable}, for credentials that may not list.
 * @throws {UnusableBackup}
 */
export function requireReadableClass({ key }: BackupManifest, storageClass: string | undefined): void {
  if (isArchiveClass(storageClass)) throw archived(key);
}

/** The fix for backups that go straight into an archive tier. */
export const ARCHIVE_FIX = joinWords([
  'Use an archive class only for a copy: ',
  words`remove ${field('spec.backup.target.storageClass')}`,
]);

function archived(key: string): UnusableBackup {
  const cause = new Failure('object-archived', 'it is in an archive tier, from which it takes hours to get it back');
  return new UnusableBackup(key, cause, ARCHIVE_FIX);
}

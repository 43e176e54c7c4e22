import { createHash } from 'node:crypto';
import { objectProblem } from '../../archive/backup-names.ts';
import type { BackupManifest } from '../../archive/manifest.ts';
import { forEachConcurrently } from '../../base/concurrently.ts';
import { asFailure } from '../../base/failure.ts';
import { type Words, words } from '../../base/words.ts';
import type { RetentionPlan } from '../../history/retention.ts';
import type { Catalogue } from '../repository/catalogue.ts';
import type { CheckDepth, Repository } from '../repository/repository.ts';

/** How many of the newest kept backups must have passed a check before a deletion. */
const CHECKED_BACKUPS = 24;

/** How many kept backups are checked again for each deletion, although they have passed before. */
const RECHECKS = 2;

/**
 * Whether deletions rely on a kept backup: it is one of the newest, or from before an upgrade or restore.
 * @param rank its place among the kept backups before the verified one, from 0 for the newest
 */
export function isReliedOn({ kind }: BackupManifest, rank: number): boolean {
  return rank < CHECKED_BACKUPS || kind.startsWith('pre-');
}

/** Checks the backups that a plan depends on, each only once. */
export class PlanChecks {
  /** The backups that failed, with the cause. */
  readonly failed = new Map<string, Words>();
  readonly #passed: Set<string>;
  readonly #repository: Repository;
  readonly #signal: AbortSignal;

  /** @param made the backup that this run has made, and so verified */
  constructor(repository: Repository, made: BackupManifest | undefined, signal: AbortSignal) {
    this.#repository = repository;
    this.#signal = signal;
    this.#passed = new Set(made === undefined ? [] : [`full ${made.key}`]);
  }

  /**
   * Whether all backups that the plan depends on pass their checks.
   * @param older the backups of the same cluster before the verified one, oldest first
   */
  async pass(plan: RetentionPlan, verified: BackupManifest, older: readonly BackupManifest[]): Promise<boolean> {
    const before = this.failed.size;
    if (before === 0 && plan.delete.every(({ newer }) => newer === undefined)) return true;
    const deleted = new Set(plan.delete.map(({ key }) => key));
    const withLostData = new Set(plan.withLostData);
    await this.#check(verified, 'full', { mayBeArchived: false });
    for (const each of lastWithData(older, withLostData, deleted)) await this.#check(each, 'full');
    const kept = older.filter(({ key }) => !deleted.has(key)).reverse();
    const reliedOn = kept.filter(isReliedOn);
    const again = toCheckAgain(reliedOn, deleted, verified);
    for (const [rank, each] of kept.filter(({ key }) => withLostData.has(key)).entries())
      await this.#check(each, rank < CHECKED_BACKUPS ? 'start' : 'start-once');
    for (const each of firstsBeforeDeletions(older, plan)) await this.#check(each, 'start-once');
    // What made one backup unreadable may affect all. After a failure the plan is made again, and comes back here.
    for (const each of reliedOn) await this.#check(each, before > 0 || again.has(each) ? 'start' : 'start-once');
    return this.failed.size === before;
  }

  async #check(manifest: BackupManifest, depth: CheckDepth, { mayBeArchived = true } = {}): Promise<void> {
    const { key } = manifest;
    if (this.failed.has(key) || this.#passed.has(`full ${key}`) || this.#passed.has(`${depth} ${key}`)) return;
    const failure = await this.#repository.check(manifest, depth, this.#signal);
    if (failure === undefined) this.#passed.add(`${depth} ${key}`);
    else if (!mayBeArchived || failure.code !== 'object-archived') this.failed.set(key, objectProblem(failure, key));
  }
}

/**
 * The backups to check again: a snapshot can become unreadable without a change in the listing. These are the oldest,
 * which each becomes in turn, and as many others, which differ from run to run.
 * @param reliedOn newest first
 */
function toCheckAgain(
  reliedOn: readonly BackupManifest[],
  deleted: ReadonlySet<string>,
  verified: BackupManifest,
): Set<BackupManifest> {
  const oldest = reliedOn.filter(({ kind }) => !kind.startsWith('pre-')).slice(-deleted.size);
  const lot = ({ key }: BackupManifest): string =>
    createHash('sha256')
      .update(verified.key + key)
      .digest('hex');
  const others = reliedOn.filter((each) => !oldest.includes(each)).sort((a, b) => (lot(a) < lot(b) ? -1 : 1));
  return new Set([...oldest, ...others].slice(0, RECHECKS * deleted.size));
}

/**
 * The backups with lost data whose nearest older backup is to be deleted. From then on, no other may have that data.
 */
function lastWithData(
  older: readonly BackupManifest[],
  withLostData: ReadonlySet<string>,
  deleted: ReadonlySet<string>,
): BackupManifest[] {
  const last: BackupManifest[] = [];
  let isNearestDeleted = false;
  for (const backup of older) {
    if (isNearestDeleted && withLostData.has(backup.key)) last.push(backup);
    // A pre-restore backup may be of other servers, so the one before it counts too.
    isNearestDeleted = deleted.has(backup.key) || (isNearestDeleted && backup.kind === 'pre-restore');
  }
  return last;
}

/**
 * The first backups of periods whose others are to be deleted. If one fails, the next takes its place while it still
 * exists.
 */
function firstsBeforeDeletions(older: readonly BackupManifest[], plan: RetentionPlan): BackupManifest[] {
  const firsts = new Set(plan.keep.filter(({ periods }) => periods !== undefined).map(({ key }) => key));
  const deleted = new Set(plan.delete.map(({ key }) => key));
  const involved = older.filter(({ key }) => firsts.has(key) || deleted.has(key));
  return involved.filter(({ key }, at) => firsts.has(key) && deleted.has(involved[at + 1]?.key ?? ''));
}

/**
 * Stores a new manifest index if that is due. It first checks the backups that a later deletion would rely on, so that
 * one run does not have to check them all. Never rejects: an outdated index only costs requests.
 * @param deleted keys that were deleted since the catalogue was read
 * @param hasAdded whether this run has stored a backup
 * @returns notes about a failure
 */
export async function updateIndex(
  repository: Repository,
  { backups }: Catalogue,
  { deleted, hasAdded }: { readonly deleted: readonly string[]; readonly hasAdded: boolean },
  signal: AbortSignal,
): Promise<Words[]> {
  // A run with nothing to do writes nothing, unless later runs would be misled.
  const mayWrite = hasAdded || deleted.length > 0 || repository.isIndexWrong;
  if (!mayWrite || !repository.isIndexOutdated) return [];
  const gone = new Set(deleted);
  const kept = backups.filter(({ key, archived }) => !gone.has(key) && archived !== true).reverse();
  try {
    // The newest one is not among the older backups that `isReliedOn` counts.
    const reliedOn = kept.filter((backup, at) => isReliedOn(backup, at - 1));
    await forEachConcurrently(reliedOn, async (backup) => {
      await repository.check(backup, 'start-once', signal);
    });
    await repository.saveIndex(signal);
    return [];
  } catch (error) {
    return [words`the index of the manifests was not updated: ${asFailure(error).words}`];
  }
}

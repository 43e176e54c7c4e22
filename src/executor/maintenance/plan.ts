import type { Failure } from '../../base/failure.ts';
import type { BackupManifest } from '../../snapshot/manifest.ts';
import { isLegacy } from '../../snapshot/restores.ts';
import { planRetention, type RetentionPlan, type RetentionPolicy } from '../../snapshot/retention.ts';
import { hasLimit } from '../../snapshot/retention-limits.ts';
import type { ObjectStore } from '../../stores/store.ts';
import { endOfAges, latestBackup, newestBackup, type Catalogue } from '../repository/catalogue.ts';
import { recheck } from './recheck.ts';
import { Recounter } from './recount.ts';
import { sidecarKey } from '../repository/sidecars.ts';

/** What a retention plan is made from. */
export interface Planning {
  readonly store: ObjectStore;
  readonly catalogue: Catalogue;
  readonly policy: RetentionPolicy;
  /** The backup that this run has made and verified. Without it, the newest one is read and verified. */
  readonly made?: BackupManifest;
  /** Whose newest backup that is; by default, that of whoever made the last one. */
  readonly origin?: string | undefined;
  readonly accepted?: string | undefined;
  readonly now: Date;
  readonly signal: AbortSignal;
}

/** A plan whose deletions rest on backups that were checked in this run. */
export interface CheckedPlan {
  readonly plan: RetentionPlan;
  /** Key of the backup that the others are deleted in favour of. */
  readonly verified: string | undefined;
  /** Keys of the sidecars that exist. */
  readonly sidecars: ReadonlySet<string>;
  /** New counts of backups of earlier releases, by key. */
  readonly recounted: ReadonlyMap<string, BackupManifest['contents']>;
  /** Keys of the marked backups whose loss was accepted or restored. */
  readonly released: readonly string[];
  /** The backups that failed their check, in words. */
  readonly notes: readonly string[];
}

/** How many of the newest kept backups are checked before a deletion. Each costs one request. */
const CHECKED_BACKUPS = 24;

/**
 * Plans retention for `backup` and `prune`; it only reads. Before a plan may delete a backup, those that replace it are checked. One
 * that fails is set aside, and the plan is made again.
 */
export async function planFor(planning: Planning): Promise<CheckedPlan> {
  const { store, catalogue, policy, made, accepted, now, signal } = planning;
  const { withoutObject, modified, sidecars } = catalogue;
  const isMarked = (key: string): boolean =>
    hasLimit(policy) && sidecars.has(sidecarKey({ key, kind: 'keep' }));
  const archived = catalogue.archived.map(({ key }) => ({ key, isMarked: isMarked(key) }));
  const checks = new Checks(planning);
  const { failedChecks } = checks;
  const recounter = new Recounter(store, signal);
  await recounter.load(catalogue.backups, sidecars);
  for (;;) {
    const manifests = recounter.apply(catalogue.backups);
    const verified = made ?? newestOfOrigin(manifests, planning, failedChecks);
    const stored = { verified, manifests, failedChecks, archived, withoutObject, accepted, modified };
    const plan = planRetention(stored, policy, endOfAges(catalogue, now));
    if (verified !== undefined && hasLimit(policy)) {
      const older = olderThan(verified, manifests).filter(({ key }) => !failedChecks.has(key));
      if (await recounter.count(toRecount(plan, verified, older))) continue;
      if (!(await checks.pass(plan, verified, older))) continue;
    }
    const notes = [...failedChecks].map(([key, because]) => `${key}: does not count as a backup: ${because}`);
    const released = releasedBy(plan, planning, isMarked);
    return { plan, verified: verified?.key, sidecars, recounted: recounter.fresh, released, notes };
  }
}

/** Checks the backups that a plan depends on, each only once. */
class Checks {
  /** The backups that failed, with the cause. */
  readonly failedChecks = new Map<string, string>();
  readonly #passed: Set<string>;
  readonly #planning: Planning;

  constructor(planning: Planning) {
    this.#planning = planning;
    this.#passed = new Set(planning.made === undefined ? [] : [`full ${planning.made.key}`]);
  }

  /** Whether all of them pass. */
  async pass(
    plan: RetentionPlan,
    verified: BackupManifest,
    older: readonly BackupManifest[],
  ): Promise<boolean> {
    if (plan.delete.every(({ newer }) => newer === undefined)) return true;
    const before = this.failedChecks.size;
    await this.#check(verified, 'full');
    for (const each of lastCopies(plan, older)) await this.#check(each, 'full', { mayBeArchived: true });
    for (const each of reliedOn(plan, older)) await this.#check(each, 'start', { mayBeArchived: true });
    return this.failedChecks.size === before;
  }

  async #check(
    manifest: BackupManifest,
    depth: 'full' | 'start',
    { mayBeArchived = false } = {},
  ): Promise<void> {
    const { key } = manifest;
    const { store, signal } = this.#planning;
    if (this.failedChecks.has(key) || this.#passed.has(`full ${key}`) || this.#passed.has(`${depth} ${key}`))
      return;
    const failure = await recheck(store, manifest, { depth, signal });
    if (failure === undefined) this.#passed.add(`${depth} ${key}`);
    else if (!mayBeArchived || failure.code !== 'object-archived')
      this.failedChecks.set(key, whyDoubted(key, failure));
  }
}

/** Only a run that made a backup has seen the whole history, and only that of its own origin. */
function releasedBy(
  plan: RetentionPlan,
  { catalogue, made }: Planning,
  isMarked: (key: string) => boolean,
): string[] {
  if (made === undefined) return [];
  return catalogue.backups
    .filter(({ key, origin, started }) => isMarked(key) && origin === made.origin && started <= made.started)
    .map(({ key }) => key)
    .filter((key) => !plan.withLostData?.includes(key));
}

function whyDoubted(key: string, { message }: Failure): string {
  return message.replace(`${key}: `, '');
}

function newestOfOrigin(
  backups: readonly BackupManifest[],
  { origin, now }: Planning,
  failedChecks: ReadonlyMap<string, string>,
): BackupManifest | undefined {
  // A pre-restore backup may be of other servers.
  const newestOf = (list: readonly BackupManifest[]): BackupManifest | undefined =>
    latestBackup(list, now) ?? newestBackup(list, now);
  const named = backups.filter((backup) => origin === undefined || backup.origin === origin);
  // A damaged backup must not turn retention on another cluster's backups.
  const first = newestOf(named);
  const own = named.filter(
    (backup) => backup.origin === first?.origin && backup.cluster.id === first?.cluster.id,
  );
  return newestOf(own.filter(({ key }) => !failedChecks.has(key)));
}

/** The older backups of the same cluster and origin, oldest first. */
function olderThan(verified: BackupManifest, manifests: readonly BackupManifest[]): BackupManifest[] {
  return manifests
    .filter(({ key, started }) => key !== verified.key && started <= verified.started)
    .filter(({ cluster, origin }) => cluster.id === verified.cluster.id && origin === verified.origin);
}

/** The last backup before each upgrade of the executor, and those that seem to have lost data. */
function toRecount(
  { withLostData = [] }: RetentionPlan,
  verified: BackupManifest,
  older: readonly BackupManifest[],
): BackupManifest[] {
  const lastOld = older.filter((each, at) => isLegacy(each) && !isLegacy(older[at + 1] ?? verified));
  return [...lastOld, ...older.filter(({ key }) => withLostData.includes(key))];
}

/** The backups with lost data whose nearest older backup is to be deleted. From then on they may be the only copy. */
function lastCopies(plan: RetentionPlan, older: readonly BackupManifest[]): BackupManifest[] {
  const going = new Set(plan.delete.map(({ key }) => key));
  return older.filter(({ key }, at) => {
    if (!plan.withLostData?.includes(key)) return false;
    const before = older.slice(0, at);
    const nearest = before.findLastIndex(({ kind }) => kind !== 'pre-restore');
    return before.slice(Math.max(nearest, 0)).some((each) => going.has(each.key));
  });
}

/** The kept backups that a plan depends on: the newest, those with lost data, and those from before upgrades and restores. */
function reliedOn(plan: RetentionPlan, older: readonly BackupManifest[]): BackupManifest[] {
  const going = new Set(plan.delete.map(({ key }) => key));
  const withLostData = new Set(plan.withLostData);
  return older
    .filter(({ key }) => !going.has(key))
    .reverse()
    .filter(({ key, kind }, at) => at < CHECKED_BACKUPS || kind.startsWith('pre-') || withLostData.has(key));
}

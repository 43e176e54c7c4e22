import { parseObjectKey } from '../../archive/keys.ts';
import type { BackupManifest } from '../../archive/manifest.ts';
import { type Words, words } from '../../base/words.ts';
import type { Acceptance } from '../../history/history.ts';
import { latestBackup, newestBackup } from '../../history/latest.ts';
import { newlyAccepted } from '../../history/lineage.ts';
import { planRetention, type RetentionPlan, type RetentionPolicy } from '../../history/retention.ts';
import { hasLimit } from '../../history/retention-limits.ts';
import type { LatestVerdict } from '../../history/verdict.ts';
import { type Catalogue, endOfAges, markedBackups } from '../repository/catalogue.ts';
import { holdIn } from '../repository/inventory.ts';
import type { Repository } from '../repository/repository.ts';
import { noteWithoutLimit } from './endless-backups.ts';
import { PlanChecks } from './plan-checks.ts';

/** What a retention plan is made from. */
export interface Planning {
  readonly repository: Repository;
  readonly catalogue: Catalogue;
  readonly policy: RetentionPolicy;
  /** The backup that this run has made and verified. Without it, the newest one is read and verified. */
  readonly made?: BackupManifest;
  /** The origin whose newest backup is verified if there is no `made`; by default, that of the last backup. */
  readonly origin?: string | undefined;
  readonly accepted?: string | undefined;
  /** The addresses of the cluster's servers, if the settings have them. */
  readonly addresses?: readonly string[] | undefined;
  readonly now: Date;
  readonly signal: AbortSignal;
}

/** A plan whose deletions rest on backups that were checked in this run. */
export interface CheckedPlan {
  readonly plan: RetentionPlan;
  /** Key of the backup that the others are deleted in favour of. */
  readonly verified: string | undefined;
  /** What the plan was made from. */
  readonly catalogue: Catalogue;
  /** Keys of the marked backups whose loss was accepted, or whose period is over. */
  readonly released: readonly string[];
  /** The backup that the settings accept, if the store does not know that yet. */
  readonly accepted: Acceptance | undefined;
  /** Messages about the backups that failed their check. */
  readonly notes: readonly Words[];
}

/**
 * Plans retention. This is the only place that builds the input of `planRetention`, for `backup` and `prune`. It only
 * reads.
 *
 * A backup is never deleted based on the index alone: if its manifest differs, all manifests are read and the plan is
 * made again.
 */
export async function planMaintenance(planning: Planning): Promise<CheckedPlan> {
  const { repository, signal } = planning;
  const checked = await planWithChecks(planning);
  const deleted = checked.plan.delete.filter(({ newer }) => newer !== undefined).map(({ key }) => key);
  if (await repository.confirm(deleted, signal)) return checked;
  return planWithChecks({ ...planning, catalogue: await repository.list(signal) });
}

/**
 * The plan that {@link planMaintenance} makes if all checks pass. It reads no snapshot, and must not be carried out.
 */
export function previewPlan(planning: Planning): RetentionPlan {
  return planOnce(planning, new Map()).plan;
}

/**
 * Previews the plan if a verdict causes a hold. Only a plan knows of missing snapshots, which an acceptance gives up
 * too.
 */
export function planOfHold(verdict: LatestVerdict, planning: Planning): RetentionPlan | undefined {
  return holdIn(verdict) && previewPlan(planning);
}

/**
 * Makes a plan, and checks the backups that replace those that it deletes. A backup that fails is set aside, and the
 * plan is made again.
 */
async function planWithChecks(planning: Planning): Promise<CheckedPlan> {
  const { repository, catalogue, policy, made, signal } = planning;
  const checks = new PlanChecks(repository, made, signal);
  const failedChecks = checks.failed;
  for (;;) {
    const { plan, verified } = planOnce(planning, failedChecks);
    const sound = catalogue.backups.filter(({ key }) => !failedChecks.has(key));
    if (verified && hasLimit(policy) && !(await checks.pass(plan, verified, olderThan(verified, sound)))) continue;
    const notes = [
      ...[...failedChecks].map(([key, problem]) => words`${key}: does not count as a backup: ${problem}`),
      ...noteWithoutLimit(policy),
    ];
    const released = releasedBy(plan, planning);
    const accepted = newlyAccepted(catalogue, planning.accepted, verified);
    return { plan, catalogue, accepted, verified: verified?.key, released, notes };
  }
}

function planOnce(
  planning: Planning,
  failedChecks: ReadonlyMap<string, Words>,
): { readonly plan: RetentionPlan; readonly verified: BackupManifest | undefined } {
  const { catalogue, policy, made, accepted, addresses, now } = planning;
  const { backups: usable, withoutObject, modified, received, archived } = catalogue;
  const verified = made ?? newestOfOrigin(usable, planning, failedChecks);
  const marked = markedBackups(catalogue.unusable);
  const manifests = [...usable, ...marked];
  const damaged = new Set(marked.map(({ key }) => key));
  const stored = {
    verified,
    manifests,
    failedChecks: new Map([...failedChecks].map(([key, problem]) => [key, String(problem)])),
    damaged,
    archived,
    withoutObject,
    accepted,
    modified,
    received,
    past: catalogue,
    addresses,
  };
  return { plan: planRetention(stored, policy, endOfAges(catalogue, now)), verified };
}

/**
 * Returns the keys of the marked backups that no break keeps any more. Only a run that made a backup has seen the whole
 * history, and only that of its own origin.
 */
function releasedBy(plan: RetentionPlan, { catalogue, made }: Planning): string[] {
  if (made === undefined) return [];
  const kept = new Set([plan.withLostData, plan.beforeEndedLosses].flat());
  const marked = new Set(catalogue.marks.map(({ key }) => key)).difference(kept);
  // A run that has overtaken this one may have marked its backup.
  const isOlder = ({ origin, started }: BackupManifest): boolean => origin === made.origin && started < made.started;
  const open = new Set(plan.breaks?.map(({ lastGood }) => lastGood));
  const orphans = catalogue.marks.filter(
    ({ key, isOrphan }) =>
      isOrphan === true &&
      !open.has(key) &&
      key < made.key &&
      parseObjectKey(key)?.clusterId === parseObjectKey(made.key)?.clusterId,
  );
  const listed = [...catalogue.backups, ...markedBackups(catalogue.unusable)].filter(
    (each) => marked.has(each.key) && isOlder(each),
  );
  return [...listed, ...orphans].map(({ key }) => key);
}

function newestOfOrigin(
  backups: readonly BackupManifest[],
  { origin, now }: Planning,
  failedChecks: ReadonlyMap<string, Words>,
): BackupManifest | undefined {
  // A pre-restore backup may be of other servers.
  const newestOf = (list: readonly BackupManifest[]): BackupManifest | undefined =>
    latestBackup(list, now) ?? newestBackup(list, now);
  const named = backups.filter((backup) => origin === undefined || backup.origin === origin);
  // A damaged backup must not turn retention on another cluster's backups.
  const first = newestOf(named);
  const own = named.filter((backup) => backup.origin === first?.origin && backup.cluster.id === first?.cluster.id);
  return newestOf(own.filter(({ key }) => !failedChecks.has(key)));
}

/** The older backups of the same cluster and origin, oldest first. */
function olderThan(verified: BackupManifest, manifests: readonly BackupManifest[]): BackupManifest[] {
  return manifests
    .filter(({ key, started }) => key !== verified.key && started <= verified.started)
    .filter(({ cluster, origin }) => cluster.id === verified.cluster.id && origin === verified.origin);
}

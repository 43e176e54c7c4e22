import type { Failure } from '../base/failure.ts';
import type { Manifest } from '../snapshot/manifest.ts';
import { hasLimit, planRetention, type RetentionPlan, type RetentionPolicy } from '../snapshot/retention.ts';
import type { ObjectStore } from '../stores/store.ts';
import { endOfAges, newestBackup, type Catalogue } from './catalogue.ts';
import { listMarked } from './markers.ts';
import { recheck } from './recheck.ts';

/** What a retention plan is made from. */
export interface Planning {
  readonly store: ObjectStore;
  readonly prefix: string;
  readonly catalogue: Catalogue;
  readonly policy: RetentionPolicy;
  /** The backup that this run has made and verified. Without it, the newest one is read and verified. */
  readonly made?: Manifest;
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
  /** Keys of the backups that have a marker. */
  readonly marked: ReadonlySet<string>;
  /** Those of them whose loss was accepted or restored. */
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
  const { store, prefix, catalogue, policy, made, accepted, now, signal } = planning;
  const { backups: manifests, withoutObject, modified } = catalogue;
  const marked = hasLimit(policy) ? await listMarked(store, prefix, signal) : new Set<string>();
  const archived = catalogue.archived.map(({ key }) => ({ key, isMarked: marked.has(key) }));
  const doubted = new Map<string, string>();
  const passed = new Set(made === undefined ? [] : [`full ${made.key}`]);
  const check = async (manifest: Manifest, depth: 'full' | 'start'): Promise<void> => {
    const { key } = manifest;
    if (passed.has(`${depth} ${key}`)) return;
    const failure = await recheck(store, manifest, { depth, signal });
    if (failure === undefined) passed.add(`${depth} ${key}`);
    else doubted.set(key, whyDoubted(key, failure));
  };
  for (;;) {
    const verified = made ?? newestOfOrigin(planning, doubted);
    const stored = { verified, manifests, doubted, archived, withoutObject, accepted, modified };
    const plan = planRetention(stored, policy, endOfAges(catalogue, now));
    const before = doubted.size;
    if (verified !== undefined && plan.delete.some(({ newer }) => newer !== undefined)) {
      await check(verified, 'full');
      for (const each of reliedOn(plan, verified, manifests, doubted)) await check(each, 'start');
    }
    if (doubted.size > before) continue;
    const notes = [...doubted].map(([key, because]) => `${key}: ${because}`);
    return { plan, verified: verified?.key, marked, released: releasedBy(plan, planning, marked), notes };
  }
}

/** Only a run that made a backup has seen the whole history, and only that of its own origin. */
function releasedBy(
  plan: RetentionPlan,
  { catalogue, made }: Planning,
  marked: ReadonlySet<string>,
): string[] {
  if (made === undefined) return [];
  return catalogue.backups
    .filter(
      ({ key, origin, started }) => marked.has(key) && origin === made.origin && started <= made.started,
    )
    .map(({ key }) => key)
    .filter((key) => !plan.withLostData?.includes(key));
}

function whyDoubted(key: string, { message }: Failure): string {
  return `does not count as a backup: ${message.replace(`${key}: `, '')}`;
}

function newestOfOrigin(
  { catalogue, origin, now }: Planning,
  doubted: ReadonlyMap<string, string>,
): Manifest | undefined {
  const named = catalogue.backups.filter((backup) => origin === undefined || backup.origin === origin);
  // A damaged backup must not turn retention on another cluster's backups.
  const first = newestBackup(named, now);
  const own = named.filter(
    (backup) => backup.origin === first?.origin && backup.cluster.id === first?.cluster.id,
  );
  return newestBackup(
    own.filter(({ key }) => !doubted.has(key)),
    now,
  );
}

/** The kept backups that a plan depends on: the newest, those with lost data, and those from before upgrades and restores. */
function reliedOn(
  plan: RetentionPlan,
  verified: Manifest,
  manifests: readonly Manifest[],
  doubted: ReadonlyMap<string, string>,
): Manifest[] {
  const skipped = new Set([verified.key, ...doubted.keys(), ...plan.delete.map(({ key }) => key)]);
  const withLostData = new Set(plan.withLostData);
  return manifests
    .filter(({ key, started }) => !skipped.has(key) && started <= verified.started)
    .filter(({ cluster, origin }) => cluster.id === verified.cluster.id && origin === verified.origin)
    .reverse()
    .filter(({ key, kind }, at) => at < CHECKED_BACKUPS || kind.startsWith('pre-') || withLostData.has(key));
}

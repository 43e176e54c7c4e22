/** Counts the snapshots of earlier releases again, where their manifests cannot be compared with later ones. */
import { type BackupManifest, describeArchive, manifestSchema, requireDescribed } from '../../archive/manifest.ts';
import type { ListedBackup } from '../../history/backup.ts';
import { canBeRecounted, isLegacy, lacksLastingCounts } from '../../history/earlier-releases.ts';
import type { History } from '../../history/history.ts';
import { findLineage } from '../../history/lineage.ts';
import type { RetentionPlan } from '../../history/retention.ts';
import type { Repository } from '../repository/repository.ts';
import { sidecarKey } from '../repository/sidecars.ts';

/** New counts of a backup, and the sidecar that stores them. */
export interface Recount {
  readonly kind: 'counts' | 'lasting';
  readonly contents: BackupManifest['contents'];
}

/**
 * The backups of 0.1.0, first the last one before each upgrade, and those on both sides of what seems to be a loss. If
 * the plan deletes the first backup with a loss, the next one takes its place, and is counted now and not by the next
 * run.
 * @param history its backups have the best counts that are known
 */
export function toRecount(plan: RetentionPlan, verified: ListedBackup, history: History): ListedBackup[] {
  if (!history.backups.some((each) => canBeRecounted(each) || lacksLastingCounts(each))) return [];
  const { withLostData = [], breaks = [] } = plan;
  const own = findLineage(history, verified, {}).backups.filter(({ cluster }) => cluster.id === verified.cluster.id);
  const older = own.slice(0, own.indexOf(verified));
  const lastOld = older.filter((each, at) => isLegacy(each) && !isLegacy(older[at + 1] ?? verified));
  const lost = new Set(withLostData);
  const deleted = new Set(plan.delete.map(({ key }) => key));
  const losses = breaks.filter(({ kind }) => kind === 'EntriesLost');
  const unsure = losses.filter(({ isOfLasting }) => isOfLasting !== true);
  const sides = new Set([
    ...unsure.flatMap(({ lastGood, firstBad = lastGood }) => [lastGood, firstBad]),
    ...losses.flatMap(({ firstBad = '' }) =>
      deleted.has(firstBad) ? (firstKeptAfter(firstBad, own, deleted) ?? []) : [],
    ),
  ]);
  return [
    ...[...lastOld, ...older.filter(({ key }) => lost.has(key))].filter(canBeRecounted),
    ...[...older, verified].filter((each) => sides.has(each.key) && lacksLastingCounts(each)),
    // An engine may have been lost between two backups of 0.1.0. These come last, since a run reads only a few.
    ...older.filter((each) => canBeRecounted(each) && !each.archived).toReversed(),
  ];
}

function firstKeptAfter(
  gone: string,
  backups: readonly ListedBackup[],
  deleted: ReadonlySet<string>,
): string | undefined {
  const later = backups.slice(backups.findIndex(({ key }) => key === gone) + 1);
  return later.find(({ key }) => !deleted.has(key))?.key;
}

/** Snapshots that one run reads to count them. Later runs continue with the rest. */
const MAX_READS = 10;

/**
 * Reads snapshots to count them. The manifests of 0.1.0 list no engines and include cubbyholes, and those up to 0.3.0
 * include what expires.
 */
export class Recounter {
  /** The counts that were read from snapshots and are not stored yet, by key. */
  readonly fresh = new Map<string, Recount>();
  readonly #known = new Map<string, BackupManifest['contents']>();
  readonly #repository: Repository;
  readonly #signal: AbortSignal;
  #reads = 0;

  constructor(repository: Repository, signal: AbortSignal) {
    this.#repository = repository;
    this.#signal = signal;
  }

  /** Reads the counts that earlier runs have stored. */
  async load(backups: readonly BackupManifest[]): Promise<void> {
    for (const { key } of backups) {
      const sidecar = { key, kind: 'counts' } as const;
      const contents = await this.#repository.readJson(
        sidecarKey(sidecar),
        manifestSchema.shape.contents,
        this.#signal,
      );
      if (contents !== undefined) this.#known.set(key, contents);
    }
  }

  /** The backups with the best counts that are known. */
  apply(backups: readonly ListedBackup[]): ListedBackup[] {
    return this.withLastingCounts(backups).map((backup) => {
      const contents = isLegacy(backup) ? this.#known.get(backup.key) : undefined;
      return contents ? { ...backup, contents, legacyContents: backup.contents ?? contents } : backup;
    });
  }

  /** The backups as the next listing has them. */
  withLastingCounts(backups: readonly ListedBackup[]): ListedBackup[] {
    return backups.map((backup) => {
      const { kind, contents } = this.fresh.get(backup.key) ?? {};
      return kind === 'lasting' ? { ...backup, contents } : backup;
    });
  }

  /** Counts those of the backups that are not counted yet. Returns whether any count has changed. */
  async count(backups: readonly ListedBackup[]): Promise<boolean> {
    const before = this.fresh.size;
    for (const backup of backups) {
      if (this.#known.has(backup.key) || this.#reads >= MAX_READS) continue;
      this.#reads += 1;
      const contents = await this.#read(backup);
      this.#known.set(backup.key, contents);
      if (contents !== undefined)
        this.fresh.set(backup.key, { kind: isLegacy(backup) ? 'counts' : 'lasting', contents });
    }
    return this.fresh.size > before;
  }

  async #read(manifest: BackupManifest): Promise<BackupManifest['contents']> {
    const repository = this.#repository;
    const signal = this.#signal;
    const { key } = manifest;
    try {
      const archive = await repository.verify(key, { signal });
      requireDescribed(manifest, archive);
      const { contents } = describeArchive(archive, manifest.seal.type);
      // A key that was deleted before an upgrade must not open a break after it.
      return contents && { ...contents, separate: undefined, ids: undefined };
    } catch (error) {
      if (await repository.isFaultOfObject(error, key, signal)) return undefined;
      throw error;
    }
  }
}

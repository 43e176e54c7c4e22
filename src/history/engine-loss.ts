import { backupName } from './acceptance.ts';
import { MAX_LISTED_ENGINES, parseEngineList, type EngineCounts } from '../snapshot/engine-list.ts';
import type { BackupManifest } from '../snapshot/manifest.ts';
import { comparableContents, restoresDataOf, wasReplaced, type KnownBackup } from './restores.ts';

/** A secrets engine has vanished or lost most of its data. */
export interface EngineLoss {
  readonly message: string;
  /** The last backup with the data. */
  readonly lastGood: BackupManifest;
  /** How many entries were lost. */
  readonly size: number;
  /** Keys of the backups that have the data. */
  readonly withData: readonly string[];
  /** Keys of the backups that show the loss. Without them, a later run could take growth for a recovery. */
  readonly evidence: readonly string[];
}

/** Less than this share of an earlier count is a loss. */
export const LOST = 0.5;
/** This share of an earlier count is about the same data. */
export const REGAINED = 0.9;

const MEASURES = ['entries', 'secrets', 'versions'] as const;

interface Sample {
  readonly backup: BackupManifest;
  readonly count: number;
}

/** A restore before a sample. Returns whether it is of data from before a drop, given the last backup before that. */
type Restore = (last: BackupManifest) => boolean;

interface Drop {
  /** The count that the others are compared with. */
  readonly good: Sample;
  /** The last sample before the drop. */
  readonly last: Sample;
  readonly first: Sample;
  /** The last of the low samples that follow the drop without a break. */
  low: Sample;
  /** Keys of the backups that show restores which did not bring the data back. */
  readonly restores: string[];
}

/** Follows one count of one engine through a history. */
class Trend {
  drops: Drop[] = [];
  /** The drops whose low samples continue up to the last one. */
  #ongoing: Drop[] = [];
  #peak: Sample;
  #last: Sample;

  constructor(first: Sample) {
    this.#peak = first;
    this.#last = first;
  }

  get count(): number {
    return this.#last.count;
  }

  /** @param restore the one before this sample. Nothing else ends a drop: new entries are not the lost ones. */
  add(sample: Sample, restore: Restore | undefined): void {
    const isRestored = restore !== undefined;
    this.#followDrops(sample, restore);
    // What a restore replaced on purpose is in the backup that was made before it.
    const isDrop = !isRestored && sample.count < this.#peak.count * LOST;
    if (isDrop) this.#begin(this.#dropTo(sample));
    if (isRestored || isDrop || sample.count >= this.#peak.count) this.#peak = sample;
    this.#last = sample;
  }

  /**
   * Compares the last sample with the backup that was restored just before it.
   * @param replaced key of the pre-restore backup, which has the record of that restore
   */
  compareWithRestored(good: Sample, replaced: string): void {
    const first = this.#last;
    if (first.count < good.count * LOST)
      this.#begin({ good, last: good, first, low: first, restores: [replaced] });
  }

  #begin(drop: Drop): void {
    this.drops.push(drop);
    this.#ongoing.push(drop);
  }

  #followDrops(sample: Sample, restore: Restore | undefined): void {
    if (restore !== undefined) {
      this.drops = this.drops.filter(
        ({ good, last }) => !restore(last.backup) || sample.count < good.count * REGAINED,
      );
      for (const drop of this.drops) drop.restores.push(sample.backup.key);
    }
    this.#ongoing = this.#ongoing.filter(({ good }) => sample.count < good.count * LOST);
    for (const drop of this.#ongoing) drop.low = sample;
  }

  #dropTo(sample: Sample): Drop {
    const last = this.#last;
    const isSudden = last.count >= this.#peak.count * REGAINED && sample.count < last.count * LOST;
    return { good: isSudden ? last : this.#peak, last, first: sample, low: sample, restores: [] };
  }
}

/** Follows all counts of one engine. */
class EngineTrend {
  readonly #id: string;
  readonly #trends: (readonly [keyof EngineCounts, Trend])[];
  #isVersioned = false;
  #isAbsent = false;

  constructor(id: string, backup: BackupManifest) {
    this.#id = id;
    this.#trends = MEASURES.map((measure) => [measure, new Trend({ backup, count: 0 })]);
  }

  /** @param counts a number if the engine is not listed: the most that it can have */
  add(backup: BackupManifest, counts: EngineCounts | number, recorded: Restore | undefined): void {
    const isListed = typeof counts !== 'number';
    // KV version 2 always stores its configuration, so only a restore brings it back.
    const restore = this.#isVersioned && this.#isAbsent && isListed ? () => true : recorded;
    for (const [measure, trend] of this.#trends) {
      trend.add({ backup, count: isListed ? counts[measure] : Math.min(counts, trend.count) }, restore);
    }
    this.#isAbsent = counts === 0;
    if (isListed && counts.secrets > 0) this.#isVersioned = true;
  }

  /** See {@link Trend.compareWithRestored}. */
  compareWithRestored(backup: BackupManifest, counts: EngineCounts, replaced: string): void {
    for (const [measure, trend] of this.#trends)
      trend.compareWithRestored({ backup, count: counts[measure] }, replaced);
  }

  get losses(): EngineLoss[] {
    return this.#trends.flatMap(([measure, { drops }]) =>
      drops.map(({ good, last, first, low, restores }) => ({
        message:
          `${low.backup.key}: has ${low.count} ${measure} in secrets engine ${this.#id}, ` +
          `but the older ${good.backup.key} has ${good.count}`,
        lastGood: good.backup,
        size: good.count - first.count,
        withData: [good.backup.key, last.backup.key],
        evidence: [low.backup.key, ...restores],
      })),
    );
  }
}

/**
 * Finds the secrets engines that have vanished, or have less than half of what they had at their largest. Each engine is judged by
 * itself, so growth elsewhere hides nothing.
 * @param history the backups of one cluster, oldest first
 * @returns the largest loss first
 */
export function findEngineLosses(history: readonly KnownBackup[]): EngineLoss[] {
  const engines = new Map<string, EngineTrend>();
  const losses: EngineLoss[] = [];
  const byName = new Map(history.map((backup) => [backupName(backup.key), backup]));
  let unlisted: BackupManifest | undefined;
  let replaced: KnownBackup | undefined;
  for (const backup of history) {
    const listed = parseEngineList(backup.contents?.engines);
    losses.push(...mountLoss(unlisted, backup));
    if (listed !== undefined) {
      addBackup(engines, backup, listed, restoreBetween(replaced, backup));
      // A full list leaves out engines, which is no loss.
      if (listed.size < MAX_LISTED_ENGINES) compareWithRestored(engines, replaced, byName);
      replaced = undefined;
    }
    unlisted = listed === undefined || listed.size >= MAX_LISTED_ENGINES ? backup : undefined;
    if (wasReplaced(backup)) replaced = backup;
  }
  return [...losses, ...engines.values().flatMap((engine) => engine.losses)].sort((a, b) => b.size - a.size);
}

function restoreBetween(previous: KnownBackup | undefined, next: BackupManifest): Restore | undefined {
  return previous && ((last) => restoresDataOf(last, { previous, next }));
}

/** A restore excuses only what the restored backup lacks, and not what was lost between the restore and the next backup. */
function compareWithRestored(
  engines: ReadonlyMap<string, EngineTrend>,
  replaced: KnownBackup | undefined,
  byName: ReadonlyMap<string, KnownBackup>,
): void {
  const restored = byName.get(backupName(replaced?.replacedBy?.key ?? ''));
  if (replaced === undefined || restored === undefined) return;
  for (const [id, counts] of parseEngineList(restored.contents?.engines) ?? [])
    engines.get(id)?.compareWithRestored(restored, counts, replaced.key);
}

function addBackup(
  engines: Map<string, EngineTrend>,
  backup: BackupManifest,
  listed: ReadonlyMap<string, EngineCounts>,
  restore: Restore | undefined,
): void {
  for (const id of listed.keys()) {
    if (!engines.has(id)) engines.set(id, new EngineTrend(id, backup));
  }
  // A full list leaves out the smallest engines.
  const most = listed.size < MAX_LISTED_ENGINES ? 0 : ([...listed.values()].at(-1)?.entries ?? 0);
  for (const [id, engine] of engines) engine.add(backup, listed.get(id) ?? most, restore);
}

/** Of a backup that does not list all its engines, only their number can be compared. */
function mountLoss(before: BackupManifest | undefined, next: BackupManifest): EngineLoss[] {
  if (before === undefined || wasReplaced(before)) return [];
  const [had = 0, left = Infinity] = [before.contents?.mounts, comparableContents(next, before)?.mounts];
  if (left >= had) return [];
  const message = `${next.key}: has ${left} secrets engines, but the older ${before.key} has ${had}`;
  return [{ message, lastGood: before, size: 0, withData: [before.key], evidence: [next.key] }];
}

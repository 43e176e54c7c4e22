import { MAX_LISTED_ENGINES, parseEngineList, type EngineCounts } from '../../../archive/engine-list.ts';
import { manifestIn, type BackupFacts } from '../../../archive/facts.ts';
import type { FolderChanges } from '../../inspect/read-folder.ts';

/** The engines in a manifest by their short IDs; undefined if it does not list them all. */
function enginesOf(facts: BackupFacts): ReadonlyMap<string, EngineCounts> | undefined {
  const engines = parseEngineList(manifestIn(facts)?.contents?.engines);
  return engines !== undefined && engines.size < MAX_LISTED_ENGINES ? engines : undefined;
}

/** Whether a manifest lists an engine, wherever it was mounted. */
export function listsEngine(facts: BackupFacts, mountId: string | undefined): boolean {
  return [...(enginesOf(facts)?.keys() ?? [])].some((id) => mountId?.startsWith(id) === true);
}

/** What manifests show about one path. They have counts for each engine, but no names: only a sandbox shows where an engine is mounted. */
export class PathHistory {
  /** Whether an engine that a sandbox has had served the path. */
  readonly #serves = new Map<string, boolean>();

  /** Records what a sandbox has shown. @param mountId the KV engine at the path, if there was one */
  learn(facts: BackupFacts, mountId: string | undefined): void {
    for (const id of enginesOf(facts)?.keys() ?? []) {
      if (this.#serves.get(id) !== true) this.#serves.set(id, mountId?.startsWith(id) === true);
    }
  }

  /** Whether a backup may have an engine that serves the path. */
  mayHaveEngine(facts: BackupFacts): boolean {
    return this.#candidates(facts)?.length !== 0;
  }

  /** Whether two backups have the same counts in every engine that may serve the path. They can still differ. */
  isAlike(one: BackupFacts, other: BackupFacts): boolean {
    const [first, second] = [this.#candidates(one), this.#candidates(other)];
    return first !== undefined && JSON.stringify(first) === JSON.stringify(second);
  }

  /**
   * The backups after which secrets have vanished from an engine that may serve the path: the latest loss, then the largest first.
   * @param backups the newest first
   */
  beforeLosses(backups: readonly BackupFacts[], changes: FolderChanges): BackupFacts[] {
    const losses = backups.flatMap((backup, at) => {
      const next = backups[at - 1];
      if (next === undefined) return [];
      const between = (times: readonly number[]): number =>
        times.filter((time) => time > backup.started.getTime() && time <= next.finished.getTime()).length;
      // If any backup has a version that was destroyed, the first one after its write does. Otherwise the last one before it has
      // the previous version.
      const since = backups[at + 1]?.started.getTime() ?? -Infinity;
      const destroyed = changes.destroyed.filter((time) => time > since && time <= backup.started.getTime());
      const lost =
        removed(this.#sizes([backup, next]), between(changes.created)) +
        (between(changes.created) > 0 ? this.#lostAtUpgrade(backup, next) : 0) +
        Number(this.#mayBeReplaced(backup, next)) +
        between(changes.deleted) +
        between(changes.destroyed) +
        destroyed.length;
      return lost > 0 ? [{ backup, lost }] : [];
    });
    const largest = losses.slice(1).sort((one, other) => other.lost - one.lost);
    return [...losses.slice(0, 1), ...largest].map(({ backup }) => backup);
  }

  /** The secrets in each engine. KV version 1 has one entry for each, and may be upgraded after these backups. */
  #sizes(backups: readonly BackupFacts[]): Sizes[] {
    const counts = backups.flatMap((each) => this.#candidates(each) ?? []);
    const versioned = new Set(counts.filter(([, { secrets }]) => secrets > 0).map(([id]) => id));
    return backups.map((each) => {
      const engines = this.#candidates(each);
      return (
        engines &&
        new Map(engines.map(([id, { secrets, entries }]) => [id, versioned.has(id) ? secrets : entries]))
      );
    });
  }

  /**
   * An upgrade to KV version 2 creates every secret again, so it can hide any loss. A manifest does not show the version of an engine
   * without versioned secrets: one that was empty counts too.
   */
  #lostAtUpgrade(backup: BackupFacts, next: BackupFacts): number {
    const after = new Map(this.#candidates(next));
    return (this.#candidates(backup) ?? []).reduce((sum, [id, { entries, secrets }]) => {
      const kept = after.get(id)?.secrets ?? 0;
      return secrets === 0 && entries > 0 && kept > 0 ? sum + Math.max(1, entries - kept) : sum;
    }, 0);
  }

  /** Whether the engine at the path is new in `next`, and one that is gone by now may have been moved away for it. */
  #mayBeReplaced(backup: BackupFacts, next: BackupFacts): boolean {
    const idsIn = (facts: BackupFacts): string[] => (this.#candidates(facts) ?? []).map(([id]) => id);
    const serves = (id: string): boolean => this.#serves.get(id) === true;
    const before = idsIn(backup);
    return before.length > 0 && !before.some(serves) && idsIn(next).some(serves);
  }

  #candidates(facts: BackupFacts): [string, EngineCounts][] | undefined {
    const engines = enginesOf(facts);
    return (
      engines &&
      [...engines].filter(([id]) => this.#serves.get(id) !== false).sort(([a], [b]) => (a < b ? -1 : 1))
    );
  }
}

type Sizes = ReadonlyMap<string, number> | undefined;

/** How many secrets were removed at least. Without counts, one may have been. */
function removed([before, after]: readonly Sizes[], created: number): number {
  if (before === undefined || after === undefined) return 1;
  return [...before].reduce((sum, [id, had]) => {
    const kept = Math.max(0, (after.get(id) ?? 0) - created);
    return sum + Math.max(0, had - kept);
  }, 0);
}

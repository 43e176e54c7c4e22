import type { Backup, Snapshot } from './backups.ts';
import type { Model } from './model.ts';

/** Why a snapshot does not have the live data, although a backup beside it has. */
export interface WrongChoice {
  readonly kind: 'clone-data' | 'discarded-data' | 'older-data';
  readonly better: Backup;
}

/**
 * Judges a choice of `latest` by contents alone.
 * @param beside the backups that could have been chosen
 * @returns undefined if none of them is closer to the live data
 */
export function wrongChoice(model: Model, chosen: Snapshot, beside: readonly Backup[]): WrongChoice | undefined {
  const better = beside.findLast(({ snapshot }) => isBetter(model, snapshot, chosen));
  if (better === undefined) return undefined;
  if (!chosen.isOfProduction) return { kind: 'clone-data', better };
  return { kind: chosen.taken < (model.lastRestore?.time ?? 0) ? 'discarded-data' : 'older-data', better };
}

/** The backup that a person who knew everything would restore. */
export function bestOf(model: Model, backups: readonly Backup[]): Backup | undefined {
  const own = backups.filter(({ snapshot }) => snapshot.isOfProduction);
  return own.findLast(({ snapshot }) => !own.some((other) => isBetter(model, other.snapshot, snapshot)));
}

/**
 * Whether `one` is closer to the live data than `other`. It has to be of production, and have no unwanted secret and
 * every live secret of `other`, while `other` has fewer live secrets or an unwanted one.
 */
export function isBetter(model: Model, one: Snapshot, other: Snapshot): boolean {
  // A secret that was recovered counts only in snapshots from after that.
  const liveIn = ({ secrets, taken }: Snapshot): Set<string> =>
    new Set(secrets.values().filter((secret) => (model.live.get(secret) ?? Infinity) <= taken));
  const isUnwanted = (secret: string): boolean => !model.live.has(secret) && !model.wasRemovedInPlace(secret);
  const unwantedIn = ({ secrets }: Snapshot): Set<string> => new Set(secrets.values().filter(isUnwanted));
  const live = liveIn(one);
  const otherLive = liveIn(other);
  const unwanted = unwantedIn(one);
  const otherUnwanted = unwantedIn(other);
  return (
    one.isOfProduction &&
    !(one.isOfEmptySuccessor && model.isDataGone) &&
    unwanted.size === 0 &&
    live.isSupersetOf(otherLive) &&
    (live.size > otherLive.size || otherUnwanted.size > 0)
  );
}

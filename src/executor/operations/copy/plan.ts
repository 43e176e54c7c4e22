import { keyBelow } from '../../../archive/keys.ts';
import type { ListedBackup } from '../../../history/backup.ts';
import { type Past, timeOfRestore } from '../../../history/history.ts';
import { latestBackup, newestBackup } from '../../../history/latest.ts';
import { periodBelow } from '../../../history/records.ts';
import type { RetentionPolicy } from '../../../history/retention.ts';
import { wantedInCopy } from '../../../history/retention-copy.ts';
import { type Catalogue, endOfAges } from '../../repository/catalogue.ts';

/** What decides which backups a destination should have. */
export interface CopyPlanning {
  readonly from: Catalogue;
  readonly to: Catalogue;
  /** What the keys in the destination begin with. */
  readonly prefix: string;
  /** The retention of the destination. */
  readonly policy: RetentionPolicy;
  readonly origin?: string | undefined;
  readonly accepted?: string | undefined;
  readonly addresses?: readonly string[] | undefined;
  readonly now: Date;
}

/**
 * The source without the claims of its manifests that the destination contradicts. A backup that the destination lacks,
 * although it has later ones, gets the time of the source's own clock: a backdated one must not take over the period of
 * a real one.
 */
export function correctBackdatedTimes(from: Catalogue, to: Catalogue, prefix: string): Catalogue {
  const own = new Map(to.backups.map(({ key, stored }) => [key, stored]));
  const last = to.backups.reduce((time, { stored }) => Math.max(time, stored?.getTime() ?? 0), 0);
  const backups = from.backups.map((backup) => {
    const { key, firstStored } = backup;
    if (firstStored === undefined) return backup;
    const received = firstStored.getTime() < last ? from.received.get(key) : backup.stored;
    return { ...backup, stored: own.get(keyBelow(prefix, key)) ?? received };
  });
  return { ...from, backups };
}

/** What the destination knows once it has the records and marks of the source. */
export function pastOfBoth({ from, to, prefix }: CopyPlanning): Past {
  const moved = <T extends { readonly key: string }>(items: readonly T[]): T[] =>
    items.map((each) => ({ ...each, key: keyBelow(prefix, each.key) }));
  return {
    // The times of one store say nothing about the backups of the other.
    restores: [...from.restores, ...to.restores.map((each) => ({ ...each, copied: true }))].sort(
      (a, b) => timeOfRestore(a) - timeOfRestore(b),
    ),
    partialRestores: [
      ...(from.partialRestores ?? []),
      ...(to.partialRestores ?? []).map((each) => ({ ...each, copied: true })),
    ],
    acceptances: [...moved(from.acceptances), ...to.acceptances],
    marks: [...moved(from.marks.filter(({ isOrphan }) => isOrphan !== true)), ...to.marks],
    periods: [...(from.periods ?? []).map((each) => periodBelow(prefix, each)), ...(to.periods ?? [])],
  };
}

/**
 * The source's backups that the destination's retention would keep, whether or not it has them, in the order in which
 * the source received them. Retention is planned over both lists, so nothing is copied only to be deleted.
 * @param skipped keys of the source's backups that cannot be copied. They displace no other.
 */
export function wantedBackups(planning: CopyPlanning, skipped: ReadonlySet<string>): ListedBackup[] {
  const { from, to, prefix, policy, origin, accepted, addresses, now } = planning;
  const offered = from.backups.filter(({ key }) => !skipped.has(key));
  const renamed = offered.map((backup) => ({ ...backup, key: keyBelow(prefix, backup.key) }));
  const inSource = new Set(renamed.map(({ key }) => key));
  const others = to.backups.filter(({ key }) => !inSource.has(key));
  const all = [...renamed, ...others];
  const latest = latestBackup(all, now, { origin }) ?? newestBackup(all, now);
  const modified = new Map(all.map(({ key, stored, finished }) => [key, stored ?? finished]));
  const end = endOfAges(from.lastModified > to.lastModified ? from : to, now);
  const lists = {
    source: renamed,
    copy: others,
    past: pastOfBoth(planning),
    latest,
    modified,
    accepted,
    addresses,
  };
  const kept = new Set(wantedInCopy(lists, policy, end).map(({ key }) => key));
  const timeOf = ({ stored, finished }: ListedBackup): number => (stored ?? finished).getTime();
  return offered.filter(({ key }) => kept.has(keyBelow(prefix, key))).sort((a, b) => timeOf(a) - timeOf(b));
}

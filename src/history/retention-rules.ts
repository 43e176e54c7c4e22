/** Applies the settings that keep backups in addition to the limits: `pinned`, the calendar `keep`, and `minAge`. */
import { isShortId, shortId } from '../archive/short-id.ts';
import { formatDuration } from '../base/units.ts';
import { backupName } from './acceptance.ts';
import { CLOCK_SKEW_MS, type StoredTimes } from './order.ts';
import { type Dated, firstOfPeriods } from './retention-calendar.ts';
import type { Limits, Timed } from './retention-limits.ts';
import { type AssessedBackup, type KeepReason, PERIOD_REASONS } from './retention-reasons.ts';

/** The backups of one cluster, with the store's times for them and the current time. */
export interface Timeline {
  /** The backups in the order in which they were made. */
  readonly backups: readonly Timed[];
  /** The keys of the backups that are marked as damaged. */
  readonly damaged?: ReadonlySet<string> | undefined;
  readonly modified?: StoredTimes | undefined;
  readonly received?: StoredTimes | undefined;
  readonly now: Date;
}

/**
 * Whether a pin names a backup. The path prefix is ignored, because it differs in a copy. A short ID that fits two
 * backups pins both.
 */
function pinMatches(pin: string, key: string): boolean {
  return isShortId(pin) ? shortId(key) === pin : `/${key}`.endsWith(`/${backupName(pin)}`);
}

/**
 * Returns the pins that name none of the keys.
 * @param keys the keys of all snapshots, including unusable ones, since a pin of such a snapshot is no typo
 */
export function unmatchedPins(pinned: readonly string[], keys: readonly string[]): string[] {
  return pinned.filter((pin) => !keys.some((key) => pinMatches(pin, key)));
}

/**
 * Adds the reasons from `pinned`, `keep` and `minAge`. These settings never cause a deletion here; they only keep more.
 */
export function applyRules(assessed: readonly AssessedBackup[], limits: Limits, timeline: Timeline): AssessedBackup[] {
  const { pinned = [], minAge = 0 } = limits;
  const periods = periodsByKey(limits, timeline);
  const started = new Map(timeline.backups.map((backup) => [backup.key, backup.started]));
  const isYoung = (key: string): boolean => {
    const times = [timeline.modified?.get(key), started.get(key)].map((time) => time?.getTime() ?? 0);
    return minAge > 0 && timeline.now.getTime() - Math.max(...times) < minAge;
  };
  return assessed.map((assessment) => {
    const { key, reasons } = assessment;
    const details = new Map(periods.get(key));
    if (isYoung(key)) details.set('MinAge', ` ${formatDuration(minAge)}`);
    const pin = pinned.some((name) => pinMatches(name, key)) ? (['Pinned'] as const) : [];
    const more = [...pin, ...details.keys()];
    if (more.length === 0) return assessment;
    return {
      ...assessment,
      reasons: [...reasons, ...more],
      details: { ...assessment.details, ...Object.fromEntries(details) },
    };
  });
}

/**
 * Replaces the assessment by a person's choice, if there is one: of the chosen backups only a pinned one stays, and
 * nothing else is deleted.
 */
export function applyDeletionChoice(
  assessed: readonly AssessedBackup[],
  chosen: ReadonlySet<string> | undefined,
  verified: { readonly key: string },
): readonly AssessedBackup[] {
  if (chosen === undefined) return assessed;
  return assessed.map(({ key, reasons }): AssessedBackup => {
    if (!chosen.has(key)) return { key, reasons: ['NotChosen'] };
    return { key, reasons: reasons.filter((each) => each === 'Pinned'), exceeds: 'was named', newer: verified.key };
  });
}

/**
 * Finds the periods that each backup is the first of, both by its own date and by the store's clock. Either can be
 * wrong: clocks jump, and a bucket that was moved has the times of the move. Where the two disagree about the first
 * backup of a period, both backups are kept.
 */
function periodsByKey({ keep }: Limits, timeline: Timeline): Map<string, Map<KeepReason, string>> {
  const found = new Map<string, Map<KeepReason, string>>();
  if (keep === undefined) return found;
  const { damaged = new Set(), now } = timeline;
  // Pre-upgrade and pre-restore backups fill no period. They have their own limit, and a pre-restore backup may come
  // from other servers.
  const backups = timeline.backups.filter(({ kind }) => !kind.startsWith('pre-'));
  const byDate = backups.map(({ key, started }) => ({ key, time: started.getTime() }));
  const arrival = ({ key }: Dated): number => timeline.received?.get(key)?.getTime() ?? 0;
  const views = [
    byDate,
    // A manifest can claim any time, so the backup of a period that reached the store first is kept too.
    byDate.toSorted((a, b) => arrival(a) - arrival(b)),
    backups.map((backup) => ({ key: backup.key, time: timeByStore(backup, timeline) })),
  ];
  // A damaged backup keeps its period, since it may be repaired. The next backup of that period is kept too.
  if (damaged.size > 0) views.push(...views.map((view) => view.filter(({ key }) => !damaged.has(key))));
  for (const { key, period, name } of views.flatMap((view) => firstOfPeriods(view, keep, now))) {
    const periods = found.get(key) ?? new Map<KeepReason, string>();
    found.set(key, periods.set(PERIOD_REASONS[period], ` ${name}`));
  }
  return found;
}

/**
 * Returns when a backup started, or the store's time if the store's clock contradicts the backup's own dates. The
 * result is in milliseconds since 1970.
 */
function timeByStore({ key, started, finished }: Timed, { modified }: Timeline): number {
  const stored = (modified?.get(key) ?? started).getTime();
  const isLate = stored > finished.getTime() + CLOCK_SKEW_MS;
  return isLate || stored < started.getTime() - CLOCK_SKEW_MS ? stored : started.getTime();
}

/**
 * Gives a period to each break that raises no alarm: one that a restore has ended, one that is quiet, and with
 * `keepLostFor` any loss within single engines. The first run that sees a period stores its end, which later runs can
 * only move later.
 */
import { canBeLatest, type ListedBackup, positionIn } from './backup.ts';
import { type Break, type LossPeriod, newestWithData } from './history.ts';

/** The period without `keepLostFor`: 30 days. */
const KEPT_MS = 30 * 24 * 3_600_000;

/** Whether a break needs a decision by a person, because it has no period. */
export function isAlarm({ kept }: Break): boolean {
  return kept === undefined;
}

/** Whether a break still keeps its backups. One without an alarm does so until its period ends. */
export function keepsBackupsAt({ kept }: Break, now: Date): boolean {
  return kept === undefined || kept.until > now;
}

/** Whether a break is reported, as an alarm or as a kept loss. */
export function isOpenAt(found: Break, now: Date): boolean {
  return found.endedAt === undefined && keepsBackupsAt(found, now);
}

const subjectOf = ({ engine, kind }: Break): string => engine?.id ?? kind;

/**
 * Returns the breaks, with `kept` set on each that raises no alarm.
 * @param lineage the backups that lead to the newest backup
 * @param keepLostFor the run's own setting in milliseconds, which can only lengthen a period
 */
export function keepLosses(
  breaks: readonly Break[],
  lineage: readonly ListedBackup[],
  periods: readonly LossPeriod[] = [],
  keepLostFor = 0,
): Break[] {
  const bySubject = Map.groupBy(periods, ({ subject }) => subject);
  const storedFor = (found: Break): LossPeriod[] => bySubject.get(subjectOf(found)) ?? [];
  // The backup that showed the end of a marked break may have been deleted since.
  const all = breaks.map((each) => {
    const { lastGood, firstBad = lastGood, isMarked } = each;
    const end = storedFor(each).find(({ key, ends }) => isMarked && key === lastGood && ends === firstBad);
    return { ...each, endedAt: end?.since ?? each.endedAt };
  });
  // Engines that were lost together with half of all entries belong to that break of the whole cluster, and stay
  // alarms.
  const ofCluster = new Set(all.flatMap(({ keepsAll, endedAt, firstBad }) => (keepsAll && !endedAt ? firstBad : [])));
  const dated = all.map((each): Break => {
    const { kind, firstBad, endedAt } = each;
    const from = endedAt ?? (kind === 'EntriesLost' && !ofCluster.has(firstBad) ? firstBad : undefined);
    const later = from === undefined ? [] : backupsFrom(from, each, lineage);
    const kept = findPeriod(each, { lineage, later, stored: storedFor(each), keepLostFor });
    return kept === undefined ? each : { ...each, kept };
  });
  const ends = lastEnds([
    ...periods,
    ...dated.flatMap(({ withData, kept }) => (kept ? withData.map((key) => ({ key, ...kept })) : [])),
  ]);
  return dated.map((each) => (each.kept ? { ...each, staysUntil: ends.get(newestWithData(each)) } : each));
}

/** Returns, by key, until when each backup stays. Several losses can keep the same one. */
export function lastEnds(periods: readonly LossPeriod[]): Map<string, Date> {
  return new Map(periods.toSorted((a, b) => +a.until - +b.until).map(({ key, until }) => [key, until]));
}

/** Returns the backups from the key `from` on. If that one is deleted, they begin after those with the lost data. */
function backupsFrom(from: string, found: Break, lineage: readonly ListedBackup[]): ListedBackup[] {
  const at = positionIn(lineage, from);
  if (at >= 0) return lineage.slice(at);
  return lineage.slice(positionIn(lineage, newestWithData(found)) + 1).filter(({ key }) => key > from);
}

interface Evidence {
  readonly lineage: readonly ListedBackup[];
  /** The backups that show the loss, or its end. */
  readonly later: readonly ListedBackup[];
  /** The stored periods of the same engine. */
  readonly stored: readonly LossPeriod[];
  readonly keepLostFor: number;
}

/** Returns the period of a break, or undefined while it raises an alarm. */
function findPeriod(found: Break, { lineage, later, stored, keepLostFor }: Evidence): Break['kept'] {
  const mayAlarm = found.endedAt === undefined && found.isQuiet !== true;
  const settings = [...later.filter(canBeLatest), ...[lineage.findLast(canBeLatest) ?? []].flat()];
  // Each backup without the setting raises the alarm, so a period begins only with the backup after the last of them.
  const alarmed = mayAlarm ? settings.findLast(({ keepLostSeconds }) => keepLostSeconds === undefined) : undefined;
  if (mayAlarm && alarmed === settings.at(-1)) return undefined;
  const during = later.slice(later.findIndex((backup) => backup === alarmed) + 1);
  const [first] = during;
  if (first === undefined) return undefined;
  const { since = first.key, start = startOf(during.find((backup) => backup.keepLostSeconds) ?? first) } =
    findBegun(stored, lineage[positionIn(lineage, first.key) - 1], first) ?? {};
  const length = settings.reduce(
    (longest, { keepLostSeconds = mayAlarm ? 0 : KEPT_MS / 1_000 }) => Math.max(longest, keepLostSeconds * 1_000),
    keepLostFor,
  );
  const ends = stored.flatMap((each) => (found.withData.includes(each.key) || each.since === since ? +each.until : []));
  return { since, start, until: new Date(Math.max(start.getTime() + (length || KEPT_MS), ...ends)) };
}

/** A period starts by the later of the two clocks, since either may be behind. */
function startOf({ finished, stored = finished }: ListedBackup): Date {
  return stored > finished ? stored : finished;
}

/** Returns the last stored period that began after one backup, and no later than the next one that is still stored. */
function findBegun(
  stored: readonly LossPeriod[],
  previous: ListedBackup | undefined,
  next: ListedBackup,
): LossPeriod | undefined {
  const { key = '', stored: received = new Date(0) } = previous ?? {};
  const isBetween = ({ since = '', start = new Date(0) }: LossPeriod): boolean =>
    key < since && since <= next.key && received <= start;
  return stored
    .filter((period) => period.key === key || isBetween(period))
    .sort((a, b) => Number(a.start) - Number(b.start))
    .at(-1);
}

/** Returns the periods of some breaks that the store does not have yet, one for each backup that they keep. */
export function unstoredPeriods(
  breaks: readonly Break[],
  lineage: readonly ListedBackup[],
  stored: readonly LossPeriod[] = [],
): LossPeriod[] {
  const identify = ({ key, subject, since, ends, until }: LossPeriod): string =>
    [key, subject, since, ends, +until].join();
  const known = new Set(stored.map(identify));
  // An end that only a pre-restore backup shows can still be undone.
  const eligible = new Set(lineage.filter(canBeLatest).map(({ key }) => key));
  return breaks.flatMap((each) => {
    const { kept, endedAt = '', lastGood, firstBad = lastGood, withData, isMarked } = each;
    const ends = isMarked && eligible.has(endedAt) ? firstBad : undefined;
    const periods = kept ? withData.map((key) => ({ key, subject: subjectOf(each), ...kept, ends })) : [];
    return periods.filter((period) => !known.has(identify(period)));
  });
}

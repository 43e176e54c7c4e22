/**
 * Lists what breaks have lost, and which backups have it. Every offer to accept a backup lists all losses, because a
 * person can only consent to what was shown.
 */
import type { LossList, ReportedLoss } from '../api/losses.ts';
import { nameOf } from '../archive/backup-names.ts';
import { type ListedBackup, positionIn } from './backup.ts';
import { describeRegained, describeSurplus } from './describe-engines.ts';
import { type Break, newestWithData } from './history.ts';
import { seenFrom } from './identity-breaks.ts';
import { isAlarm } from './kept-losses.ts';

/** The backup whose losses are listed. */
export interface OfferedBackup {
  readonly newest: ListedBackup;
  /** The backups that lead to it, in the order in which they were made. */
  readonly lineage: readonly ListedBackup[];
}

const subjectOf = ({ engine, lacks }: Break): string => engine?.id ?? lacks;

/**
 * Returns the earliest break of each engine, and of each other thing that is lost. An engine can have several breaks if
 * it lost its data in stages.
 */
export function oncePerEngine(breaks: readonly Break[]): Break[] {
  return groupByEngine(breaks).flatMap((group) => group.slice(0, 1));
}

function groupByEngine(breaks: readonly Break[]): Break[][] {
  const groups = Map.groupBy(breaks, subjectOf);
  return [...groups.values()].map((group) => group.toSorted((a, b) => (a.lastGood < b.lastGood ? -1 : 1)));
}

/** Returns the keys of the backups that have data of these breaks, newest first. */
function keysWithData(group: readonly Break[], { lineage }: OfferedBackup): string[] {
  const keys = [...new Set(group.flatMap(({ withData }) => withData))].sort();
  // The lineage lacks archived backups, which only their keys can place.
  if (keys.every((key) => positionIn(lineage, key) >= 0))
    keys.sort((a, b) => positionIn(lineage, a) - positionIn(lineage, b));
  return keys.reverse();
}

/** Returns the key of the newest backup that has data of a loss, also if its engine lost more in another break. */
export function advisedBackup(loss: Break, breaks: readonly Break[], offered: OfferedBackup): string {
  const group = breaks.filter((each) => subjectOf(each) === subjectOf(loss));
  return keysWithData(group, offered)[0] ?? newestWithData(loss);
}

/** Says how much more of an engine an older backup has than a newer one, if the counts of both are known. */
function surplusOf({ engine }: Break, keys: readonly string[], { lineage }: OfferedBackup): string | undefined {
  const [older, newer] = keys.map((key) => lineage[positionIn(lineage, key)]);
  return engine && older && newer && describeSurplus({ id: engine.id, older, newer });
}

/** Describes an engine that has all its counts again in the offered backup; undefined for any other loss. */
function regainedIn(group: readonly Break[], { newest, lineage }: OfferedBackup): string | undefined {
  const phrases = group.map(({ engine, lastGood, firstBad }) => {
    const older = lineage[positionIn(lineage, lastGood)];
    const isLater = firstBad !== undefined && firstBad < newest.key;
    return engine && older && isLater ? describeRegained({ id: engine.id, older, newer: newest }) : undefined;
  });
  return phrases.includes(undefined) ? undefined : phrases[0];
}

function describeLack(first: Break, group: readonly Break[], offered: OfferedBackup): string {
  const { lacks, engine, firstBad, lastGood, isGone } = first;
  const again =
    engine && group.slice(group.indexOf(first)).some((each) => each.firstBad !== firstBad)
      ? ', and more of it later'
      : '';
  if (isGone !== true) return regainedIn(group, offered) ?? lacks + again;
  return `${lacks}${again}, whose last backup ${nameOf(lastGood, offered.newest.key)} is no longer in the store`;
}

/** Names the newest backup with the data of a loss, and the older ones that are kept for it too. */
function nameBackups(
  first: Break,
  [last, ...others]: readonly string[],
  offered: OfferedBackup,
): Partial<ReportedLoss> {
  if (last === undefined) return {};
  const older = others.map((key) => {
    const more = surplusOf(first, [key, last], offered);
    return { backup: nameOf(key, offered.newest.key), ...(more !== undefined && { more }) };
  });
  const since = offered.lineage[positionIn(offered.lineage, last)]?.started.toISOString();
  return { backup: nameOf(last, offered.newest.key), ...(since && { since }), ...(older.length > 0 && { older }) };
}

/** Lists what a backup lacks: one loss for each engine, and one for each break of the whole cluster. */
export function listLosses(breaks: readonly Break[], offered: OfferedBackup): ReportedLoss[] {
  return groupByEngine(breaks.map((each) => seenFrom(offered.newest, each, offered.lineage))).flatMap((group) => {
    // An earlier loss of old versions must not stand for that of the whole engine.
    const first = group.find(({ isQuiet }) => isQuiet !== true) ?? group[0];
    if (first === undefined) return [];
    const { engine, kept } = first;
    const keys = keysWithData(group, offered);
    const last = group.find((each) => newestWithData(each) === keys[0]);
    const until = group.some(isAlarm) ? undefined : (last?.staysUntil ?? kept?.until);
    return {
      what: describeLack(first, group, offered),
      ...(engine && { engine: engine.id }),
      ...nameBackups(first, keys, offered),
      ...(until && { until: until.toISOString() }),
    };
  });
}

/** Lists the losses that raise no alarm, or returns undefined if there are none. */
export function listKeptLosses(breaks: readonly Break[], offered: OfferedBackup): LossList | undefined {
  const losses = listLosses(
    breaks.filter((each) => !isAlarm(each)),
    offered,
  );
  return losses.length === 0 ? undefined : { losses };
}

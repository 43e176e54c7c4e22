/**
 * Finds the content breaks: those after which the backups lack a secrets engine, most of its data, a private key, an
 * auth method or a namespace. endings.ts decides whether a restore has ended them.
 */
import { nameOf } from '../archive/backup-names.ts';
import { ID_KINDS } from '../archive/census.ts';
import { MAX_LISTED_ENGINES } from '../archive/engine-list.ts';
import type { ListedBackup } from './backup.ts';
import {
  commonBasis,
  comparableTotals,
  type CountChange,
  hasId,
  hasLostAllEngines,
  keepsShare,
  kindOfId,
  listedEngines,
  lostOldVersions,
  REGAINED,
} from './counts.ts';
import { describeId, describeLostEngine, engineLossMessage } from './describe-engines.ts';
import { hasSeparateCounts, listsIds } from './earlier-releases.ts';
import {
  changeOfEngine,
  compareSamples,
  type EngineSample,
  fallsBelow,
  hasVanished,
  type Measure,
  MEASURES,
  takeSample,
} from './engine-changes.ts';
import { type Break, newestWithData } from './history.ts';
import type { BackupInLineage } from './lineage.ts';

/** A count that falls below this share of an earlier count is a loss. */
const LOST = 0.5;

/** A content break, with the facts that are needed to find out whether it has ended. */
export interface ContentLoss {
  readonly found: Break;
  /** The backup that has the lost data. */
  readonly good: ListedBackup;
  /** The position of the first backup that shows the loss, among the compared backups. */
  readonly at: number;
  /** How many entries were lost. */
  readonly size: number;
  /** The count that has fallen, if the loss is within one engine. */
  readonly measure?: Measure;
}

/**
 * Finds the losses among the compared backups, including losses that have ended. Each engine is compared with its peak,
 * which is the kept backup in which it was largest. So the growth of other engines hides no loss, and the deletion of
 * backups in between creates none.
 * @param compared the backups of one cluster ID, oldest first
 */
export function findLosses(compared: readonly BackupInLineage[]): ContentLoss[] {
  const losses: ContentLoss[] = [];
  let peaks = peaksOf(undefined);
  let previous: ListedBackup | undefined;
  /** The peak of the total. */
  let largest: ListedBackup | undefined;
  /** The last backup that lists IDs, which those of earlier releases do not. */
  let withIds: ListedBackup | undefined;
  for (const [at, step] of compared.entries()) {
    const { backup, takeOver } = step;
    // After a take-over, the comparison starts again from the restored backup. Data that the restore has replaced on
    // purpose is no loss, but data that is lost between the restore and the next backup is one.
    if (takeOver !== undefined) {
      losses.push(...discardedIds(previous, backup).map((loss) => ({ ...loss, at })));
      previous = takeOver.restored?.cluster.id === backup.cluster.id ? takeOver.restored : undefined;
      withIds = previous;
      peaks = peaksOf(previous);
      largest = previous && largerOf(undefined, previous);
    }
    const ofTotal = previous ? compareTotals(previous, backup, largest) : [];
    const ofEngines = compareEngines(peaks, previous, backup);
    const found = [
      ...ofTotal,
      ...ofEngines,
      ...enginesOfLaterRestores(step, ofEngines),
      ...compareIds(withIds, backup),
    ];
    largest = largerOf(ofTotal.some((loss) => loss.found.keepsAll) ? undefined : largest, backup);
    losses.push(...found.map((loss) => ({ ...loss, at })));
    if (backup.contents !== undefined) previous = backup;
    if (listsIds(backup)) withIds = backup;
  }
  return losses;
}

/** Returns the losses of the auth methods and namespaces that only the older backup lists. */
function compareIds(older: ListedBackup | undefined, backup: ListedBackup): DetectedLoss[] {
  return ID_KINDS.flatMap((kind) => {
    const [had, has] = [older, backup].map((each) => each?.contents?.ids?.[kind]);
    if (older === undefined || !had || has === undefined || had === has) return [];
    return [...new Set(had.split(' ')).difference(new Set(has.split(' ')))].map((id) => {
      const lacks = describeId(kind, id);
      const message = `${lacks} is empty or gone in backup ${nameOf(backup.key)}`;
      const more = { engine: { id, hasVanished: false }, isQuiet: true, lacks, message };
      return makeLoss([older, backup], { had: 0, left: 0 }, kind, more);
    });
  });
}

/** Returns the losses of engines between two backups, whatever came before. */
function compareEnginesOf(older: ListedBackup, backup: ListedBackup): DetectedLoss[] {
  return compareEngines(peaksOf(older), older, backup);
}

/** Returns the peaks of the engines in a history that begins with a backup, or in an empty one. */
function peaksOf(first: ListedBackup | undefined): Map<string, Map<Measure, EngineSample>> {
  const peaks = new Map<string, Map<Measure, EngineSample>>();
  if (first !== undefined) compareEngines(peaks, undefined, first);
  return peaks;
}

/** Returns what has an ID and was discarded by a take-over. Its last backup stays, without an alarm. */
function discardedIds(previous: ListedBackup | undefined, backup: ListedBackup): DetectedLoss[] {
  if (previous === undefined) return [];
  return [...compareEnginesOf(previous, backup), ...compareIds(previous, backup)]
    .filter(({ found, measure }) => measure === 'keys' || !hasId(backup, found.engine?.id ?? ''))
    .map((loss) => ({ ...loss, found: { ...loss.found, endedAt: backup.key } }));
}

/**
 * Returns the losses of the engines that only a restore after the take-over may have brought back, and that are gone in
 * the next backup. Smaller counts are no loss here, since that restore may have changed nothing.
 */
function enginesOfLaterRestores(
  { backup, takeOver, restores = [] }: BackupInLineage,
  known: readonly DetectedLoss[],
): DetectedLoss[] {
  const { laterAttempts = [], time: takenOver = Infinity } = takeOver ?? {};
  const last = restores.findLast(
    ({ isIntoOwnServers, engines, time = 0 }) => isIntoOwnServers && engines === undefined && time > takenOver,
  );
  return [...laterAttempts, ...(last?.restored ? [last.restored] : [])]
    .filter(({ cluster }) => cluster.id === backup.cluster.id)
    .flatMap((attempted) => compareEnginesOf(attempted, backup))
    .filter(
      ({ found: { engine } }) =>
        engine?.hasVanished === true && !known.some(({ found }) => found.engine?.id === engine.id),
    );
}

/** Returns the new peak of the total. It skips backups of earlier releases, so that an upgrade opens no break. */
function largerOf(peak: ListedBackup | undefined, backup: ListedBackup): ListedBackup | undefined {
  const totalOf = (each: ListedBackup | undefined): number => each?.contents?.lasting?.entries ?? 0;
  return hasSeparateCounts(backup) && totalOf(backup) >= totalOf(peak) ? backup : peak;
}

type DetectedLoss = Omit<ContentLoss, 'at'>;

/** Builds the loss between a good and a bad backup. `more` replaces fields of its break. */
function makeLoss(
  [good, bad]: readonly [ListedBackup, ListedBackup],
  { had, left }: CountChange,
  what: string,
  more: Partial<Break> = {},
): DetectedLoss {
  const lastGood = good.key;
  const firstBad = bad.key;
  const found = {
    kind: 'EntriesLost',
    message: `backup ${nameOf(firstBad)} has ${left} ${what}, but the older ${nameOf(lastGood)} has ${had}`,
    lacks: `${had - left} of all ${had} ${what}`,
    lastGood,
    firstBad,
    keepsAll: false,
    withData: [lastGood],
    ...(commonBasis(good, bad) === 'lasting' && { isOfLasting: true }),
    ...more,
  } as const;
  return { found, good, size: had - left };
}

/**
 * Compares each count of each engine with its peak, returns the losses, and updates `peaks`. The backup becomes the new
 * peak where its count is at least as large, and also where it shows a loss, so that each loss is found once.
 */
function compareEngines(
  peaks: Map<string, Map<Measure, EngineSample>>,
  previous: ListedBackup | undefined,
  backup: ListedBackup,
): DetectedLoss[] {
  const listed = listedEngines(backup);
  if (listed === undefined) return [];
  for (const id of listed.keys()) if (!peaks.has(id)) peaks.set(id, new Map());
  // A full list leaves out the smallest engines, so an unlisted engine may be as large as the last listed one.
  const most = listed.size < MAX_LISTED_ENGINES ? 0 : ([...listed.values()].at(-1)?.entries ?? 0);
  return [...peaks].flatMap(([id, ofEngine]) => {
    // One entry holds many identities, so `most` is no limit for them. The entries still show a store that is gone.
    const measures = most > 0 && !listed.has(id) ? MEASURES.filter((measure) => measure !== 'identities') : MEASURES;
    const all = measures.flatMap((measure) => {
      const peak = ofEngine.get(measure);
      const sample = takeSample(backup, id, measure, (basis) => Math.min(most, peak?.counts?.[basis] ?? 0));
      if (sample.counts === undefined) return [];
      const change = compareSamples(peak ?? sample, sample);
      const isLost = peak !== undefined && fallsBelow(change, LOST, measure);
      if (isLost || change.left >= change.had) ofEngine.set(measure, sample);
      return isLost ? engineLoss(peak, previous ?? peak.backup, sample) : [];
    });
    if (all.length < 2) return all;
    // An engine that is gone has lost in every measure. Measures that keep the same backups are reported once.
    const distinct = Map.groupBy(all, ({ found }) => found.withData.join());
    return [...distinct.values()].flatMap((same) => same.slice(0, 1));
  });
}

/**
 * Builds the loss of one engine, and chooses its last good backup. After a sudden loss, that is the previous backup.
 * After a slow loss it is the peak, which has the most data, and the previous backup is kept too for the newest data.
 */
function engineLoss(peak: EngineSample, previous: ListedBackup, bad: EngineSample): DetectedLoss {
  const { id, measure } = bad;
  const last = takeSample(previous, id, measure);
  const decline = compareSamples(peak, last);
  const drop = compareSamples(last, bad);
  const good = !fallsBelow(decline, REGAINED, measure) && fallsBelow(drop, LOST, measure) ? last : peak;
  const newest = drop.had > 0 ? previous : good.backup;
  const pair = { id, older: good.backup, newer: bad.backup };
  const loss = makeLoss([good.backup, bad.backup], changeOfEngine(pair, 'entries'), measure, {
    withData: [...new Set([good.backup.key, newest.key])],
    engine: { id, hasVanished: hasVanished(pair) },
    message: engineLossMessage(pair, measure, newest.key),
    lacks: describeLostEngine(pair, measure),
    ...(measure !== 'secrets' && lostOldVersions(pair) > 0 && { isQuiet: true }),
  });
  return { ...loss, measure };
}

/**
 * Compares the totals of two consecutive backups. If more than half of all entries are gone at once, the break concerns
 * the whole cluster, since any older backup may be the good one. If the previous backup does not list all its engines,
 * a drop in the number of engines is a loss too.
 */
function compareTotals(previous: ListedBackup, backup: ListedBackup, peak = previous): DetectedLoss[] {
  const totals = comparableTotals(previous, backup);
  if (totals === undefined) return [];
  const { entries, mounts } = totals;
  if (!keepsShare(previous, backup, LOST))
    return [makeLoss([previous, backup], entries, 'entries', { keepsAll: true })];
  const beyondRoutine = lossBeyondRoutine(peak, previous, backup);
  if (beyondRoutine !== undefined) return [beyondRoutine];
  const isListed = (listedEngines(previous)?.size ?? Infinity) < MAX_LISTED_ENGINES;
  return isListed || mounts.left >= mounts.had
    ? []
    : [{ ...makeLoss([previous, backup], mounts, 'secrets engines'), size: 0 }];
}

/**
 * Returns a loss of the whole cluster once the total is below half of its peak, or no engine has any data left. This
 * applies only with `keepLostFor`, where no loss of an engine raises an alarm, however many follow each other.
 */
function lossBeyondRoutine(peak: ListedBackup, previous: ListedBackup, backup: ListedBackup): DetectedLoss | undefined {
  if (backup.keepLostSeconds === undefined || !hasSeparateCounts(backup)) return undefined;
  const good = [peak, previous].find((older) => !hasTotalOf(older, backup, LOST));
  const totals = good && comparableTotals(good, backup);
  if (good === undefined || totals === undefined) return undefined;
  const withData = [...new Set([good.key, ...(hasLostAllEngines(good, previous) ? [] : [previous.key])])];
  return makeLoss([good, backup], totals.entries, 'entries', {
    keepsAll: true,
    withData,
    ...(hasLostAllEngines(good, backup) && {
      message: `no secrets engine has any data in backup ${nameOf(backup.key)}`,
      lacks: 'the data of all secrets engines',
    }),
  });
}

function hasTotalOf(good: ListedBackup, backup: ListedBackup, share: number): boolean {
  return keepsShare(good, backup, share) && !hasLostAllEngines(good, backup);
}

/**
 * Whether a break that was found by counting all entries is no loss by the lasting counts, as after credentials have
 * expired.
 * @param bad the backup that first showed the break. A later backup may have new entries in place of the lost ones.
 */
export function isFalseAlarm(found: Break, good: ListedBackup, bad: ListedBackup | undefined): boolean {
  const { engine, keepsAll, isOfLasting } = found;
  if (isOfLasting === true) return false;
  if (engine !== undefined && listedEngines(good, 'lasting')?.get(engine.id)?.entries === 0) return true;
  const isComparable = bad !== undefined && commonBasis(good, bad) === 'lasting' && (keepsAll || engine !== undefined);
  return isComparable && hasDataOf(good, bad, found);
}

/**
 * Whether a backup has at least a share of the data of the good backup: of the break's engine, or else of all entries.
 */
export function hasDataOf(good: ListedBackup, backup: ListedBackup, { engine }: Break, share = LOST): boolean {
  if (engine !== undefined && kindOfId(good, engine.id) !== undefined) return hasId(backup, engine.id);
  if (engine === undefined || listedEngines(good)?.has(engine.id) !== true) return hasTotalOf(good, backup, share);
  const pair = { id: engine.id, older: good, newer: backup };
  return !MEASURES.some((measure) => fallsBelow(changeOfEngine(pair, measure), share, measure));
}

/**
 * Returns the break of an open loss, with the last backup that still shows the loss as its `evidence`. With that
 * backup the loss can be seen even if no mark could be stored. The message names that backup too, because retention may
 * be about to delete the first bad one.
 */
export function breakWithEvidence(loss: ContentLoss, compared: readonly BackupInLineage[]): Break {
  const { found, good, at, measure } = loss;
  const id = found.engine?.id;
  if (id === undefined || measure === undefined) return { ...found, evidence: found.firstBad };
  const since = compared.slice(at).map(({ backup }) => backup);
  const end = since.findIndex((backup, position) => position > 0 && hasDataOf(good, backup, found));
  const pair = { id, older: good, newer: since.at(end < 0 ? -1 : end - 1) ?? good };
  // A manifest of 0.1.0 lists no engines, and so shows nothing about this one.
  const message = listedEngines(pair.newer) && engineLossMessage(pair, measure, newestWithData(found));
  return { ...found, evidence: pair.newer.key, message: message ?? found.message };
}

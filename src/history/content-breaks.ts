/**
 * Finds the content breaks: those after which the backups lack a secrets engine, most of its data, a private key, an
 * auth method or a namespace. endings.ts decides whether a restore has ended them.
 */
import { nameOf } from '../archive/backup-names.ts';
import { ID_KINDS, type IdKind } from '../archive/census.ts';
import { listedIds } from '../archive/engine-list.ts';
import { namespaceOfMappings } from '../archive/external-keys.ts';
import type { ListedBackup } from './backup.ts';
import {
  changeOfTotal,
  type CountChange,
  type EnginePair,
  hasId,
  hasLostAllEngines,
  keepsShare,
  kindOfId,
  listedEngines,
  listsAll,
  lostOldVersions,
  REGAINED,
} from './counts.ts';
import { describeId, describeLostEngine, engineLossMessage } from './describe-engines.ts';
import { changeOfEngine, countOf, fallsBelow, hasVanished, type Measure, MEASURES } from './engine-changes.ts';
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
  for (const [at, step] of compared.entries()) {
    const { backup, takeOver } = step;
    // After a take-over, the comparison starts again from the restored backup. Data that the restore has replaced on
    // purpose is no loss, but data that is lost between the restore and the next backup is one.
    if (takeOver !== undefined) {
      losses.push(...discardedIds(previous, backup).map((loss) => ({ ...loss, at })));
      previous = takeOver.restored?.cluster.id === backup.cluster.id ? takeOver.restored : undefined;
      peaks = peaksOf(previous);
      largest = previous && largerOf(undefined, previous);
    }
    const ofTotal = previous ? compareTotals(previous, backup, largest) : [];
    const ofEngines = compareEngines(peaks, previous, backup);
    const found = [...ofTotal, ...ofEngines, ...enginesOfLaterRestores(step, ofEngines), ...compareIds(peaks, backup)];
    largest = largerOf(ofTotal.some((loss) => loss.found.keepsAll) ? undefined : largest, backup);
    losses.push(...found.map((loss) => ({ ...loss, at })));
    if (backup.contents !== undefined) previous = backup;
  }
  return losses;
}

/** The backups that the next one is compared with. */
interface Peaks {
  /** For each count of each engine, the backup in which it was largest. */
  readonly engines: Map<string, Map<Measure, ListedBackup>>;
  /** The last backups that list all auth methods, and all namespaces. */
  readonly ids: Map<IdKind, ListedBackup>;
}

/** Returns the losses of the auth methods and namespaces that only an older backup lists, and updates `peaks`. */
function compareIds(peaks: Peaks, backup: ListedBackup): DetectedLoss[] {
  return ID_KINDS.filter((kind) => listsAll(backup, kind)).flatMap((kind) => {
    const older = peaks.ids.get(kind);
    peaks.ids.set(kind, backup);
    if (older?.contents === undefined || backup.contents === undefined) return [];
    return [...listedIds(older.contents)[kind].difference(listedIds(backup.contents)[kind])].map((id) => {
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

/** Returns the peaks of a history that begins with a backup, or of an empty one. */
function peaksOf(first: ListedBackup | undefined): Peaks {
  const peaks: Peaks = { engines: new Map(), ids: new Map() };
  if (first === undefined) return peaks;
  compareEngines(peaks, undefined, first);
  compareIds(peaks, first);
  return peaks;
}

/** Returns what has an ID and was discarded by a take-over. Its last backup stays, without an alarm. */
function discardedIds(previous: ListedBackup | undefined, backup: ListedBackup): DetectedLoss[] {
  if (previous === undefined) return [];
  return [...compareEnginesOf(previous, backup), ...compareIds(peaksOf(previous), backup)]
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
    ({ isIntoOwnServers, engines, time }) => isIntoOwnServers && engines === undefined && time > takenOver,
  );
  return [...laterAttempts, ...(last?.restored ? [last.restored] : [])]
    .filter(({ cluster }) => cluster.id === backup.cluster.id)
    .flatMap((attempted) => compareEnginesOf(attempted, backup))
    .filter(
      ({ found: { engine } }) =>
        engine?.hasVanished === true && !known.some(({ found }) => found.engine?.id === engine.id),
    );
}

/** Returns the new peak of the total. */
function largerOf(peak: ListedBackup | undefined, backup: ListedBackup): ListedBackup | undefined {
  return backup.contents && backup.contents.entries >= (peak?.contents?.entries ?? 0) ? backup : peak;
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
    ...more,
  } as const;
  return { found, good, size: had - left };
}

/**
 * Compares each count of each engine with its peak, returns the losses, and updates `peaks`. The backup becomes the new
 * peak where its count is at least as large, and also where it shows a loss, so that each loss is found once.
 */
function compareEngines({ engines }: Peaks, previous: ListedBackup | undefined, backup: ListedBackup): DetectedLoss[] {
  const listed = listedEngines(backup);
  if (listed === undefined) return [];
  for (const id of listed.keys()) engines.getOrInsertComputed(id, () => new Map());
  return [...engines].flatMap(([id, ofEngine]) => {
    const all = MEASURES.flatMap((measure) => {
      const pair = { id, older: ofEngine.get(measure) ?? backup, newer: backup };
      const change = changeOfEngine(pair, measure);
      if (countOf(listed.get(id), measure) === undefined || mayBeUnlisted(pair, measure, change)) return [];
      const isLost = fallsBelow(change, LOST, measure);
      if (!listed.has(id)) ofEngine.delete(measure);
      else if (isLost || change.left >= change.had) ofEngine.set(measure, backup);
      return isLost ? engineLoss(pair, measure, previous ?? pair.older) : [];
    });
    if (ofEngine.size === 0) engines.delete(id);
    if (all.length < 2) return all;
    // An engine that is gone has lost in every measure. Measures that keep the same backups are reported once.
    const distinct = Map.groupBy(all, ({ found }) => found.withData.join());
    return [...distinct.values()].flatMap((same) => same.slice(0, 1));
  });
}

/** Whether an engine may have lost nothing, because the newer manifest has no room for it. */
function mayBeUnlisted({ id, newer }: EnginePair, measure: Measure, { had }: CountChange): boolean {
  if (had === 0 || hasId(newer, id)) return false;
  if (namespaceOfMappings(id) !== undefined && !listsAll(newer, 'externalKeys')) return true;
  const { entries = 0, keys = 0 } = newer.contents?.largestUnlisted ?? {};
  // One entry holds many identities, so the entries are no limit for them.
  if (measure === 'identities') return entries > 0;
  return !fallsBelow({ had, left: measure === 'keys' ? keys : entries }, LOST, measure);
}

/**
 * Builds the loss of one engine, and chooses its last good backup. After a sudden loss, that is the previous backup.
 * After a slow loss it is the peak, which has the most data, and the previous backup is kept too for the newest data.
 */
function engineLoss(fromPeak: EnginePair, measure: Measure, previous: ListedBackup): DetectedLoss {
  const { id, older: peak, newer: bad } = fromPeak;
  const decline = changeOfEngine({ ...fromPeak, newer: previous }, measure);
  const drop = changeOfEngine({ ...fromPeak, older: previous }, measure);
  const good = !fallsBelow(decline, REGAINED, measure) && fallsBelow(drop, LOST, measure) ? previous : peak;
  const newest = drop.had > 0 ? previous : good;
  const pair = { ...fromPeak, older: good };
  const loss = makeLoss([good, bad], changeOfEngine(pair, 'entries'), measure, {
    withData: [...new Set([good.key, newest.key])],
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
  if (previous.contents === undefined || backup.contents === undefined) return [];
  if (!keepsShare(previous, backup, LOST))
    return [makeLoss([previous, backup], changeOfTotal(previous, backup, 'entries'), 'entries', { keepsAll: true })];
  const beyondRoutine = lossBeyondRoutine(peak, previous, backup);
  if (beyondRoutine !== undefined) return [beyondRoutine];
  const mounts = changeOfTotal(previous, backup, 'engines');
  return !previous.contents.largestUnlisted?.entries || mounts.left >= mounts.had
    ? []
    : [{ ...makeLoss([previous, backup], mounts, 'secrets engines'), size: 0 }];
}

/**
 * Returns a loss of the whole cluster once the total is below half of its peak, or no engine has any data left. This
 * applies only with `keepLostFor`, where no loss of an engine raises an alarm, however many follow each other.
 */
function lossBeyondRoutine(peak: ListedBackup, previous: ListedBackup, backup: ListedBackup): DetectedLoss | undefined {
  if (backup.keepLostSeconds === undefined) return undefined;
  const good = [peak, previous].find((older) => !hasTotalOf(older, backup, LOST));
  if (good === undefined) return undefined;
  const withData = [...new Set([good.key, ...(hasLostAllEngines(good, previous) ? [] : [previous.key])])];
  return makeLoss([good, backup], changeOfTotal(good, backup, 'entries'), 'entries', {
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
  // A manifest without counts shows nothing about this engine.
  const message = listedEngines(pair.newer) && engineLossMessage(pair, measure, newestWithData(found));
  return { ...found, evidence: pair.newer.key, message: message ?? found.message };
}

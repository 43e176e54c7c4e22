/** Breaks after which the backups lack a secrets engine, or most of its data. Only a restore ends one: new entries are not the lost ones. */
import { MAX_LISTED_ENGINES, type EngineCounts } from '../archive/engine-list.ts';
import type { ListedBackup } from './backup.ts';
import { basisOf, enginesOf, keepsShare, totalsOf, type Basis, type Change } from './counts.ts';
import type { Break } from './history.ts';
import { describeLostEngine, type Measure } from './losses.ts';
import { after, restoresBefore, type Step, type TakeOver } from './line.ts';
import { nameOf } from '../archive/backup-names.ts';

/** Less than this share of an earlier count is a loss. */
const LOST = 0.5;
/** This share of an earlier count is about the same data. */
const REGAINED = 0.9;

/** The one that tells people most comes first. */
const MEASURES = ['secrets', 'versions', 'entries'] as const satisfies Measure[];

/** One count of one engine in a backup. */
interface Sample {
  readonly backup: ListedBackup;
  readonly counts: Readonly<Record<Basis, number>>;
  readonly isListed: boolean;
  readonly kind: EngineCounts['kind'];
}

/** A break, with what is needed to see its end. */
export interface Loss {
  readonly found: Break;
  /** The backup that has the data. */
  readonly good: ListedBackup;
  /** Position of the step that shows it. */
  readonly at: number;
  /** How many entries were lost. */
  readonly size: number;
}

/**
 * The losses on a line, also those that have ended. Each engine is compared with the kept backup in which it was largest, so growth
 * elsewhere hides nothing, and thinning invents nothing.
 * @param steps the backups of one cluster ID
 */
export function findLosses(steps: readonly Step[]): Loss[] {
  const losses: Loss[] = [];
  let peaks = new Map<string, Map<Measure, Sample>>();
  let previous: ListedBackup | undefined;
  for (const [at, { backup, takeOver }] of steps.entries()) {
    // What a restore has replaced on purpose is no loss. What is lost between the restore and the next backup is one.
    if (takeOver !== undefined) {
      previous = takeOver.restored?.cluster.id === backup.cluster.id ? takeOver.restored : undefined;
      peaks = new Map();
      if (previous !== undefined) compareEngines(peaks, undefined, previous);
    }
    const found = [
      ...(previous ? compareTotals(previous, backup) : []),
      ...compareEngines(peaks, previous, backup),
    ];
    losses.push(...found.map((each) => ({ ...each, at })));
    if (backup.contents !== undefined) previous = backup;
  }
  return losses;
}

type Found = Omit<Loss, 'at'>;

function lossOf(
  [good, bad]: readonly [ListedBackup, ListedBackup],
  { had, left }: Change,
  what: string,
  more: Partial<Break> = {},
): Found {
  const [lastGood, firstBad] = [good.key, bad.key];
  const found = {
    kind: 'EntriesLost',
    message: `backup ${nameOf(firstBad)} has ${left} ${what}, but the older ${nameOf(lastGood)} has ${had}`,
    lacks: `${had - left} of all ${had} ${what}`,
    lastGood,
    firstBad,
    keepsAll: false,
    withData: [lastGood],
    ...(basisOf(good, bad) === 'lasting' && { isOfLasting: true }),
    ...more,
  } as const;
  return { found, good, size: had - left };
}

/** Compares each count with its peak. The backup becomes the new peak where it is larger, or has lost. */
function compareEngines(
  peaks: Map<string, Map<Measure, Sample>>,
  previous: ListedBackup | undefined,
  backup: ListedBackup,
): Found[] {
  const listed = enginesOf(backup);
  if (listed === undefined) return [];
  for (const id of listed.keys()) if (!peaks.has(id)) peaks.set(id, new Map());
  // A full list leaves out the smallest engines.
  const most = listed.size < MAX_LISTED_ENGINES ? 0 : ([...listed.values()].at(-1)?.entries ?? 0);
  return [...peaks].flatMap(([id, ofEngine]) => {
    const all = MEASURES.flatMap((measure) => {
      const peak = ofEngine.get(measure) ?? {
        backup,
        counts: { all: 0, lasting: 0 },
        isListed: false,
        kind: undefined,
      };
      const sample = sampleOf(backup, id, measure, (basis) => Math.min(most, peak.counts[basis]));
      const { had, left } = changeOf(peak, sample);
      const isLost = left < had * LOST;
      if (isLost || left >= had) ofEngine.set(measure, sample);
      return isLost ? engineLoss({ id, measure }, peak, previous ?? peak.backup, sample) : [];
    });
    if (all.length < 2) return all;
    // An engine that is gone has lost in every measure.
    const distinct = Map.groupBy(all, ({ found }) => found.withData.join());
    return [...distinct.values()].flatMap((same) => same.slice(0, 1));
  });
}

function changeOf(older: Sample, newer: Sample): Change {
  const basis = basisOf(older.backup, newer.backup);
  // The settings that a transit engine has left without its keys look like secrets of KV version 1.
  const hasNoKeys =
    basis === 'lasting' && older.kind === 'transit' && newer.isListed && newer.kind === undefined;
  return { had: older.counts[basis], left: hasNoKeys ? 0 : newer.counts[basis] };
}

/** @param unlisted the count of an engine that the backup does not list */
function sampleOf(
  backup: ListedBackup,
  id: string,
  measure: Measure,
  unlisted: (basis: Basis) => number = () => 0,
): Sample {
  const [all, lasting] = [enginesOf(backup)?.get(id), enginesOf(backup, 'lasting')?.get(id)];
  const counts = {
    all: all?.[measure] ?? unlisted('all'),
    lasting: lasting?.[measure] ?? unlisted('lasting'),
  };
  return { backup, counts, isListed: all !== undefined, kind: lasting?.kind };
}

/** After a sudden loss the backup before it has the data. After a slow one, the peak has most, and the one before has the newest. */
function engineLoss(
  { id, measure }: { readonly id: string; readonly measure: Measure },
  peak: Sample,
  previous: ListedBackup,
  bad: Sample,
): Found {
  const last = sampleOf(previous, id, measure);
  const [decline, step] = [changeOf(peak, last), changeOf(last, bad)];
  const good = decline.left >= decline.had * REGAINED && step.left < step.had * LOST ? last : peak;
  const { isListed } = bad;
  // KV version 2 always stores its configuration, so it is listed as long as it exists.
  const hasVanished = !isListed && sampleOf(good.backup, id, 'secrets').counts.all > 0;
  const withData = [...new Set([good.backup.key, ...(step.had > 0 ? [previous.key] : [])])];
  const change = changeOf(good, bad);
  const kind = kindOf(good.backup, id, basisOf(good.backup, bad.backup));
  const lacks = describeLostEngine({ id, kind, measure, ...change });
  const [older, newer] = [good, bad].map(({ backup }) => nameOf(backup.key));
  const state = hasVanished ? 'gone' : isListed ? 'empty' : 'empty or gone';
  const message =
    change.left === 0
      ? `${lacks} is ${state} in backup ${newer}, but the older ${older} still has it`
      : `backup ${newer} lacks ${lacks}, which the older ${older} still has`;
  const more = { withData, engine: { id, hasVanished }, message, lacks };
  const entries = changeOf(sampleOf(good.backup, id, 'entries'), sampleOf(bad.backup, id, 'entries'));
  return lossOf([good.backup, bad.backup], entries, measure, more);
}

/** Only the counts of what lasts have kinds, but only KV version 2 counts secrets. */
function kindOf(backup: ListedBackup, id: string, basis: Basis): EngineCounts['kind'] {
  const { kind, secrets = 0 } = enginesOf(backup, basis)?.get(id) ?? {};
  return secrets > 0 ? 'kv2' : kind;
}

/** What is lacking of an engine, for a break that only a mark shows. */
export function lackedOfEngine(id: string, good: ListedBackup | undefined): string {
  const counts = good && enginesOf(good, basisOf(good))?.get(id);
  const measure = MEASURES.find((each) => (counts?.[each] ?? 0) > 0);
  if (good === undefined || counts === undefined || measure === undefined)
    return `data of the secrets engine with UUID ${id}`;
  const kind = kindOf(good, id, basisOf(good));
  return `data of ${describeLostEngine({ id, kind, measure, had: counts[measure], left: 0 })}`;
}

/** If half of all entries are gone at once, any older backup may be the good one. Where a backup does not list all engines, their number is compared. */
function compareTotals(previous: ListedBackup, backup: ListedBackup): Found[] {
  const totals = totalsOf(previous, backup);
  if (totals === undefined) return [];
  const { entries, mounts } = totals;
  if (!keepsShare(totals, LOST)) return [lossOf([previous, backup], entries, 'entries', { keepsAll: true })];
  const isListed = (enginesOf(previous)?.size ?? Infinity) < MAX_LISTED_ENGINES;
  return isListed || mounts.left >= mounts.had
    ? []
    : [{ ...lossOf([previous, backup], mounts, 'secrets engines'), size: 0 }];
}

/**
 * Whether a break that was found by all entries is none by those that last, as after credentials have expired.
 * @param bad the very backup that has shown it: a later one may have new entries in place of the lost ones
 */
export function isFalseAlarm(found: Break, good: ListedBackup, bad: ListedBackup | undefined): boolean {
  const { engine, keepsAll, isOfLasting } = found;
  if (isOfLasting === true) return false;
  if (engine !== undefined && enginesOf(good, 'lasting')?.get(engine.id)?.entries === 0) return true;
  const isComparable =
    bad !== undefined && basisOf(good, bad) === 'lasting' && (keepsAll || engine !== undefined);
  return isComparable && hasDataOf(good, bad, found, LOST);
}

/**
 * Whether a later step has undone a loss that the backups show: a restore of data from before it, or the return of a vanished engine.
 * This must stay true whatever is deleted later, so it is lenient. The mark of the loss is held to {@link isBack}.
 */
export function isUndone({ found, good, at }: Loss, steps: readonly Step[]): boolean {
  const has = (backup: ListedBackup): boolean => hasDataOf(good, backup, found, LOST);
  const bringsBack = (restore: TakeOver | undefined): boolean =>
    restore !== undefined && restoresBefore(restore, found.firstBad ?? '');
  const hadData = ({ restored }: TakeOver): boolean => restored === undefined || has(restored);
  return steps.slice(at + 1).some(({ backup, takeOver, restores = [] }) => {
    if (takeOver !== undefined && bringsBack(takeOver)) return hadData(takeOver);
    return (hasReturned(found, backup) || restores.filter(bringsBack).some(hadData)) && has(backup);
  });
}

/**
 * Whether the data of a marked break is there again.
 * @param later the steps after the first bad one
 */
export function isBack(found: Break, good: ListedBackup, later: readonly Step[]): boolean {
  const has = (backup: ListedBackup | undefined): boolean =>
    backup !== undefined && hasDataOf(good, backup, found, REGAINED);
  const bringsBack = (restore: TakeOver): boolean =>
    restoresBefore(restore, found.firstBad ?? after(found.lastGood));
  return later.some(({ backup, takeOver, restores = [] }) => {
    if (takeOver !== undefined && bringsBack(takeOver)) return has(takeOver.restored ?? backup);
    const isRestored = restores.some(
      (each) => each.isIntoOwnServers && bringsBack(each) && has(each.restored ?? backup),
    );
    return (isRestored || hasReturned(found, backup)) && has(backup);
  });
}

/** Whether a backup has the engine that had vanished. Only a restore brings its UUID back. */
export function hasReturned({ engine }: Break, backup: ListedBackup): boolean {
  return engine?.hasVanished === true && enginesOf(backup)?.has(engine.id) === true;
}

/** Whether a backup has a share of what the good one had: in the engine of a break, or else as a whole. */
function hasDataOf(good: ListedBackup, backup: ListedBackup, { engine }: Break, share: number): boolean {
  if (engine !== undefined && enginesOf(good)?.has(engine.id) === true) {
    const changes = MEASURES.map((each) =>
      changeOf(sampleOf(good, engine.id, each), sampleOf(backup, engine.id, each)),
    );
    return changes.every(({ had, left }) => left >= had * share);
  }
  const totals = totalsOf(good, backup);
  return totals === undefined || keepsShare(totals, share);
}

/** The break of an open loss, told of the last backup that still shows it. Earlier executors read no mark, and need that backup. */
export function breakOfLoss({ found, good, at }: Loss, steps: readonly Step[]): Break {
  const since = steps.slice(at).map(({ backup }) => backup);
  const end = since.findIndex((backup, position) => position > 0 && hasDataOf(good, backup, found, LOST));
  const low = found.engine === undefined ? since[0] : since.at(end < 0 ? -1 : end - 1);
  return { ...found, evidence: low?.key };
}

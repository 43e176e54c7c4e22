/** Breaks after which the backups lack a secrets engine, or most of its data. Only a restore ends one: new entries are not the lost ones. */
import {
  MAX_LISTED_ENGINES,
  parseEngineList,
  parseLastingList,
  type EngineCounts,
} from '../archive/engine-list.ts';
import type { ListedBackup } from './backup.ts';
import type { Break } from './history.ts';
import { comparableContents } from './earlier-releases.ts';
import { describeLostEngine, type Measure } from './losses.ts';
import { after, restoresBefore, type Step, type TakeOver } from './line.ts';
import { nameOf } from '../archive/backup-names.ts';

/** Less than this share of an earlier count is a loss. */
const LOST = 0.5;
/** This share of an earlier count is about the same data. */
const REGAINED = 0.9;

/** The one that tells people most comes first. */
const MEASURES = ['secrets', 'versions', 'entries'] as const satisfies Measure[];
type Engines = ReadonlyMap<string, EngineCounts>;

/** One count of one engine in a backup. */
interface Sample {
  readonly backup: ListedBackup;
  readonly count: number;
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

function lossOf(good: Sample, bad: Sample, what: string, more: Partial<Break> = {}): Found {
  const [lastGood, firstBad] = [good.backup.key, bad.backup.key];
  const message = `backup ${nameOf(firstBad)} has ${bad.count} ${what}, but the older ${nameOf(lastGood)} has ${good.count}`;
  const found = {
    kind: 'EntriesLost',
    message,
    lacks: `${good.count - bad.count} of all ${good.count} ${what}`,
    lastGood,
    firstBad,
    keepsAll: false,
    withData: [lastGood],
    ...more,
  } as const;
  return { found, good: good.backup, size: good.count - bad.count };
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
      const peak = ofEngine.get(measure) ?? { backup, count: 0 };
      const sample = { backup, count: listed.get(id)?.[measure] ?? Math.min(most, peak.count) };
      const isLost = sample.count < peak.count * LOST;
      if (isLost || sample.count >= peak.count) ofEngine.set(measure, sample);
      return isLost ? engineLoss({ id, measure }, peak, previous ?? peak.backup, sample) : [];
    });
    // An engine that is gone has lost in every measure.
    const distinct = Map.groupBy(all, ({ found }) => found.withData.join());
    return [...distinct.values()].flatMap((same) => same.slice(0, 1));
  });
}

/** After a sudden loss the backup before it has the data. After a slow one, the peak has most, and the one before has the newest. */
function engineLoss(
  { id, measure }: { readonly id: string; readonly measure: Measure },
  peak: Sample,
  previous: ListedBackup,
  bad: Sample,
): Found {
  const last = { backup: previous, count: countOf(previous, id, measure) };
  const good = last.count >= peak.count * REGAINED && bad.count < last.count * LOST ? last : peak;
  // KV version 2 always stores its configuration, so it is listed as long as it exists.
  const hasVanished = countOf(good.backup, id, 'secrets') > 0 && enginesOf(bad.backup)?.has(id) === false;
  const withData = [...new Set([good.backup.key, ...(last.count > 0 ? [previous.key] : [])])];
  const lacks = describeLostEngine({
    id,
    kind: kindOf(good.backup, id),
    measure,
    had: good.count,
    left: bad.count,
  });
  const [older, newer] = [good, bad].map(({ backup }) => nameOf(backup.key));
  const isListed = enginesOf(bad.backup)?.has(id) === true;
  const state = hasVanished ? 'gone' : isListed ? 'empty' : 'empty or gone';
  const message =
    bad.count === 0
      ? `${lacks} is ${state} in backup ${newer}, but the older ${older} still has it`
      : `backup ${newer} lacks ${lacks}, which the older ${older} still has`;
  const size = countOf(good.backup, id, 'entries') - countOf(bad.backup, id, 'entries');
  return { ...lossOf(good, bad, measure, { withData, engine: { id, hasVanished }, message, lacks }), size };
}

function kindOf(backup: ListedBackup, id: string): EngineCounts['kind'] {
  return countOf(backup, id, 'secrets') > 0 ? 'kv2' : parseLastingList(backup.contents)?.get(id)?.kind;
}

/** What is lacking of an engine, for a break that only a mark shows. */
export function lackedOfEngine(id: string, good: ListedBackup | undefined): string {
  const measure = good && MEASURES.find((each) => countOf(good, id, each) > 0);
  if (good === undefined || measure === undefined) return `data of the secrets engine with UUID ${id}`;
  const had = countOf(good, id, measure);
  return `data of ${describeLostEngine({ id, kind: kindOf(good, id), measure, had, left: 0 })}`;
}

/** If half of all entries are gone at once, any older backup may be the good one. Where a backup does not list all engines, their number is compared. */
function compareTotals(previous: ListedBackup, backup: ListedBackup): Found[] {
  const [before, now] = [previous.contents, comparableContents(backup, previous)];
  if (before === undefined || now === undefined) return [];
  const samples = (had: number, left: number) =>
    [
      { backup: previous, count: had },
      { backup, count: left },
    ] as const;
  const [had, left] = [entriesOf(before, now), entriesOf(now, before)];
  if (left < had * LOST) return [lossOf(...samples(had, left), 'entries', { keepsAll: true })];
  const isListed = (enginesOf(previous)?.size ?? Infinity) < MAX_LISTED_ENGINES;
  return isListed || now.mounts >= before.mounts
    ? []
    : [{ ...lossOf(...samples(before.mounts, now.mounts), 'secrets engines'), size: 0 }];
}

type Contents = NonNullable<ListedBackup['contents']>;

/** Issued certificates are left out if both backups count them: a tidy is no loss. */
function entriesOf({ entries, certificates = 0 }: Contents, other: Contents): number {
  return other.certificates === undefined ? entries : entries - certificates;
}

function countOf(backup: ListedBackup, id: string, measure: Measure): number {
  return enginesOf(backup)?.get(id)?.[measure] ?? 0;
}

const parsed = new WeakMap<ListedBackup, Engines | undefined>();

function enginesOf(backup: ListedBackup): Engines | undefined {
  if (!parsed.has(backup)) parsed.set(backup, parseEngineList(backup.contents?.engines));
  return parsed.get(backup);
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
  const [had, has] = [good, backup].map((each) => enginesOf(each)?.get(engine?.id ?? ''));
  if (had !== undefined) return MEASURES.every((measure) => (has?.[measure] ?? 0) >= had[measure] * share);
  const [before, now] = [good.contents, comparableContents(backup, good)];
  return (
    before === undefined || now === undefined || entriesOf(now, before) >= entriesOf(before, now) * share
  );
}

/** The break of an open loss, told of the last backup that still shows it. Earlier executors read no mark, and need that backup. */
export function breakOfLoss({ found, good, at }: Loss, steps: readonly Step[]): Break {
  const since = steps.slice(at).map(({ backup }) => backup);
  const end = since.findIndex((backup, position) => position > 0 && hasDataOf(good, backup, found, LOST));
  const low = found.engine === undefined ? since[0] : since.at(end < 0 ? -1 : end - 1);
  return { ...found, evidence: low?.key };
}

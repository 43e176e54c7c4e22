/**
 * Describes in words what breaks have lost. Every offer to accept a backup lists all losses, because a person can only
 * consent to what was shown.
 */
import type { LossList, ReportedLoss } from '../api/losses.ts';
import { nameOf } from '../archive/backup-names.ts';
import { describeEngine, type EngineKind } from '../archive/engine-kinds.ts';
import type { ListedBackup } from './backup.ts';
import type { Break } from './history.ts';
import { isAlarm } from './kept-losses.ts';

/**
 * Returns the earliest break of each engine, and of each other thing that is lost. An engine can have several breaks if
 * it lost its data in stages.
 */
export function oncePerEngine(breaks: readonly Break[]): Break[] {
  return groupByEngine(breaks).flatMap((group) => group.slice(0, 1));
}

function groupByEngine(breaks: readonly Break[]): Break[][] {
  const groups = Map.groupBy(breaks, ({ engine, lacks }) => engine?.id ?? lacks);
  return [...groups.values()].map((group) => group.toSorted((a, b) => (a.lastGood < b.lastGood ? -1 : 1)));
}

/** Lists the losses for a report: one for each engine, and one for each break of the whole cluster. */
export function listLosses(breaks: readonly Break[], newest: Pick<ListedBackup, 'key'>): ReportedLoss[] {
  return groupByEngine(breaks).flatMap(([first, ...later]) => {
    if (first === undefined) return [];
    const { lacks, engine, lastGood, withData, isGone, kept } = first;
    const name = nameOf(lastGood, newest.key);
    const again = engine && later.some(({ firstBad }) => firstBad !== first.firstBad) ? ', and more of it later' : '';
    return {
      what: lacks + again + (isGone === true ? `, whose last backup ${name} is no longer in the store` : ''),
      ...(engine && { engine: engine.id }),
      ...(withData.includes(lastGood) && { backup: name }),
      ...(kept && { until: kept.until.toISOString() }),
    };
  });
}

/** Lists the losses that `keepLostFor` covers, or returns undefined if there are none. */
export function listKeptLosses(breaks: readonly Break[], newest: Pick<ListedBackup, 'key'>): LossList | undefined {
  const losses = listLosses(
    breaks.filter((each) => !isAlarm(each)),
    newest,
  );
  return losses.length === 0 ? undefined : { losses };
}

/** The things that are counted in a secrets engine. */
export type Measure = 'secrets' | 'versions' | 'entries';

/** One count of a secrets engine before and after a loss. */
export interface EngineLoss {
  readonly id: string;
  readonly kind: EngineKind | undefined;
  readonly measure: Measure;
  readonly had: number;
  readonly left: number;
}

/**
 * Describes the loss of an engine as a noun phrase: `the KV 2 engine with 10 secrets (UUID eb33d05a)`, or `7 of the 10
 * secrets of the KV 2 engine (UUID eb33d05a)`.
 */
export function describeLostEngine({ id, kind, measure, had, left }: EngineLoss): string {
  const { name, unit } = describeEngine(kind);
  const size = counted(had, measure === 'entries' ? unit : measure);
  if (left === 0) return `the ${name} with ${size} (UUID ${id})`;
  return `${had - left} of the ${size} of the ${name} (UUID ${id})`;
}

function counted(count: number, plural: string): string {
  return `${count} ${count === 1 ? plural.replace(/ies$/, 'y').replace(/s$/, '') : plural}`;
}

/** Compares the counts of one secrets engine in two backups. */
import type { EngineCounts } from '../archive/engine-list.ts';
import type { ListedBackup } from './backup.ts';
import { type Basis, commonBasis, type CountChange, listedEngines } from './counts.ts';

/** The counts that are compared for each engine. The one that is most useful in a message comes first. */
export const MEASURES = ['secrets', 'versions', 'entries'] as const;

/** See {@link MEASURES}. */
export type Measure = (typeof MEASURES)[number];

/** One count of one engine in one backup. */
export interface EngineSample {
  readonly backup: ListedBackup;
  readonly counts: Readonly<Record<Basis, number>>;
  readonly isListed: boolean;
  readonly kind: EngineCounts['kind'];
}

/** Returns the counts of two samples on the basis that both backups have. */
export function compareSamples(older: EngineSample, newer: EngineSample): CountChange {
  const basis = commonBasis(older.backup, newer.backup);
  // A transit engine without keys still has settings, which look like secrets of KV version 1 and must not count.
  const hasNoKeys = basis === 'lasting' && older.kind === 'transit' && newer.isListed && newer.kind === undefined;
  return { had: older.counts[basis], left: hasNoKeys ? 0 : newer.counts[basis] };
}

/**
 * Reads one count of one engine from a backup.
 * @param unlisted gives the count to assume if the backup does not list the engine
 */
export function takeSample(
  backup: ListedBackup,
  id: string,
  measure: Measure,
  unlisted: (basis: Basis) => number = () => 0,
): EngineSample {
  const [all, lasting] = [listedEngines(backup)?.get(id), listedEngines(backup, 'lasting')?.get(id)];
  const counts = {
    all: all?.[measure] ?? unlisted('all'),
    lasting: lasting?.[measure] ?? unlisted('lasting'),
  };
  return { backup, counts, isListed: all !== undefined, kind: lasting?.kind };
}

/** One engine in an older and a newer backup. */
export interface EnginePair {
  readonly id: string;
  readonly older: ListedBackup;
  readonly newer: ListedBackup;
}

/** Returns one count of an engine in both backups. */
export function changeOfEngine({ id, older, newer }: EnginePair, measure: Measure): CountChange {
  return compareSamples(takeSample(older, id, measure), takeSample(newer, id, measure));
}

/** Whether an engine is known to be gone. Only KV version 2 is: it stores its configuration while it exists. */
export function hasVanished({ id, older, newer }: EnginePair): boolean {
  return listedEngines(newer)?.has(id) !== true && (listedEngines(older)?.get(id)?.secrets ?? 0) > 0;
}

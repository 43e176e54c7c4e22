/** Compares the counts of one secrets engine in two backups. */
import { MAX_ESTIMATED_IDENTITIES } from '../archive/identities.ts';
import { countLostDigests } from '../archive/key-digests.ts';
import type { ListedBackup } from './backup.ts';
import {
  type Basis,
  commonBasis,
  type CountChange,
  type EnginePair,
  keyDigestsOf,
  listedEngines,
  secretsBeforeUpgrade,
  separateCountsOf,
} from './counts.ts';

/** The counts that are compared for each engine. The one that is most useful in a message comes first. */
export const MEASURES = ['keys', 'identities', 'secrets', 'versions', 'entries'] as const;

/** See {@link MEASURES}. */
export type Measure = (typeof MEASURES)[number];

/** Whether a count is below a share of what it was. A private key cannot be made again, so for keys any fall is. */
export function fallsBelow({ had, left }: CountChange, share: number, measure: Measure): boolean {
  return left < had * (measure === 'keys' ? 1 : share);
}

/** One count of one engine in one backup. */
export interface EngineSample {
  readonly backup: ListedBackup;
  readonly id: string;
  readonly measure: Measure;
  /**
   * The count on each basis. Undefined if the release that made the backup did not count this measure, or its manifest
   * had no room for the count.
   */
  readonly counts: Readonly<Record<Basis, number>> | undefined;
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
  const all = listedEngines(backup)?.get(id);
  if (all === undefined) return { backup, id, measure, counts: { all: unlisted('all'), lasting: unlisted('lasting') } };
  if (measure === 'keys' || measure === 'identities') {
    const separate = separateCountsOf(backup, id);
    const count = measure === 'keys' ? separate?.keys : separate?.identities?.count;
    return { backup, id, measure, counts: separate && { all: 0, lasting: count ?? 0 } };
  }
  const lasting = listedEngines(backup, 'lasting')?.get(id)?.[measure] ?? unlisted('lasting');
  return { backup, id, measure, counts: { all: all[measure], lasting } };
}

const NOTHING_TO_LOSE: CountChange = { had: 0, left: 0 };

/** Returns the counts of two samples on the basis that both backups have. */
export function compareSamples(older: EngineSample, newer: EngineSample): CountChange {
  if (older.counts === undefined || newer.counts === undefined) return NOTHING_TO_LOSE;
  const basis = commonBasis(older.backup, newer.backup);
  const change = { had: older.counts[basis], left: newer.counts[basis] };
  if (basis === 'all' || change.had === 0) return change;
  const pair = { id: older.id, older: older.backup, newer: newer.backup };
  return adjustForKind(pair, older.measure, older.measure === 'keys' ? withoutNewKeys(pair, change) : change);
}

/** Leaves the new keys out of what is left, if the digests show that others are gone. */
function withoutNewKeys({ id, older, newer }: EnginePair, change: CountChange): CountChange {
  const before = keyDigestsOf(older, id);
  const now = keyDigestsOf(newer, id);
  const lost = before === undefined || now === undefined ? 0 : countLostDigests(before, now);
  return lost === 0 ? change : { had: change.had, left: change.had - lost };
}

/** Corrects lasting counts where the storage keys of a kind of engine mislead. */
function adjustForKind(pair: EnginePair, measure: Measure, change: CountChange): CountChange {
  const { id, older, newer } = pair;
  const { had, left } = change;
  const before = listedEngines(older, 'lasting')?.get(id);
  const now = listedEngines(newer, 'lasting')?.get(id);
  if (before?.kind === 'identity') return adjustIdentities(pair, measure, change);
  // A transit engine without keys still has settings, which look like secrets of KV version 1 and must not count.
  if (before?.kind === 'transit') return { had, left: now !== undefined && now.kind === undefined ? 0 : left };
  const secrets = secretsBeforeUpgrade(pair);
  if (secrets === undefined) return change;
  // KV version 1 stores a secret in one entry and version 2 in several, so only secrets and versions are compared.
  return { had, left: measure === 'entries' ? had : secrets };
}

/**
 * Corrects the counts of the identity engine. A login creates an entity, and the next login would create another. So a
 * single identity is nothing to lose.
 */
function adjustIdentities({ id, older, newer }: EnginePair, measure: Measure, change: CountChange): CountChange {
  const [had, left] = [older, newer].map((backup) => separateCountsOf(backup, id)?.identities);
  if (had === undefined) return change;
  if (had.count <= 1 && (measure === 'identities' || had.oidcEntries === 0)) return NOTHING_TO_LOSE;
  const isLarge = measure === 'identities' && had.count > MAX_ESTIMATED_IDENTITIES;
  return isLarge && left !== undefined ? { had: had.kilobytes, left: left.kilobytes } : change;
}

/** Returns one count of an engine in both backups. */
export function changeOfEngine({ id, older, newer }: EnginePair, measure: Measure): CountChange {
  return compareSamples(takeSample(older, id, measure), takeSample(newer, id, measure));
}

/** Whether an engine is known to be gone. Only KV version 2 is: it stores its configuration while it exists. */
export function hasVanished({ id, older, newer }: EnginePair): boolean {
  return listedEngines(newer)?.has(id) !== true && (listedEngines(older)?.get(id)?.secrets ?? 0) > 0;
}

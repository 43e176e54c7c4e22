/** Compares the counts of one secrets engine in two backups. */
import type { EngineCounts } from '../archive/engine-list.ts';
import { MAX_ESTIMATED_IDENTITIES } from '../archive/identities.ts';
import { countLostDigests } from '../archive/key-digests.ts';
import { type CountChange, countsIn, type EnginePair, listsAll, secretsBeforeUpgrade } from './counts.ts';

/** The counts that are compared for each engine. The one that is most useful in a message comes first. */
export const MEASURES = ['keys', 'identities', 'secrets', 'versions', 'entries'] as const;

/** See {@link MEASURES}. */
export type Measure = (typeof MEASURES)[number];

/** Whether a count is below a share of what it was. A private key cannot be made again, so for keys any fall is. */
export function fallsBelow({ had, left }: CountChange, share: number, measure: Measure): boolean {
  return left < had * (measure === 'keys' ? 1 : share);
}

/** Returns one count of an engine: 0 if the engine is not listed, and undefined if the manifest lacks that count. */
export function countOf(engine: EngineCounts | undefined, measure: Measure): number | undefined {
  if (engine === undefined) return 0;
  if (measure !== 'identities') return engine[measure];
  return engine.kind === 'identity' ? engine.identities?.count : 0;
}

const NOTHING_TO_LOSE: CountChange = { had: 0, left: 0 };

/** Returns one count of an engine in both backups, corrected where the storage keys of its kind mislead. */
export function changeOfEngine(pair: EnginePair, measure: Measure): CountChange {
  const [before, now] = countsIn(pair);
  const had = countOf(before, measure);
  const left = countOf(now, measure);
  if (had === undefined || left === undefined) return NOTHING_TO_LOSE;
  if (before === undefined || had === 0) return { had, left };
  if (before.kind === 'identity') return adjustIdentities(before, now, measure, { had, left });
  // A transit engine without keys still has settings, which look like secrets of KV version 1 and must not count.
  if (before.kind === 'transit' && now?.kind === undefined) return { had, left: 0 };
  if (measure === 'keys') return withoutNewKeys(before, now, { had, left });
  const secrets = secretsBeforeUpgrade(pair);
  // KV version 1 stores a secret in one entry and version 2 in several, so only secrets and versions are compared.
  return secrets === undefined ? { had, left } : { had, left: measure === 'entries' ? had : secrets };
}

/** Leaves the new keys out of what is left, if the digests show that others are gone. */
function withoutNewKeys({ keyDigests }: EngineCounts, now: EngineCounts | undefined, change: CountChange): CountChange {
  const lost = keyDigests && now?.keyDigests !== undefined ? countLostDigests(keyDigests, now.keyDigests) : 0;
  return lost === 0 ? change : { had: change.had, left: change.had - lost };
}

/**
 * Corrects the counts of the identity engine. A login creates an entity, and the next login would create another. So a
 * single identity is nothing to lose.
 */
function adjustIdentities(
  { identities: had }: EngineCounts,
  now: EngineCounts | undefined,
  measure: Measure,
  change: CountChange,
): CountChange {
  if (had === undefined) return change;
  if (had.count <= 1 && (measure === 'identities' || had.oidcEntries === 0)) return NOTHING_TO_LOSE;
  const isLarge = measure === 'identities' && had.count > MAX_ESTIMATED_IDENTITIES;
  return isLarge && now?.identities ? { had: had.kilobytes, left: now.identities.kilobytes } : change;
}

/** Whether an engine is known to be gone. Only KV version 2 is: it stores its configuration while it exists. */
export function hasVanished(pair: EnginePair): boolean {
  const [before, now] = countsIn(pair);
  return now === undefined && (before?.secrets ?? 0) > 0 && listsAll(pair.newer, 'engines');
}

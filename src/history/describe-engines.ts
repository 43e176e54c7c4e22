/** Describes in words how the counts of one secrets engine differ between two backups. */
import { nameOf } from '../archive/backup-names.ts';
import type { IdKind } from '../archive/census.ts';
import { describeEngine } from '../archive/engine-kinds.ts';
import { namespaceOfMappings } from '../archive/external-keys.ts';
import type { ListedBackup } from './backup.ts';
import { type EnginePair, hasId, kindOfId, listedEngines } from './counts.ts';
import { changeOfEngine, hasVanished, type Measure, MEASURES } from './engine-changes.ts';

function wordsFor({ id, older }: EnginePair): ReturnType<typeof describeEngine> {
  return describeEngine(listedEngines(older)?.get(id)?.kind);
}

/** Says which engine is meant. The mappings of external keys have no UUID, but their namespace has. */
function identify({ id }: Pick<EnginePair, 'id'>): string {
  const namespace = namespaceOfMappings(id);
  return namespace === undefined ? `UUID ${id}` : `sys/external-keys in the namespace ${namespace}`;
}

/** A count with its unit: `1 secret`, `2 keys`. Identities are only estimated, so they get no number. */
function counted(pair: EnginePair, measure: Measure, count: number): string {
  if (measure === 'identities') return 'some identities';
  const plural = measure === 'entries' ? wordsFor(pair).unit : measure;
  return `${count} ${count === 1 ? plural.replace(/ies$/, 'y').replace(/s$/, '') : plural}`;
}

/** Returns the first measure in which the older backup has anything. */
function mainMeasure(pair: EnginePair): Measure | undefined {
  return MEASURES.find((measure) => changeOfEngine(pair, measure).had > 0);
}

function describeWhole(pair: EnginePair, measure: Measure): string {
  const size = counted(pair, measure, changeOfEngine(pair, measure).had);
  return `the ${wordsFor(pair).name} with ${size} (${identify(pair)})`;
}

/**
 * Describes the loss of an engine as a noun phrase: `the KV 2 engine with 10 secrets (UUID eb33d05a)`, or `7 of the 10
 * secrets of the KV 2 engine (UUID eb33d05a)`.
 */
export function describeLostEngine(pair: EnginePair, measure: Measure): string {
  const { had, left } = changeOfEngine(pair, measure);
  if (isEmptied(pair, measure)) return describeWhole(pair, measure);
  const entries = changeOfEngine(pair, 'entries');
  // The loss of a key is the one that is reported, so it must not hide that most roles are gone too.
  const hasLostMore = measure === 'keys' && entries.had - entries.left > Math.max(had - left, entries.left);
  const more = hasLostMore ? ` and ${describePart(pair, 'entries')}` : '';
  return `${describePart(pair, measure)}${more} of the ${wordsFor(pair).name} (${identify(pair)})`;
}

/** Whether nothing is left of an engine. Without its keys or identities, it may still have roles. */
function isEmptied(pair: EnginePair, measure: Measure): boolean {
  return measure !== 'identities' && changeOfEngine(pair, measure === 'keys' ? 'entries' : measure).left === 0;
}

function describePart(pair: EnginePair, measure: Measure): string {
  const { had, left } = changeOfEngine(pair, measure);
  if (measure === 'identities') return `${left === 0 ? 'all' : 'most'} entities and groups`;
  return measure === 'keys' && had === 1 ? 'the only key' : `${had - left} of the ${counted(pair, measure, had)}`;
}

/**
 * Returns a sentence on what the newer backup lacks of an engine.
 * @param last the key of the newest backup that has any of the lost data
 */
export function engineLossMessage(pair: EnginePair, measure: Measure, last: string): string {
  const { had, left } = changeOfEngine(pair, measure);
  if (left >= had) return `${describeWhole(pair, measure)} lost data after backup ${nameOf(last)}`;
  const lacks = describeLostEngine(pair, measure);
  const newer = nameOf(pair.newer.key);
  if (!isEmptied(pair, measure))
    return `backup ${newer} lacks ${lacks}, which the older ${nameOf(pair.older.key)} still has`;
  const isListed = listedEngines(pair.newer)?.has(pair.id) === true;
  const state = hasVanished(pair) ? 'gone' : isListed ? 'empty' : 'empty or gone';
  const has = last === pair.older.key ? 'still has it' : 'has its last state';
  return `${lacks} is ${state} in backup ${newer}, but the older ${nameOf(last)} ${has}`;
}

/** Names an auth method or a namespace, whose path only the keys of a backup would show. */
export function describeId(kind: IdKind, id: string): string {
  return `the ${kind === 'authMethods' ? 'auth method' : 'namespace'} with UUID ${id}`;
}

/** Describes the lost data of an engine, for a break that only a mark shows. */
export function describeLackedEngine(id: string, good: ListedBackup | undefined): string {
  const kind = good && kindOfId(good, id);
  if (kind !== undefined) return describeId(kind, id);
  const pair = good && { id, older: good, newer: good };
  const measure = pair && mainMeasure(pair);
  return `data of ${pair && measure ? describeWhole(pair, measure) : `the secrets engine with ${identify({ id })}`}`;
}

/** Says how much more of an engine the older backup has, such as `1 secret`. Undefined if no count is larger. */
export function describeSurplus(pair: EnginePair): string | undefined {
  return MEASURES.flatMap((measure) => {
    const { had, left } = changeOfEngine(pair, measure);
    return had > left ? counted(pair, measure, had - left) : [];
  })[0];
}

/**
 * Describes an engine whose counts are back in the newer backup, or returns undefined if they are not. A recovered
 * secret has only one version, so its earlier versions are named as lost.
 */
export function describeRegained(pair: EnginePair): string | undefined {
  const kind = kindOfId(pair.older, pair.id);
  if (kind !== undefined && hasId(pair.newer, pair.id)) return `the earlier state of ${describeId(kind, pair.id)}`;
  const main = mainMeasure(pair);
  if (main === undefined) return undefined;
  const { had, left } = changeOfEngine(pair, main);
  const isComplete = describeSurplus(pair) === undefined;
  const hasAllSecrets = main === 'secrets' && Math.min(left, changeOfEngine(pair, 'versions').left) >= had;
  if (!isComplete && !hasAllSecrets) return undefined;
  return (
    `the earlier ${isComplete ? 'state' : 'versions'} of the ${wordsFor(pair).name} (${identify(pair)}), ` +
    `which has ${counted(pair, main, left)} again (compare shows whether the data is the same)`
  );
}

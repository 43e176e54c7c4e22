/**
 * The list in a manifest by which retention follows what has an ID: engines with their counts and private keys, auth
 * methods and namespaces. It is one string, since a folder can have thousands of manifests with thousands of items.
 */
import * as z from 'zod';
import { ID_KINDS, type IdKind, MAX_IDS, type StoredIds } from './census.ts';
import { codeOfKind, type EngineKind, kindOfCode } from './engine-kinds.ts';
import type { IdentityCounts } from './identities.ts';
import { KEY_DIGEST_LENGTH, MAX_KEY_DIGESTS } from './key-digests.ts';
import type { Listable } from './lasting.ts';

const count = z.int().min(0);

/** The user data of a backup. What the server removes by itself does not count. */
export const contentsSchema = z.object({
  /** The entries of secrets engines, own policies, and the roles, users, groups and certificates of auth methods. */
  entries: count,
  /** The secrets engines with user data, in all namespaces. */
  engines: count,
  /** The items of {@link formatList}. */
  list: z.string().regex(/^[\w: -]*$/),
  /** The kinds of which the list may lack some. */
  unlisted: z.array(z.string()).readonly().optional(),
  /** The most entries and private keys that an unlisted engine can have. */
  largestUnlisted: z.object({ entries: count, keys: count }).optional(),
});

/** See {@link contentsSchema}. */
export type ManifestContents = z.output<typeof contentsSchema>;

/** What retention compares of one engine. */
export interface EngineCounts {
  /** Absent if the storage keys do not show the kind. */
  readonly kind?: EngineKind | undefined;
  readonly entries: number;
  readonly secrets: number;
  readonly versions: number;
  /** The number of private keys. Undefined if the engine may have some that were not counted. */
  readonly keys: number | undefined;
  /** Their sorted digests, unless there are too many. */
  readonly keyDigests?: string | undefined;
  /** Only for an identity store, if its identities were counted. */
  readonly identities?: IdentityCounts | undefined;
}

/** The items of a list, by their short IDs. */
export interface ListedIds extends Readonly<Record<IdKind, ReadonlySet<string>>> {
  readonly engines: ReadonlyMap<string, EngineCounts>;
}

/** The most engines in one manifest, which bounds the memory that a history takes. */
export const MAX_LISTED_ENGINES = 1_500;

const ID_LENGTH = 8;
const ID_CODES = { authMethods: 'a', namespaces: 'n' } as const;
const WITH_KEYS: ReadonlySet<EngineKind | undefined> = new Set(['transit', 'pki', 'ssh', 'external'] as const);

/** The beginning of the UUID of an engine, auth method or namespace, by which manifests and records know it. */
export const shortEngineId = (uuid: string): string => uuid.slice(0, ID_LENGTH);

/**
 * Formats a list. Items are separated by spaces, and are `<letter of the kind>:<id>`. An engine then has `:<entries>`,
 * and by its kind `:<secrets>:<versions>`, `:<keys>:<digests>` or `:<identities>:<kilobytes>:<OIDC entries>`.
 */
export function formatList(listed: ListedIds): string {
  const engines = [...listed.engines].map(([id, engine]) => [codeOfKind(engine.kind), id, ...countsOf(engine)]);
  const others = ID_KINDS.flatMap((kind) => [...listed[kind]].map((id) => [ID_CODES[kind], id]));
  return [...engines, ...others].map((item) => item.join(':')).join(' ');
}

function countsOf({ kind, entries, secrets, versions, keys, keyDigests, identities }: EngineCounts): unknown[] {
  if (kind === 'kv2') return [entries, secrets, versions];
  if (identities) return [entries, identities.count, identities.kilobytes, identities.oidcEntries];
  return WITH_KEYS.has(kind) ? [entries, keys, keyDigests].filter((each) => each !== undefined) : [entries];
}

const parsed = new WeakMap<ManifestContents, ListedIds>();

/** Reads the list of a manifest. An engine with an unknown letter has no kind, and keeps its entries. */
export function listedIds(contents: ManifestContents): ListedIds {
  return parsed.getOrInsertComputed(contents, ({ list }) => {
    const listed = { engines: new Map(), authMethods: new Set<string>(), namespaces: new Set<string>() };
    for (const [code = '', id, ...counts] of list.split(' ').map((item) => item.split(':'))) {
      const kind = ID_KINDS.find((each) => ID_CODES[each] === code);
      if (id === undefined) continue;
      if (kind === undefined) listed.engines.set(id, parseCounts(kindOfCode(code), counts));
      else listed[kind].add(id);
    }
    return listed;
  });
}

function parseCounts(kind: EngineKind | undefined, counts: readonly string[]): EngineCounts {
  const [entries = 0, first, second = 0, third = 0] = counts.map((each) => Number(each) || 0);
  const plain = { kind, entries, secrets: 0, versions: 0, keys: 0 };
  if (WITH_KEYS.has(kind)) return { ...plain, keys: first, keyDigests: counts[2] };
  if (first === undefined) return plain;
  if (kind === 'identity') return { ...plain, identities: { count: first, kilobytes: second, oidcEntries: third } };
  return kind === 'kv2' ? { ...plain, secrets: first, versions: second } : plain;
}

/**
 * Builds the list of a snapshot. Engines with private keys come first, and then those with most data. An engine without
 * data is left out, except that one of KV version 2 gets a place that is left over: that shows that it still exists.
 */
export function listContents(all: readonly Listable[], ids: StoredIds): Omit<ManifestContents, 'entries' | 'engines'> {
  const ranked = all
    .map((engine) => [engine.kind === 'external' ? engine.id : shortEngineId(engine.id), toCounts(engine)] as const)
    .filter(([, { kind, entries }]) => entries > 0 || kind === 'kv2')
    .sort(([, a], [, b]) => Math.sign(b.keys) - Math.sign(a.keys) || b.entries - a.entries);
  const leftOut = ranked.slice(MAX_LISTED_ENGINES).map(([, engine]) => engine);
  const most = (name: 'entries' | 'keys'): number => leftOut.reduce((top, each) => Math.max(top, each[name]), 0);
  const unlisted = [
    ...(leftOut.length > 0 ? ['engines'] : []),
    ...ID_KINDS.filter((kind) => ids[kind].length >= MAX_IDS),
  ];
  const list = formatList({
    engines: withDigestsThatFit(ranked.slice(0, MAX_LISTED_ENGINES)),
    authMethods: new Set(ids.authMethods.map(shortEngineId)),
    namespaces: new Set(ids.namespaces.map(shortEngineId)),
  });
  return {
    list,
    ...(unlisted.length > 0 && { unlisted }),
    ...(leftOut.length > 0 && { largestUnlisted: { entries: most('entries'), keys: most('keys') } }),
  };
}

function toCounts(engine: Listable): EngineCounts & { readonly keys: number } {
  const { kind, lasting, secrets = 0, versions = 0, keys = 0 } = engine;
  return { ...engine, kind: secrets + versions > 0 ? 'kv2' : kind, entries: lasting, secrets, versions, keys };
}

/** The engines with the most keys lose their digests first. Of two engines with one short ID, the first counts. */
function withDigestsThatFit(ranked: readonly (readonly [string, EngineCounts])[]): Map<string, EngineCounts> {
  const engines = new Map<string, EngineCounts>();
  for (const [id, engine] of ranked) engines.getOrInsert(id, engine);
  const lengthOf = ({ keyDigests = '' }: EngineCounts): number => keyDigests.length;
  let room = MAX_KEY_DIGESTS * KEY_DIGEST_LENGTH;
  for (const [id, engine] of [...engines].sort(([, a], [, b]) => lengthOf(a) - lengthOf(b)))
    if ((room -= lengthOf(engine)) < 0) engines.set(id, { ...engine, keyDigests: undefined });
  return engines;
}

/** Names what a manifest has no room for, and whose loss only counts can show. */
export function describeUnlisted(contents: ManifestContents): string[] {
  const { unlisted = [], largestUnlisted } = contents;
  const counted = listedIds(contents)
    .engines.values()
    .filter(({ keyDigests }) => keyDigests === undefined);
  const keys = counted.reduce((sum, engine) => sum + (engine.keys ?? 0), 0);
  return [
    ...(largestUnlisted?.entries ? ['the smallest engines'] : []),
    ...(keys > 0 ? [`${keys} private keys`] : []),
    ...(unlisted.includes('authMethods') ? ['the auth methods'] : []),
    ...(unlisted.includes('namespaces') ? ['the namespaces'] : []),
  ];
}

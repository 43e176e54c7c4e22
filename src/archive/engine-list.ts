import type { EngineContents } from './census.ts';
import { codeOfKind, type EngineKind, kindOfCode } from './engine-kinds.ts';
import type { IdentityCounts } from './identities.ts';

/** What retention compares of one engine. */
export interface EngineCounts {
  /** The kind of the engine. Only {@link parseLastingList} sets it, and only where the storage keys show it. */
  readonly kind?: EngineKind;
  /** The number of entries, without issued certificates. From {@link parseLastingList}, only what lasts. */
  readonly entries: number;
  readonly secrets: number;
  readonly versions: number;
}

/** Engines in one manifest. A shorter list counts as complete, also a stored one, so this number must not change. */
export const MAX_LISTED_ENGINES = 1_500;

/**
 * The bytes of all lists, with which a manifest stays below the 64 KiB that the executor reads. With counts of eight
 * digits, an engine needs up to 37 in the first two lists. {@link formatSeparateList} gets the rest, and then the IDs.
 */
export const MAX_LIST_BYTES = MAX_LISTED_ENGINES * 37;

const ID_LENGTH = 8;
const ITEM = /^([\w-]{1,8}):(\d+)(?::(\d+):(\d+))?$/;
const LEFT_OUT = /^\+(\d+)(?: |$)/;
const LASTING_ITEM = /([A-Za-z])(\d*)/gy;

/** The beginning of the UUID of an engine, auth method or namespace, by which manifests and records know it. */
export const shortEngineId = (uuid: string): string => uuid.slice(0, ID_LENGTH);

type Listable = Pick<EngineContents, 'id' | 'entries' | 'certificates' | 'secrets' | 'versions'>;

/** The largest engines first, each with its entries as they are listed. */
function listed<Engine extends Listable>(engines: readonly Engine[]): Engine[] {
  return engines
    .map((engine) => ({ ...engine, entries: engine.entries - engine.certificates }))
    .sort((a, b) => b.entries - a.entries)
    .slice(0, MAX_LISTED_ENGINES);
}

/**
 * The largest engines as a manifest lists them: `<id>:<entries>`, for KV version 2
 * `<id>:<entries>:<secrets>:<versions>`, separated by spaces. IDs are cut to eight characters. One string takes a
 * quarter of the space of indented JSON.
 */
export function formatEngineList(engines: readonly Listable[]): string {
  return listed(engines)
    .map(({ id, entries, secrets, versions }) =>
      [shortEngineId(id), entries, ...(secrets + versions > 0 ? [secrets, versions] : [])].join(':'),
    )
    .join(' ');
}

/**
 * What lasts of the engines of {@link formatEngineList}, in the same order and without separators: a letter for the
 * kind, then the count if it differs from that list's. `kt3k0` is a KV engine of version 2, a transit engine with three
 * keys, and an empty KV engine.
 */
export function formatLastingList(engines: readonly EngineContents[]): string {
  return listed(engines)
    .map(({ kind, lasting, entries }) => `${codeOfKind(kind)}${lasting === entries ? '' : lasting}`)
    .join('');
}

/** What is counted apart from the entries of an engine, because its loss does not halve them. */
export interface SeparateCounts {
  readonly keys?: number;
  readonly identities?: IdentityCounts;
}

/**
 * The {@link SeparateCounts} of those engines of {@link formatEngineList} that have any, separated by spaces:
 * `<id>:<keys>`, or for an identity store `<id>:<count>:<kilobytes>:<oidcEntries>`.
 *
 * If the manifest has no room for all, the list begins with `+<n>` and says nothing about the first n engines. Those
 * are the largest: a small engine is the one that can lose its only key, or have a single login.
 */
export function formatSeparateList(engines: readonly EngineContents[]): string {
  const items = listed(engines).map(({ id, keys, identities }) => {
    const counts = identities ? [identities.count, identities.kilobytes, identities.oidcEntries].join(':') : keys;
    return counts === undefined ? '' : ` ${shortEngineId(id)}:${counts}`;
  });
  const room = MAX_LIST_BYTES - formatEngineList(engines).length - formatLastingList(engines).length;
  let bytes = items.join('').length;
  let leftOut = 0;
  while (bytes > Math.max(0, room)) bytes -= items[leftOut++]?.length ?? 0;
  return `${leftOut > 0 ? `+${leftOut}` : ''}${items.slice(leftOut).join('')}`.trimStart();
}

/** The short IDs of the engines for which {@link formatSeparateList} had no room. Their counts are unknown, not 0. */
export function leftOutOfSeparateList(
  contents: { readonly engines?: string | undefined; readonly separate?: string | undefined } | undefined,
): ReadonlySet<string> {
  const [, count] = LEFT_OUT.exec(contents?.separate ?? '') ?? [];
  const items = count === undefined ? [] : parseItems(contents?.engines)?.slice(0, Number(count));
  return new Set(items?.map(([id]) => id));
}

/** Reads a list of {@link formatSeparateList}; undefined if there is none, or it is malformed. */
export function parseSeparateList(list: string | undefined): ReadonlyMap<string, SeparateCounts> | undefined {
  const items = splitItems(list?.replace(LEFT_OUT, ''))?.map(
    ([id, [count = 0, kilobytes, oidcEntries = 0]]): Item<SeparateCounts> => [
      id,
      kilobytes === undefined ? { keys: count } : { identities: { count, kilobytes, oidcEntries } },
    ],
  );
  return items && byId(items);
}

/** The engines of a list by their short IDs; undefined if there is no list, or it is malformed. */
export function parseEngineList(list: string | undefined): ReadonlyMap<string, EngineCounts> | undefined {
  const items = parseItems(list);
  return items && byId(items);
}

/**
 * The engines of {@link parseEngineList} in the same order, each with its kind and with the entries that last: 0
 * without user data. Undefined if a list is absent or malformed.
 */
export function parseLastingList(
  contents:
    { readonly engines?: string | undefined; readonly lasting?: { readonly engines: string } | undefined } | undefined,
): ReadonlyMap<string, EngineCounts> | undefined {
  const items = parseItems(contents?.engines);
  const list = contents?.lasting?.engines;
  if (items === undefined || list === undefined) return undefined;
  const lasting = [...list.matchAll(LASTING_ITEM)];
  if (lasting.length !== items.length || lasting.map(([text]) => text).join('') !== list) return undefined;
  return byId(
    items.map(([id, counts], at) => {
      const [, code = '', entries = ''] = lasting[at] ?? [];
      const kind = kindOfCode(code);
      return [id, { ...counts, ...(kind && { kind }), ...(entries !== '' && { entries: Number(entries) }) }];
    }),
  );
}

type Item<Counts> = readonly [id: string, counts: Counts];

function splitItems(list: string | undefined): Item<number[]>[] | undefined {
  if (list === undefined) return undefined;
  const items: Item<number[]>[] = [];
  for (const item of list.split(' ').filter(Boolean)) {
    const [, id, ...counts] = ITEM.exec(item) ?? [];
    if (id === undefined) return undefined;
    items.push([id, counts.filter(Boolean).map(Number)]);
  }
  return items;
}

function parseItems(list: string | undefined): Item<EngineCounts>[] | undefined {
  return splitItems(list)?.map(([id, [entries = 0, secrets = 0, versions = 0]]) => [
    id,
    { entries, secrets, versions },
  ]);
}

function byId<Counts>(items: readonly Item<Counts>[]): ReadonlyMap<string, Counts> {
  const engines = new Map<string, Counts>();
  // Of two engines with the same short ID, the larger one is compared.
  for (const [id, counts] of items) if (!engines.has(id)) engines.set(id, counts);
  return engines;
}

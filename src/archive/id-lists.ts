/**
 * The lists of IDs in a manifest, by which retention follows auth methods, namespaces and private keys. The IDs of
 * engines are in engine-list.ts.
 */
import { type EngineContents, ID_KINDS, type IdKind, type StoredIds } from './census.ts';
import { MAX_LISTED_ENGINES, parseSeparateList, shortEngineId } from './engine-list.ts';
import { KEY_DIGEST_LENGTH, MAX_KEY_DIGESTS } from './key-digests.ts';

/** The lists as a manifest has them. A list is absent if the manifest has no room for it. */
export type IdLists = Readonly<Partial<Record<IdKind | 'keys', string | undefined>>>;

/**
 * Formats the lists. `keys` has `<id>:<digests>` for each engine, and leaves out those with the most keys if not all
 * fit. The other lists have short IDs. Items are separated by spaces, and digests by nothing.
 * @param room the bytes that the lists may take
 */
export function formatIdLists(engines: readonly EngineContents[], ids: StoredIds, room: number): IdLists {
  const named = engines.flatMap(({ id, keyDigests }) => (keyDigests === undefined ? [] : { id, keyDigests }));
  let bytes = 0;
  let count = 0;
  const keys = named
    .sort((a, b) => a.keyDigests.length - b.keyDigests.length)
    .filter(({ keyDigests }) => (count += keyDigests.length / KEY_DIGEST_LENGTH) <= MAX_KEY_DIGESTS)
    .map(({ id, keyDigests }) => `${shortEngineId(id)}:${keyDigests}`)
    .filter((item) => (bytes += item.length + 1) <= room)
    .join(' ');
  bytes = keys.length;
  const lists = ID_KINDS.map((kind) => [kind, ids[kind].map(shortEngineId).join(' ')] as const);
  return { keys, ...Object.fromEntries(lists.filter(([, list]) => (bytes += list.length) <= room)) };
}

/** Reads the digests of each engine, by its short ID. An engine is absent if it has no keys, or was left out. */
export function parseKeyDigests(list = ''): ReadonlyMap<string, string> {
  return new Map([...list.matchAll(/([\w-]+):([\w-]*)/g)].map(([, id = '', digests = '']) => [id, digests]));
}

/** The fields of a manifest's contents that {@link describeUnlisted} reads. */
interface ListedContents {
  readonly mounts: number;
  readonly separate?: string | undefined;
  readonly ids?: IdLists | undefined;
}

/** Names what a manifest has no room for, and whose loss only counts can show. */
export function describeUnlisted({ mounts, separate, ids }: ListedContents): string[] {
  const digests = parseKeyDigests(ids?.keys);
  const counted = [...(parseSeparateList(separate) ?? [])].filter(([id]) => !digests.has(id));
  const keys = counted.reduce((sum, [, counts]) => sum + (counts.keys ?? 0), 0);
  return [
    ...(mounts > MAX_LISTED_ENGINES ? ['the smallest engines'] : []),
    ...(keys > 0 ? [`${keys} private keys`] : []),
    ...(ids?.authMethods === undefined ? ['the auth methods'] : []),
    ...(ids?.namespaces === undefined ? ['the namespaces'] : []),
  ];
}

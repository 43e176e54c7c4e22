/**
 * Converts what the releases up to 0.6.0 have stored, when it is read. No other file knows their formats, and no stored
 * object is rewritten.
 * - 0.1.0 records no restore, and 0.2.0 records one by marks beside a backup.
 * - Up to 0.3.0, the counts include entries that expire, so those backups have no counts here.
 * - 0.4.0 counts no private keys and identities, and up to 0.5.0 only engines have IDs.
 */
import { posix } from 'node:path';
import * as z from 'zod';
import { ID_KINDS } from '../../archive/census.ts';
import { kindOfCode } from '../../archive/engine-kinds.ts';
import { type EngineCounts, formatList, type ManifestContents } from '../../archive/engine-list.ts';
import { parseObjectKey } from '../../archive/keys.ts';
import { canBeLatest, type ListedBackup } from '../../history/backup.ts';
import type { Restore } from '../../history/history.ts';
import { continues } from '../../history/raft-log.ts';
import type { StoredRecord } from '../../history/records.ts';

const text = z.string().optional().catch(undefined);

const countsSchema = z.object({
  /** `<id>:<all entries>`, or for KV version 2 `<id>:<all entries>:<secrets>:<versions>`, the largest first. */
  engines: z.string().regex(/^([\w-]{1,8}:\d+(:\d+:\d+)?( |$))*$/),
  /** `engines` has, in the same order, a letter for the kind and the entries that last, if those differ. */
  lasting: z.object({ entries: z.int(), mounts: z.int(), engines: z.string().regex(/^([A-Za-z]\d*)*$/) }),
  /** `<id>:<keys>` or `<id>:<identities>:<kilobytes>:<OIDC entries>`. After `+<n>`, it omits the first n engines. */
  separate: text,
  /** `keys` has `<id>:<digests>`. A list is absent if the manifest had no room for it. */
  ids: z.object({ keys: text, authMethods: text, namespaces: text }).optional().catch(undefined),
});

type Counts = z.output<typeof countsSchema>;

const manifestSchema = z.looseObject({
  contents: countsSchema.optional().catch(undefined),
  openbao: z.looseObject({ version: text }).optional().catch(undefined),
});

/** A list of this length may have left out smaller engines. */
const FULL_LIST = 1_500;

/** Converts the JSON of a manifest of version 1 to version 2. */
export function convertManifest(value: unknown): unknown {
  const data = manifestSchema.parse(value);
  // The first manifests name no product, and the first release of OpenBao was 2.0.
  const product = data.openbao?.version?.startsWith('1.') === true ? 'vault' : undefined;
  return { product, ...(value as object), version: 2, contents: data.contents && convertCounts(data.contents) };
}

const itemsOf = (list = ''): string[][] => list.split(' ').flatMap((item) => (item === '' ? [] : [item.split(':')]));
const byId = (list: string | undefined): Map<string, string[]> =>
  new Map(itemsOf(list).map(([id = '', ...rest]) => [id, rest]));

function convertCounts(counts: Counts): ManifestContents | undefined {
  const { lasting, ids } = counts;
  const engines = convertEngines(counts);
  if (engines === undefined) return undefined;
  const all = itemsOf(counts.engines);
  const most = all.length < FULL_LIST ? undefined : Number(all.at(-1)?.[1]);
  const idsOf = (list: string | undefined): Set<string> => new Set(byId(list).keys());
  return {
    entries: lasting.entries,
    engines: lasting.mounts,
    list: formatList({ engines, authMethods: idsOf(ids?.authMethods), namespaces: idsOf(ids?.namespaces) }),
    unlisted: [...(most ? ['engines'] : []), ...ID_KINDS.filter((kind) => ids?.[kind] === undefined), 'externalKeys'],
    ...(most && { largestUnlisted: { entries: most, keys: most } }),
  };
}

/** Joins the four lists of engines. Returns undefined if they do not fit each other. */
function convertEngines({ engines: list, lasting, separate, ids }: Counts): Map<string, EngineCounts> | undefined {
  const all = itemsOf(list);
  const kinds = [...lasting.engines.matchAll(/(\D)(\d*)/g)];
  if (kinds.length !== all.length) return undefined;
  const countedApart = readSeparate(separate, byId(ids?.keys));
  const engines = new Map<string, EngineCounts>();
  for (const [at, [id = '', ...counts]] of all.entries()) {
    const engine = { ...convertEngine(counts, kinds[at] ?? []), ...countedApart(id, at) };
    if (engine.entries > 0 || engine.kind === 'kv2') engines.getOrInsert(id, engine);
  }
  return engines;
}

function convertEngine(counts: readonly string[], [, code = '', lasting]: readonly string[]): EngineCounts {
  const [all = 0, secrets = 0, versions = 0] = counts.map(Number);
  const kind = secrets + versions > 0 ? 'kv2' : kindOfCode(code);
  return { kind, entries: lasting ? Number(lasting) : all, secrets, versions, keys: undefined };
}

/** Returns a function that gives the keys or identities of the engine at a position, if they were counted. */
function readSeparate(
  list: string | undefined,
  digests: ReadonlyMap<string, string[]>,
): (id: string, at: number) => Partial<EngineCounts> {
  const items = byId(list);
  const firstCounted = list === undefined ? Infinity : Number(/^\+(\d+)/.exec(list)?.[1] ?? 0);
  return (id, at) => {
    if (at < firstCounted) return {};
    const [count = 0, kilobytes, oidcEntries = 0] = items.get(id)?.map(Number) ?? [];
    if (kilobytes !== undefined) return { identities: { count, kilobytes, oidcEntries } };
    return { keys: count, keyDigests: digests.get(id)?.[0] };
  };
}

/** The suffixes of the marks by which 0.2.0 records a restore, beside the last backup of the replaced data. */
export const RESTORE_MARKS = ['revised', 'replaced', 'replacing'] as const;

/** The suffixes of all sidecars that are no longer written. Those with counts are only deleted with their backup. */
export const FORMER_SIDECARS = [...RESTORE_MARKS, 'counts', 'lasting'] as const;

/** The content of the {@link RESTORE_MARKS}. */
export const replacedSchema = z.object({
  /** The key of the backup that was restored. */
  key: z.string(),
  /** The cluster ID after the restore. */
  clusterId: z.string(),
  /** The addresses of the servers that received the snapshot. */
  addresses: z.array(z.string()).readonly(),
  /** Whether the run saw that the old data is gone. */
  proven: z.boolean(),
  time: z.iso.datetime().optional().catch(undefined),
});

/** See {@link replacedSchema}. */
type Replaced = z.output<typeof replacedSchema>;

/** One of the {@link RESTORE_MARKS}, with the key of the backup beside which it stands. */
export type RestoreMark = StoredRecord<Replaced> & { readonly beside: string };

/**
 * Returns the restores that have no record.
 * @param recorded a copy may have a record for a mark, too
 * @param backups sorted by key
 */
export function convertRestores(
  marks: readonly RestoreMark[],
  recorded: readonly Restore[],
  backups: readonly ListedBackup[],
): Restore[] {
  const nameOf = ({ restored }: Restore): string | undefined => restored && posix.basename(restored);
  const isRecorded = (marked: Restore): boolean =>
    recorded.some(
      (other) =>
        other.copied === true &&
        (nameOf(marked) ?? '') === nameOf(other) &&
        Number(other.time) >= Number(marked.time) &&
        other.takesOver === marked.takesOver,
    );
  const marked = marks.map((mark) => restoreOfMark(mark, backups)).filter((each) => !isRecorded(each));
  return [...marked, ...backups.flatMap((backup) => impliedRestore(backup, backups) ?? [])];
}

function restoreOfMark(
  { key: record, beside, content, received }: RestoreMark,
  backups: readonly ListedBackup[],
): Restore {
  const backup = backups.find(({ key }) => key === beside);
  const { time: made = new Date(0) } = parseObjectKey(beside) ?? {};
  const restore = { record, time: made, received, origin: backup?.origin, takesOver: false, beside };
  if (content === undefined) return restore;
  const { key: restored, clusterId, addresses, proven, time = '' } = content;
  const takesOver = proven && isIntended(beside, clusterId) && !isOfOtherServers(backup, backups);
  return {
    ...restore,
    time: new Date(Math.max(+made, Date.parse(time) || 0)),
    restored,
    takesOver,
    clusterId,
    addresses,
  };
}

/** 0.2.0 took a restore as a take-over if it followed a pre-restore backup, or changed the cluster ID. */
function isIntended(beside: string, clusterId: string): boolean {
  const { kind, clusterId: before = '' } = parseObjectKey(beside) ?? {};
  return kind === 'pre-restore' || !clusterId.startsWith(before);
}

/** Returns the eligible backups before and after a backup. */
function around({ key }: ListedBackup, backups: readonly ListedBackup[]): [ListedBackup[], ListedBackup | undefined] {
  const eligible = backups.filter(canBeLatest);
  return [eligible.filter((each) => each.key < key), eligible.find((each) => each.key > key)];
}

/** Whether a pre-restore backup does not continue the backup before it, while the next one does. */
function isOfOtherServers(saved: ListedBackup | undefined, backups: readonly ListedBackup[]): boolean {
  if (saved === undefined || canBeLatest(saved)) return false;
  const [earlier, next] = around(saved, backups);
  const previous = earlier.at(-1);
  return previous !== undefined && next !== undefined && continues(previous, next) && !continues(previous, saved);
}

/** After a pre-restore backup of 0.1.0, only an earlier cluster ID that returns shows whose data was restored. */
function impliedRestore(saved: ListedBackup, backups: readonly ListedBackup[]): Restore | undefined {
  if (canBeLatest(saved) || saved.executor !== '0.1.0') return undefined;
  const [earlier, next] = around(saved, backups);
  const last = earlier.findLast(({ cluster }) => cluster.id === next?.cluster.id);
  if (next === undefined || last === undefined || last === earlier.at(-1)) return undefined;
  const { key, finished, stored = finished } = saved;
  const { origin, cluster } = next;
  return { record: key, beside: key, time: finished, received: stored, origin, takesOver: true, clusterId: cluster.id };
}

/**
 * Reads the counts of stored entries from manifests, and makes those of two backups comparable.
 *
 * A manifest has up to two sets of counts. One covers all entries, and every release writes it. The other, the lasting
 * counts, covers only user data that the server never removes by itself. Two backups are compared by their lasting
 * counts if both have them, and otherwise by all entries.
 */
import { ID_KINDS, type IdKind } from '../archive/census.ts';
import {
  type EngineCounts,
  leftOutOfSeparateList,
  parseEngineList,
  parseLastingList,
  parseSeparateList,
  type SeparateCounts,
} from '../archive/engine-list.ts';
import { parseKeyDigests } from '../archive/id-lists.ts';
import type { ListedBackup } from './backup.ts';
import { comparableContents } from './earlier-releases.ts';

/** The set of counts by which backups are compared. */
export type Basis = 'lasting' | 'all';

/** The secrets engines of a backup by their short IDs, largest first. */
export type Engines = ReadonlyMap<string, EngineCounts>;

/** A count that reaches this share of an earlier count stands for about the same data. */
export const REGAINED = 0.9;

interface ParsedLists extends Readonly<Record<Basis, Engines | undefined>> {
  readonly separate: ReadonlyMap<string, SeparateCounts> | undefined;
  readonly leftOut: ReadonlySet<string>;
  readonly keyDigests: ReadonlyMap<string, string>;
  readonly ids: Readonly<Record<IdKind, ReadonlySet<string>>>;
}

const parsed = new WeakMap<ListedBackup, ParsedLists>();

const setOf = (list: string | undefined): ReadonlySet<string> => new Set(list?.split(' '));

function listsOf(backup: ListedBackup): ParsedLists {
  const { contents } = backup;
  const lists = parsed.get(backup) ?? {
    all: parseEngineList(contents?.engines),
    lasting: parseLastingList(contents),
    separate: parseSeparateList(contents?.separate),
    leftOut: leftOutOfSeparateList(contents),
    keyDigests: parseKeyDigests(contents?.ids?.keys),
    ids: { authMethods: setOf(contents?.ids?.authMethods), namespaces: setOf(contents?.ids?.namespaces) },
  };
  parsed.set(backup, lists);
  return lists;
}

/** Returns the secrets engines that a manifest lists, or undefined if it has no list for this basis. */
export function listedEngines(backup: ListedBackup, basis: Basis = 'all'): Engines | undefined {
  return listsOf(backup)[basis];
}

/** Returns the private keys and identities of an engine, or undefined if the manifest does not count them. */
export function separateCountsOf(backup: ListedBackup, id: string): SeparateCounts | undefined {
  const { separate, leftOut } = listsOf(backup);
  return separate === undefined || leftOut.has(id) ? undefined : (separate.get(id) ?? {});
}

/** Returns the digests of an engine's private keys, if it has any and the manifest lists them. */
export function keyDigestsOf(backup: ListedBackup, id: string): string | undefined {
  return listsOf(backup).keyDigests.get(id);
}

/** Returns whether a short ID is that of an auth method or of a namespace in a backup, if it is either. */
export function kindOfId(backup: ListedBackup, id: string): IdKind | undefined {
  return ID_KINDS.find((kind) => listsOf(backup).ids[kind].has(id));
}

/** Whether a backup is known to have the engine, auth method or namespace with this short ID. */
export function hasId(backup: ListedBackup, id: string): boolean {
  return listedEngines(backup)?.has(id) === true || kindOfId(backup, id) !== undefined;
}

/** Returns the best set of counts that all of these backups have. */
export function commonBasis(...backups: readonly ListedBackup[]): Basis {
  return backups.every((backup) => listedEngines(backup, 'lasting') !== undefined) ? 'lasting' : 'all';
}

/** One count in two backups: what the older backup `had`, and what is `left` in the newer one. */
export interface CountChange {
  readonly had: number;
  readonly left: number;
}

/** The total counts of two backups. */
export interface Totals {
  readonly entries: CountChange;
  readonly mounts: CountChange;
  /** A number that is added to both counts of entries before they are compared. See {@link NEW_SERVER}. */
  readonly base: number;
}

/**
 * The approximate number of entries of a new server, none of which is lasting user data. It is added to lasting totals.
 * Otherwise a server with few secrets would lose half of its data with every small engine that is removed.
 */
const NEW_SERVER = 36;

/** Returns the total counts of two backups on the same basis, or undefined if one of the backups has no counts. */
export function comparableTotals(older: ListedBackup, newer: ListedBackup): Totals | undefined {
  const before = older.contents;
  const now = comparableContents(newer, older);
  if (before === undefined || now === undefined) return undefined;
  if (before.lasting !== undefined && now.lasting !== undefined) {
    const had = before.lasting;
    const left = now.lasting;
    return {
      entries: { had: had.entries, left: left.entries },
      mounts: { had: had.mounts, left: left.mounts },
      base: NEW_SERVER,
    };
  }
  return {
    entries: { had: withoutCertificates(before, now), left: withoutCertificates(now, before) },
    mounts: { had: before.mounts, left: now.mounts },
    base: 0,
  };
}

/**
 * Whether the newer backup has at least this share of the older backup's entries. Old versions of secrets that still
 * exist count as present. The result is true if a backup has no counts.
 */
export function keepsShare(older: ListedBackup, newer: ListedBackup, share: number): boolean {
  const totals = comparableTotals(older, newer);
  if (totals === undefined) return true;
  const { entries, base } = totals;
  const lacking = (entries.had + base) * share - (entries.left + base);
  if (lacking <= 0) return true;
  const ids = [...(listedEngines(older)?.keys() ?? [])];
  return ids.reduce((sum, id) => sum + lostOldVersions({ id, older, newer }), 0) >= lacking;
}

/** One engine in an older and a newer backup. */
export interface EnginePair {
  readonly id: string;
  readonly older: ListedBackup;
  readonly newer: ListedBackup;
}

/**
 * Returns how many entries a KV 2 engine has lost although its secrets still exist, or 0 if it has lost secrets too.
 * Storage keys do not show which secret a version belongs to, so the engine needs at least one version for each secret.
 */
export function lostOldVersions(pair: EnginePair): number {
  const [had, left] = [pair.older, pair.newer].map((backup) => listedEngines(backup)?.get(pair.id));
  if (had === undefined || left === undefined || had.versions === 0) return 0;
  const withValue = ({ secrets, versions }: EngineCounts): number => Math.min(secrets, versions);
  const secrets = secretsBeforeUpgrade(pair) ?? withValue(left);
  return secrets > 0 && secrets >= withValue(had) * REGAINED ? Math.max(0, had.entries - left.entries) : 0;
}

/**
 * Returns the number of secrets of a KV 2 engine that is of version 1 again, as after the restore of a backup from
 * before its upgrade. Returns undefined for any other engine.
 */
export function secretsBeforeUpgrade({ id, older, newer }: EnginePair): number | undefined {
  if (listedEngines(older, 'lasting')?.get(id)?.kind !== 'kv2') return undefined;
  const left = listedEngines(newer, 'lasting')?.get(id);
  return left?.kind === undefined ? left?.entries : undefined;
}

/**
 * Whether the older backup has user data in a secrets engine, and the newer one has none. Identities and policies do
 * not count here, because the login of the backups leaves some.
 */
export function hasLostAllEngines(older: ListedBackup, newer: ListedBackup): boolean {
  const hasData = (backup: ListedBackup): boolean | undefined =>
    listedEngines(backup, 'lasting')
      ?.values()
      .some(({ kind, entries }) => kind !== 'identity' && entries > 0);
  return hasData(older) === true && hasData(newer) === false;
}

type Contents = NonNullable<ListedBackup['contents']>;

/** Returns the number of entries without issued certificates, if both backups count those. A tidy of PKI is no loss. */
function withoutCertificates({ entries, certificates = 0 }: Contents, other: Contents): number {
  return other.certificates === undefined ? entries : entries - certificates;
}

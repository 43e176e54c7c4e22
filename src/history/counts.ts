/** Reads the counts of user data from manifests, and compares the totals of two backups. */
import { ID_KINDS, type IdKind } from '../archive/census.ts';
import { type EngineCounts, listedIds } from '../archive/engine-list.ts';
import type { ListedBackup } from './backup.ts';

/** A count that reaches this share of an earlier count stands for about the same data. */
export const REGAINED = 0.9;

/** Returns the secrets engines that a manifest lists, by their short IDs, or undefined if it has no counts. */
export function listedEngines({ contents }: ListedBackup): ReadonlyMap<string, EngineCounts> | undefined {
  return contents && listedIds(contents).engines;
}

/** Whether a manifest lists all that its backup has of a kind. */
export function listsAll({ contents }: ListedBackup, kind: IdKind | 'engines' | 'externalKeys'): boolean {
  return contents !== undefined && contents.unlisted?.includes(kind) !== true;
}

/** Returns whether a short ID is that of an auth method or of a namespace in a backup, if it is either. */
export function kindOfId({ contents }: ListedBackup, id: string): IdKind | undefined {
  return contents && ID_KINDS.find((kind) => listedIds(contents)[kind].has(id));
}

/** Whether a backup is known to have the engine, auth method or namespace with this short ID. */
export function hasId(backup: ListedBackup, id: string): boolean {
  return listedEngines(backup)?.has(id) === true || kindOfId(backup, id) !== undefined;
}

/** One count in two backups: what the older backup `had`, and what is `left` in the newer one. */
export interface CountChange {
  readonly had: number;
  readonly left: number;
}

/** Returns a total of two backups. It is 0 for a backup without counts. */
export function changeOfTotal(older: ListedBackup, newer: ListedBackup, total: 'entries' | 'engines'): CountChange {
  return { had: older.contents?.[total] ?? 0, left: newer.contents?.[total] ?? 0 };
}

/**
 * The approximate number of entries of a new server, none of which is user data. It is added to the totals. Otherwise a
 * server with few secrets would lose half of its data with every small engine that is removed.
 */
const NEW_SERVER = 36;

/**
 * Whether the newer backup has at least this share of the older backup's entries. Old versions of secrets that still
 * exist count as present. The result is true if a backup has no counts.
 */
export function keepsShare(older: ListedBackup, newer: ListedBackup, share: number): boolean {
  const { had, left } = changeOfTotal(older, newer, 'entries');
  const lacking = (had + NEW_SERVER) * share - (left + NEW_SERVER);
  if (lacking <= 0 || newer.contents === undefined) return true;
  const ids = [...(listedEngines(older)?.keys() ?? [])];
  return ids.reduce((sum, id) => sum + lostOldVersions({ id, older, newer }), 0) >= lacking;
}

/** One engine in an older and a newer backup. */
export interface EnginePair {
  readonly id: string;
  readonly older: ListedBackup;
  readonly newer: ListedBackup;
}

/** Returns the counts of an engine in the older and in the newer backup, as far as they list it. */
export function countsIn({ id, older, newer }: EnginePair): [EngineCounts | undefined, EngineCounts | undefined] {
  return [listedEngines(older)?.get(id), listedEngines(newer)?.get(id)];
}

/**
 * Returns how many entries a KV 2 engine has lost although its secrets still exist, or 0 if it has lost secrets too.
 * Storage keys do not show which secret a version belongs to, so the engine needs at least one version for each secret.
 */
export function lostOldVersions(pair: EnginePair): number {
  const [had, left] = countsIn(pair);
  if (had === undefined || left === undefined || had.versions === 0) return 0;
  const withValue = ({ secrets, versions }: EngineCounts): number => Math.min(secrets, versions);
  const secrets = secretsBeforeUpgrade(pair) ?? withValue(left);
  return secrets > 0 && secrets >= withValue(had) * REGAINED ? Math.max(0, had.entries - left.entries) : 0;
}

/**
 * Returns the number of secrets of a KV 2 engine that is of version 1 again, as after the restore of a backup from
 * before its upgrade. Returns undefined for any other engine.
 */
export function secretsBeforeUpgrade(pair: EnginePair): number | undefined {
  const [had, left] = countsIn(pair);
  return had?.kind === 'kv2' && left?.kind === undefined ? left?.entries : undefined;
}

/**
 * Whether a backup has user data in a secrets engine; undefined if it has no counts. Identities and policies do not
 * count here, because the login of the backups leaves some.
 */
export function hasSecrets(backup: ListedBackup): boolean | undefined {
  return listedEngines(backup)
    ?.values()
    .some(({ kind, entries }) => kind !== 'identity' && entries > 0);
}

/** Whether the older backup has user data in a secrets engine, and the newer one has none. */
export function hasLostAllEngines(older: ListedBackup, newer: ListedBackup): boolean {
  return hasSecrets(older) === true && hasSecrets(newer) === false;
}

/**
 * Reads the counts of stored entries from manifests, and makes those of two backups comparable.
 *
 * A manifest has up to two sets of counts. One covers all entries, and every release writes it. The other, the lasting
 * counts, covers only user data that the server never removes by itself. Two backups are compared by their lasting
 * counts if both have them, and otherwise by all entries.
 */
import { type EngineCounts, parseEngineList, parseLastingList } from '../archive/engine-list.ts';
import type { ListedBackup } from './backup.ts';
import { comparableContents } from './earlier-releases.ts';

/** The set of counts by which backups are compared. */
export type Basis = 'lasting' | 'all';

/** The secrets engines of a backup by their short IDs, largest first. */
export type Engines = ReadonlyMap<string, EngineCounts>;

const parsed = new WeakMap<ListedBackup, Readonly<Record<Basis, Engines | undefined>>>();

/** Returns the secrets engines that a manifest lists, or undefined if it has no list for this basis. */
export function listedEngines(backup: ListedBackup, basis: Basis = 'all'): Engines | undefined {
  const { contents } = backup;
  if (!parsed.has(backup))
    parsed.set(backup, { all: parseEngineList(contents?.engines), lasting: parseLastingList(contents) });
  return parsed.get(backup)?.[basis];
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
  const [before, now] = [older.contents, comparableContents(newer, older)];
  if (before === undefined || now === undefined) return undefined;
  if (before.lasting !== undefined && now.lasting !== undefined) {
    const [had, left] = [before.lasting, now.lasting];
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

/** Whether the newer backup has at least this share of the older backup's entries. */
export function keepsShare({ entries: { had, left }, base }: Totals, share: number): boolean {
  return left + base >= (had + base) * share;
}

type Contents = NonNullable<ListedBackup['contents']>;

/** Returns the number of entries without issued certificates, if both backups count those. A tidy of PKI is no loss. */
function withoutCertificates({ entries, certificates = 0 }: Contents, other: Contents): number {
  return other.certificates === undefined ? entries : entries - certificates;
}

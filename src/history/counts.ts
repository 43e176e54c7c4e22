/**
 * What the manifest of a backup counts. It has two sets of counts: all entries, as every release writes them, and only those that last.
 * Only like is compared with like, so two backups are compared by what lasts if both count that.
 */
import { parseEngineList, parseLastingList, type EngineCounts } from '../archive/engine-list.ts';
import type { ListedBackup } from './backup.ts';
import { comparableContents } from './earlier-releases.ts';

/** Which of the two sets. */
export type Basis = 'lasting' | 'all';

/** The engines of a backup by their short IDs, largest first. */
export type Engines = ReadonlyMap<string, EngineCounts>;

const parsed = new WeakMap<ListedBackup, Readonly<Record<Basis, Engines | undefined>>>();

/** Undefined if the manifest has no such list. */
export function enginesOf(backup: ListedBackup, basis: Basis = 'all'): Engines | undefined {
  const { contents } = backup;
  if (!parsed.has(backup))
    parsed.set(backup, { all: parseEngineList(contents?.engines), lasting: parseLastingList(contents) });
  return parsed.get(backup)?.[basis];
}

/** The counts that all of these backups have. */
export function basisOf(...backups: readonly ListedBackup[]): Basis {
  return backups.every((each) => enginesOf(each, 'lasting') !== undefined) ? 'lasting' : 'all';
}

/** A count of an older and a newer backup. */
export interface Change {
  readonly had: number;
  readonly left: number;
}

/** The counts of two backups as a whole. */
export interface Totals {
  readonly entries: Change;
  readonly mounts: Change;
  /** To add to both counts of entries before one is divided by the other. */
  readonly base: number;
}

/**
 * About the entries of a new server, none of which lasts as user data. Without them, a server with few secrets would lose half of its
 * data with every small engine.
 */
const NEW_SERVER = 36;

/** Undefined if one of the backups has no counts. */
export function totalsOf(older: ListedBackup, newer: ListedBackup): Totals | undefined {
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

/** Whether the newer backup has at least this share of the entries. */
export function keepsShare({ entries: { had, left }, base }: Totals, share: number): boolean {
  return left + base >= (had + base) * share;
}

type Contents = NonNullable<ListedBackup['contents']>;

/** Issued certificates are left out if both backups count them: a tidy is no loss. */
function withoutCertificates({ entries, certificates = 0 }: Contents, other: Contents): number {
  return other.certificates === undefined ? entries : entries - certificates;
}

import { isOlder } from '../../src/base/version.ts';
import { isLogin } from './auth-methods.ts';
import { clusterIdIn } from './first-data.ts';
import type { Request } from './messages.ts';
import type { Entries } from './storage.ts';

/** A restore that a server got as a standby. */
export interface MissedRestore {
  /** The entries as it saw them until then. */
  readonly before: Entries;
  readonly now: Entries;
}

/** Matches the paths of snapshots. A standby redirects these requests instead of forwarding them. */
export const SNAPSHOT_PATH = /^sys\/storage\/raft\/snapshot(-force)?$/;

/** The keys that a server has in memory. */
const CACHED = /^(core\/(mounts|auth|cluster)|sys\/policy)\//;

/** Whether a standby of a version redirects a restore. Before 2.7.3 it takes the snapshot, fails and seals itself. */
export function redirectsRestore(version: string): boolean {
  return !isOlder(version, '2.7.3');
}

/**
 * Whether a standby tries a request on its own data first, as it does from OpenBao 2.5 on, with or without a leader.
 */
export function isTriedAtStandby(
  version: string,
  missed: MissedRestore | undefined,
  { method, path }: Request,
): boolean {
  if (isLogin(path)) return true;
  // It hashes tokens with the salt of the earlier cluster, and finds none.
  if (missed && clusterIdIn(missed.before) !== clusterIdIn(missed.now)) return false;
  if (SNAPSHOT_PATH.test(path)) return method === 'GET' || !redirectsRestore(version);
  return ['GET', 'LIST'].includes(method) && !path.includes('/autopilot/');
}

/** The entries as a server sees them: a standby does not notice what a restore has changed in mounts and policies. */
export function entriesSeenBy(missed: MissedRestore | undefined, entries: Entries): Entries {
  if (missed === undefined) return entries;
  const { before, now } = missed;
  const seen = new Map(entries);
  for (const key of [...before.keys(), ...now.keys()]) {
    if (!CACHED.test(key) || entries.get(key) !== now.get(key)) continue;
    if (before.has(key)) seen.set(key, before.get(key));
    else seen.delete(key);
  }
  return seen;
}

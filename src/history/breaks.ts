import type { BackupManifest } from '../snapshot/manifest.ts';
import { isOtherLog } from './raft-log.ts';

/**
 * The last backup that has the cluster ID of the newest, but is of other servers: one of the two is of a clone, or the servers were
 * built again. Each kept backup is compared, so thinning cannot invent a break, and a clone's own backups do not hide one.
 * @param open the backups of one origin since the last accepted one, oldest first, up to the newest
 */
export function findOtherServers(open: readonly BackupManifest[]): BackupManifest | undefined {
  const newest = open.at(-1);
  if (newest === undefined || newest.kind === 'pre-restore') return undefined;
  return open.findLast(
    (each) =>
      each.kind !== 'pre-restore' && each.cluster.id === newest.cluster.id && isOtherLog(each, newest),
  );
}

/** Why two backups are a break, for people. */
export function describeOtherServers(newest: string, other: string): string {
  return `${newest}: is of other servers than ${other}. One of them is of a clone, or the servers were built again`;
}

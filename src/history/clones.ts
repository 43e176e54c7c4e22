/**
 * Safeguards against a clone that has grown since its restore. Its snapshots look like those of servers that were all replaced, so
 * they open no break. But a chain of shared members leads to the replacements, unless all went between two backups.
 */
import { nameOf } from '../archive/backup-names.ts';
import { isFromElsewhere } from './addresses.ts';
import { isOfOperator, isOrdinary, type ListedBackup } from './backup.ts';
import { sinceTakeOver, type Line, type Viewpoint } from './line.ts';
import { hasMemberAt } from './raft-log.ts';

/** Bounds what is kept where servers change all the time. */
export const MAX_OTHER_SERVERS = 3;

/**
 * The backups of servers from which no chain of shared members leads to those of `newest`, and which no acceptance or take-over has
 * followed. Each set of servers has a list, and the newest comes first.
 */
export function backupsOfStrangers({ steps }: Line, newest: ListedBackup): ListedBackup[][] {
  if (isOfOperator(newest) || newest.raft.members === undefined) return [];
  const own = { members: new Set(newest.raft.members), backups: [] as ListedBackup[] };
  const sets = [own];
  for (const { backup } of sinceTakeOver(steps).toReversed()) {
    const { members } = backup.raft;
    if (members === undefined || backup.cluster.id !== newest.cluster.id || backup.origin !== newest.origin)
      continue;
    const set = sets.find((each) => members.some((member) => each.members.has(member)));
    if (set === undefined) sets.push({ members: new Set(members), backups: [backup] });
    else {
      for (const member of members) set.members.add(member);
      set.backups.push(backup);
    }
  }
  return sets.slice(1).map(({ backups }) => backups);
}

/** The last backup of the servers that a command names, if `latest` is of strangers to them. */
export function lastOfNamedServers(
  line: Line,
  latest: ListedBackup,
  view: Viewpoint,
): ListedBackup | undefined {
  const { addresses, raftAddress } = view;
  const others = backupsOfStrangers(line, latest).flat().filter(isOrdinary);
  // Servers that back up through 127.0.0.1 all have one address, so a member counts first.
  if (raftAddress !== undefined) {
    const ofMember = [latest, ...others].find((each) => hasMemberAt(each, raftAddress));
    if (ofMember !== undefined) return ofMember === latest ? undefined : ofMember;
  }
  if (addresses === undefined || !isFromElsewhere(latest, addresses)) return undefined;
  return others.find((each) => each.source !== undefined && !isFromElsewhere(each, addresses));
}

/** Why `latest` is in doubt if {@link lastOfNamedServers} finds a backup. */
export function strangerMessage(latest: ListedBackup, own: ListedBackup): string {
  return `backup ${nameOf(latest.key)} has no server in common with the older ${nameOf(own.key)}, which is of the servers that you have named. It may be of a clone`;
}

/**
 * Safeguards against a clone whose members have changed since its restore. Its snapshots look like those of a cluster
 * whose servers were all replaced, so they open no break.
 *
 * The difference is that a chain of shared members leads from old servers to their replacements, unless all were
 * replaced between two backups. Servers that no such chain connects with the newest backup are called strangers.
 */
import { nameOf } from '../archive/backup-names.ts';
import { isFromElsewhere } from './addresses.ts';
import { canBeLatest, hasOperatorOrigin, type ListedBackup } from './backup.ts';
import { type CallerContext, type Lineage, sinceTakeOver } from './lineage.ts';
import { hasMemberAt } from './raft-log.ts';

/**
 * For how many other servers, or sets of servers, retention keeps backups. This is a bound for servers that change
 * often.
 */
export const MAX_OTHER_SERVERS = 3;

/**
 * Returns the backups of strangers to `newest` that no acceptance or take-over has followed. There is one list for each
 * set of servers. The lists, and the backups in each list, are sorted newest first.
 */
export function backupsOfStrangers({ compared }: Lineage, newest: ListedBackup): ListedBackup[][] {
  if (hasOperatorOrigin(newest) || newest.raft.members === undefined) return [];
  const own = { members: new Set(newest.raft.members), backups: [] as ListedBackup[] };
  const sets = [own];
  for (const { backup } of sinceTakeOver(compared).toReversed()) {
    const { members } = backup.raft;
    if (members === undefined || backup.cluster.id !== newest.cluster.id || backup.origin !== newest.origin) continue;
    const set = sets.find((servers) => members.some((member) => servers.members.has(member)));
    if (set === undefined) sets.push({ members: new Set(members), backups: [backup] });
    else {
      for (const member of members) set.members.add(member);
      set.backups.push(backup);
    }
  }
  return sets.slice(1).map(({ backups }) => backups);
}

/** Returns the last backup of the servers that a command names, if they are strangers to the servers of `latest`. */
export function lastOfNamedServers(
  lineage: Lineage,
  latest: ListedBackup,
  context: CallerContext,
): ListedBackup | undefined {
  const { addresses, raftAddress } = context;
  const others = backupsOfStrangers(lineage, latest).flat().filter(canBeLatest);
  // The Raft member is checked before the address, because all servers that back up through 127.0.0.1 have one address.
  if (raftAddress !== undefined) {
    const ofMember = [latest, ...others].find((backup) => hasMemberAt(backup, raftAddress));
    if (ofMember !== undefined) return ofMember === latest ? undefined : ofMember;
  }
  if (addresses === undefined || !isFromElsewhere(latest, addresses)) return undefined;
  return others.find((backup) => backup.source !== undefined && !isFromElsewhere(backup, addresses));
}

/** Returns the message that `latest` is in doubt, for a backup that {@link lastOfNamedServers} has found. */
export function strangerMessage(latest: ListedBackup, own: ListedBackup): string {
  return (
    `backup ${nameOf(latest.key)} has no server in common with the older ${nameOf(own.key)}, ` +
    'which is of the servers that you have named. It may be of a clone'
  );
}

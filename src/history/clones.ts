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
import { hasMemberAt, sharesNoMember } from './raft-log.ts';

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

/** A backup that may be the cluster's last one, while `latest` may be that of a clone. */
export interface StrangerDoubt {
  /** The key of that backup. */
  readonly alternative: string;
  readonly message: string;
}

/**
 * Returns the doubt about `latest` if the servers that a command names are strangers to its servers. New servers belong
 * to neither side, so for a rebuild any stranger is a doubt.
 */
export function findStrangerDoubt(
  lineage: Lineage,
  latest: ListedBackup,
  { addresses, raftAddress = '', clusterId = latest.cluster.id }: CallerContext,
): StrangerDoubt | undefined {
  // The Raft member is checked before the address, because all servers that back up through 127.0.0.1 have one address.
  if (hasMemberAt(latest, raftAddress)) return undefined;
  const others = backupsOfStrangers(lineage, latest).flat().filter(canBeLatest);
  const named = others.find((backup) => hasMemberAt(backup, raftAddress)) ?? lastFrom(addresses, latest, others);
  const other = named ?? (clusterId === latest.cluster.id ? undefined : others[0]);
  if (other === undefined) return undefined;
  const whose = named
    ? 'which is of the servers that you have named'
    : 'and neither is of the servers that you have named';
  const apart = `backup ${nameOf(latest.key)} has no server in common with the older ${nameOf(other.key)}`;
  return { alternative: other.key, message: `${apart}, ${whose}. It may be of a clone` };
}

/**
 * Whether a backup of another origin may be the cluster's, and `latest` that of a clone: the two have no server in
 * common, and a restore names the servers of that backup, or new ones.
 */
export function mayBeOfNamedServers(
  other: ListedBackup,
  latest: ListedBackup,
  { raftAddress = '', clusterId = latest.cluster.id }: CallerContext,
): boolean {
  if (hasOperatorOrigin(latest) || !sharesNoMember(other, latest) || hasMemberAt(latest, raftAddress)) return false;
  return hasMemberAt(other, raftAddress) || clusterId !== latest.cluster.id;
}

/** Returns the first of `others` that was read from one of these addresses, unless `latest` was too. */
function lastFrom(
  addresses: CallerContext['addresses'],
  latest: ListedBackup,
  others: readonly ListedBackup[],
): ListedBackup | undefined {
  if (addresses === undefined || !isFromElsewhere(latest, addresses)) return undefined;
  return others.find((backup) => backup.source !== undefined && !isFromElsewhere(backup, addresses));
}

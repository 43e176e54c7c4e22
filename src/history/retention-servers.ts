/** Safeguards for a clone that no snapshot gives away: one that has grown since its restore looks like servers that were replaced. */
import type { BackupManifest } from '../archive/manifest.ts';
import { isAccepted } from './acceptance.ts';
import { acceptanceIn } from './order.ts';
import { sharesNoMember } from './raft-log.ts';
import { serverOf, isFromElsewhere } from './addresses.ts';

interface Run {
  /** The addresses of the cluster's servers, as far as this run knows them. */
  readonly addresses?: readonly string[] | undefined;
  readonly accepted?: string | undefined;
}

/** Bounds what is kept where addresses change all the time. */
const MAX_OTHER_SERVERS = 3;
const UID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/;

/** Whether the operator has set the origin of a backup. That is the UID of an OpenBaoCluster, which no clone has. */
export function isOfOperator({ origin = '' }: BackupManifest): boolean {
  return UID.test(origin);
}

/**
 * Keys of the last backups from servers that are not known to be the cluster's, unless a later one is accepted.
 * @param history the backups of one origin, oldest first, up to the verified one
 */
export function lastOfOtherServers(
  history: readonly BackupManifest[],
  verified: BackupManifest,
  { addresses = [], accepted }: Run,
): Set<string> {
  const server = serverOf(verified);
  if (isOfOperator(verified) || server === undefined) return new Set();
  const own = [server, ...addresses];
  const others = history.filter(
    (each) =>
      each.kind !== 'pre-restore' && each.cluster.id === verified.cluster.id && isFromElsewhere(each, own),
  );
  const acceptance = acceptanceIn(history, accepted);
  const last = [...new Map(others.map((each) => [serverOf(each), each.key])).values()].sort();
  return new Set(last.slice(-MAX_OTHER_SERVERS).filter((key) => !isAccepted(key, acceptance)));
}

/** Whether the verified backup has no member in common with the one before it, and is not accepted. Its run deletes nothing. */
export function isFirstOfNewServers(
  history: readonly BackupManifest[],
  verified: BackupManifest,
  { accepted }: Run,
): boolean {
  const before = history.findLast(({ key, kind }) => key !== verified.key && kind !== 'pre-restore');
  return (
    before !== undefined &&
    sharesNoMember(before, verified) &&
    !isAccepted(before.key, acceptanceIn(history, accepted))
  );
}

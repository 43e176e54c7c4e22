import { cliOf } from '../../../api/product.ts';
import type { VerifiedArchive } from '../../../archive/archive.ts';
import { type BackupSide, differ, type ServerSide } from '../../../archive/fit.ts';
import { readLockedUsers } from '../../../openbao/locked-users.ts';
import type { OpenBaoNode } from '../../../openbao/node.ts';
import { readUnsealedNamespaces } from '../../../openbao/sealable-namespaces.ts';
import { hasStandbyReads } from '../../../openbao/state.ts';
import { hasSealableNamespaces } from '../../inspect/key-changes.ts';
import type { FollowUp } from './follow-up.ts';
import { openLeaderSession } from './leader-session.ts';
import type { LiveKeysInput } from './live-keys.ts';

/** What follows a whole restore. Without keys a backup shows no names, so the servers are asked for namespaces. */
export async function findWholeFollowUp(
  input: LiveKeysInput & { readonly side: BackupSide },
  archive: VerifiedArchive,
  { product = 'openbao', version = '', clusterId }: ServerSide,
): Promise<FollowUp> {
  return {
    program: cliOf(product),
    hasReadingStandbys: hasStandbyReads({ product, version }),
    sealableNamespaces: hasSealableNamespaces(archive) ? await askLeader(input, readUnsealedNamespaces) : [],
    // Another cluster has other auth methods. Afterwards a server no longer lists its lockouts, and still applies them.
    lockedUsers: differ(input.side.clusterId, clusterId)
      ? []
      : await askLeader(input, (leader, token, signal) => readLockedUsers(leader, { token, signal })),
    staticRoles: archive.hasStaticRoles === true ? 'Unnamed' : [],
    reachesOutside: archive.reachesOutside === true,
  };
}

async function askLeader<T>(
  input: LiveKeysInput,
  read: (leader: OpenBaoNode, token: string, signal: AbortSignal) => Promise<T | undefined>,
): Promise<T | 'Unnamed'> {
  try {
    await using session = await openLeaderSession(input);
    return (await read(session.leader, session.token, input.signal)) ?? 'Unnamed';
  } catch {
    input.signal.throwIfAborted();
    return 'Unnamed';
  }
}

import { asFailure, type Failure } from '../base/failure.ts';
import { isOlder } from '../base/version.ts';
import { flag, joinWords, words } from '../base/words.ts';
import { BAO } from '../printed/bao.ts';
import type { OpenBaoNode, SealStatus, ServerHealth } from './node.ts';
import { ServerFailure } from './refusal.ts';

/** Health as the server reports it, or unreachable. */
export interface ServerState {
  readonly address: string;
  readonly role: 'active' | 'standby' | 'sealed' | 'uninitialized' | 'unknown';
  /** For messages, such as `is sealed`. */
  readonly description: string;
  /** Set only for an active server, a standby or a sealed member. */
  readonly product?: ServerHealth['product'];
  /**
   * The active server that this server knows. Like `version`, `clusterId` and `appliedIndex`, it is set only for an
   * active server or a standby.
   */
  readonly leaderAddress?: string;
  /** The address of that server as a member of Raft, which no other member has. */
  readonly raftAddress?: string;
  readonly version?: string;
  readonly clusterId?: string | undefined;
  readonly appliedIndex?: number;
  /** Set only for a sealed server, and undefined if the server does not report its seal. */
  readonly seal?: SealStatus | undefined;
  /** Set only for a sealed server that reports being no member any more. */
  readonly isRemoved?: boolean;
  /** Why nothing is known. */
  readonly failure?: Failure;
}

/** Reads the state of a server. Never rejects. */
export async function readState(node: OpenBaoNode, signal: AbortSignal): Promise<ServerState> {
  const { address } = node;
  try {
    const { initialized, sealed, isRemoved, clusterId, product, version } = await node.health(signal);
    if (isRemoved) return { address, role: 'sealed', description: 'was removed from the cluster', isRemoved };
    if (!initialized) return { address, role: 'uninitialized', description: 'is not initialized' };
    if (sealed) {
      const seal = await node.sealStatus(signal).catch(() => undefined);
      return { address, role: 'sealed', description: 'is sealed', product, seal };
    }
    const { isSelf, ...leadership } = await node.leadership(signal);
    const { leaderAddress, appliedIndex } = leadership;
    if (appliedIndex === 0) await requireRaft(node, signal);
    const description = isSelf
      ? 'is the leader'
      : `is a standby ${leaderAddress ? `of ${leaderAddress}` : 'without a leader'}`;
    return {
      address,
      role: isSelf ? 'active' : 'standby',
      description,
      clusterId,
      product,
      version,
      ...leadership,
    };
  } catch (error) {
    const failure = asFailure(error);
    const description = failure instanceof ServerFailure ? failure.problem : failure.message;
    return { address, role: 'unknown', description, failure };
  }
}

/** Leaves out each further name of a leader, such as a floating one. A standby does not report which server it is. */
export function oncePerLeader(states: readonly ServerState[]): ServerState[] {
  const identityOf = ({ role, clusterId, raftAddress }: ServerState): string | undefined =>
    role === 'active' && raftAddress !== undefined ? `${clusterId} ${raftAddress}` : undefined;
  const identities = states.map(identityOf);
  return states.filter((_state, at) => identities[at] === undefined || identities.indexOf(identities[at]) === at);
}

/**
 * Refuses a server whose storage is not Raft. It is called for an applied index of 0: Raft counts its entries from 1,
 * so only a server that has just joined a cluster, or has other storage, is at 0.
 */
async function requireRaft(node: OpenBaoNode, signal: AbortSignal): Promise<void> {
  const failure = storageFailure(node.address, (await node.sealStatus(signal)).storage);
  if (failure !== undefined) throw failure;
}

/** The `reason` of {@link storageFailure}. */
export const NOT_RAFT = 'not-raft';

/** The end of each message about a server without Raft storage. */
export const HOW_TO_MOVE_TO_RAFT =
  'From file or Pebble storage, follow docs/servers/move-to-raft.md. ' +
  `From any other, stop the server and run: ${BAO.migrateStorage({})}`;

/**
 * Why a server has no snapshots; undefined for one with Raft storage.
 * @param storage as `sys/seal-status` names it
 */
export function storageFailure(address: string, storage = 'raft'): Failure | undefined {
  if (storage === 'raft') return undefined;
  return new ServerFailure('config', address, `uses ${storage} storage, and only Raft storage has snapshots`, {
    reason: NOT_RAFT,
    hint: joinWords([
      words`Give the address (${flag('address')}) of an OpenBao with Raft storage, `,
      `or move the data of this one there. ${HOW_TO_MOVE_TO_RAFT}`,
    ]),
  });
}

/** The first OpenBao whose standbys serve reads. */
const READS_ON_STANDBYS = '2.5.0';

/**
 * Whether standbys of this server serve reads from memory. A restore does not reload their policies and mounts; a
 * restart does.
 */
export function hasStandbyReads({ product, version }: Pick<ServerState, 'product' | 'version'>): boolean {
  return product !== 'vault' && version !== undefined && !isOlder(version, READS_ON_STANDBYS);
}

/**
 * A member that has never joined looks like one that has lost its volume, but the quorum does not need it. Only a
 * leader knows which it is, so its answer is recorded on the member's claim, and goes with that.
 */
import { Failure } from '../../base/failure.ts';
import { PersistentVolumeClaim } from '../../kube/kinds.ts';
import type { Member } from '../../model/members.ts';
import { isBound } from '../../model/old-volumes.ts';
import type { ClusterContext, ReadContext } from '../model/context.ts';
import { claimOf, isSetUp } from '../model/volumes.ts';
import { readPeers } from '../openbao/raft.ts';

/** Annotation of a claim that had no data: whether its member was in the Raft configuration then. */
const WAS_PEER = 'openbao.org/was-peer';

/** Whether a member is known to be outside the Raft configuration: it was, and has had no data since. */
export function isOutsider({ operator, names }: ReadContext, { pod, empty }: Member): boolean {
  const claim = claimOf(operator, names, pod);
  if (claim === undefined || isSetUp(claim)) return false;
  return claim.metadata.annotations?.[WAS_PEER] === 'false' && (empty || !isBound(claim));
}

/** Asks the leader, once for each claim, whether it knows the members that do not start or do not join. */
export async function recordOutsiders(ctx: ClusterContext, members: readonly Member[]): Promise<void> {
  const { operator, names, openbao, signal } = ctx;
  const open = members.flatMap(({ pod, empty, problem }) => {
    const claim = empty || problem !== undefined ? claimOf(operator, names, pod) : undefined;
    const isOpen = claim !== undefined && !isSetUp(claim) && claim.metadata.annotations?.[WAS_PEER] === undefined;
    return isOpen && claim.metadata.deletionTimestamp === undefined ? [{ pod, claim }] : [];
  });
  if (open.length === 0) return;
  const peers = await openbao.withSession(readPeers).catch((error: unknown) => {
    if (!(error instanceof Failure)) throw error;
  });
  if (peers === undefined) return;
  for (const { pod, claim } of open) {
    const wasPeer = peers.some(({ node_id: id }) => id === pod);
    const metadata = { uid: claim.metadata.uid, annotations: { [WAS_PEER]: String(wasPeer) } };
    operator.claims.learn(await operator.client.patch(PersistentVolumeClaim, claim.metadata, { metadata }, signal));
  }
}

/**
 * Adds audit volumes to a running cluster, and removes them. The claim templates of a StatefulSet cannot be changed, so
 * it is deleted without its pods, and the next reconcile creates it again.
 */
import { StatefulSet } from '../../kube/kinds.ts';
import { auditClaimIn } from '../../model/audit-volume.ts';
import type { Member } from '../../model/members.ts';
import { membersBehind, wantedAuditClaim } from '../model/audit-claims.ts';
import type { ClusterContext, ReadContext } from '../model/context.ts';
import type { UpgradePlan } from './upgrade/plan.ts';

/** The state of the active set. */
interface Situation {
  readonly members: readonly Member[];
  /** The number of members that was just applied. */
  readonly replicas: number;
  /** The plan for the members' image. Left out during a restore, when no member is replaced. */
  readonly upgrade?: UpgradePlan;
}

/**
 * Deletes the StatefulSet of the members if it has other claim templates than it should.
 * @returns whether it is being deleted. No member may be deleted then: nothing would create it again
 */
export async function renewStatefulSet(ctx: ClusterContext, situation: Situation): Promise<boolean> {
  const { operator, sets, signal } = ctx;
  // Without the active set, the other one would count as active.
  if (sets.active === undefined || sets.other !== undefined || situation.upgrade?.bringsNewSet) return false;
  const { metadata } = sets.active;
  if (metadata.deletionTimestamp !== undefined) return true;
  if (!needsOtherClaims(ctx, situation)) return false;
  await operator.client.delete(StatefulSet, metadata, { uid: metadata.uid, dependents: 'Orphan' }, signal);
  operator.log.info(
    { namespace: metadata.namespace, statefulSet: metadata.name },
    'deleted a StatefulSet without its pods, to change its audit volumes',
  );
  return true;
}

function needsOtherClaims(ctx: ReadContext, { members, replicas, upgrade }: Situation): boolean {
  const given = auditClaimIn(ctx.sets.active);
  const wanted = wantedAuditClaim(ctx, ctx.names, replicas);
  if (given !== undefined) return wanted === undefined || wanted.storageClassName !== given.storageClassName;
  // Until all members have the volume, a member that is lost comes back only with the operator's help. So the change
  // begins only when it can end soon.
  const isComplete = members.length === replicas && members.every(({ ready, leaving }) => ready && !leaving);
  return wanted !== undefined && isUpgraded(members, upgrade) && isComplete && replicas === ctx.spec.replicas;
}

/** Whether no upgrade replaces members in an order of its own, or keeps them as they are. */
function isUpgraded(members: readonly Member[], upgrade: UpgradePlan | undefined): boolean {
  return upgrade?.obstacle === undefined && members.every(({ image }) => image === upgrade?.wanted);
}

/**
 * The members, of which those count as up to date that Kubernetes would not create again yet. See
 * {@link membersBehind}.
 */
export function inOrderOfClaims(ctx: ReadContext, members: readonly Member[], replicas: number): readonly Member[] {
  if (auditClaimIn(ctx.sets.active) === undefined) return members;
  const behind = membersBehind(ctx, ctx.names, replicas);
  return members.map((one) => (one.ready && behind.includes(one.pod) ? { ...one, current: true } : one));
}

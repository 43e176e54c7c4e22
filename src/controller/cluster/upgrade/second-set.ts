import { type Member, observeMembers } from '../../../model/members.ts';
import { type ClusterNames, memberNames, memberSets, namesOf } from '../../../model/names.ts';
import { imageIn } from '../../../model/server-pod.ts';
import type { MembersNow } from '../../manifests/objects.ts';
import type { ReadContext } from '../../model/context.ts';
import { claimOf } from '../../model/volumes.ts';

/**
 * A second set of members during a blue/green upgrade: the incoming one, which is to take over, or the outgoing one.
 */
export interface SecondSet {
  readonly names: ClusterNames;
  readonly current: MembersNow;
  readonly members: readonly Member[];
  readonly isIncoming: boolean;
}

/** The names of the next set. */
export function nextSetNames({ cluster, names }: ReadContext): ClusterNames {
  return namesOf(
    cluster,
    memberSets(names.cluster).find((set) => set !== names.members),
  );
}

/** The second set of members, if one is needed or remains. */
export function planSecondSet(
  ctx: ReadContext,
  { bringsNewSet, wanted }: { readonly bringsNewSet: boolean; readonly wanted: string },
): SecondSet | undefined {
  const { active, other } = ctx.sets;
  // Once the active StatefulSet is gone, a new one would count as active.
  if (other === undefined && active?.metadata.deletionTimestamp !== undefined) return undefined;
  return bringsNewSet ? incomingSet(ctx, wanted) : outgoingSet(ctx);
}

/**
 * The incoming set. It keeps its size until it is active: its members may already form the quorum, and only those of
 * the active set are removed from the Raft cluster before they are deleted.
 */
function incomingSet(ctx: ReadContext, image: string): SecondSet {
  const { names, spec, sets } = ctx;
  const others = nextSetNames(ctx);
  const current = { replicas: sets.other?.spec?.replicas ?? spec.replicas, image, joins: names };
  return { names: others, current, members: membersOf(ctx, others), isIncoming: true };
}

function outgoingSet(ctx: ReadContext): SecondSet | undefined {
  const { operator, cluster, names, sets } = ctx;
  if (sets.other === undefined) return undefined;
  const others = namesOf(cluster, sets.other.metadata.name);
  const current = { replicas: sets.other.spec?.replicas ?? 0, image: imageIn(sets.other) ?? '' };
  const isGone = memberNames(others.members).every(
    (member) =>
      operator.pods.get(`${names.namespace}/${member}`) === undefined && claimOf(operator, names, member) === undefined,
  );
  if (current.replicas === 0 && isGone) return undefined;
  return { names: others, current, members: membersOf(ctx, others), isIncoming: false };
}

function membersOf({ operator, names, sets }: ReadContext, others: ClusterNames): Member[] {
  const updateRevision = sets.other?.status?.updateRevision;
  return observeMembers(others, operator.pods.list(names.namespace), { updateRevision, now: operator.now() });
}

import type { Finding } from '../../kube/conditions.ts';
import type { ClusterContext, ReadContext } from '../model/context.ts';
import type { Member } from '../../model/members.ts';
import { memberNames, volumeOf } from '../../model/names.ts';
import { keptMembers } from '../model/volumes.ts';
import { beforeRemoval, waitingFinding, type Maintenance } from '../openbao/maintenance.ts';
import { deleteVolumes } from './volumes.ts';

/** Milliseconds after which to check again whether a volume is gone, since that starts no reconcile. */
const VOLUME_POLL_INTERVAL = 2_000;

/** The next step towards as many members as the spec asks for. */
export interface ScalePlan {
  /** How many there are, or were when the cluster was deleted. */
  readonly size: number;
  /** Members that are to stay and are well. */
  readonly ready: readonly string[];
  /** Whether surplus members leave the Raft cluster now, and their volumes are deleted. */
  readonly removes: boolean;
  /** What has to come first, where there are too many or too few. */
  readonly waitsFor?: string;
  /** Whether to check again soon whether that is over. */
  readonly isPolled?: boolean;
}

/** Decides whether members come or go now. */
export function planScale(ctx: ReadContext, members: readonly Member[]): ScalePlan {
  const { operator, names, sets, spec } = ctx;
  // Of a cluster that is made again with fewer members, all have to come back first: they are its majority.
  const size = sets.active?.spec?.replicas ?? keptMembers(operator, names);
  const wanted = memberNames(names.members, spec.replicas);
  const well = members.filter(({ pod, ready, leaving }) => wanted.includes(pod) && ready && !leaving);
  // Where several lead, each may have a cluster of its own: it is not known yet whose data is to stay.
  const isSplit = members.filter(({ active }) => active).length > 1;
  const ready = isSplit ? [] : well.map(({ pod }) => pod);
  if (size <= spec.replicas) {
    const leaving = volumeBeingDeleted(ctx);
    const waitsFor = `waiting for ${leaving ?? ''} to be deleted before adding members`;
    return { size, ready, removes: false, ...(leaving !== undefined && { waitsFor, isPolled: true }) };
  }
  const losing = members.filter(({ volumeLeaving }) => volumeLeaving).map(({ pod }) => pod);
  // One that is to stay, and cannot be relied on now: the cluster may need the others for its majority.
  const missing = wanted.find((member) => !ready.includes(member) || losing.includes(member));
  if (missing === undefined) return { size, ready, removes: true };
  const event = losing.includes(missing) ? `${missing} to get a new volume` : `${missing} to become ready`;
  return { size, ready, removes: false, waitsFor: beforeRemoval(event) };
}

/** A volume that is being deleted, and that a member would take that came now. It goes only after the pod that had it. */
function volumeBeingDeleted({ operator, names, sets, spec }: ReadContext): string | undefined {
  return memberNames(names.members)
    .slice(sets.active?.spec?.replicas ?? Infinity, spec.replicas)
    .map((member) => operator.claims.get(`${names.namespace}/${volumeOf(member)}`)?.metadata)
    .find((claim) => claim?.deletionTimestamp !== undefined)?.name;
}

/** How many members there are to be now, and the result of their maintenance. */
export interface Scaled {
  readonly maintenance: Maintenance;
  readonly replicas: number;
}

/**
 * Deletes the volumes of surplus members, and returns the number of members to apply.
 * @param maintenance of this reconcile, which shows whether they have left the Raft cluster
 */
export async function scaleMembers(
  ctx: ClusterContext,
  plan: ScalePlan,
  maintenance: Maintenance,
): Promise<Scaled> {
  const { names, spec } = ctx;
  const { size, removes, waitsFor, isPolled } = plan;
  if (waitsFor !== undefined) {
    const waiting = withFinding(maintenance, waitingFinding(waitsFor));
    return {
      maintenance: isPolled ? { ...waiting, requeueAfter: VOLUME_POLL_INTERVAL } : waiting,
      replicas: size,
    };
  }
  if (!removes) return { maintenance, replicas: spec.replicas };
  if (!maintenance.mayShrink) return { maintenance, replicas: size };
  const all = memberNames(names.members);
  const [go, stay] = [all.slice(spec.replicas), all.slice(0, spec.replicas)];
  const kept = await deleteVolumes(ctx, names, { go, stay });
  return kept === undefined
    ? { maintenance, replicas: spec.replicas }
    : { maintenance: withFinding(maintenance, waitingFinding(kept)), replicas: size };
}

function withFinding(maintenance: Maintenance, finding: Finding): Maintenance {
  return { ...maintenance, findings: [...maintenance.findings, finding] };
}

import type { Finding } from '../../kube/conditions.ts';
import type { ClusterContext, ReadContext } from '../model/context.ts';
import type { Member } from '../../model/members.ts';
import { memberNames, volumeOf } from '../../model/names.ts';
import { keptMembers } from '../model/volumes.ts';
import { beforeRemoval, waitingFinding, type Maintenance } from '../openbao/maintenance.ts';
import { deleteVolumes } from './volumes.ts';

/** Milliseconds between checks whether a volume is gone. */
const VOLUME_POLL_INTERVAL = 2_000;

/** The next step towards as many members as the spec asks for. */
export interface ScalePlan {
  /** The current number of members, or the last one of a cluster that was deleted. */
  readonly size: number;
  /** The members that stay and are ready. */
  readonly ready: readonly string[];
  /** Whether surplus members leave the Raft cluster now, and their volumes are deleted. */
  readonly removes: boolean;
  /** What scaling waits for. */
  readonly waitsFor?: string;
  /** Whether to check again soon whether that is over. */
  readonly isPolled?: boolean;
}

/** Decides whether to add or remove members now. */
export function planScale(ctx: ReadContext, members: readonly Member[]): ScalePlan {
  const { operator, names, sets, spec } = ctx;
  // A cluster that is recreated with fewer members needs all old ones first, for its quorum.
  const size = sets.active?.spec?.replicas ?? keptMembers(operator, names);
  const wanted = memberNames(names.members, spec.replicas);
  const well = members.filter(({ pod, ready, leaving }) => wanted.includes(pod) && ready && !leaving);
  // With several leaders it is not known yet whose data to keep.
  const isSplit = members.filter(({ active }) => active).length > 1;
  const ready = isSplit ? [] : well.map(({ pod }) => pod);
  if (size <= spec.replicas) {
    const leaving = volumeBeingDeleted(ctx);
    const waitsFor = `waiting for ${leaving ?? ''} to be deleted before adding members`;
    return { size, ready, removes: false, ...(leaving !== undefined && { waitsFor, isPolled: true }) };
  }
  const losing = members.filter(({ volumeLeaving }) => volumeLeaving).map(({ pod }) => pod);
  // While a remaining member is unavailable, the cluster may need the surplus ones for its quorum.
  const missing = wanted.find((member) => !ready.includes(member) || losing.includes(member));
  if (missing === undefined) return { size, ready, removes: true };
  const event = losing.includes(missing) ? `${missing} to get a new volume` : `${missing} to become ready`;
  return { size, ready, removes: false, waitsFor: beforeRemoval(event) };
}

/** A volume that is being deleted and that a new member would reuse. */
function volumeBeingDeleted({ operator, names, sets, spec }: ReadContext): string | undefined {
  return memberNames(names.members)
    .slice(sets.active?.spec?.replicas ?? Infinity, spec.replicas)
    .map((member) => operator.claims.get(`${names.namespace}/${volumeOf(member)}`)?.metadata)
    .find((claim) => claim?.deletionTimestamp !== undefined)?.name;
}

/** The number of members to apply, and the result of their maintenance. */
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

import { holdsDisks } from '../../api/cluster/disk-check.ts';
import type { Finding } from '../../api/condition.ts';
import type { Member } from '../../model/members.ts';
import { memberNames } from '../../model/names.ts';
import { isBound } from '../../model/old-volumes.ts';
import type { ClusterContext, ReadContext } from '../model/context.ts';
import { claimOf, findingOn, isConfirmed, isUnchecked, keptMembers, volumesOf } from '../model/volumes.ts';
import { beforeRemoval, type Maintenance, waitingFinding } from '../openbao/maintenance.ts';
import { isOfOtherMembers } from './disk-check/compare.ts';
import { isOutage, type LeaderCheck } from './leader-check.ts';
import { deleteVolumes } from './volumes.ts';

/** Milliseconds between checks whether a volume is gone. */
const VOLUME_POLL_INTERVAL_MS = 2_000;

/** The next step towards as many members as the spec asks for. */
export interface ScalePlan {
  /** The current number of members, or the last one of a cluster that was deleted. */
  readonly size: number;
  /** The members that stay and are ready. */
  readonly ready: readonly string[];
  /** Whether surplus members leave the Raft cluster now, and their volumes are deleted. */
  readonly removes: boolean;
  /** The number of members to run next, if none is removed. */
  readonly next?: number;
  /** What scaling waits for. */
  readonly waitsFor?: string;
  /** Whether to check again soon whether the wait is over. */
  readonly isPolled?: boolean;
}

/** Decides whether to add or remove members now. */
export function planScale(ctx: ReadContext, members: readonly Member[], leader: LeaderCheck | undefined): ScalePlan {
  const { operator, names, sets, spec } = ctx;
  // A cluster that is recreated with fewer members needs all old ones first, for its quorum.
  const size = sets.active?.spec?.replicas ?? keptMembers(operator, names);
  const wanted = memberNames(names.members, spec.replicas);
  const well = members.filter(
    ({ pod, ready, leaving }) => wanted.includes(pod) && ready && !leaving && !hasUncheckedDisk(ctx, pod),
  );
  // With several leaders it is not known yet whose data to keep.
  const isSplit = members.filter(({ active }) => active).length > 1;
  const ready = isSplit ? [] : well.map(({ pod }) => pod);
  if (size < spec.replicas && lacksLeaderToJoin(ctx, leader))
    return { size, ready, removes: false, ...planWithoutLeader(ctx, size) };
  if (size <= spec.replicas) return { size, ready, removes: false, ...planGrowth(ctx, members, size) };
  const event = awaitedBeforeRemoval(ctx, members, ready);
  return event === undefined
    ? { size, ready, removes: true }
    : { size, ready, removes: false, waitsFor: beforeRemoval(event) };
}

/** Only members with data may start, as after a person has scaled the StatefulSet down. They elect the leader. */
function planWithoutLeader({ operator, names }: ReadContext, size: number): Partial<ScalePlan> {
  const next = keptMembers(operator, names);
  return next > size ? { next } : { waitsFor: 'waiting for a leader that serves before adding members' };
}

function planGrowth(ctx: ReadContext, members: readonly Member[], size: number): Partial<ScalePlan> {
  const leaving = volumeBeingDeleted(ctx);
  if (leaving === undefined) return { next: nextSize(ctx, members, size) };
  return { waitsFor: `waiting for ${leaving} to be deleted before adding members`, isPolled: true };
}

/**
 * Whether new members could only stay empty, and look like lost ones. Once a leader has served on these volumes, all
 * its peers have one. Before that, kept disks may need further members for their quorum.
 */
function lacksLeaderToJoin({ operator, cluster, names, sets }: ReadContext, leader: LeaderCheck | undefined): boolean {
  const hasServed = cluster.status?.served !== undefined && volumesOf(operator, names).some(isConfirmed);
  return hasServed && sets.active !== undefined && (leader === undefined || isOutage(leader));
}

function awaitedBeforeRemoval(
  { names, spec, diskCheck }: ReadContext,
  members: readonly Member[],
  ready: readonly string[],
): string | undefined {
  if (holdsDisks(diskCheck)) return 'the disks to be compared with the latest backup';
  const losing = members.filter(({ volumeLeaving }) => volumeLeaving).map(({ pod }) => pod);
  // While a remaining member is unavailable, the cluster may need the surplus ones for its quorum.
  const missing = memberNames(names.members, spec.replicas).find(
    (member) => !ready.includes(member) || losing.includes(member),
  );
  if (missing === undefined) return undefined;
  return losing.includes(missing) ? `${missing} to get a new volume` : `${missing} to become ready`;
}

/** Whether the volume of a member may have other data than the cluster. */
export function hasUncheckedDisk({ operator, names }: ReadContext, member: string): boolean {
  return isUnchecked(claimOf(operator, names, member));
}

/**
 * Adds a member only once the disks of all others are known: one old disk does no harm, but two elect a leader of their
 * own.
 */
function nextSize(ctx: ReadContext, members: readonly Member[], size: number): number {
  const { operator, cluster, names, spec } = ctx;
  const isLeaderless = members.length > 0 && !members.some(({ active }) => active);
  // The reconcile that ends the set-up has not marked its volume yet.
  if (cluster.status?.initialized === true && !volumesOf(operator, names).some(isConfirmed))
    return sizeForKeptDisks(ctx, members, size);
  // Only a leader can confirm a disk.
  if (isLeaderless && members.every(({ settled, serves }) => settled && serves)) return spec.replicas;
  const unknown = memberNames(names.members, spec.replicas).findIndex((member, ordinal) => {
    // The set-up has just asked the first one.
    if (ordinal === 0 && cluster.status?.initialized !== true && members[0]?.serves) return false;
    const claim = claimOf(operator, names, member);
    return claim === undefined || !(isConfirmed(claim) || isBound(claim)) || hasUncheckedDisk(ctx, member);
  });
  return unknown < 0 ? spec.replicas : Math.max(size, unknown + 1);
}

/** Members that kept disks need at least to elect a leader, if one alone cannot. They are also a majority of five. */
export const KEPT_QUORUM = 3;

/**
 * The number of members to run while no disk is confirmed. Without data to protect, all members start at once: kept
 * disks need each other.
 */
function sizeForKeptDisks(
  { operator, names, spec, diskCheck }: ReadContext,
  members: readonly Member[],
  size: number,
): number {
  if (!volumesOf(operator, names).some((claim) => findingOn(claim) === 'kept')) return spec.replicas;
  // The first member may lack its seal key, and a kubelet serves a replaced Secret anew only once no pod on its node
  // has it.
  if (!members.some(({ serves }) => serves)) return Math.max(size, 1);
  // The backup may show that an upgrade has retired the disk, and no other member would help it.
  const { backup } = diskCheck ?? {};
  const mayBeRetired = holdsDisks(diskCheck) && (backup === undefined || isOfOtherMembers(backup, names.members));
  return Math.max(spec.replicas, mayBeRetired || members.some(({ active }) => active) ? 0 : KEPT_QUORUM);
}

/** A volume that is being deleted and that a new member would reuse. */
function volumeBeingDeleted({ operator, names, sets, spec }: ReadContext): string | undefined {
  return memberNames(names.members)
    .slice(sets.active?.spec?.replicas ?? Infinity, spec.replicas)
    .map((member) => claimOf(operator, names, member)?.metadata)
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
export async function scaleMembers(ctx: ClusterContext, plan: ScalePlan, maintenance: Maintenance): Promise<Scaled> {
  const { names, spec } = ctx;
  const { size, removes, next = spec.replicas, waitsFor, isPolled } = plan;
  if (waitsFor !== undefined) {
    const waiting = withFinding(maintenance, waitingFinding(waitsFor));
    return {
      maintenance: isPolled ? { ...waiting, requeueAfter: VOLUME_POLL_INTERVAL_MS } : waiting,
      replicas: size,
    };
  }
  if (!removes) return { maintenance, replicas: next };
  if (!maintenance.mayShrink) return { maintenance, replicas: size };
  const all = memberNames(names.members);
  const go = all.slice(spec.replicas);
  const stay = all.slice(0, spec.replicas);
  const kept = await deleteVolumes(ctx, names, { go, stay });
  return kept === undefined
    ? { maintenance, replicas: spec.replicas }
    : { maintenance: withFinding(maintenance, waitingFinding(kept)), replicas: size };
}

function withFinding(maintenance: Maintenance, finding: Finding): Maintenance {
  return { ...maintenance, findings: [...maintenance.findings, finding] };
}

import { holdsDisks } from '../../api/cluster/disk-check.ts';
import type { Member } from '../../model/members.ts';
import { restoresOf } from '../../model/restores.ts';
import { suspendsBackups } from '../../seal-keys/rotation.ts';
import type { ReadContext } from '../model/context.ts';
import { delaysBackups, isProgressing } from '../model/rollout.ts';
import { isOwedAfterChange, nextMemberSet, stepsAfterChange } from './backup/after-change.ts';
import { nextCountedJobs } from './backup/counted-jobs.ts';
import type { ObservedBackups } from './backup/observe.ts';
import { type BackupPlan, type BackupPlanInput, planBackups } from './backup/plan.ts';
import { retrySteps, retryTime } from './backup/retry.ts';
import { isClosed } from './external/servers.ts';
import { firstBackupSteps, isFirstBackupOwed } from './first-backup.ts';
import type { ClusterObservation } from './observe.ts';
import { planScale, type ScalePlan } from './scale.ts';
import { planUpgrade, type UpgradePlan } from './upgrade/plan.ts';
import { planSecondSet, type SecondSet } from './upgrade/second-set.ts';

/** What a reconcile is going to do. */
export interface Plan {
  /** How the members change. Set only in the mode `running`. */
  readonly members: MembersPlan | undefined;
  /** Whether backups have to wait, because members change or a restore is pending. */
  readonly backupsSuspended: boolean;
  readonly backups: BackupPlan | undefined;
}

/** How the members change. */
export interface MembersPlan {
  readonly upgrade: UpgradePlan;
  /** The incoming or outgoing members of a blue/green upgrade. */
  readonly secondSet: SecondSet | undefined;
  /**
   * The next step of scaling. Undefined until the first member is initialized: others that started with it would each
   * form their own cluster.
   */
  readonly scale: ScalePlan | undefined;
}

/** Decides what to do. It sends no request. */
export function planCluster(ctx: ReadContext, observed: ClusterObservation): Plan {
  const { mode, sealKeys, externalServers } = observed;
  const members = observed.running && planMembers(ctx, observed);
  const backupsSuspended =
    mayBeReplaced(ctx, observed) ||
    suspendsBackups(observed.secrets?.rotation) ||
    (members !== undefined && (isChanging(ctx, observed) || isTurnover(ctx, observed.members, members)));
  const facts = {
    mode,
    backupsSuspended,
    sealKeys,
    isClosed: externalServers !== undefined && isClosed(externalServers),
  };
  return {
    members,
    backupsSuspended,
    backups: observed.backups && planAllBackups(ctx, observed.backups, facts, settledMembers(ctx, observed, members)),
  };
}

/**
 * Whether a restore is about to replace the data, or the disks may be old. A backup of such data would become the
 * latest one.
 */
function mayBeReplaced({ operator, names, diskCheck }: ReadContext, { mode }: ClusterObservation): boolean {
  return mode.name === 'restoring' || restoresOf(operator, names).length > 0 || holdsDisks(diskCheck);
}

/** The names of the members, if all are ready and none is about to come or go. */
function settledMembers(
  { spec }: ReadContext,
  { members, isSetUp }: ClusterObservation,
  plan: MembersPlan | undefined,
): string[] | undefined {
  const isWhole = members.length === spec.replicas && members.every(({ ready, leaving }) => ready && !leaving);
  return isSetUp && isWhole && plan !== undefined && plan.secondSet === undefined
    ? members.map(({ pod }) => pod)
    : undefined;
}

function planAllBackups(
  ctx: ReadContext,
  observed: ObservedBackups,
  facts: BackupPlanInput,
  settled: readonly string[] | undefined,
): BackupPlan {
  const planned = planBackups(ctx, observed, facts);
  const countedJobs = nextCountedJobs(ctx, planned.status.countedJobs);
  const status = { ...planned.status, countedJobs, memberSet: nextMemberSet(ctx, settled) };
  const isRunning = facts.mode.name === 'running';
  const isFirstOwed = isRunning && isFirstBackupOwed(ctx, observed, status);
  const plan = { ...planned, status, isFirstOwed };
  if (facts.mode.name === 'paused' || facts.backupsSuspended) return plan;
  const followsChange = isRunning && isOwedAfterChange(observed, status);
  const owed = [
    ...(isFirstOwed ? firstBackupSteps(ctx, observed, status) : []),
    ...(followsChange ? stepsAfterChange(ctx, observed, status) : []),
  ];
  const retryAt = retryTime(observed, status, isFirstOwed || followsChange);
  const starts = owed.length > 0 || retryAt === undefined ? owed : retrySteps(ctx, status, retryAt);
  return { ...plan, retryAt, backupSteps: [...plan.backupSteps, ...starts] };
}

function planMembers(ctx: ReadContext, { members, isSetUp, running, leader }: ClusterObservation): MembersPlan {
  const upgrade = planUpgrade(ctx, members, isSetUp, running?.mountsObstacle);
  if (!isSetUp) return { upgrade, secondSet: undefined, scale: undefined };
  return { upgrade, secondSet: planSecondSet(ctx, upgrade), scale: planScale(ctx, members, leader) };
}

/** Whether members are being initialized, added, removed or replaced, or are about to elect a leader. */
function isChanging({ operator, cluster, sets, spec }: ReadContext, { members, isSetUp }: ClusterObservation): boolean {
  const { conditions } = cluster.status ?? {};
  return (
    !isSetUp || delaysBackups({ members, set: sets.active, replicas: spec.replicas, conditions, now: operator.now() })
  );
}

/**
 * Whether an upgrade changes members next. Incoming members suspend backups only once they may take over; outgoing ones
 * always do.
 */
function isTurnover(
  { operator, cluster }: ReadContext,
  members: readonly Member[],
  { upgrade, secondSet }: MembersPlan,
): boolean {
  if (secondSet === undefined) return upgrade.pausesBackups;
  const all = [...members, ...secondSet.members];
  return (
    (upgrade.pausesBackups || !secondSet.isIncoming) &&
    isProgressing({ members: all, conditions: cluster.status?.conditions, now: operator.now() })
  );
}

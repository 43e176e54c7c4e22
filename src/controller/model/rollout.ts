import { blockingStall, type Condition } from '../../api/condition.ts';
import type { StatefulSet } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import type { Member } from '../../model/members.ts';
import type { ReadContext } from './context.ts';

/** Milliseconds within which each step of a replacement must finish: more than OpenBao ever needs. */
export const STEP_TIMEOUT_MS = 5 * 60000;

/** What shows whether members change. */
export interface Rollout extends RolloutProgress {
  readonly set: Stored<StatefulSet> | undefined;
  /** Members that are wanted. */
  readonly replicas: number;
}

/** What shows whether a change makes progress. */
export interface RolloutProgress {
  readonly members: readonly Member[];
  /** Conditions that the last reconcile has written. */
  readonly conditions: readonly Condition[] | undefined;
  readonly now: Date;
}

/**
 * Whether backups have to wait: for a change of members, which may stop the leader, or for an election. A member that
 * is merely down delays nothing: that is when a backup is needed most.
 */
export function delaysBackups(rollout: Rollout): boolean {
  const { members, set, replicas } = rollout;
  const isChanging =
    !isObserved(set) ||
    (set?.spec?.replicas ?? replicas) !== replicas ||
    members.length > replicas ||
    members.some(({ current }) => !current);
  const awaitsLeader = !members.some(({ active }) => active) && members.filter(({ ready }) => ready).length < replicas;
  return (isChanging || awaitsLeader) && isProgressing(rollout);
}

/** Whether Kubernetes has processed the latest spec. Until then all members appear current. */
export function isObserved(set: Stored<StatefulSet> | undefined): boolean {
  return set === undefined || set.status?.observedGeneration === set.metadata.generation;
}

/**
 * Whether `current` of the observed members still holds: it is outdated once this reconcile has changed their
 * StatefulSet.
 */
export function isSetUnchanged({ operator, names, sets: { active } }: ReadContext): boolean {
  const now = operator.statefulSets.get(`${names.namespace}/${names.members}`);
  return isObserved(active) && now?.metadata.generation === active?.metadata.generation;
}

/** Whether a change makes progress. A stuck one must not suspend backups: a node may be lost for days. */
export function isProgressing(rollout: RolloutProgress): boolean {
  const moved = Math.max(startOf(rollout), ...rollout.members.map(({ since }) => since.getTime()));
  return rollout.now.getTime() - moved <= STEP_TIMEOUT_MS;
}

/** When the change has begun, in milliseconds since 1970: now, if the status does not have it yet. */
function startOf({ conditions = [], now }: RolloutProgress): number {
  // A stalled cluster makes no progress, however recent the condition is.
  if (blockingStall(conditions) !== undefined) return 0;
  const reconciling = conditions.find(({ type, status }) => type === 'Reconciling' && status === 'True');
  return new Date(reconciling?.lastTransitionTime ?? now).getTime();
}

/**
 * A backup follows each change of the set of members. Kept disks are compared with the latest backup, and the Raft
 * index of one that other members have made does not show which is newer.
 */
import type { BackupStatus } from '../../../health/history.ts';
import { digestOf } from '../../../seal-keys/keys.ts';
import type { ReadContext } from '../../model/context.ts';
import type { ObservedBackups } from './observe.ts';
import { type BackupChange, startOnceSteps } from './steps.ts';

/**
 * The next `status.backup.memberSet`. The first members that the operator sees are no change.
 * @param settled names of the members; undefined while they change
 */
export function nextMemberSet(
  { operator, cluster }: ReadContext,
  settled: readonly string[] | undefined,
): BackupStatus['memberSet'] {
  const stored = cluster.status?.backup?.memberSet;
  if (settled === undefined || String(settled) === String(stored?.members)) return stored;
  return { members: [...settled], changedTime: stored && operator.now().toISOString() };
}

/** Whether the cluster has backups, and none since its members changed. An undecided predecessor comes first. */
export function isOwedAfterChange({ spec, secrets }: ObservedBackups, status: BackupStatus): boolean {
  const { memberSet, lastSuccess, predecessor } = status;
  const isPossible = !spec.suspend && secrets.problem === undefined && predecessor === undefined;
  return isPossible && Date.parse(lastSuccess?.time ?? '') < Date.parse(memberSet?.changedTime ?? '');
}

/** Starts the backup of {@link isOwedAfterChange}, once. A run that fails is repeated as the schedule allows. */
export function stepsAfterChange(
  { names }: ReadContext,
  observed: ObservedBackups,
  { memberSet, lastAttemptTime = '' }: BackupStatus,
): BackupChange[] {
  const changedTime = memberSet?.changedTime ?? '';
  const name = `${names.cluster}-members-${digestOf(changedTime)}`;
  const wasTried = Date.parse(lastAttemptTime) >= Date.parse(changedTime);
  return wasTried ? [] : startOnceSteps(observed, name);
}

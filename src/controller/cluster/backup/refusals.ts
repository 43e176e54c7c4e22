import type { BackupSpec } from '../../../api/cluster/backup.ts';
import type { Finding } from '../../../api/condition.ts';
import { retentionBlocks, retentionProblem } from '../../../api/retention.ts';
import { type Failure, sentence } from '../../../base/failure.ts';
import { isRefusal } from '../../../kube/failure.ts';

/** Something that Kubernetes has rejected, which stops nothing else. */
export interface RejectedObject {
  /** The condition that it is reported in. */
  readonly type: 'BackupReady' | 'BackupRestorable' | 'BackupCopied';
  readonly failure: Failure;
}

/**
 * A finding for the first object of backups, and the first of rehearsals, that Kubernetes has rejected, if there is
 * one.
 */
export function refusedFindings(refused: readonly RejectedObject[]): Finding[] {
  const first = refused.filter(({ type }, index) => refused.findIndex((one) => one.type === type) === index);
  return first.map(({ type, failure }): Finding => {
    const fields = isRefusal(failure, 'Invalid') ? failure.fields : [];
    const isSchedule = fields.some((field) => field === 'spec.schedule' || field === 'spec.timeZone');
    const found = { status: 'False', message: sentence(failure) } as const;
    // Copies have no schedule of their own.
    return isSchedule && type !== 'BackupCopied'
      ? { type, ...found, reason: 'ScheduleNotValid' }
      : { type, ...found, reason: 'Refused' };
  });
}

/**
 * The condition RetentionHeld for an age that the API server refuses today, and that a stored resource has.
 * @param isApplied whether the CronJob follows the spec
 */
export function refusedRetentionFinding(backup: BackupSpec, isApplied: boolean): Finding[] | undefined {
  const problem = retentionBlocks(backup)
    .map(([path, ages]) => retentionProblem(ages, path))
    .find((found) => found !== undefined);
  if (problem === undefined) return undefined;
  const effect = isApplied
    ? 'Backups continue, and none is deleted from that store until you correct it'
    : 'The CronJob still has its old settings: see BackupReady';
  return [{ type: 'RetentionHeld', status: 'True', reason: 'AgeNotValid', message: `${problem}. ${effect}` }];
}

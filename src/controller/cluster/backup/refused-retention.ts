import type { BackupSpec } from '../../../api/cluster/backup.ts';
import { retentionProblem } from '../../../api/retention.ts';
import type { Finding } from '../../../kube/conditions.ts';

/**
 * The condition RetentionHeld for a stored resource with an age that the API server refuses today.
 * @param isApplied whether the CronJob follows the spec
 */
export function refusedRetentionFinding(
  { retention, copies = [] }: BackupSpec,
  isApplied: boolean,
): Finding[] | undefined {
  const problem = [
    retentionProblem(retention, 'spec.backup.retention.'),
    ...copies.map((copy, index) =>
      retentionProblem(copy.retention, `spec.backup.copies[${index}].retention.`),
    ),
  ].find((found) => found !== undefined);
  if (problem === undefined) return undefined;
  const effect = isApplied
    ? 'Backups continue, and none is deleted from that store until you correct it'
    : 'The CronJob still has its old settings: see BackupReady';
  return [{ type: 'RetentionHeld', status: 'True', reason: 'AgeNotValid', message: `${problem}. ${effect}` }];
}

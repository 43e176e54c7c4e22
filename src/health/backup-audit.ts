/**
 * The audit devices of the latest backup. A backup Job has no key to read them, but the operator knows those that the
 * members had.
 */
import type { ServedSpec } from '../api/cluster/status.ts';
import { backupName } from '../history/acceptance.ts';
import { auditMisfits, type AuditSetUp } from '../model/audit-fit.ts';
import { describeBackupMisfits } from '../model/describe-audit-misfit.ts';
import { type BackupStatus, regularBackups } from './history.ts';
import type { JobOutcome } from './job-outcome.ts';

/**
 * `status.backup.audit` after some backups and rehearsals have ended; undefined if the devices of the latest backup are
 * unknown.
 * @param served as it was before. No member is replaced while a backup runs, so that backup has its devices
 */
export function latestAuditOf(
  status: BackupStatus,
  ended: readonly JobOutcome[],
  served: ServedSpec | undefined,
): BackupStatus['audit'] {
  const backup = regularBackups(status)[0]?.key;
  if (backup === undefined) return undefined;
  const reports = ended.map(({ report }) => report).filter((report) => report !== undefined);
  // A rehearsal also finds devices that were enabled through the API. It may have used a copy, which has another
  // prefix.
  const read = reports
    .flatMap(({ rehearsal }) => rehearsal ?? [])
    .findLast(({ key }) => backupName(key) === backupName(backup))?.auditDevices;
  const isNew = reports.some((report) => report.backup?.key === backup);
  const devices = read ?? (isNew ? served?.auditDevices : undefined);
  if (devices !== undefined) return { backup, devices: [...devices] };
  return status.audit?.backup === backup ? status.audit : undefined;
}

/** Why members could not lead with the latest backup; undefined if they could, or if that is unknown. */
export function latestAuditMisfit({ audit }: BackupStatus, setUp: AuditSetUp): string | undefined {
  const misfits = audit ? auditMisfits(audit.devices, setUp) : [];
  if (misfits.length === 0) return undefined;
  return `${audit?.backup ?? ''} is the latest backup, and ${describeBackupMisfits(misfits)}. Or back up again`;
}

import { posix } from 'node:path';
import { describeAuditConflict, isWithin, otherName } from '../api/audit-conflicts.ts';
import type { AuditMisfit } from './audit-fit.ts';
import { PATHS } from './server-pod.ts';

/** Why no member could lead with the data of a backup, and what to change in the spec. It ends without a full stop. */
export function describeBackupMisfits(misfits: readonly AuditMisfit[]): string {
  const causes = misfits.map(causeOf).join('; ');
  return [`no member could lead with this backup: ${causes}`, ...new Set(misfits.map(fixOf))].join('. ');
}

function causeOf(misfit: AuditMisfit): string {
  if ('configured' in misfit) return describeAuditConflict(misfit, 'spec.configuration.audit');
  const { path, file = '' } = misfit.device;
  const device = `its audit device "${path}"`;
  switch (misfit.reason) {
    case 'NewWithoutVolume':
      return `the audit device "${path}" of spec.configuration.audit writes to ${file}, which is on no writable volume`;
    case 'NoVolume':
      return `${device} writes to ${file}, which is on no writable volume`;
    case 'NoSyslog':
      return `${device} writes to syslog, which members do not have`;
    case 'NoVariable':
      return `${device} reads the variable ${misfit.variable}, which members do not have`;
  }
}

function fixOf(misfit: AuditMisfit): string {
  if ('configured' in misfit)
    return (
      `Give the device "${misfit.configured}" in spec.configuration.audit a new name, ` +
      `such as "${otherName(misfit.configured)}"`
    );
  if (misfit.reason === 'NoVariable') return `Set ${misfit.variable} in spec.env`;
  const mount = 'with spec.volumes and spec.volumeMounts';
  if (misfit.reason === 'NoSyslog') return `Mount the socket of a syslog daemon at /dev/log ${mount}`;
  const folder = posix.dirname(posix.join('/', misfit.device.file ?? ''));
  return isWithin(folder, PATHS.audit)
    ? `Set spec.auditStorage, or mount a writable volume at ${PATHS.audit} ${mount}`
    : `Mount a writable volume at ${folder} ${mount}`;
}

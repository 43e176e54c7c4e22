/** OpenBao stores its audit devices with the data, so a change of the spec has to fit them. */
import { otherName } from '../../api/audit-conflicts.ts';
import type { ServedSpec } from '../../api/cluster/status.ts';
import { Failure } from '../../base/failure.ts';
import { type AuditMisfit, auditMisfits, setUpOfSpec } from '../../model/audit-fit.ts';
import { PATHS } from '../../model/server-pod.ts';
import type { ReadContext } from '../model/context.ts';

/**
 * Refuses a spec whose members could not lead with the audit devices that the data has.
 * @throws {Failure} `config`
 */
export function requireWorkingAuditDevices({ cluster, spec }: ReadContext): void {
  const served = cluster.status?.served;
  const stored = served?.auditDevices;
  if (stored === undefined) return;
  const [misfit] = auditMisfits(stored, setUpOfSpec(spec, served));
  if (misfit === undefined) return;
  const [message, fix] = describeChange(misfit, fieldOfVolume(served, spec));
  throw new Failure('config', message, { hint: `${fix}. No member has been replaced.` });
}

/**
 * Describes an audit device that does not fit the spec, and the fix. The operator knows only of devices from the
 * configuration, and of no syslog that they need.
 */
function describeChange(misfit: AuditMisfit, volumeField: string): [message: string, fix: string] {
  const { path, file = '' } = misfit.device;
  if (misfit.reason === 'NewWithoutVolume') {
    return [
      `spec.configuration.audit: the audit device "${path}" writes to ${file}, which is on no writable volume, ` +
        'so no member could lead',
      `Set spec.auditStorage and a file in ${PATHS.audit}, mount a volume with spec.volumeMounts, ` +
        'or set file_path to stdout',
    ];
  }
  if ('configured' in misfit) {
    const change =
      misfit.reason === 'NestedName'
        ? `the name "${misfit.configured}" overlaps with that of the audit device "${path}"`
        : `the settings of the audit device "${path}" have changed`;
    return [
      `spec.configuration.audit: ${change}. OpenBao refuses that, so no member could lead`,
      `Give the changed device a new name, such as "${otherName(misfit.configured)}", or undo the change`,
    ];
  }
  const putBack = (what: string): string =>
    `Put the ${what} back. Remove the device from spec.configuration.audit first, ` +
    `and the ${what} once all members are replaced`;
  const stays = `OpenBao still has the audit device "${path}"`;
  return misfit.reason === 'NoVariable'
    ? [`spec.env: ${misfit.variable} is not set any more, but ${stays} and has to read it`, putBack('variable')]
    : [
        `spec.${volumeField}: ${file} is on no writable volume any more, but ${stays} and has to open that file`,
        putBack('volume'),
      ];
}

function fieldOfVolume(served: ServedSpec | undefined, { auditStorage }: ReadContext['spec']): string {
  const isRemoved = served?.fields['auditStorage'] !== undefined && auditStorage === undefined;
  return isRemoved ? 'auditStorage' : 'volumeMounts';
}

/**
 * The audit devices of a backup come with its data, and members that cannot set them up never lead. `force` does not
 * waive that.
 */
import { type AuditDevice, describeAuditDevice } from '../../api/audit-device.ts';
import { mayLoseMountTypes } from '../../api/mount-types.ts';
import type { RestoreAudit } from '../../api/restore.ts';
import { sentence, withoutStop } from '../../base/failure.ts';
import { problemOf } from '../../health/job-outcome.ts';
import { auditMisfits, setUpOfPod, setUpOfSpec } from '../../model/audit-fit.ts';
import { describeBackupMisfits } from '../../model/describe-audit-misfit.ts';
import { memberNames } from '../../model/names.ts';
import { isInitRestore } from '../../model/restores.ts';
import type { RestoreReadContext } from './context.ts';
import type { ObservedJob, RestoreObservation } from './observed.ts';

/**
 * Minutes for which a restore waits for the Job that reads the devices. A seal that is out of reach must not hold it
 * up.
 */
export const READ_MINUTES = 3;

/**
 * What the verification of a backup shows about its devices. Undefined if a further Job has to read them, or its
 * mounts.
 */
export function auditAfterCheck(
  { spec }: RestoreReadContext,
  { outcome }: ObservedJob,
  servers: RestoreObservation['servers'] = {},
): RestoreAudit | undefined {
  const { hasAuditDevices: hasDevices, product, openbaoVersion: version } = outcome?.report?.verified ?? {};
  if (hasDevices === false && !mayLoseMountTypes({ product, version }, servers)) return { devices: [] };
  if (hasDevices === undefined)
    return { notChecked: 'whether the backup has audit devices: the executor does not report that' };
  return spec.external && unread('the operator does not know the configuration of external servers');
}

/** What the Job that reads the devices has found; undefined while there is still time for it. */
export function auditAfterReading(
  { operator }: RestoreReadContext,
  { name, job, outcome, problem }: ObservedJob,
): RestoreAudit | undefined {
  if (outcome === undefined) {
    const age = operator.now().getTime() - Date.parse(job?.metadata.creationTimestamp ?? '');
    const late = `Job ${name} has not read them within ${READ_MINUTES} minutes`;
    return age > READ_MINUTES * 60_000 ? unread(problem === undefined ? late : `${late}: ${problem}`) : undefined;
  }
  const devices = outcome.report?.auditDevices;
  if (devices !== undefined) return { devices: [...devices], notChecked: unreachedIn(devices) };
  const failure = problemOf(outcome);
  return unread(`Job ${name}: ${failure ? sentence(failure) : 'they do not fit into its report'}`);
}

/** The result for a backup whose devices are unknown. */
export function unread(cause: string): RestoreAudit {
  return { notChecked: `the audit devices and plugins of the backup: ${withoutStop(cause)}` };
}

/**
 * Names the socket and HTTP devices from the API, which members may not reach; undefined without any. A device from the
 * API stays enabled, and requests fail if none can write.
 */
function unreachedIn(devices: readonly AuditDevice[]): string | undefined {
  const remote = devices.filter(({ type, isFromApi }) => isFromApi && (type === 'socket' || type === 'http'));
  if (remote.length === 0) return undefined;
  return (
    'whether members reach these audit devices of the backup, which stay enabled: ' +
    remote.map(describeAuditDevice).join(', ')
  );
}

/** What a restore waits for because of the devices in its status; undefined if the spec and all members fit them. */
export function auditWaitOf(ctx: RestoreReadContext): RestoreObservation['auditWait'] {
  const { operator, cluster, names, spec, restore } = ctx;
  const { phase, audit: { devices = [] } = {} } = restore.status ?? {};
  if (devices.length === 0) return undefined;
  const served = cluster.status?.served;
  const misfits = auditMisfits(devices, setUpOfSpec(spec, served));
  if (misfits.length > 0)
    return {
      needsUser: true,
      message: describeBackupMisfits(misfits),
    };
  const pods = memberNames(names.members).flatMap((name) => operator.pods.get(`${names.namespace}/${name}`) ?? []);
  // No status has the configuration of a placeholder, so `spec.initFrom` starts over with a new one after any wait.
  const isOutdated =
    (isInitRestore(restore) && phase === 'Pending') ||
    pods.some((pod) => auditMisfits(devices, setUpOfPod(pod, spec, served)).length > 0);
  const message = 'the spec fits the audit devices of the backup; waiting for all members to run with it';
  return isOutdated ? { needsUser: false, message } : undefined;
}

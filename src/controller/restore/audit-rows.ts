/** The rows of `phases.ts` about the audit devices and plugins of the backup. */
import { WITHOUT_PLUGIN_HINT } from '../../api/mount-types.ts';
import type { RestoreAudit } from '../../api/restore.ts';
import { isInitRestore } from '../../model/restores.ts';
import type { RestoreObservation } from './observed.ts';
import { type Row, START_TIMEOUT_MS } from './row.ts';

/** What a restore could not check, for its message. */
export function notCheckedNote(audit: RestoreAudit | undefined): string | undefined {
  return audit?.notChecked && `not checked: ${audit.notChecked}`;
}

const withoutPluginIn = ({ due, job }: RestoreObservation): string | undefined =>
  due === 'audit' ? job?.outcome?.report?.withoutPlugin : undefined;

/** The Job that reads the backup has found mounts which the members would not run. */
export const PLUGIN_MISSING: Row = {
  when: (seen) => withoutPluginIn(seen) !== undefined && seen.wanted?.force !== true,
  next: 'Failed',
  message: (seen) => `${withoutPluginIn(seen) ?? ''}. ${WITHOUT_PLUGIN_HINT} force: true`,
  keep: () => ({ failureCode: 'restore-refused' }),
};

/** The Job that reads the devices has ended, or is given up. */
export const AUDIT_READ: Row = {
  when: ({ due, audit }) => due === 'audit' && audit !== undefined,
  message: (seen) => withoutPluginIn(seen) ?? notCheckedNote(seen.audit) ?? 'the audit devices of the backup are read',
  keep: ({ audit }) => ({ audit }),
};

/**
 * The wait for a cluster that fits the audit devices of the backup. Only in `Pending` does the cluster replace its
 * members.
 */
export const AUDIT_WAIT: Row = {
  when: ({ auditWait }) => auditWait !== undefined,
  next: 'Pending',
  message: ({ auditWait: { message = '', needsUser } = {} }) =>
    needsUser ? `${message}. The restore then continues by itself` : message,
  keep: ({ auditWait }) => (auditWait?.needsUser ? { waitingForUser: true } : {}),
};

/**
 * Fails a restore after too long in {@link AUDIT_WAIT}, since the wait pauses backups. It spares a cluster that waits
 * for its first data, which makes no backups.
 */
export const AUDIT_TIMEOUT: Row = {
  when: (seen) => AUDIT_WAIT.when(seen) && seen.elapsed > START_TIMEOUT_MS && !isInitRestore(seen.restore),
  next: 'Failed',
  message: (seen) => `could not start within an hour: ${seen.auditWait?.message ?? ''}`,
};

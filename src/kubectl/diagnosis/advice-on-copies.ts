import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { BACKUP_COPIED, copyJobName, isFailing, type CopyStatus } from '../../health/copies.ts';
import { acceptCommand } from '../../health/history.ts';
import type { Advice, Subject } from './subject.ts';

/** Advice for each copy that needs attention. */
export function adviceOnCopies({ status }: Pick<OpenBaoCluster, 'status'>, subject: Subject): Advice[] {
  const { kubectl, names } = subject;
  const refused = status?.conditions?.find(
    ({ type, reason }) => type === BACKUP_COPIED && reason === 'Refused',
  );
  if (refused !== undefined)
    return [{ says: refused.message, commands: [kubectl(`describe openbaocluster ${names.cluster}`)] }];
  return (status?.backup?.copies ?? [])
    .filter(({ reason }) => isFailing(reason))
    .map((copy) => ({
      says: `The copy ${copy.name} needs attention: ${copy.message}`,
      commands: commandsOf(copy, names.cluster).map((command) => kubectl(command)),
    }));
}

function commandsOf({ name, reason, retentionHeld }: CopyStatus, cluster: string): string[] {
  const job = copyJobName(cluster, name);
  if (reason === 'CopyRetentionHeld' && retentionHeld) return [acceptCommand(cluster, retentionHeld.backup)];
  if (reason === 'PodStuck' || reason === 'CopyBehind') return [`describe job ${job}`];
  // Deleting the Job starts the next run.
  if (reason === 'CopyFailed') return [`logs job/${job}`, `delete job ${job}`];
  if (reason === 'BackupSkipped')
    return [`logs job/${job}`, `openbao backup ${cluster} --wait`, `delete job ${job}`];
  return [`edit openbaocluster ${cluster}`];
}

import type { Finding } from './condition.ts';
import type { Reason } from './reasons.ts';

/** All conditions of backups in one word: the reason of the most urgent one, or a word of its own. */
type BackupState =
  Reason | 'Healthy' | 'Pending' | 'PredecessorBackups' | 'RetentionHeld' | 'NotRestorable' | 'CopyFailing';

/**
 * The conditions with which backups need attention, the most urgent first. `kubectl get`, Argo CD and the dashboard all
 * go by them. Without a `state` of its own, a condition is shown by its reason.
 */
export const BACKUP_ALARMS: readonly (Pick<Finding, 'type' | 'status'> & { readonly state?: BackupState })[] = [
  { type: 'PredecessorBackups', status: 'True', state: 'PredecessorBackups' },
  { type: 'BackupHealthy', status: 'False' },
  { type: 'BackupReady', status: 'False' },
  { type: 'RetentionHeld', status: 'True', state: 'RetentionHeld' },
  { type: 'BackupsIntact', status: 'False' },
  { type: 'BackupRestorable', status: 'False', state: 'NotRestorable' },
  { type: 'BackupCopied', status: 'False', state: 'CopyFailing' },
];

/**
 * `status.backup.summary`: all conditions of backups in one word.
 * @param findings of several with one type, the last one counts
 * @param isFirstUnderWay whether a first backup is being made, or may start without a person
 */
export function backupSummary(
  findings: readonly Finding[],
  isFirstUnderWay: boolean,
): { readonly state: BackupState; readonly message: string } {
  const current = new Map(findings.map((finding) => [finding.type, finding]));
  for (const { type, status, state } of BACKUP_ALARMS) {
    const found = current.get(type);
    if (found?.status === status) return { state: state ?? found.reason, message: found.message };
  }
  const { status, message = '' } = current.get('BackupHealthy') ?? {};
  if (status === 'True') return { state: 'Healthy', message };
  return { state: isFirstUnderWay ? 'Pending' : 'NoBackupYet', message };
}

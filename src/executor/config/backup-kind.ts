import type { Settings } from '../../api/settings.ts';
import { BACKUP_KINDS, type BackupKind } from '../../archive/keys.ts';
import { Failure } from '../../base/failure.ts';
import { flag, type Words, words } from '../../base/words.ts';

/**
 * The kind of this run's backup. Jobs of a CronJob are named `<cronjob>-<minutes since 1970>`; that is all a pod can
 * see of it, so this is only a label.
 * @param name of the setting, for the error
 */
export function backupKindOf(settings: Settings, name: Words = flag('kind')): BackupKind {
  const { kind, cluster = '', jobName = '' } = settings;
  const made = jobName.startsWith(`${cluster}-backup-`) ? jobName.slice(`${cluster}-backup-`.length) : '';
  if (kind === undefined) return /^\d{8,}$/.test(made) ? 'scheduled' : 'manual';
  const known = BACKUP_KINDS.find((each) => each === kind);
  if (known === undefined) throw new Failure('config', words`${name}: "${kind}" is none of ${BACKUP_KINDS.join(', ')}`);
  return known;
}

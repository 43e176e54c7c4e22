import { SETTINGS, type Settings } from '../../api/settings.ts';
import { Failure } from '../../base/failure.ts';
import { trimSlashes } from '../../base/paths.ts';
import { parseDuration } from '../../base/units.ts';
import { BACKUP_KINDS, type BackupLocation, type BackupKind } from '../../snapshot/keys.ts';
import type { RetentionPolicy } from '../../snapshot/retention.ts';
import { requireSetting } from './settings.ts';

/** Where the backups of the cluster are that the settings name. */
export function locationOf(settings: Settings): BackupLocation {
  return {
    pathPrefix: trimSlashes(settings.pathPrefix ?? ''),
    namespace: settings.namespace ?? 'default',
    cluster: requireSetting(settings, 'cluster'),
  };
}

/**
 * What led to this run. Jobs of a CronJob are named `<cronjob>-<minutes since 1970>`; that is all a pod can see of it,
 * so this is a label and not a proof.
 */
export function kindOf(settings: Settings): BackupKind {
  const { kind, cluster = '', jobName = '' } = settings;
  const made = jobName.startsWith(`${cluster}-backup-`) ? jobName.slice(`${cluster}-backup-`.length) : '';
  if (kind === undefined) return /^\d{8,}$/.test(made) ? 'scheduled' : 'manual';
  const known = BACKUP_KINDS.find((name) => name === kind);
  if (known === undefined)
    throw new Failure('config', `--kind: "${kind}" is none of ${BACKUP_KINDS.join(', ')}`);
  return known;
}

const ABANDONED_AFTER = parseDuration(SETTINGS.abandonedAfter.default, '--abandoned-after');

/** The retention that the settings ask for. */
export function policyOf(settings: Settings): RetentionPolicy {
  const { maxCount, maxAge, abandonedAfter = ABANDONED_AFTER } = settings;
  return {
    abandonedAfter,
    ...(maxCount === undefined ? {} : { maxCount }),
    ...(maxAge === undefined ? {} : { maxAge }),
  };
}

import { SETTINGS, type Settings } from '../../api/settings.ts';
import { shellWord } from '../../base/shell.ts';
import type { Hold } from '../../history/retention-holds.ts';

/**
 * Explains why retention is held, and how to accept the loss in the environment of this run.
 * @param holdsAll whether all backups are kept, and not just those with the lost data
 */
export function explainHold({ message, key, lastGood }: Hold, settings: Settings, holdsAll = true): string {
  const { acceptedBackup, config, jobName, namespace = 'default', cluster = '' } = settings;
  const { flag, env } = SETTINGS.acceptedBackup;
  const how =
    jobName !== undefined
      ? `run: kubectl annotate openbaocluster ${cluster} --namespace=${namespace} --overwrite ${shellWord(`openbao.org/${flag}=${key}`)}`
      : config !== undefined
        ? `write into ${config}: ${flag}: ${key}`
        : `add ${shellWord(`--${flag}=${key}`)}, or set ${env}, from now on`;
  const steps =
    lastGood === undefined
      ? [
          'Backups are missing: something else than retention has deleted them.',
          `  ${message}`,
          '  If the bucket keeps versions, --as-of reads them',
          `  If they are no longer needed, ${how}`,
        ]
      : [
          holdsAll
            ? 'Retention is held: no backup is deleted, since an older one may be the good one.'
            : 'Retention is held: the last backup with lost data is kept beyond the limits.',
          `  ${message}`,
          `  If data is missing, restore or recover it from ${lastGood}`,
          `  If the newest backup is right, ${how}`,
        ];
  return [
    ...steps,
    ...(acceptedBackup === undefined
      ? []
      : [`  ${flag} is ${acceptedBackup} now, which does not cover this.`]),
  ].join('\n');
}

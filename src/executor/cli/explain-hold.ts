import { SETTINGS, type Settings } from '../../api/settings.ts';
import { shellWord } from '../../base/shell.ts';
import { joinWords, paragraph, toned, type Words } from '../../base/words.ts';
import { nameOf } from '../../archive/backup-names.ts';
import type { Hold } from '../../history/retention-holds.ts';
import type { GivenFlags } from '../config/settings.ts';
import { flagsAmong, flagWords } from './command-words.ts';
import { LOCATION_SETTINGS, STORE_SETTINGS } from './command.ts';

/** The flags that lead `compare` to the same backups. */
const OF_BACKUPS: readonly string[] = ['config', ...STORE_SETTINGS, ...LOCATION_SETTINGS];

/**
 * Explains why retention is held, and how to accept the loss in the environment of this run.
 * @param holdsAll whether all backups are kept, and not just those with the lost data
 * @param flags those that name the store with these backups
 */
export function explainHold(hold: Hold, settings: Settings, holdsAll = true, flags: GivenFlags = {}): Words {
  const { message, key, lastGood } = hold;
  const { acceptedBackup, jobName } = settings;
  const how = howToAccept(key, settings);
  const kept = holdsAll
    ? 'no backup is deleted, since an older one may be the good one.'
    : 'the last backup with lost data is kept beyond the limits.';
  const steps =
    lastGood === undefined
      ? [
          'Backups are missing: something else than retention has deleted them.',
          paragraph('  ', message),
          '  If the bucket keeps versions, --as-of reads them',
          `  If they are no longer needed, ${how}`,
        ]
      : [
          joinWords([toned('warning', 'Retention is held:'), kept], ' '),
          paragraph('  ', message),
          ...(jobName === undefined
            ? [`  To see what differs: ${compareCommand(lastGood, key, flags)}`]
            : []),
          `  If data is missing, restore or recover it from ${nameOf(lastGood, key)}`,
          `  If the newest backup is right, ${how}`,
          '  Retention then deletes all older backups that exceed its limits.',
        ];
  if (acceptedBackup !== undefined)
    steps.push(`  ${SETTINGS.acceptedBackup.flag} is ${acceptedBackup} now, which does not cover this.`);
  return joinWords(steps, '\n');
}

function compareCommand(older: string, newer: string, flags: GivenFlags): string {
  const names = [older, newer].map((key) => shellWord(nameOf(key, newer)));
  return [
    'backup-executor compare',
    ...names,
    ...flagWords(flagsAmong(flags, OF_BACKUPS)),
    '--seal-file=FILE',
  ].join(' ');
}

/** With the full name, which keeps its meaning after that backup is deleted. An ID does not. */
function howToAccept(
  key: string,
  { config, jobName, namespace = 'default', cluster = '' }: Settings,
): string {
  const { flag, env } = SETTINGS.acceptedBackup;
  if (jobName !== undefined)
    return `run: kubectl annotate openbaocluster ${cluster} --namespace=${namespace} --overwrite ${shellWord(`openbao.org/${flag}=${key}`)}`;
  if (config !== undefined) return `write into ${config}: ${flag}: ${key}`;
  return `add ${shellWord(`--${flag}=${key}`)}, or set ${env}, from now on`;
}

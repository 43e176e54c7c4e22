import type { SettingName } from '../../api/settings.ts';
import { isForeignKey } from '../../archive/keys.ts';
import { Failure } from '../../base/failure.ts';
import { parseTime } from '../../base/parse-time.ts';
import { warning } from '../../base/words.ts';
import { type BackupQuery, LATEST } from '../repository/select.ts';
import type { CommandInput } from './command.ts';
import type { CommandOption } from './options.ts';

/** The argument of commands that take one backup. */
export const BACKUP_ARGUMENT = {
  kind: 'backup',
  description: `ID or name of a backup, path of a snapshot file, or ${LATEST}`,
  default: LATEST,
} as const;

/** The option of commands that take {@link LATEST}. */
export const BEFORE: CommandOption = {
  flags: '--before <time>',
  description: `with ${LATEST}: the newest backup that was finished before it, such as 2026-12-18T09:30:00Z`,
};

/** The option of commands that can do without a manifest. */
export const WITHOUT_MANIFEST: CommandOption = {
  flags: '--without-manifest',
  description: 'with a named backup: accept a backup of ours whose manifest is missing or invalid',
};

/** Settings that decide whose backup {@link LATEST} is. */
export const LATEST_SETTINGS = ['origin', 'acceptedBackup'] as const satisfies SettingName[];

/** The backup that a command line names. */
export function backupSelectorOf({ argument, options, settings, now, log }: CommandInput): BackupQuery {
  const before = typeof options.before === 'string' ? parseTime(options.before, '--before') : undefined;
  if (before !== undefined && argument !== LATEST) {
    throw new Failure('config', '--before works only with latest, but a backup or a file is named', {
      hint: 'Remove one of them.',
    });
  }
  return {
    wanted: argument,
    origin: settings.origin,
    accepted: settings.acceptedBackup,
    addresses: settings.address,
    before,
    now: now(),
    withoutManifest: options.withoutManifest === true || (argument !== LATEST && isForeignKey(argument)),
    warn: (line) => log(warning(line)),
  };
}

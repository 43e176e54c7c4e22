import { partialRestoresFor } from '../../api/losses.ts';
import { describeLosses, type LossList, mayBeRoutine } from '../../api/losses.ts';
import { SETTINGS, type Settings } from '../../api/settings.ts';
import { nameOf } from '../../archive/backup-names.ts';
import { shellWord } from '../../base/shell.ts';
import { field, joinWords, paragraph, toned, type Words, words } from '../../base/words.ts';
import type { Hold } from '../../history/retention-holds.ts';
import { EXECUTOR_COMMANDS } from '../../printed/executor.ts';
import type { GivenFlags } from '../config/settings.ts';
import { CONNECTION_SETTINGS } from './command.ts';
import { flagsAmong, flagWords, kubectlOfJob, OF_STORE } from './command-words.ts';

/** The flags that lead a command to the same backups. */
const OF_BACKUPS: readonly string[] = [...OF_STORE, 'sealFile'];

/**
 * Explains why retention is held, all that accepting gives up, and how to accept in the environment of this run.
 * @param holdsAll whether all backups are kept, and not just those with the lost data
 * @param flags those that name the store with these backups
 */
export function explainHold(hold: Hold, settings: Settings, holdsAll = true, flags: GivenFlags = {}): Words {
  const { reason, message, key } = hold;
  const { acceptedBackup } = settings;
  const isMissing = reason === 'SnapshotsMissing';
  const kept = holdsAll
    ? 'no backup is deleted, since an older one may be the good one.'
    : 'the last backup with lost data is kept beyond the limits.';
  const heading = isMissing
    ? 'Backups are missing: something else than retention has deleted them.'
    : joinWords([toned('warning', 'Retention is held:'), kept], ' ');
  const uncovered = `  ${SETTINGS.acceptedBackup.flag} is ${acceptedBackup ?? ''} now, which does not cover this.`;
  return joinWords(
    [
      heading,
      paragraph('  ', message),
      listGivenUp(hold, settings, flags),
      `  ${howToGetBack(hold)}`,
      ...offerPartialRestores(hold, settings, flags),
      `  If you need none of that, ${howToAccept(key, settings)}`,
      ...(isMissing ? [] : ['  Retention then deletes all older backups that exceed its limits.']),
      ...(mayBeRoutine(hold) && !holdsAll ? [paragraph('  ', ROUTINE)] : []),
      ...(acceptedBackup === undefined ? [] : [uncovered]),
    ],
    '\n',
  );
}

/** What an alarm says of `keepLostFor`. */
const ROUTINE = joinWords([
  words`If engines are removed on purpose here, set ${field('spec.backup.retention.keepLostFor')} to 30d, `,
  'for example: their last backup is then kept for that long, without an alarm.',
]);

/**
 * The losses that `keepLostFor` covers; nothing if there are none.
 * @param newest key of the backup that lacks them
 */
export function explainKeptLosses(
  kept: LossList | undefined,
  newest: string,
  settings: Settings,
  flags: GivenFlags = {},
): Words[] {
  if (kept === undefined) return [];
  const losses = describeLosses(kept, (older) => compareCommandLine(older, newest, settings, flags));
  return [words`The newest backup lacks data, whose last backups are kept for a time:\n${losses}`];
}

/** The lines of all that accepting a backup gives up, with the commands that name the paths. */
export function listGivenUp(hold: Hold, settings: Settings, flags: GivenFlags): Words {
  const losses = describeLosses(hold, (older) => compareCommandLine(older, hold.key, settings, flags));
  return words`  Accepting backup ${nameOf(hold.key)} gives up:\n${losses}`;
}

/**
 * Says how to get the lost data back. If the backups are of different servers, the older one may be the wrong one, so
 * none is recommended.
 */
function howToGetBack({ reason, lastGood, key, losses }: Hold): string {
  if (reason === 'SnapshotsMissing' || lastGood === undefined)
    return 'If the bucket keeps versions, --as-of reads them';
  if (reason !== 'EntriesLost') return 'list shows the backups to choose from, with their times and servers';
  const isOne = new Set(losses.flatMap(({ backup }) => backup ?? [])).size <= 1;
  return `If data is missing, restore or recover it from ${isOne ? nameOf(lastGood, key) : 'the last backup with it'}`;
}

/**
 * The lines that offer partial restores. Their commands leave out the login of this run, since the login for backups
 * may not restore.
 */
function offerPartialRestores(hold: Hold, settings: Settings, flags: GivenFlags): string[] {
  const { jobName, cluster } = settings;
  const given = [...flagWords(flagsAmong(flags, ['origin', ...CONNECTION_SETTINGS])), ...openingFlags(settings, flags)];
  const commands = partialRestoresFor(hold).map((choice) =>
    jobName === undefined
      ? EXECUTOR_COMMANDS.restoreOnly({ ...choice, flags: given })
      : kubectlOfJob(settings).restoreOnly({ ...choice, cluster }),
  );
  const heading = '  To get back engines or identities that are gone, and keep later writes:';
  return commands.length === 0 ? [] : [heading, ...commands.map((command) => `    ${command}`)];
}

/**
 * The command that names the paths in which an older backup differs from the newest.
 * @param older its ID or name
 */
export function compareCommandLine(older: string, newest: string, settings: Settings, flags: GivenFlags): string {
  const { jobName, cluster } = settings;
  const backups = [older, nameOf(newest)];
  if (jobName !== undefined) return kubectlOfJob(settings).compare({ cluster, backups });
  return EXECUTOR_COMMANDS.compare({ backups, flags: openingFlags(settings, flags) });
}

function openingFlags({ sealFile, config }: Settings, flags: GivenFlags): string[] {
  const given = flagsAmong(flags, OF_BACKUPS);
  const isSealKnown = sealFile !== undefined && (flags.sealFile !== undefined || given.config === config);
  const seal = isSealKnown ? [] : ['--seal-file=FILE'];
  return [...flagWords(given), ...seal];
}

/**
 * Says how to accept a backup. It gives the full name, which unlike an ID keeps its meaning after that backup is
 * deleted.
 */
function howToAccept(key: string, settings: Settings): string {
  const { config, jobName, cluster = '' } = settings;
  const { flag, env } = SETTINGS.acceptedBackup;
  if (jobName !== undefined) return `run: ${kubectlOfJob(settings).acceptBackup({ cluster, backup: key })}`;
  if (config !== undefined) return `write into ${config}: ${flag}: ${key}`;
  return `add ${shellWord(`--${flag}=${key}`)} to the next backup, or set ${env} for it`;
}

/** The commands that `restore` suggests: when it refuses `latest`, to undo it, and to go on. */
import { putsBack } from '../../../api/key-changes.ts';
import { SETTINGS } from '../../../api/settings.ts';
import { Failure } from '../../../base/failure.ts';
import { joinWords } from '../../../base/words.ts';
import { type Doubt, messagesBesidesPredecessors } from '../../../history/verdict.ts';
import { EXECUTOR_COMMANDS } from '../../../printed/executor.ts';
import type { GivenFlags } from '../../config/settings.ts';
import type { RestorePlan } from '../../operations/restore/plan.ts';
import { type CommandInput, OPEN_SETTINGS } from '../command.ts';
import { flagWords, nameIn } from '../command-words.ts';
import { RUN_SCHEDULED_BACKUP } from './scheduled-backup.ts';

/** When `latest` can be restored again. */
function wayOut({ reason }: Doubt): string {
  if (reason === 'Restored' || reason === 'UnreadableRecord')
    return (
      'A restore into other servers causes this too, unless it has --test. ' +
      'A backup that is made after the restore is not in doubt.'
    );
  if (reason === 'OtherOrigin')
    return `Give the --${SETTINGS.origin.flag} that the cluster backs up with, or name a backup.`;
  if (reason === 'OtherServers')
    return "If one side is a clone, stop its backups into this folder, and accept the cluster's next backup.";
  return (
    'latest is refused until the data is back or its loss is accepted. ' +
    'list shows all that is lost, and how to accept it.'
  );
}

/** Why `restore` does not take the latest backup. The candidates follow it. */
export function refuseLatest(doubts: readonly Doubt[]): Failure {
  // A clone that is behind is a doubt both for its servers and for its log.
  const distinct = doubts.filter(
    ({ reason, alternative }) =>
      reason !== 'OtherServers' ||
      !doubts.some((other) => other.reason === 'LogWentBack' && other.alternative === alternative),
  );
  const [first = '', ...others] = messagesBesidesPredecessors({ doubts: distinct, predecessors: [] });
  return new Failure('config', `nothing was restored: ${first}`, {
    hint: [...others.map((message) => `Also, ${message}.`), ...new Set(doubts.map(wayOut))].join('\n'),
  });
}

/**
 * The flags without those that open a backup. The keys of a restore are those of its backup, and mean nothing to the
 * commands that follow it.
 */
function withoutKeys(flags: GivenFlags = {}): GivenFlags {
  return { ...flags, ...Object.fromEntries(OPEN_SETTINGS.map((name) => [name, undefined])) };
}

/**
 * The command that restores the backup of the replaced data. It names the servers, since the shell that it is pasted
 * into may have the variables of others.
 */
export function undoCommand(
  key: string,
  { flags, settings, options }: CommandInput,
  { keys }: Partial<Pick<RestorePlan, 'keys'>>,
  addresses: readonly string[],
): string {
  const repeated = flagWords({ ...withoutKeys(flags), address: addresses.join() });
  // The servers then check a backup with the keys that came back.
  const force = options.force === true && keys && putsBack(keys, 'UnsealKeys') ? ['--force'] : [];
  return EXECUTOR_COMMANDS.undoRestore({ backup: nameIn(settings, key), flags: [...repeated, ...force] });
}

/** What is known after a restore. */
export interface Aftermath {
  readonly hasTakenOver: boolean;
  /** Whether the token that restored is valid in the restored data; undefined if that is not known. */
  readonly tokenValid: boolean | undefined;
}

/**
 * Whether a restore ends with {@link nextSteps}. A test needs no backup, and after a Job the operator and the plugin
 * continue.
 */
export function hasNextSteps({ settings }: Pick<CommandInput, 'settings'>): boolean {
  return settings.test !== true && settings.jobName === undefined;
}

/** What to do after a restore: prove the login of an administrator, and that of the scheduled backup. */
export function nextSteps(
  input: Pick<CommandInput, 'flags' | 'options'>,
  { backup }: Pick<RestorePlan, 'backup'>,
  { hasTakenOver, tokenValid }: Aftermath,
): string[] {
  const token =
    tokenValid === undefined ? '' : ` The token that restored is ${tokenValid ? 'still' : 'not'} valid in this data.`;
  return [
    '  next: all logins are now those of the backup. Prove two of them:',
    `  - Log in as an administrator.${token}`,
    `    If no login works, see: ${EXECUTOR_COMMANDS.help({ command: 'generate-root' })}`,
    `  - ${hasTakenOver ? 'Run' : "If these are the cluster's own servers, run"} the scheduled backup now, ` +
      'so that latest has this data.',
    `    ${RUN_SCHEDULED_BACKUP}`,
    '    Its token may be expired or missing in this data. A backup with your token does not show that.',
    `    Without a schedule: ${backupCommand(input, backup)}`,
    ...(hasTakenOver
      ? []
      : [
          '    That backup may report lost data, because the restore went back in time. It then lists what',
          '    differs, and prints the command that accepts this data.',
          "  If this was a test, never back them up into the cluster's folder. latest is refused there",
          "    until the cluster's next backup. Next time, add --test.",
        ]),
  ];
}

/** Adds a short form of {@link nextSteps} to the failure of a restore whose servers are not back yet. */
export function withNextSteps(failure: Failure, input: Pick<CommandInput, 'settings'>): Failure {
  if (!hasNextSteps(input)) return failure;
  const next =
    'Once the servers are back, prove two logins of the backup: log in as an administrator, ' +
    `and run the scheduled backup. ${RUN_SCHEDULED_BACKUP}`;
  return failure.with({ hint: joinWords([failure.hintWords ?? '', next], '\n') });
}

/**
 * The command that makes a backup after the restore. The flags are repeated only if they lead to the cluster's own
 * store as it is now.
 */
function backupCommand(
  { flags, options }: Pick<CommandInput, 'flags' | 'options'>,
  { manifest }: RestorePlan['backup'],
): string {
  const isOwnStore = manifest !== undefined && manifest.firstStored === undefined;
  const repeated =
    isOwnStore && options.asOf === undefined ? flagWords({ ...withoutKeys(flags), takeOver: undefined }) : [];
  return EXECUTOR_COMMANDS.backUp({ flags: repeated });
}

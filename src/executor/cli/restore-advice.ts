/** The commands that `restore` suggests: when it refuses `latest`, to undo it, and to go on. */
import { SETTINGS } from '../../api/settings.ts';
import { Failure } from '../../base/failure.ts';
import { shellWord } from '../../base/shell.ts';
import type { RestorePlan } from '../operations/restore/plan.ts';
import type { Doubt } from '../../history/verdict.ts';
import type { CommandInput } from './command.ts';
import { flagWords, nameIn } from './command-words.ts';

type Given = Pick<CommandInput, 'flags' | 'settings'>;

/** What ends a doubt for good. */
function wayOut({ reason }: Doubt, key: string): string {
  if (reason === 'Restored')
    return 'The next backup ends this. A restore with --test, into other servers, does not cause it.';
  if (reason === 'UnreadableRecord')
    return 'backup-executor list shows the others. The next backup ends this.';
  if (reason === 'OtherOrigin')
    return `Or give the --${SETTINGS.origin.flag} that the cluster backs up with.`;
  return `If the first is right, ${shellWord(`--${SETTINGS.acceptedBackup.flag}=${key}`)} ends this.`;
}

/** Why `restore` does not take the latest backup, with the command for it and for the other candidate. */
export function refuseLatest(input: Given, key: string, doubt: Doubt): Failure {
  const commands = [key, doubt.alternative ?? []].flat().map((each) => `  ${restoreCommandFor(input, each)}`);
  return new Failure('config', `nothing was restored: ${doubt.message}`, {
    hint: ['Name the backup that you want:', ...commands, wayOut(doubt, key)].join('\n'),
  });
}

function restoreCommandFor({ flags = {}, settings }: Given, key: string): string {
  return settings.jobName === undefined
    ? ['backup-executor restore', shellWord(nameIn(settings, key)), ...flagWords(flags)].join(' ')
    : `kubectl openbao restore ${shellWord(`--backup=${key}`)}`;
}

/** The command that restores the backup of the replaced data. It names the servers, since the shell that it is pasted into may have the variables of others. */
export function undoCommand(
  key: string,
  { flags, settings }: CommandInput,
  addresses: readonly string[],
): string {
  const repeated = flagWords({ ...flags, address: addresses.join() });
  return ['backup-executor restore', shellWord(nameIn(settings, key)), ...repeated].join(' ');
}

/** What to do after a restore. The flags are repeated only if they lead to the cluster's own store as it is now. */
export function nextSteps(
  { flags = {}, options, settings }: CommandInput,
  { backup }: RestorePlan,
  hasTakenOver: boolean,
): string[] {
  if (settings.test === true) return [];
  const isOwnStore = backup.manifest !== undefined && backup.manifest.firstStored === undefined;
  const repeated =
    isOwnStore && options.asOf === undefined ? flagWords({ ...flags, takeOver: undefined }) : [];
  return [
    `  next: back up, so that latest has this data: ${['backup-executor backup', ...repeated].join(' ')}`,
    ...(hasTakenOver
      ? []
      : ['  If that backup holds retention, accept it: this restore has not taken over.']),
  ];
}

import { SETTINGS } from '../../api/settings.ts';
import { Failure } from '../../base/failure.ts';
import { shellWord } from '../../base/shell.ts';
import type { Doubt } from '../../history/verdict.ts';
import type { CommandInput } from './command.ts';
import { flagWords } from './flag-words.ts';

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
    ? ['backup-executor restore', shellWord(key), ...flagWords(flags)].join(' ')
    : `kubectl openbao restore ${shellWord(`--backup=${key}`)}`;
}

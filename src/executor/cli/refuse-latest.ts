import { SETTINGS } from '../../api/settings.ts';
import { Failure } from '../../base/failure.ts';
import { shellWord } from '../../base/shell.ts';
import { describeDoubt, type Doubt } from '../../history/verdict.ts';
import type { CommandInput } from './command.ts';
import { flagWords } from './flag-words.ts';

/** Why `restore` does not take the latest backup, with the command for it and for the other candidate. */
export function refuseLatest(
  input: Pick<CommandInput, 'flags' | 'settings'>,
  key: string,
  doubt: Doubt,
): Failure {
  const commands = [key, doubt.alternative].map((each) => `  ${restoreCommandFor(input, each)}`);
  return new Failure('config', `latest can mean two backups. ${describeDoubt(key, doubt)}`, {
    hint: [
      'Restore the one that you want:',
      ...commands,
      `If the first is right, --${SETTINGS.acceptedBackup.flag} with its key ends this.`,
    ].join('\n'),
  });
}

function restoreCommandFor(
  { flags = {}, settings }: Pick<CommandInput, 'flags' | 'settings'>,
  key: string,
): string {
  return settings.jobName === undefined
    ? ['backup-executor restore', shellWord(key), ...flagWords(flags)].join(' ')
    : `kubectl openbao restore ${shellWord(`--backup=${key}`)}`;
}

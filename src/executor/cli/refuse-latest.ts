import { SETTINGS } from '../../api/settings.ts';
import { Failure } from '../../base/failure.ts';
import { shellWord } from '../../base/shell.ts';
import { describeDoubt, type Doubt } from '../../history/verdict.ts';
import type { CommandInput } from './command.ts';
import { flagWords } from './flag-words.ts';

type Given = Pick<CommandInput, 'flags' | 'settings'>;

const WAYS_OUT: Readonly<Record<Doubt['reason'], string>> = {
  Restored: 'The next backup ends this. A restore with --test, into other servers, does not cause it.',
  UnreadableRecord: 'backup-executor list shows the others. The next backup ends this.',
  OtherServers: `If the first is right, --${SETTINGS.acceptedBackup.flag} with its key ends this.`,
};

/** Why `restore` does not take the latest backup, with the command for it and for the other candidate. */
export function refuseLatest(input: Given, key: string, doubt: Doubt): Failure {
  const commands = [key, doubt.alternative ?? []].flat().map((each) => `  ${restoreCommandFor(input, each)}`);
  return new Failure('config', `nothing was restored: ${describeDoubt(key, doubt)}`, {
    hint: ['Name the backup that you want:', ...commands, WAYS_OUT[doubt.reason]].join('\n'),
  });
}

function restoreCommandFor({ flags = {}, settings }: Given, key: string): string {
  return settings.jobName === undefined
    ? ['backup-executor restore', shellWord(key), ...flagWords(flags)].join(' ')
    : `kubectl openbao restore ${shellWord(`--backup=${key}`)}`;
}

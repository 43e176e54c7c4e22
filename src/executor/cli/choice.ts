/** Shows the backups to choose from, each with the command that takes it. */
import { type Candidate, type Choice, describeChoice } from '../../api/candidates.ts';
import type { Settings } from '../../api/settings.ts';
import type { Failure } from '../../base/failure.ts';
import { shellWord } from '../../base/shell.ts';
import { joinWords, type Words, words } from '../../base/words.ts';
import { shareAddress } from '../../history/addresses.ts';
import { LATEST } from '../repository/select.ts';
import { BEFORE } from './backup-selector.ts';
import type { Command, CommandInput } from './command.ts';
import { camelCase, flagWords, nameIn } from './command-words.ts';
import type { Options } from './options.ts';

type Typed = Pick<CommandInput, 'argument' | 'flags' | 'options' | 'settings' | 'now'>;

/** Ends the hint of a refusal with its candidates. */
export function withChoice(failure: Failure, choice: Choice, command: Command, typed: Typed): Failure {
  const offer = offerChoice(choice, typed, (key) => repeatWith(key, command, typed));
  const hint = joinWords([failure.hintWords ?? [], offer].flat(), '\n');
  return failure.with({ hint, cause: failure });
}

/**
 * The candidates below a heading.
 * @param commandFor the command that takes the backup with this key, if there is one
 */
export function offerChoice(
  choice: Choice,
  { settings, now }: Pick<Typed, 'settings' | 'now'>,
  commandFor: (key: string) => string | undefined,
): Words {
  const count = choice.candidates?.length ?? 0;
  const blocks = describeChoice(choice, {
    now: now(),
    commandFor: ({ key }) => commandFor(key),
    remarkOn: (candidate) => remarkOn(candidate, settings),
  });
  return words`\n${count === 1 ? 'You can name this backup' : `Choose one of these ${count} backups`}:\n\n${blocks}`;
}

function remarkOn({ address }: Candidate, { address: given, jobName }: Settings): string | undefined {
  if (address === undefined || given === undefined || jobName !== undefined) return undefined;
  return `which is ${shareAddress([address], given) ? 'one' : 'none'} of the servers that you have named`;
}

/**
 * The user's command with another backup, and nothing else changed: a dry run must stay one. A Job does not know what
 * its user has typed.
 */
export function repeatWith(key: string, command: Command, typed: Typed): string | undefined {
  const { argument, flags = {}, settings } = typed;
  const { jobName, cluster = '', namespace = 'default' } = settings;
  if (jobName !== undefined) {
    const given = [cluster, `--namespace=${namespace}`, `--backup=${key}`].map(shellWord);
    return command.pluginCommand && [command.pluginCommand, ...given].join(' ');
  }
  const name = nameIn(settings, key);
  const operands =
    command.argument !== undefined && command.argument.kind !== 'path'
      ? argument.split('\n').map((each) => (each === LATEST ? name : each))
      : [argument, `--backup=${name}`].filter(Boolean);
  return [
    `backup-executor ${command.name}`,
    ...[...operands, ...ownOptions(command, typed)].map(shellWord),
    ...flagWords(flags),
  ].join(' ');
}

/** The command's own options that were given, except those that select a backup. */
function ownOptions({ options: known = [] }: Command, { options }: Typed): string[] {
  return known
    .map(({ flags }) => flags.split(' ')[0] ?? '')
    .filter((name) => name !== '--backup' && !BEFORE.flags.startsWith(`${name} `))
    .flatMap((name) => {
      const value = options[camelCase(name.slice(2)) as keyof Options];
      if (value === undefined || value === false) return [];
      return value === true ? name : `${name}=${value}`;
    });
}

/** Shows the backups to choose from, each with the command that takes it. */
import { type Candidate, type Choice, describeChoice } from '../../api/candidates.ts';
import type { Settings } from '../../api/settings.ts';
import type { Failure } from '../../base/failure.ts';
import { shellWords } from '../../base/shell.ts';
import { joinWords, type Words, words } from '../../base/words.ts';
import { shareAddress } from '../../history/addresses.ts';
import { EXECUTOR_COMMANDS, type RepeatPurpose } from '../../printed/executor.ts';
import { selectsPart } from '../../recovery/common/partial-flags.ts';
import { LATEST } from '../repository/select.ts';
import type { Command, CommandInput } from './command.ts';
import { flagWords, kubectlOfJob, nameIn, operandsIn, optionWords } from './command-words.ts';

type Typed = Pick<CommandInput, 'argument' | 'flags' | 'options' | 'settings' | 'now'>;

/** Ends the hint of a refusal with its candidates. */
export function withChoice(failure: Failure, choice: Choice, command: Command, typed: Typed): Failure {
  const offer = offerChoice(choice, typed, (key) => repeatWith('takeCandidate', key, command, typed));
  const hint = joinWords([failure.hintWords ?? [], offer].flat(), '\n');
  return failure.with({ hint, cause: failure });
}

/**
 * The candidates below a heading.
 * @param commandFor the command that takes the backup with this key, if there is one
 */
export function offerChoice(
  choice: Choice,
  { settings, options, now }: Pick<Typed, 'settings' | 'options' | 'now'>,
  commandFor: (key: string) => string | undefined,
): Words {
  const count = choice.candidates?.length ?? 0;
  const blocks = describeChoice(choice, {
    now: now(),
    isPartial: selectsPart(options),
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
export function repeatWith(purpose: RepeatPurpose, key: string, command: Command, typed: Typed): string | undefined {
  const { argument, options, flags = {}, settings } = typed;
  const { jobName, cluster } = settings;
  if (jobName !== undefined)
    return command.pluginCommand && kubectlOfJob(settings)[command.pluginCommand]({ cluster, backup: key });
  const name = nameIn(settings, key);
  const takesBackups = command.argument !== undefined && command.argument.kind !== 'path';
  return EXECUTOR_COMMANDS[purpose]({
    command: command.name,
    operands: operandsIn(argument).map((each) => (takesBackups && each === LATEST ? name : each)),
    flags: [
      ...(takesBackups ? [] : shellWords({ backup: name })),
      ...optionWords(command, { ...options, backup: undefined, before: undefined }),
      ...flagWords(flags),
    ],
  });
}

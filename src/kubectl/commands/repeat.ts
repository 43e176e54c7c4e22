import type { Command } from 'commander';
import { action, commandOf, type RepeatAction } from '../../advice/actions.ts';
import { shellWords } from '../../base/shell.ts';
import { type Access } from '../connection/access.ts';
import type { WaitFlag } from './flags.ts';

/** The plugin's own flags of all commands, with their defaults. */
const OF_PROGRAM = { output: 'text', quiet: false, verbose: false };

/** How a repeated command differs from the one that the user has typed. */
interface Repetition {
  readonly operands: readonly string[];
  /** By the names under which Commander has the flags; one that is undefined is left out. */
  readonly changes?: Readonly<Record<string, string | boolean | undefined>>;
}

/** The command that the user has typed, with other operands and some other flags, to copy and paste. */
export function repeatCommand(
  purpose: RepeatAction,
  command: Command,
  { typed }: Pick<Access, 'typed'>,
  { operands, changes }: Repetition,
): string {
  const given: Record<string, unknown> = { ...command.optsWithGlobals(), ...changes };
  const options = [
    ...command.options.flatMap((option) =>
      flagOf(option.name(), (option.name() === 'wait' && limitIn(given)) || given[option.attributeName()]),
    ),
    ...Object.entries(OF_PROGRAM).flatMap(([name, usual]) => (given[name] === usual ? [] : flagOf(name, given[name]))),
  ];
  return commandOf(action(purpose, { command: command.name(), operands, options }), typed);
}

/** The value of `--wait`, which is parsed before Commander sees it. */
function limitIn({ waitLimit }: WaitFlag): string | undefined {
  if (waitLimit === undefined) return undefined;
  return waitLimit % 60_000 === 0 ? `${waitLimit / 60_000}m` : `${waitLimit / 1_000}s`;
}

function flagOf(name: string, value: unknown): string[] {
  if (Array.isArray(value)) return value.flatMap((each) => flagOf(name, each));
  return shellWords({ [name]: typeof value === 'string' ? value : value === true });
}

import type { Command } from 'commander';
import { shellWord } from '../../base/shell.ts';
import { type Access, kubectlCommand } from '../connection/access.ts';
import type { WaitFlag } from './flags.ts';

/** The plugin's own flags of all commands, with their defaults. */
const OF_PROGRAM = { output: 'text', quiet: false, verbose: false };

/**
 * The command that the user has typed, with other operands and some other flags, to copy and paste.
 * @param changes by the names under which Commander has the flags; one that is undefined is left out
 */
export function repeatCommand(
  command: Command,
  access: Pick<Access, 'typed'>,
  operands: readonly string[],
  changes: Readonly<Record<string, string | boolean | undefined>> = {},
): string {
  const given: Record<string, unknown> = { ...command.optsWithGlobals(), ...changes };
  const flags = [
    ...command.options.flatMap((option) =>
      flagOf(option.name(), (option.name() === 'wait' && limitIn(given)) || given[option.attributeName()]),
    ),
    ...Object.entries(OF_PROGRAM).flatMap(([name, usual]) => (given[name] === usual ? [] : flagOf(name, given[name]))),
  ];
  const words = operands.map(shellWord);
  const start = ['openbao', command.name()];
  return operands.some((operand) => operand.startsWith('-'))
    ? [kubectlCommand(access, [...start, ...flags].join(' ')), '--', ...words].join(' ')
    : kubectlCommand(access, [...start, ...words, ...flags].join(' '));
}

/** The value of `--wait`, which is parsed before Commander sees it. */
function limitIn({ waitLimit }: WaitFlag): string | undefined {
  if (waitLimit === undefined) return undefined;
  return waitLimit % 60_000 === 0 ? `${waitLimit / 60_000}m` : `${waitLimit / 1_000}s`;
}

function flagOf(name: string, value: unknown): string[] {
  if (typeof value === 'string') return [`--${name}=${shellWord(value)}`];
  return value === true ? [`--${name}`] : [];
}

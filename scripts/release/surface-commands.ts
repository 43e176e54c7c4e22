import { Command as Program } from 'commander';
import { addCommand } from '../../src/executor/cli/command-line.ts';
import { COMMANDS } from '../../src/executor/cli/commands.ts';
import type { Context } from '../../src/kubectl/commands/context.ts';
import { addCommands, rootCommand } from '../../src/kubectl/program.ts';

/** A line of the public surface for each command of the executor and the plugin, and for each of their flags. */
export async function surfaceOfCommands(): Promise<string[]> {
  const executor = new Program('backup-executor');
  for (const load of COMMANDS.values()) addCommand(executor, await load(), () => Promise.resolve());
  const plugin = rootCommand('');
  // No command runs, so none reads its context.
  addCommands(plugin, {} as Context);
  return [executor, plugin].flatMap((program) => linesOf(program, program.name()));
}

function linesOf({ options, commands }: Program, name: string): string[] {
  return [
    `${name}: command`,
    ...options.flatMap(({ short, long, required, optional }) =>
      [short, long].flatMap((flag) => (flag ? `${name} ${flag}: ${required || optional ? 'value' : 'switch'}` : [])),
    ),
    ...commands.flatMap((command) => linesOf(command, `${name} ${command.name()}`)),
  ];
}

import { Command as Program } from 'commander';
import { addCommand } from '../../src/executor/cli/command-line.ts';
import { COMMANDS } from '../../src/executor/cli/commands.ts';
import type { Context } from '../../src/kubectl/commands/context.ts';
import { addCommands, rootCommand } from '../../src/kubectl/program.ts';

/** Each command of the executor and the plugin, alone and with each of its flags: `backup-executor list --quiet`. */
export async function commandNames(): Promise<string[]> {
  const executor = new Program('backup-executor');
  for (const load of COMMANDS.values()) addCommand(executor, await load(), () => Promise.resolve());
  const plugin = rootCommand('');
  // No command runs, so none reads its context.
  addCommands(plugin, {} as Context);
  return [executor, plugin].flatMap((program) => namesOf(program, program.name()));
}

function namesOf({ options, commands }: Program, name: string): string[] {
  return [
    name,
    ...options.flatMap(({ short, long }) => [short, long].flatMap((flag) => (flag ? `${name} ${flag}` : []))),
    ...commands.flatMap((command) => namesOf(command, `${name} ${command.name()}`)),
  ];
}

import process from 'node:process';
import { Command as Program, CommanderError } from 'commander';
import { config as configureZod } from 'zod';
import packageJson from '../../package.json' with { type: 'json' };
import { FAILURES } from '../base/failure.ts';
import { limitYoungGeneration } from '../executor/cli/collect-garbage.ts';
import type { Command } from '../executor/cli/command.ts';
import { addCommand, describeProgram, type ParsedLine } from '../executor/cli/command-line.ts';
import { COMMANDS } from '../executor/cli/commands.ts';
import { ignoreClosedPipe, runCommand } from '../executor/cli/run.ts';

limitYoungGeneration();

// For the help, which is printed without a run.
process.stdout.on('error', ignoreClosedPipe);

// Most schemas parse one value in a run, so compiling them costs more than it saves.
configureZod({ jitless: true });

function add(program: Program, command: Command): void {
  const run = async (line: ParsedLine): Promise<void> => {
    process.exitCode = await runCommand(command, { ...line, version: packageJson.version, process });
  };
  addCommand(program, command, run, process.env);
}

const program = describeProgram(new Program('backup-executor').version(packageJson.version));
const load = COMMANDS.get(process.argv[2] ?? '');
for (const each of load === undefined ? COMMANDS.values() : [load]) add(program, await each());
if (load === undefined) {
  // Adds the command `complete`, which prints a script for a shell.
  const { default: tab } = await import('@bomb.sh/tab/commander');
  tab(program);
}

try {
  await program.parseAsync();
} catch (error) {
  if (!(error instanceof CommanderError)) throw error;
  process.exitCode = error.exitCode === 0 ? 0 : FAILURES.config.exit;
}

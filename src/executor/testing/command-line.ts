import { EventEmitter } from 'node:events';
import { PassThrough } from 'node:stream';
import { Command as Program, CommanderError } from 'commander';
import { FAILURES } from '../../base/failure.ts';
import type { Command } from '../cli/command.ts';
import { addCommand, describeProgram } from '../cli/command-line.ts';
import { COMMANDS } from '../cli/commands.ts';
import { runCommand } from '../cli/run.ts';

/** What a run has printed. */
export interface Printed {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** What a run has besides its command line. */
export interface Surroundings {
  readonly env?: NodeJS.ProcessEnv;
  /** Whether stdout is a terminal, without colours. */
  readonly isTerminal?: boolean;
  /** A function that runs in place of the command's own work. */
  readonly run?: Command['run'];
}

/** Runs `backup-executor` with these arguments in this process. */
export async function execute(
  args: readonly string[],
  { env = {}, isTerminal = false, run }: Surroundings = {},
): Promise<Printed> {
  const printed = { code: 0, stdout: '', stderr: '' };
  const stream = (name: 'stdout' | 'stderr'): PassThrough =>
    new PassThrough().on('data', (text: Buffer) => (printed[name] += String(text)));
  const stdout = Object.assign(stream('stdout'), { isTTY: isTerminal, getColorDepth: () => 1 });
  const process = Object.assign(new EventEmitter(), { stdout, stderr: stream('stderr'), env }) as never;
  const program = new Program('backup-executor').configureOutput({
    writeErr: (text) => (printed.stderr += text),
  });
  const own = await COMMANDS.get(args[0] ?? '')?.();
  if (own === undefined) throw new Error(`there is no command ${args[0]}`);
  const command = { ...own, run: run ?? own.run };
  addCommand(describeProgram(program), command, async (line) => {
    printed.code = await runCommand(command, { ...line, version: '1', process });
  });
  await program.parseAsync(args, { from: 'user' }).catch((error: unknown) => {
    if (!(error instanceof CommanderError)) throw error;
    printed.code = FAILURES.config.exit;
  });
  return printed;
}

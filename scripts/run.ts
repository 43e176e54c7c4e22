import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';

/** How much of what a program wrote is shown when it fails. */
const LINES_SHOWN = 40;

/** The signals that ask a script to end. */
export const ENDING = ['SIGINT', 'SIGTERM'] as const;

/** How {@link run} runs a program. */
export interface RunOptions {
  readonly cwd?: string;
  /** Variables in addition to those of this process. */
  readonly env?: Readonly<Record<string, string>>;
  /** Gives the program only the variables in `env`. */
  readonly clearEnv?: boolean;
  /** Is given each line of output, of either kind, as it comes. */
  readonly onLine?: (line: string) => void;
  /** Ends the program when it is aborted. */
  readonly signal?: AbortSignal;
}

/** A program that could not be started, or failed. */
export class ProgramFailure extends Error {
  override readonly name = 'ProgramFailure';
  /** The end of what it wrote, of either kind. */
  readonly output: string;

  constructor(message: string, output = '') {
    super(output === '' ? message : `${message}\n${output}`);
    this.output = output;
  }
}

/**
 * Runs a program quietly: its output is shown only when it fails.
 * SIGINT and SIGTERM are forwarded to the program, so that the caller can clean up after its failure.
 * @returns its standard output, without the last line break
 * @throws {ProgramFailure} with the end of its output
 */
export async function run(
  program: string,
  args: readonly string[],
  { env, clearEnv, onLine, ...options }: RunOptions = {},
): Promise<string> {
  const child = spawn(program, args, {
    ...options,
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...(!clearEnv && process.env), ...env },
  });
  const output: string[] = [];
  const last: string[] = [];
  for (const stream of [child.stdout, child.stderr]) {
    createInterface({ input: stream }).on('line', (line) => {
      if (stream === child.stdout) output.push(line);
      last.push(line);
      if (last.length > LINES_SHOWN) last.shift();
      onLine?.(line);
    });
  }
  const passOn = (name: NodeJS.Signals): boolean => child.kill(name);
  for (const name of ENDING) process.on(name, passOn);
  try {
    const [code, killedBy] = (await once(child, 'close')) as [number | null, NodeJS.Signals | null];
    if (code === 0) return output.join('\n');
    const command = [program, ...args].join(' ');
    throw new ProgramFailure(`\`${command}\` ended with ${code ?? killedBy}`, last.join('\n'));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    throw new ProgramFailure(`${program} is not installed, or not on the PATH`);
  } finally {
    for (const name of ENDING) process.off(name, passOn);
  }
}

/** Whether a program is installed, and succeeds with these arguments. */
export async function succeeds(program: string, ...args: readonly string[]): Promise<boolean> {
  try {
    await run(program, args);
    return true;
  } catch (error) {
    if (error instanceof ProgramFailure) return false;
    throw error;
  }
}

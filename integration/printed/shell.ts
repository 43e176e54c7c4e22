/** The shell of a user on a machine that has the executor and OpenBao. */
import { shellWord } from '../../src/base/shell.ts';
import type { PageMachine, Values } from '../executor/page-machine.ts';
import type { OwnServer } from '../sandbox/own-servers.ts';
import { shared } from '../servers/shared.ts';

/** How a user types a command. */
export interface AtPrompt {
  /** What to enter once the screen shows a prompt. The default confirms what the executor asks. */
  readonly replies?: Values;
  /** Further variables. */
  readonly env?: Values;
  /** The exit code, if it is not 0. */
  readonly code?: number;
}

/** Ways to run commands there. */
export interface UserShell {
  /** Runs commands on a terminal, expects their exit code, and returns the screen. */
  readonly type: (commands: string, how?: AtPrompt) => Promise<string>;
  /** Runs commands without a terminal, expects that they succeed, and returns their output. */
  readonly succeed: (commands: string, env?: Values) => Promise<string>;
  /** Runs commands that print advice, and returns their output whatever their exit code. */
  readonly provoke: (commands: string, env?: Values) => Promise<string>;
}

/** @param variables those of every command. The configuration file that the manual sets is not among them */
export function shellOn(machine: () => PageMachine, variables: () => Values): UserShell {
  const inBash = (commands: string, env: Values = {}): string => {
    const settings = Object.entries({ ...variables(), ...env }).map(([name, value]) => shellWord(`${name}=${value}`));
    return `env --unset=BACKUP_CONFIG ${settings.join(' ')} bash -ec ${shellWord(commands)}`;
  };
  const run = (commands: string, env?: Values) => machine().inShell(inBash(commands, env), {});
  return {
    type: (commands, { replies, env, code = 0 } = {}) =>
      machine().onTerminal(`code=0; ${inBash(commands, env)} || code=$?; [ $code = ${code} ]`, {}, replies),
    succeed: async (commands, env) => {
      const { exitCode, output } = await run(commands, env);
      if (exitCode !== 0) throw new Error(`${commands} ended with ${exitCode}:\n${output}`);
      return output.trim();
    },
    provoke: async (commands, env) => (await run(`{ ${commands}\n} 2>&1`, env)).output,
  };
}

/** As `shared`, for a server that ends with its machine. */
export function onMachine(start: () => Promise<OwnServer>): () => OwnServer {
  const started = shared(async () => ({ server: await start(), [Symbol.asyncDispose]: () => Promise.resolve() }));
  return () => started().server;
}

/** The stanza of a static seal. */
export const SEAL = `seal "static" { current_key_id = "one", current_key = "${'1'.repeat(64)}" }`;

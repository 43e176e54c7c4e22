import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmod, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { expect } from '@jest/globals';
import { bundlePrograms } from '../../../scripts/bundle.ts';
import { run } from '../../../scripts/run.ts';
import { copyProgram } from '../../servers/program.ts';

/**
 * A Python program that runs its arguments on a pseudo-terminal, which Node cannot open. When this program is killed,
 * the terminal closes and its processes get SIGHUP.
 */
const IN_TERMINAL = 'import os, pty, sys; sys.exit(os.waitstatus_to_exitcode(pty.spawn(sys.argv[1:])))';

/** Milliseconds after which the terminal is closed: twice the time of a rotation, the slowest command. */
const TIMEOUT_MS = 540_000;

/** How {@link Terminal.type} runs commands. */
export interface Typing {
  /** Lines to type, each once, when its prompt appears. A function does something first, and returns the line. */
  readonly replies?: readonly (readonly [prompt: RegExp, line: string | (() => Promise<string>)])[];
  /** Closes the terminal when this appears. */
  readonly closeAt?: RegExp;
  readonly env?: Readonly<Record<string, string>>;
}

/** The result of {@link Terminal.type}. */
export interface Typed {
  /** Null if the terminal was closed. */
  readonly code: number | null;
  /** Everything on the screen, without colours. */
  readonly output: string;
}

/** Matches a {@link Typed} with exit code 0 and this text in its output. */
export const succeeds = (text = ''): object => ({ code: 0, output: expect.stringContaining(text) });

/** An administrator's terminal: kubectl with the bundled plugin, set to one namespace, and no login to OpenBao. */
export class Terminal implements AsyncDisposable {
  /** The working directory, empty at first. */
  readonly folder: string;
  readonly #home: string;

  private constructor(home: string) {
    this.#home = home;
    this.folder = join(home, 'work');
  }

  static async open(namespace: string): Promise<Terminal> {
    const home = await mkdtemp(join(tmpdir(), 'terminal-'));
    const terminal = new Terminal(home);
    await mkdir(terminal.folder);
    await bundlePrograms(join(home, 'bin'), 'kubectl-openbao');
    const plugin = join(home, 'bin/kubectl-openbao');
    await rm(plugin, { force: true });
    await writeFile(plugin, `#!/bin/sh\nexec "${process.execPath}" "${plugin}.mjs" "$@"\n`);
    await chmod(plugin, 0o755);
    const kubeconfig = join(home, 'kubeconfig');
    await writeFile(kubeconfig, await run('kubectl', ['config', 'view', '--raw']), { mode: 0o600 });
    const context = ['config', 'set-context', '--current', `--namespace=${namespace}`];
    await run('kubectl', [`--kubeconfig=${kubeconfig}`, ...context]);
    return terminal;
  }

  /** A terminal that also has the real `bao`. */
  static async withBao(namespace: string): Promise<Terminal> {
    const terminal = await Terminal.open(namespace);
    await copyProgram('bao', join(terminal.#home, 'bin'));
    return terminal;
  }

  /** Runs commands in the shell of `kubectl openbao login` with these arguments. */
  inLogin(args: string, commands: string): Promise<Typed> {
    return this.type(`kubectl openbao login ${args} -- bash -ec "$COMMANDS"`, {
      env: { COMMANDS: commands },
    });
  }

  /** Runs commands with `bash -e`, to their end. */
  async type(script: string, { replies = [], closeAt, env }: Typing = {}): Promise<Typed> {
    const child = spawn('python3', ['-c', IN_TERMINAL, 'bash', '-ec', script], {
      cwd: this.folder,
      env: { ...this.#environment(), ...env },
      timeout: TIMEOUT_MS,
    });
    // The command may end before it reads its input.
    child.stdin.on('error', () => undefined);
    const pending = new Set(replies);
    let screen = '';
    const shown = (): string => stripVTControlCharacters(screen).replaceAll('\r', '');
    const replied: Promise<unknown>[] = [];
    const enter = async (line: string | (() => Promise<string>)): Promise<unknown> =>
      child.stdin.write(`${typeof line === 'string' ? line : await line()}\n`);
    const onOutput = (chunk: string): void => {
      screen += chunk;
      if (closeAt?.test(shown())) child.kill();
      for (const reply of pending) {
        if (reply[0].test(shown()) && pending.delete(reply)) replied.push(enter(reply[1]));
      }
    };
    for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', onOutput);
    const [code] = (await once(child, 'close')) as [number | null];
    await Promise.all(replied);
    return { code, output: shown() };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await rm(this.#home, { recursive: true, force: true });
  }

  #environment(): NodeJS.ProcessEnv {
    return {
      PATH: `${join(this.#home, 'bin')}${delimiter}${process.env.PATH ?? ''}`,
      HOME: this.#home,
      KUBECONFIG: join(this.#home, 'kubeconfig'),
      SHELL: '/bin/sh',
      TERM: 'xterm',
    };
  }
}

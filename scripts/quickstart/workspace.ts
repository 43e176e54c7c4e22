import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { shellWord } from '../../src/base/shell.ts';
import { run, type RunOptions } from '../run.ts';

const EXECUTOR = join(import.meta.dirname, '../../src/main/backup-executor.ts');

/**
 * A temporary folder with a shell that knows nothing of the user's own servers: no variables, and no token in a home
 * folder.
 */
export class Workspace implements AsyncDisposable {
  readonly folder: string;
  /** The first folder on the PATH. */
  readonly bin: string;
  /** All variables of the programs that run here. */
  readonly env: Readonly<Record<string, string>>;
  readonly signal: AbortSignal;

  private constructor(folder: string, signal: AbortSignal) {
    this.folder = folder;
    this.bin = join(folder, 'bin');
    this.env = { HOME: folder, TMPDIR: folder, PATH: [this.bin, process.env.PATH].join(delimiter) };
    this.signal = signal;
  }

  /** Creates a workspace in which `backup-executor` is that of this checkout. */
  static async create(signal: AbortSignal): Promise<Workspace> {
    const workspace = new Workspace(await mkdtemp(join(tmpdir(), 'quickstart-')), signal);
    await mkdir(workspace.bin);
    const launcher = `#!/bin/sh\nexec ${shellWord(process.execPath)} ${shellWord(EXECUTOR)} "$@"\n`;
    await writeFile(join(workspace.bin, 'backup-executor'), launcher, { mode: 0o755 });
    return workspace;
  }

  /** Runs a command line, and returns its standard output. */
  type(command: string, { env, ...options }: Pick<RunOptions, 'env' | 'onLine'> = {}): Promise<string> {
    this.signal.throwIfAborted();
    const variables = { ...this.env, ...env };
    return run('bash', ['-c', command], { ...options, cwd: this.folder, env: variables, clearEnv: true });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await rm(this.folder, { recursive: true, force: true });
  }
}

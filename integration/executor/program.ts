import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ExecutorReport } from '../../src/api/report.ts';
import type { TargetInput } from '../../src/api/target.ts';
import { shellWord } from '../../src/base/shell.ts';
import { unlistedExit } from '../../src/base/testing/exit-codes.ts';
import { EXECUTOR } from '../bundles.ts';

/** A run of the executor that has ended. */
export interface Run {
  readonly exitCode: number | null;
  /** What killed it, if anything did. */
  readonly signal: NodeJS.Signals | null;
  readonly stdout: string;
  readonly stderr: string;
  /** What it left for the termination message; undefined when it was killed before. */
  readonly report: ExecutorReport | undefined;
}

/** A run in progress. */
export interface RunningExecutor {
  readonly pid: number;
  readonly ended: Promise<Run>;
  readonly kill: (signal: NodeJS.Signals) => void;
}

/** What a run is given. */
export interface RunOptions {
  /** An installed `backup-executor`, in place of that of this checkout. */
  readonly program?: string | undefined;
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** Files to write for this run alone; `{name}` in the values of `env` stands for their paths, as does `{folder}`. */
  readonly files?: Readonly<Record<string, string>>;
  /** Runs it on a pseudo-terminal, and types one of these at each prompt. All output is in `stdout` then. */
  readonly typed?: readonly string[] | undefined;
}

/**
 * Starts the executor as a process of its own, as a backup Job does, with nothing of this process's environment but
 * what it needs to run.
 */
export async function startExecutor(options: RunOptions): Promise<RunningExecutor> {
  const folder = await mkdtemp(join(tmpdir(), 'executor-'));
  const reportFile = join(folder, 'report.json');
  for (const [name, text] of Object.entries(options.files ?? {})) await writeFile(join(folder, name), text);
  const env = Object.entries(options.env ?? {}).map(([name, value]) => [
    name,
    value.replace(/\{([\w.-]+)\}/g, (whole, file: string) => {
      if (file === 'folder') return folder;
      return options.files?.[file] === undefined ? whole : join(folder, file);
    }),
  ]);
  const variables = Object.fromEntries(env) as Record<string, string>;
  const [command = '', ...args] = commandLine(options);
  const child = spawn(command, args, {
    // Without HOME it would find the token of the developer's own last login.
    env: { PATH: process.env.PATH, HOME: folder, BACKUP_REPORT_FILE: reportFile, ...variables },
  });
  const typed = [...(options.typed ?? [])];
  if (options.typed === undefined) child.stdin.end();
  else child.stdout.on('data', (text: string) => text.includes('Type "') && child.stdin.write(typed.shift() ?? '\n'));
  const output = { stdout: '', stderr: '' };
  child.stdout.setEncoding('utf8').on('data', (text: string) => (output.stdout += text));
  child.stderr.setEncoding('utf8').on('data', (text: string) => (output.stderr += text));
  const end = async (): Promise<Run> => {
    const [exitCode, signal] = (await once(child, 'close')) as [number | null, NodeJS.Signals | null];
    const text = await readFile(reportFile, 'utf8').catch(() => undefined);
    await rm(folder, { recursive: true });
    const unlisted = options.program === undefined && unlistedExit('backup-executor', options.args, exitCode);
    if (unlisted) throw new Error(`${unlisted}:\n${output.stderr}`);
    return {
      exitCode,
      signal,
      ...output,
      report: text === undefined ? undefined : (JSON.parse(text) as ExecutorReport),
    };
  };
  return { pid: child.pid ?? 0, ended: end(), kill: (signal) => child.kill(signal) };
}

function commandLine({ program, args, typed }: RunOptions): string[] {
  const line = [...(program === undefined ? [process.execPath, EXECUTOR] : [program]), ...args];
  if (typed === undefined) return line;
  return ['script', '--quiet', '--return', '--command', line.map(shellWord).join(' '), '/dev/null'];
}

/** Runs the executor to its end. */
export async function runExecutor(options: RunOptions): Promise<Run> {
  return (await startExecutor(options)).ended;
}

/** The variables that name a target, as the operator sets them. */
export function targetEnv(target: TargetInput): Record<string, string> {
  const values = {
    BACKUP_PROVIDER: target.provider,
    BACKUP_ENDPOINT: target.endpoint,
    BACKUP_BUCKET: target.bucket,
    BACKUP_PATH_PREFIX: target.pathPrefix,
    BACKUP_REGION: target.region,
    BACKUP_USE_PATH_STYLE: target.usePathStyle,
    BACKUP_ROLE_ARN: target.roleArn,
    BACKUP_GCS_PROJECT: target.gcs?.project,
    BACKUP_AZURE_STORAGE_ACCOUNT: target.azure?.storageAccount,
    BACKUP_AZURE_CONTAINER: target.azure?.container,
    BACKUP_PART_SIZE: target.partSize,
    BACKUP_CONCURRENCY: target.concurrency,
  };
  const given = Object.entries(values).filter(([, value]) => value !== undefined);
  return Object.fromEntries(given.map(([name, value]) => [name, String(value)]));
}

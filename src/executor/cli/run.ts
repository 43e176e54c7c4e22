import { writeFileSync } from 'node:fs';
import { SETTINGS, type Settings } from '../../api/settings.ts';
import { asFailure, Failure } from '../../base/failure.ts';
import type { Command, CommandResult } from './command.ts';
import type { EndedRun } from './metrics-file.ts';
import { Progress } from './progress.ts';
import { fitReport, reportOf } from './report.ts';
import { readSettings, type GivenFlags } from '../config/settings.ts';

/** What a command gets from its process. */
export interface RunInput {
  readonly argument: string;
  readonly flags: GivenFlags;
  readonly options: Readonly<Record<string, string | boolean | undefined>>;
  readonly version: string;
  readonly process: NodeJS.Process;
}

/**
 * Runs a command to its end and returns the exit code.
 *
 * SIGTERM, SIGINT and SIGHUP stop the work gracefully: nothing unfinished stays visible. A second SIGINT ends at once.
 */
export async function runCommand(command: Command, input: RunInput): Promise<number> {
  const { stdout, stderr, env } = input.process;
  stdout.on('error', ignoreClosedPipe);
  stderr.on('error', ignoreClosedPipe);
  const progress = new Progress(stderr);
  const stop = stopOnSignal(input.process);
  let format = 'text';
  let settings: Settings = {};
  let reportFile = env[SETTINGS.reportFile.env];
  let result: CommandResult | undefined;
  let failure: Failure | undefined;
  try {
    const given = await readSettings(input.flags, env);
    ({ settings } = given);
    ({ reportFile } = settings);
    if (given.failure !== undefined) throw given.failure;
    format = formatOf(settings);
    result = await command.run({
      settings,
      env,
      flags: input.flags,
      argument: input.argument,
      options: input.options,
      version: input.version,
      now: () => new Date(),
      log: (line) => progress.line(line),
      progress: (bytes) => progress.bytes(bytes),
      signal: stop.signal,
    });
    ({ failure } = result);
  } catch (error) {
    failure = asFailure(error);
  } finally {
    stop.forget();
    progress.end();
  }
  const report = reportOf(command.name, result, failure);
  if (format === 'json') stdout.write(`${JSON.stringify(report, undefined, 2)}\n`);
  else if (result !== undefined) stdout.write(`${result.text}\n`);
  if (failure !== undefined) stderr.write(describe(failure));
  saveReport(reportFile, fitReport(report), stderr);
  const run = { command: command.name, data: result?.data, failure, now: new Date() };
  await writeMetrics(command.settings.includes('metricsFile') ? settings : {}, run, stderr);
  return failure?.exitCode ?? 0;
}

/** `head` and pagers close the pipe early (EPIPE), and a terminal can hang up (EIO). Neither changes the work or its exit code. */
function ignoreClosedPipe(error: NodeJS.ErrnoException): void {
  if (error.code !== 'EPIPE' && error.code !== 'EIO') throw error;
}

function formatOf({ output = SETTINGS.output.default }: Settings): string {
  if (['text', 'json'].includes(output)) return output;
  throw new Failure('config', `--output: "${output}" is neither text nor json`);
}

function describe(failure: Failure): string {
  const hint = failure.hint === undefined ? '' : `${failure.hint}\n`;
  const defect =
    failure.code === 'internal' ? `${failure.cause instanceof Error ? failure.cause.stack : ''}\n` : '';
  return `error (${failure.code}): ${failure.message}\n${hint}${defect}`;
}

function saveReport(path: string | undefined, text: string, stderr: NodeJS.WriteStream): void {
  if (!path) return;
  try {
    writeFileSync(path, text);
  } catch (error) {
    stderr.write(`warning: the report could not be written to ${path}: ${asFailure(error).message}\n`);
  }
}

async function writeMetrics(settings: Settings, run: EndedRun, stderr: NodeJS.WriteStream): Promise<void> {
  const { metricsFile } = settings;
  if (metricsFile === undefined) return;
  try {
    // Few runs write metrics, so the library is loaded on demand.
    const { saveMetrics } = await import('./metrics-file.ts');
    await saveMetrics(metricsFile, settings, run);
  } catch (error) {
    const description = asFailure(error).message;
    stderr.write(`warning: the metrics could not be written to ${metricsFile}: ${description}\n`);
  }
}

/** A dropped SSH session sends SIGHUP. */
const STOP_SIGNALS = ['SIGTERM', 'SIGINT', 'SIGHUP'] as const;

function stopOnSignal(process: NodeJS.Process): {
  readonly signal: AbortSignal;
  readonly forget: () => void;
} {
  const controller = new AbortController();
  const onSignal = (name: NodeJS.Signals): void => {
    if (controller.signal.aborted && name === 'SIGINT') process.exit(new Failure('interrupted', '').exitCode);
    controller.abort(new Failure('interrupted', `stopped by ${name} before the work was done`));
  };
  for (const name of STOP_SIGNALS) process.on(name, onSignal);
  return {
    signal: controller.signal,
    forget: () => {
      for (const name of STOP_SIGNALS) process.off(name, onSignal);
    },
  };
}

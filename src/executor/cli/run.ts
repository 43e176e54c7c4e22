import { writeFileSync } from 'node:fs';
import { CRON_JOB_VARIABLE, NOTIFY_VARIABLES } from '../../api/notify.ts';
import { requirePermit } from '../../api/permit.ts';
import type { SettingName, Settings } from '../../api/settings.ts';
import { withoutSecrets } from '../../api/target.ts';
import { NeedsUnsealKeys } from '../../api/unseal-keys.ts';
import { isShortId } from '../../archive/short-id.ts';
import { asFailure, describeFailure, Failure } from '../../base/failure.ts';
import { withoutToken } from '../../base/named-file.ts';
import { withoutPassword } from '../../base/urls.ts';
import { traceRequests } from '../../base/verbose.ts';
import { type Audience, warning, type Words, words } from '../../base/words.ts';
import { withBaoVariables } from '../../printed/bao.ts';
import { variablesForCommands } from '../config/bao-variables.ts';
import { JOB_READER, machineReader } from '../config/reader.ts';
import { type GivenFlags, type GivenSettings, type GivenText, readSettings } from '../config/settings.ts';
import { verdictIn } from '../repository/reported-verdict.ts';
import { withChoice } from './choice.ts';
import type { Command, CommandInput, CommandResult } from './command.ts';
import { flagsOfJob, flagsOfRun } from './command-words.ts';
import type { EndedRun } from './ended-run.ts';
import type { NotifiedRun } from './notify/message.ts';
import type { Options } from './options.ts';
import { isTrialRun } from './options.ts';
import { Output } from './output.ts';
import { fitReport, reportOf } from './report.ts';

/** What a command gets from its process. */
export interface RunInput {
  readonly argument: string;
  readonly flags: GivenFlags;
  readonly options: Options;
  /** The error of a flag that was meant as a retention rule. */
  readonly misspeltRule?: Failure | undefined;
  /** The refusal of an operator or plugin of another minor version. */
  readonly otherCaller?: Failure | undefined;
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
  // Kept to the end: a signal during the notification must not change the exit code.
  using stop = stopOnSignal(input.process);
  const texts: [SettingName, GivenText][] = [];
  const given = await readSettings(input.flags, env, (text, name) => texts.push([name, text]));
  const { settings } = given;
  const reader = readerOf(settings, texts, input.flags, command.destinationFile?.(input.options));
  const output = new Output(input.process, { settings, reader, mayAsk: mayAsk(command, input) });
  for (const [, { name, text }] of texts)
    output.debug(`${name} is ${withoutToken(withoutSecrets(withoutPassword(text)))}`);
  for (const line of warningsOf(command, given)) output.log(warning(line));
  const { result, failure } = await attempt(command, input, { ...given, output, signal: stop.signal });
  const report = { ...reportOf(command.name, result, failure, reader), ...needsOf(failure) };
  output.finish(report, result, failure);
  saveReport(settings.reportFile, fitReport(report), output);
  const { argument, options } = input;
  const run = { argument, options, data: result && report, failure, now: new Date() };
  await writeMetrics(command, settings, run, output);
  await reportToUrls(command, input, { run, report, settings, output });
  return failure?.exitCode ?? 0;
}

/** Who reads the run's messages: the user of a Job, or of a machine. Only the Jobs of the operator have a `jobName`. */
function readerOf(
  settings: Settings,
  texts: readonly [SettingName, GivenText][],
  flags: GivenFlags,
  to: string | undefined,
): Audience {
  const { jobName, config, cluster } = settings;
  if (jobName !== undefined) return { ...JOB_READER, cluster, flagsFor: () => flagsOfJob(settings) };
  const sources = Object.fromEntries(texts.map(([name, { source }]) => [name, source]));
  return { ...machineReader({ sources, config, to }), ...flagsOfRun(flags, to) };
}

function needsOf(failure: Failure | undefined): { readonly unsealKeysNeeded?: number } {
  return failure instanceof NeedsUnsealKeys ? { unsealKeysNeeded: failure.threshold } : {};
}

function warningsOf({ settings }: Command, { warnings = [], storeConflict }: GivenSettings): readonly Words[] {
  return storeConflict && settings.includes('bucket') ? [...warnings, describeFailure(storeConflict)] : warnings;
}

function mayAsk({ options = [], asks }: Command, input: RunInput): boolean {
  if (asks?.(input.options, input.argument) === false) return false;
  return options.some(({ flags }) => flags === '--yes') && input.options.yes !== true;
}

interface Attempted {
  readonly result?: CommandResult;
  readonly failure: Failure | undefined;
}

/** Does the work of a command. It never throws. */
async function attempt(
  command: Command,
  { flags, argument, options, misspeltRule, otherCaller, version, process: { env, stdout } }: RunInput,
  {
    settings,
    storeConflict,
    failure,
    onlyRules,
    output,
    signal,
  }: GivenSettings & { readonly output: Output; readonly signal: AbortSignal },
): Promise<Attempted> {
  if (otherCaller !== undefined) return { failure: otherCaller };
  // A mistake in a retention rule must stop neither a backup nor a restore.
  if (failure !== undefined && (onlyRules !== true || command.onInvalidRules === 'refuse')) return { failure };
  const { log, debug, progress } = output;
  const input = {
    settings,
    invalidRules: failure ?? misspeltRule,
    storeConflict,
    env,
    flags,
    argument,
    options,
    isTerminal: stdout.isTTY,
    version,
    now: () => new Date(),
    log,
    debug,
    progress,
    signal,
  };
  // Ends before the notification, whose URL is a secret.
  using resources = new DisposableStack();
  if (settings.verbose === true) resources.use(traceRequests(debug));
  try {
    requirePermit(env);
    const given = { ...input, settings: await withKeys(command, input) };
    const result = await withBaoVariables(variablesForCommands(settings, env), () => command.run(given));
    return withCandidates(command, input, { result, failure: result.failure });
  } catch (error) {
    return withCandidates(command, input, { failure: asFailure(error) });
  }
}

/** Adds the candidates to a refusal of `latest`: as data to the report, and as commands to the hint. */
function withCandidates(command: Command, input: CommandInput, attempted: Attempted): Attempted {
  const { result = { data: {}, text: '' }, failure } = attempted;
  const verdict = verdictIn(failure);
  if (failure === undefined || verdict?.candidates === undefined) return attempted;
  return {
    result: { ...result, data: { ...result.data, verdict } },
    failure: withChoice(failure, verdict, command, input),
  };
}

async function withKeys(command: Command, input: CommandInput): Promise<Settings> {
  const { acceptedBackup = '' } = input.settings;
  if (!command.settings.includes('acceptedBackup') || !isShortId(acceptedBackup)) return input.settings;
  return (await import('./accepted-id.ts')).withAcceptedKey(acceptedBackup, input);
}

async function reportToUrls(
  command: Command,
  input: RunInput,
  {
    run,
    report,
    settings,
    output,
  }: Pick<NotifiedRun, 'report' | 'settings'> & { readonly run: EndedRun; readonly output: Output },
): Promise<void> {
  const { notifies } = command;
  const { options } = input;
  const { env } = input.process;
  if (notifies === undefined || isTrialRun(options)) return;
  const variables = [...Object.values(NOTIFY_VARIABLES[notifies.variables]), CRON_JOB_VARIABLE];
  if (!variables.some((name) => env[name])) return;
  const scheduled = notifies.isScheduled?.(settings) ?? options.scheduled === true;
  const isOfOlder = report.asOf !== undefined || notifies.choseOlder?.(run) === true;
  const { notify } = await import('./notify/notify.ts');
  const lines = await notify(notifies.variables, {
    report,
    settings,
    flags: flagsOfStore(command, input),
    env,
    scheduled,
    isOfOlder,
    took: performance.now(),
  });
  for (const line of lines) output.log(line);
}

/** The flags that name the store which a run has written to. */
function flagsOfStore({ destinationFile }: Command, { flags, options }: RunInput): GivenFlags {
  const config = destinationFile?.(options);
  return config === undefined ? flags : { config };
}

/**
 * Ignores the errors of a closed output, and throws all others. `head` and pagers close the pipe early (EPIPE), and a
 * terminal can hang up (EIO). Neither changes the work or its exit code.
 */
export function ignoreClosedPipe(error: NodeJS.ErrnoException): void {
  if (error.code !== 'EPIPE' && error.code !== 'EIO') throw error;
}

function saveReport(path: string | undefined, text: string, { log }: Output): void {
  if (!path) return;
  try {
    writeFileSync(path, text);
  } catch (error) {
    log(warning(words`the report could not be written to ${path}: ${asFailure(error).words}`));
  }
}

async function writeMetrics({ metrics }: Command, settings: Settings, run: EndedRun, { log }: Output): Promise<void> {
  const { metricsFile } = settings;
  if (metrics === undefined || metricsFile === undefined) return;
  try {
    // Few runs write metrics, so the library is loaded on demand.
    const { saveMetrics } = await import('./metrics-file.ts');
    await saveMetrics(metricsFile, settings, metrics, run);
  } catch (error) {
    log(warning(words`the metrics could not be written to ${metricsFile}: ${asFailure(error).words}`));
  }
}

/** The signals that stop a run. A dropped SSH session sends SIGHUP. */
const STOP_SIGNALS = ['SIGTERM', 'SIGINT', 'SIGHUP'] as const;

function stopOnSignal(process: NodeJS.Process): Disposable & { readonly signal: AbortSignal } {
  const controller = new AbortController();
  const onSignal = (name: NodeJS.Signals): void => {
    if (controller.signal.aborted && name === 'SIGINT') process.exit(new Failure('interrupted', '').exitCode);
    controller.abort(new Failure('interrupted', `stopped by ${name} before the work was done`));
  };
  for (const name of STOP_SIGNALS) process.on(name, onSignal);
  return {
    signal: controller.signal,
    [Symbol.dispose]: () => {
      for (const name of STOP_SIGNALS) process.off(name, onSignal);
    },
  };
}

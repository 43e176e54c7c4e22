import tab from '@bomb.sh/tab/commander';
import { Command, CommanderError } from 'commander';
import { causeOfEnd, Failure, FAILURES, sentence, tonedLabel } from '../base/failure.ts';
import { addHelp, addTopics, HELP_LAYOUT, type HelpText, IN_TOPIC } from '../base/help.ts';
import { withoutWeakeningGuess } from '../base/likeness.ts';
import { renderFor } from '../base/terminal.ts';
import { causesOf, debugLine, traceRequests } from '../base/verbose.ts';
import { type Audience, isAlarming, KUBERNETES, render, type Words, words } from '../base/words.ts';
import { backupCommand } from './commands/backup.ts';
import { browseCommand } from './commands/browse.ts';
import { cardCommand } from './commands/card.ts';
import { changesCommand } from './commands/changes.ts';
import { compareCommand } from './commands/compare.ts';
import type { Context } from './commands/context.ts';
import { doctorCommand } from './commands/doctor.ts';
import { refuseExecutorWords } from './commands/executor-words.ts';
import { programOptions, TOPICS } from './commands/flags.ts';
import { listCommand } from './commands/list.ts';
import { loginCommand } from './commands/login/command.ts';
import { logsCommand } from './commands/logs.ts';
import { recoverCommand } from './commands/recover.ts';
import { rehearseInPodCommand } from './commands/rehearse.ts';
import { reportCommand } from './commands/report.ts';
import { rescueCommand } from './commands/rescue.ts';
import { restoreCommand } from './commands/restore.ts';
import { rollBackCommand } from './commands/roll-back/command.ts';
import { sealKeyCommand } from './commands/seal-key/command.ts';
import { statusCommand } from './commands/status.ts';
import { describeTarget, type OpenAccess, openAccess } from './connection/access.ts';
import { asShellWords, globalFlagsIn, normalizeArguments } from './connection/global-flags.ts';

/** The commands, in the order of the help. */
const COMMANDS = [
  statusCommand,
  loginCommand,
  backupCommand,
  listCommand,
  restoreCommand,
  logsCommand,
  doctorCommand,
  browseCommand,
  changesCommand,
  recoverCommand,
  compareCommand,
  rehearseInPodCommand,
  rollBackCommand,
  rescueCommand,
  sealKeyCommand,
  cardCommand,
  reportCommand,
];

const HELP: HelpText = {
  details: 'A command takes the name of an OpenBaoCluster, which is optional if the namespace has only one.',
  topics: TOPICS,
  examples: [
    { comment: 'What runs, and what needs attention?', command: 'kubectl openbao status' },
    { comment: 'Back up now', command: 'kubectl openbao backup --wait' },
    { comment: 'Why do backups fail?', command: 'kubectl openbao doctor' },
    { comment: 'Show the flags and examples of a command', command: 'kubectl openbao restore --help' },
  ],
};

/** Runs `kubectl openbao` with the arguments of a process, and sets its exit code. */
export async function runPlugin(process: NodeJS.Process, version: string): Promise<void> {
  const signal = abortOnSignals(process);
  const { stdout, stderr } = process;
  let isQuiet = false;
  let access: OpenAccess | undefined;
  const flagsFor = (): readonly string[] => access?.typed ?? asShellWords(globalFlagsIn(program.opts()));
  const reader: Audience = { ...KUBERNETES, flagsFor };
  const log = (line: Words): void => {
    if (!isQuiet || isAlarming(line)) stderr.write(`${renderFor(stderr, line, reader)}\n`);
  };
  const debug = (line: string): void => {
    if (program.opts().verbose === true) log(debugLine(line));
  };
  const print = (text: string): void => void stdout.write(`${text}\n`);
  using resources = new DisposableStack();
  const program = rootCommand(version);
  program.hook('preAction', (_program, command) => {
    const { quiet, verbose } = program.opts();
    isQuiet = quiet === true && !mayAsk(command);
    if (verbose === true) resources.use(traceRequests(debug));
  });
  const context: Context = {
    process,
    version,
    signal,
    log,
    print,
    connect: async (purpose) => {
      access = await openAccess(globalFlagsIn(program.opts()), process.env, signal);
      if (purpose === 'change') log(describeTarget(access));
      else debug(describeTarget(access));
      return access;
    },
    output: (result, text) => {
      if (program.opts().output === 'json') print(JSON.stringify(result, undefined, 2));
      else if (text !== undefined) print(renderFor(stdout, text(), reader));
    },
  };
  addCommands(program, context);
  // Adds the command `complete`, which kubectl calls through kubectl_complete-openbao.
  tab(program);
  try {
    await program.parseAsync(normalizeArguments(process.argv.slice(2)), { from: 'user' });
  } catch (error) {
    if (error instanceof CommanderError) {
      process.exitCode = error.exitCode === 0 ? 0 : FAILURES.config.exit;
    } else {
      const failure = causeOfEnd(error, signal);
      const hint = failure.hintWords && render(failure.hintWords, reader);
      log(words`${tonedLabel(failure)} ${sentence({ code: failure.code, message: failure.message, hint })}`);
      for (const line of causesOf(failure)) debug(line);
      process.exitCode = failure.exitCode;
    }
  } finally {
    access?.close();
  }
}

/** Whether a command may ask a question, whose facts `--quiet` must not hide. */
function mayAsk(command: Command): boolean {
  return command.options.some(({ long }) => long === '--yes') && command.opts().yes !== true;
}

/** Adds all commands and help topics to the {@link rootCommand}. */
export function addCommands(program: Command, context: Context): void {
  for (const command of COMMANDS) program.addCommand(inherit(command(context), program));
  refuseExecutorWords(program);
  addTopics(program, TOPICS);
}

function inherit(command: Command, program: Command): Command {
  for (const subcommand of command.commands) inherit(subcommand, program);
  return command.copyInheritedSettings(program);
}

/** The program with its global flags. */
export function rootCommand(version: string): Command {
  const program = new Command('kubectl openbao')
    .description('Shows, backs up and restores the OpenBao clusters that openbao-operator runs.')
    .version(version)
    .configureHelp({ ...HELP_LAYOUT, subcommandTerm: (command) => command.name() })
    .helpCommand('help [name]', 'show the help of a command or a topic')
    .configureOutput({ outputError: (error, write) => write(withoutWeakeningGuess(error)) })
    .exitOverride();
  for (const option of programOptions()) program.addOption(option.helpGroup(IN_TOPIC));
  return addHelp(program, HELP);
}

function abortOnSignals(process: NodeJS.Process): AbortSignal {
  const stop = new AbortController();
  const interrupt = (name: string): void => stop.abort(new Failure('interrupted', `stopped by ${name}`));
  // A second Ctrl-C skips the cleanup. A closing terminal sends SIGHUP twice, and writing to it fails.
  process.once('SIGTERM', interrupt).once('SIGINT', interrupt).on('SIGHUP', interrupt);
  process.stderr.on('error', () => undefined);
  // `head` and pagers close the pipe early.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') throw error;
    interrupt('a closed pipe');
  });
  return stop.signal;
}

import tab from '@bomb.sh/tab/commander';
import { Command, CommanderError, Option } from 'commander';
import { asFailure, Failure, FAILURES, sentence } from '../base/failure.ts';
import { backupCommand } from './commands/backup.ts';
import { cardCommand } from './commands/card.ts';
import { compareCommand } from './commands/compare.ts';
import type { Context } from './commands/context.ts';
import { doctorCommand } from './commands/doctor.ts';
import { logsCommand } from './commands/logs.ts';
import { recoverCommand } from './commands/recover.ts';
import { reportCommand } from './commands/report.ts';
import { restoreCommand } from './commands/restore.ts';
import { statusCommand } from './commands/status.ts';
import { describeTarget, openAccess, type OpenAccess } from './connection/access.ts';
import { globalFlagsIn, globalOptions, normalizeArguments } from './connection/global-flags.ts';

/** In the order of the help. */
const COMMANDS = [
  statusCommand,
  backupCommand,
  restoreCommand,
  logsCommand,
  doctorCommand,
  recoverCommand,
  compareCommand,
  cardCommand,
  reportCommand,
];

const HELP = `
CLUSTER is the name of an OpenBaoCluster. It is optional if the namespace has only one.
All global flags of kubectl apply, such as --as and --request-timeout: see kubectl options.

Start with:
  kubectl openbao status          what runs, and what needs attention
  kubectl openbao backup --wait   back up now
  kubectl openbao doctor          why backups fail`;

/** Runs `kubectl openbao` with the arguments of a process, and sets its exit code. */
export async function runPlugin(process: NodeJS.Process, version: string): Promise<void> {
  const signal = abortOnSignals(process);
  const log = (line: string): void => void process.stderr.write(`${line}\n`);
  const print = (text: string): void => void process.stdout.write(`${text}\n`);
  const program = rootCommand(version);
  let access: OpenAccess | undefined;
  const context: Context = {
    ...{ process, version, signal, log, print },
    connect: async (purpose) => {
      access = await openAccess(globalFlagsIn(program.opts()), process.env, signal);
      if (purpose === 'change') log(describeTarget(access));
      return access;
    },
    output: (result, text) => {
      if (program.opts().output === 'json') print(JSON.stringify(result, undefined, 2));
      else if (text !== undefined) print(text());
    },
  };
  for (const command of COMMANDS) program.addCommand(command(context).copyInheritedSettings(program));
  // Adds the command `complete`, which kubectl calls through kubectl_complete-openbao.
  tab(program);
  try {
    await program.parseAsync(normalizeArguments(process.argv.slice(2)), { from: 'user' });
  } catch (error) {
    if (error instanceof CommanderError) {
      process.exitCode = error.exitCode === 0 ? 0 : FAILURES.config.exit;
    } else {
      const failure = asFailure(signal.aborted ? signal.reason : error);
      log(`error: ${sentence(failure)}`);
      process.exitCode = failure.exitCode;
    }
  } finally {
    access?.close();
  }
}

function rootCommand(version: string): Command {
  const program = new Command('kubectl openbao')
    .description('Shows, backs up and restores the OpenBao clusters that openbao-operator runs.')
    .version(version)
    .addOption(new Option('-o, --output <format>', 'output format').choices(['text', 'json']).default('text'))
    .configureHelp({ showGlobalOptions: true })
    .exitOverride()
    .addHelpText('after', HELP);
  for (const option of globalOptions()) program.addOption(option);
  return program;
}

function abortOnSignals(process: NodeJS.Process): AbortSignal {
  const stop = new AbortController();
  const interrupt = (name: string): void => stop.abort(new Failure('interrupted', `stopped by ${name}`));
  // A second Ctrl-C skips the cleanup. A closing terminal sends SIGHUP twice, and writing to it fails.
  process.once('SIGTERM', interrupt).once('SIGINT', interrupt).on('SIGHUP', interrupt);
  process.stderr.on('error', () => undefined);
  return stop.signal;
}

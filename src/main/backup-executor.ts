import process from 'node:process';
import { setFlagsFromString } from 'node:v8';
import tab from '@bomb.sh/tab/commander';
import { Command as Program, CommanderError, Option } from 'commander';
import { SETTINGS, type Setting, type SettingName } from '../api/settings.ts';
import { FAILURES } from '../base/failure.ts';
import { OUTPUT_SETTINGS, type Command } from '../executor/cli/command.ts';
import { backupCommand } from '../executor/cli/commands/backup.ts';
import { checkCommand } from '../executor/cli/commands/check.ts';
import { compareCommand } from '../executor/cli/commands/compare.ts';
import { checkIsolationCommand } from '../executor/cli/commands/check-isolation.ts';
import { listCommand } from '../executor/cli/commands/list.ts';
import { pruneCommand } from '../executor/cli/commands/prune.ts';
import { recoverCommand } from '../executor/cli/commands/recover.ts';
import { rehearseCommand } from '../executor/cli/commands/rehearse.ts';
import { restoreCommand } from '../executor/cli/commands/restore.ts';
import { verifyCommand } from '../executor/cli/commands/verify.ts';
import { runCommand } from '../executor/cli/run.ts';
import type { GivenFlags } from '../executor/config/settings.ts';
import packageJson from '../../package.json' with { type: 'json' };

// V8 lets the space for new objects grow for as long as a program runs: by 25 MB during a backup of 5 GB.
setFlagsFromString('--semi-space-growth-factor=1');

const COMMANDS = [
  backupCommand,
  listCommand,
  verifyCommand,
  rehearseCommand,
  recoverCommand,
  compareCommand,
  restoreCommand,
  pruneCommand,
  checkCommand,
  checkIsolationCommand,
];

function optionFor(name: SettingName): Option {
  const setting: Setting<unknown> = SETTINGS[name];
  const standard = setting.default === undefined ? '' : `; default: ${setting.default}`;
  const value = setting.value === undefined ? '' : ` <${setting.value}>`;
  return new Option(`--${setting.flag}${value}`, `${setting.description} [${setting.env}${standard}]`);
}

/** The flags by the names of their settings; commander names them by their spelling. */
function flagsOf(names: readonly SettingName[], given: Record<string, unknown>): GivenFlags {
  const camelCase = (flag: string): string =>
    flag.replace(/-(\w)/g, (_dash, letter: string) => letter.toUpperCase());
  return Object.fromEntries(names.map((name) => [name, given[camelCase(SETTINGS[name].flag)]])) as GivenFlags;
}

function add(program: Program, command: Command): void {
  const names = [...command.settings, ...OUTPUT_SETTINGS];
  const sub = program.command(command.name).description(command.summary);
  if (command.details !== undefined) sub.addHelpText('after', `\n${command.details}`);
  if (command.argument !== undefined) {
    sub.argument(`[${command.argument.name}]`, command.argument.description, command.argument.default);
  }
  for (const { flags, description } of command.options ?? []) sub.option(flags, description);
  for (const name of names) sub.addOption(optionFor(name));
  sub.action(async () => {
    const options: Record<string, string | boolean | undefined> = sub.opts();
    process.exitCode = await runCommand(command, {
      // Only `compare` takes several.
      argument: [sub.processedArgs[0] ?? []].flat().join('\n'),
      flags: flagsOf(names, options),
      options,
      version: packageJson.version,
      process,
    });
  });
}

/** The codes that this program ends with; those of the operator are above them. */
function exitCodes(): string {
  return Object.entries(FAILURES)
    .filter(([, { exit }]) => exit < FAILURES['kubernetes-unreachable'].exit)
    .map(([code, { exit, means }]) => `  ${String(exit).padStart(2)}  ${code.padEnd(19)} ${means}`)
    .join('\n');
}

const program = new Program('backup-executor')
  .description('Backs up OpenBao. A backup exists only after it was verified.')
  .version(packageJson.version)
  .exitOverride()
  .addHelpText(
    'after',
    `\nEvery flag can be given as the variable in [brackets].\n\nExit codes:\n${exitCodes()}`,
  );
for (const command of COMMANDS) add(program, command);
// Adds the command `complete`, which prints a script for a shell.
tab(program);

try {
  await program.parseAsync();
} catch (error) {
  if (!(error instanceof CommanderError)) throw error;
  process.exitCode = error.exitCode === 0 ? 0 : FAILURES.config.exit;
}

import process from 'node:process';
import { setFlagsFromString } from 'node:v8';
import { Command as Program, CommanderError, Option } from 'commander';
import { SETTINGS, type Setting, type SettingName } from '../api/settings.ts';
import { FAILURES } from '../base/failure.ts';
import { OUTPUT_SETTINGS, type Command } from '../executor/cli/command.ts';
import { runCommand } from '../executor/cli/run.ts';
import type { GivenFlags } from '../executor/config/settings.ts';
import packageJson from '../../package.json' with { type: 'json' };

// V8 grows its young generation for as long as a program runs: by 25 MB during a backup of 5 GB.
// Wait until the code is loaded: once a flag has changed, V8 rejects all cached bytecode.
setTimeout(() => setFlagsFromString('--semi-space-growth-factor=1'), 1_000).unref();

/** The commands by their names. A run loads only its own, since startup is most of the time of a small backup. */
const COMMANDS = new Map<string, () => Promise<Command>>([
  ['backup', async () => (await import('../executor/cli/commands/backup.ts')).backupCommand],
  ['list', async () => (await import('../executor/cli/commands/list.ts')).listCommand],
  ['verify', async () => (await import('../executor/cli/commands/verify.ts')).verifyCommand],
  ['rehearse', async () => (await import('../executor/cli/commands/rehearse.ts')).rehearseCommand],
  ['recover', async () => (await import('../executor/cli/commands/recover.ts')).recoverCommand],
  ['compare', async () => (await import('../executor/cli/commands/compare.ts')).compareCommand],
  ['restore', async () => (await import('../executor/cli/commands/restore.ts')).restoreCommand],
  ['prune', async () => (await import('../executor/cli/commands/prune.ts')).pruneCommand],
  ['check', async () => (await import('../executor/cli/commands/check.ts')).checkCommand],
  [
    'check-isolation',
    async () => (await import('../executor/cli/commands/check-isolation.ts')).checkIsolationCommand,
  ],
]);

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
const load = COMMANDS.get(process.argv[2] ?? '');
for (const each of load === undefined ? COMMANDS.values() : [load]) add(program, await each());
if (load === undefined) {
  // Adds the command `complete`, which prints a script for a shell.
  const { default: tab } = await import('@bomb.sh/tab/commander');
  tab(program);
}

try {
  await program.parseAsync();
} catch (error) {
  if (!(error instanceof CommanderError)) throw error;
  process.exitCode = error.exitCode === 0 ? 0 : FAILURES.config.exit;
}

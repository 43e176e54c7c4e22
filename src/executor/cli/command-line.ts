import { type Command as Program, Option } from 'commander';
import { CALLER_FLAG, callerVersionIn, isSameSeries, OWN_VERSION, versionFailure } from '../../api/same-version.ts';
import { type Setting, type SettingName, SETTINGS } from '../../api/settings.ts';
import { Failure } from '../../base/failure.ts';
import { addHelp, addTopics, collectRepeated, HELP_LAYOUT, IN_TOPIC } from '../../base/help.ts';
import { EXECUTOR_COMMANDS } from '../../printed/executor.ts';
import { isMeantAsRule, nearestTo } from '../config/misspelt-settings.ts';
import type { GivenFlags } from '../config/settings.ts';
import { type Command, OUTPUT_SETTINGS } from './command.ts';
import { camelCase } from './command-words.ts';
import {
  describedOption,
  EXIT_CODES,
  HIDDEN_SETTINGS,
  PARTIAL_TOPIC,
  SETTINGS_TOPICS,
  type SettingsTopic,
} from './help-topics.ts';
import type { CommandOption } from './options.ts';
import type { RunInput } from './run.ts';
import { explainUnknownWord } from './unknown-words.ts';

/** What a command line gives to a run. */
export type ParsedLine = Pick<RunInput, 'argument' | 'flags' | 'options' | 'misspeltRule' | 'otherCaller'>;

const GENERAL = 'General:';

/** The kinds of arguments as commander writes them. */
const ARGUMENT_NAMES = { backup: '[backup]', backups: '[backups...]', path: '[path]' } as const;

/** The option `--scheduled`. It is only a flag: in a variable or a shared file, it would also mark manual runs. */
const SCHEDULED: CommandOption = {
  flags: '--scheduled',
  description: 'a timer or cron has started this run, so it reports success',
};

const CALLER: CommandOption = {
  flags: `--${CALLER_FLAG} <version>`,
  description: 'the version of the operator or plugin that runs this command',
  isHidden: true,
};

/** Sets up the program itself: its help with the topics, and errors that are thrown. */
export function describeProgram(program: Program): Program {
  const topics = [...SETTINGS_TOPICS, PARTIAL_TOPIC, EXIT_CODES];
  program
    .description('Backs up OpenBao. A backup exists only after it was verified.')
    .configureHelp({ ...HELP_LAYOUT, subcommandTerm: (command) => command.name() })
    .helpCommand('help [name]', 'show the help of a command or a topic')
    .configureOutput({ outputError: (error, write) => write(explainUnknownWord(error)) })
    .exitOverride();
  addTopics(program, topics);
  return addHelp(program, {
    details: 'Every flag with a [VARIABLE] in its help can be given as that variable, or in the file of --config.',
    examples: [
      {
        comment: 'Does this snapshot open?',
        command: 'backup-executor rehearse ./any.snap --seal-file=/etc/openbao/openbao.hcl',
      },
      { comment: 'Test the login and the bucket', command: 'backup-executor check --config bao.yaml' },
      { comment: 'Show the flags and examples of a command', command: 'backup-executor backup --help' },
    ],
    topics,
  });
}

/** Adds a command. Its help shows its own flags, and names the topics with the others. */
export function addCommand(
  program: Program,
  command: Command,
  run: (line: ParsedLine) => Promise<void>,
  env: NodeJS.ProcessEnv = {},
): void {
  const { name, summary, details, argument, examples, isHidden = false } = command;
  const names = [...command.settings, ...OUTPUT_SETTINGS];
  // A single flag is not worth a look at another page.
  const topics = SETTINGS_TOPICS.filter(({ settings }) => settings.filter((each) => names.includes(each)).length > 1);
  const sub = program.command(name, { hidden: isHidden }).description(summary);
  const ofOptions = new Set(ownOptions(command).flatMap(({ topic }) => topic ?? []));
  addHelp(sub, { details, examples, topics: [...ofOptions, ...topics, EXIT_CODES] });
  if (argument !== undefined) sub.argument(ARGUMENT_NAMES[argument.kind], argument.description, argument.default);
  const takesBackup = argument?.kind === 'backup';
  if (takesBackup) sub.option('--backup <backup>', 'the same as the argument, as in kubectl openbao');
  for (const own of [...ownOptions(command), CALLER]) sub.addOption(declaredOption(own));
  for (const setting of names) sub.addOption(optionFor(setting).helpGroup(headingOf(setting, topics)));
  sub.addHelpOption(new Option('-h, --help', 'show this help').helpGroup(GENERAL));
  let misspeltRule: Failure | undefined;
  let otherCaller: Failure | undefined;
  program.hook('preSubcommand', (_program, chosen) => {
    if (chosen !== sub) return;
    if (command.onInvalidRules === 'runAnyway') misspeltRule = admitMisspeltRules(sub, program.args);
    otherCaller = callerMismatch(program.args, env);
    // Its flags may be unknown here, and their error would hide the cause.
    if (otherCaller !== undefined) sub.allowUnknownOption().allowExcessArguments();
  });
  sub.action(() => {
    const given = sub.opts();
    const named = takesBackup ? backupOf(sub) : [sub.processedArgs[0] ?? []].flat().join('\n');
    return run({ argument: named, flags: flagsOf(names, given), options: given, misspeltRule, otherCaller });
  });
}

/** The refusal of a caller of another minor version. One that asks for JSON in a pod of the operator has to name it. */
function callerMismatch(args: readonly string[], env: NodeJS.ProcessEnv): Failure | undefined {
  const version = callerVersionIn(args);
  const isProgram = version !== undefined || (SETTINGS.jobName.env in env && args.includes('--output=json'));
  if (!isProgram || isSameSeries(version)) return undefined;
  const caller = version === undefined ? 'the plugin' : 'the operator or plugin';
  return versionFailure([caller, version], ['the executor', OWN_VERSION]);
}

/** The backup that the argument or `--backup` names. */
function backupOf(command: Program): string {
  const [argument] = command.args;
  const { backup = String(command.processedArgs[0]) } = command.opts<{ backup?: string }>();
  if (argument === undefined || argument === backup) return backup;
  return command.error(`error: two backups are named: ${argument}, and --backup ${backup}\nName only one.`);
}

/**
 * Lets a command run although its line has misspelt retention flags.
 * @returns the error of the first one
 */
function admitMisspeltRules(command: Program, words: readonly string[]): Failure | undefined {
  const keys = new Set(words.flatMap((word) => /^--([a-z]\w*(?:-\w+)*)(?:=|$)/i.exec(word)?.[1] ?? []));
  const isKnown = (key: string): boolean => command.options.some(({ long }) => long === `--${key}`);
  const misspelt = [...keys].filter((key) => !isKnown(key) && isMeantAsRule(key));
  // Commander would store `--maxAge` as the value of `--max-age`, which is harmless: nothing is deleted.
  for (const key of misspelt) command.addOption(new Option(`--${key} [value]`).hideHelp());
  const [first] = misspelt;
  if (first === undefined) return undefined;
  const nearest = nearestTo(first);
  const help = EXECUTOR_COMMANDS.helpTopic({ topic: 'retention' });
  return new Failure('config', `--${first}: is not a retention rule`, {
    hint: nearest === undefined ? `${help} lists them.` : `Write --${nearest}.`,
  });
}

function ownOptions({ options = [], notifies }: Command): readonly CommandOption[] {
  return notifies === undefined || notifies.isScheduled !== undefined ? options : [...options, SCHEDULED];
}

function declaredOption({ flags, description, isHidden, isRepeatable, topic }: CommandOption): Option {
  const option = new Option(flags, description).hideHelp(isHidden === true);
  if (topic !== undefined) option.helpGroup(IN_TOPIC);
  return isRepeatable ? option.argParser(collectRepeated) : option;
}

function headingOf(name: SettingName, topics: readonly SettingsTopic[]): string {
  if (topics.some(({ settings }) => settings.includes(name))) return IN_TOPIC;
  return (OUTPUT_SETTINGS as readonly SettingName[]).includes(name) ? GENERAL : 'Options:';
}

function optionFor(name: SettingName): Option {
  const setting: Setting<unknown> = SETTINGS[name];
  const option = describedOption(name).hideHelp(HIDDEN_SETTINGS.includes(name));
  // Commander keeps the sign of `-o=json`.
  if (name === 'output') option.argParser((text) => text.replace(/^=/, ''));
  // Commander keeps only the last of repeated flags.
  if (setting.adds) option.argParser((text, earlier?: string) => (earlier ? `${earlier},${text}` : text));
  return name === 'quiet' ? option.conflicts('verbose') : option;
}

/** The flags by the names of their settings; commander names them by their spelling. */
function flagsOf(names: readonly SettingName[], given: Readonly<Record<string, unknown>>): GivenFlags {
  return Object.fromEntries(names.map((name) => [name, given[camelCase(SETTINGS[name].flag)]])) as GivenFlags;
}

import { Option, type Command as Program } from 'commander';
import { SETTING_GROUPS, type SettingGroup } from '../../api/setting.ts';
import { NOTIFY_VARIABLES } from '../../api/notify.ts';
import { SETTINGS, type Setting, type SettingName } from '../../api/settings.ts';
import { Failure, FAILURES } from '../../base/failure.ts';
import { HELP_LAYOUT, helpText } from '../../base/help.ts';
import { wrap } from '../../base/layout.ts';
import { isMeantAsRule, nearestTo } from '../config/misspelt-settings.ts';
import type { GivenFlags } from '../config/settings.ts';
import { OUTPUT_SETTINGS, STORE_SETTINGS, type Command, type CommandOption } from './command.ts';
import { withFlagWording } from './flag-wording.ts';
import type { RunInput } from './run.ts';

/** What a command line gives to a run. */
export type ParsedLine = Pick<RunInput, 'argument' | 'flags' | 'options' | 'misspeltRule'>;

const SHORT_FLAGS: Partial<Record<SettingName, string>> = { output: '-o, ', quiet: '-q, ', verbose: '-v, ' };

const GROUPS_BY_VARIABLE = [
  ['BAO_', 'OpenBao'],
  ['REHEARSAL_', 'Sandbox'],
  ['BACKUP_RETENTION', 'Retention'],
] as const;

/** Only a flag: in a variable or a shared file, it would also mark manual runs. */
const SCHEDULED: CommandOption = {
  flags: '--scheduled',
  description: 'a timer or cron has started this run, so it reports success',
  group: 'Monitoring',
};

/** Sets up the program itself: its help, and errors that are thrown. */
export function describeProgram(program: Program): Program {
  return program
    .description('Backs up OpenBao. A backup exists only after it was verified.')
    .configureHelp({ ...HELP_LAYOUT, optionDescription: describeOption })
    .exitOverride()
    .addHelpText(
      'after',
      helpText({
        details:
          'Every flag with a [VARIABLE] in its help can be given as that variable, or in the file of --config.',
        examples: [
          {
            comment: 'Does this snapshot open?',
            command: 'backup-executor rehearse ./any.snap --seal-file=/etc/openbao/openbao.hcl',
          },
          { comment: 'Test the login and the bucket', command: 'backup-executor check --config bao.yaml' },
          { comment: 'Show the flags and examples of a command', command: 'backup-executor backup --help' },
        ],
      }),
    )
    .addHelpText('after', () => `\nExit codes:\n${exitCodes()}`);
}

function describeOption({ description }: Option): string {
  return withFlagWording(description);
}

/** The codes that this program ends with; those of the operator are above them. */
function exitCodes(): string {
  return Object.entries(FAILURES)
    .filter(([, { exit }]) => exit < FAILURES['kubernetes-unreachable'].exit)
    .map(([code, { exit, means }]) => wrap(means, 26, `  ${String(exit).padStart(2)}  ${code}`))
    .join('\n');
}

/** Adds a command with its flags in groups. */
export function addCommand(
  program: Program,
  command: Command,
  run: (line: ParsedLine) => Promise<void>,
): void {
  const { name, summary, argument, examples } = command;
  const names = [...command.settings, ...OUTPUT_SETTINGS];
  const sub = program.command(name).description(summary);
  const details = [command.details, describeUrls(command)].filter(Boolean).join('\n');
  sub.addHelpText('after', helpText({ details: details || undefined, examples }));
  if (argument !== undefined) sub.argument(`[${argument.name}]`, argument.description, argument.default);
  const options = [
    ...ownOptions(command).map(({ flags, description, group = 'Options' }) => ({
      option: new Option(flags, description),
      group,
    })),
    ...names.map((setting) => ({ option: optionFor(setting), group: groupOf(setting) })),
  ].sort((a, b) => SETTING_GROUPS.indexOf(a.group) - SETTING_GROUPS.indexOf(b.group));
  for (const { option, group } of options) sub.addOption(option.helpGroup(`${group}:`));
  sub.addHelpOption(new Option('-h, --help', 'show this help').helpGroup('General:'));
  let misspeltRule: Failure | undefined;
  program.hook('preSubcommand', (_program, chosen) => {
    if (chosen === sub && name === 'backup') misspeltRule = admitMisspeltRules(sub, program.args);
  });
  sub.action(() => {
    const given: RunInput['options'] = sub.opts();
    // Only `compare` takes several.
    const argument = [sub.processedArgs[0] ?? []].flat().join('\n');
    return run({ argument, flags: flagsOf(names, given), options: given, misspeltRule });
  });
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
  return new Failure('config', `--${first}: is not a retention rule`, {
    hint: nearest === undefined ? 'backup-executor backup --help lists them.' : `Write --${nearest}.`,
  });
}

function ownOptions({ options = [], notifies, settings }: Command): readonly CommandOption[] {
  return notifies === undefined || settings.includes('kind') ? options : [...options, SCHEDULED];
}

function describeUrls({ notifies }: Command): string | undefined {
  if (notifies === undefined) return undefined;
  const { success, failure } = NOTIFY_VARIABLES[notifies];
  return `A scheduled run reports success to the URL in ${success}, and any run its failure to that in ${failure}.`;
}

function groupOf(name: SettingName): SettingGroup {
  const { group, env }: Setting<unknown> = SETTINGS[name];
  if (group !== undefined) return group;
  if ((STORE_SETTINGS as readonly SettingName[]).includes(name)) return 'Store';
  return GROUPS_BY_VARIABLE.find(([prefix]) => env.startsWith(prefix))?.[1] ?? 'Options';
}

function optionFor(name: SettingName): Option {
  const setting: Setting<unknown> = SETTINGS[name];
  const standard = setting.default === undefined ? '' : `; default: ${setting.default}`;
  const value = setting.value === undefined ? '' : ` <${setting.value}>`;
  const flags = `${SHORT_FLAGS[name] ?? ''}--${setting.flag}${value}`;
  const option = new Option(flags, `${setting.description} [${setting.env}${standard}]`);
  // Commander keeps the sign of `-o=json`.
  if (name === 'output') option.argParser((text) => text.replace(/^=/, ''));
  // Commander keeps only the last of repeated flags.
  if (setting.adds) option.argParser((text, earlier?: string) => (earlier ? `${earlier},${text}` : text));
  return name === 'quiet' ? option.conflicts('verbose') : option;
}

/** The flags by the names of their settings; commander names them by their spelling. */
function flagsOf(names: readonly SettingName[], given: RunInput['options']): GivenFlags {
  const camelCase = (flag: string): string =>
    flag.replace(/-(\w)/g, (_dash, letter: string) => letter.toUpperCase());
  return Object.fromEntries(names.map((name) => [name, given[camelCase(SETTINGS[name].flag)]])) as GivenFlags;
}

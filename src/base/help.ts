import { styleText } from 'node:util';
import { type Command, Help, type HelpConfiguration, type Option } from 'commander';
import { commandCodesOf, type CommandProgram, failuresOf, remarksOn } from './exit-codes.ts';
import { type FailureCode, FAILURES } from './failure.ts';
import { breakCommand, WIDTH, wrap } from './layout.ts';

/** An example in `--help`. */
export interface Example {
  /** What it does, as a short sentence without a full stop. */
  readonly comment: string;
  /** The whole command on one line; the help wraps it. */
  readonly command: string;
}

/** What `--help` prints besides the usage and the flags. */
export interface HelpText {
  /** Paragraphs, one on each line. */
  readonly details?: string | undefined;
  readonly examples?: readonly Example[] | undefined;
  /** The topics that apply, which it names last. */
  readonly topics?: readonly HelpTopic[] | undefined;
}

/** A page of `help NAME`, for what several commands share. */
export interface HelpTopic extends HelpText {
  readonly name: string;
  /** What it is about, on one line. */
  readonly summary: string;
  /** Its flags or codes, each with its description. */
  readonly items: () => readonly (readonly [term: string, description: string])[];
  /** The page of `help NAME COMMAND`, if the topic has such pages; undefined for an unknown command. */
  readonly pageOf?: (command: string) => HelpTopic | undefined;
}

/** Lines of the longest page of help. */
export const MAX_HELP_LINES = 80;

/**
 * The `helpGroup` of a flag that only a topic shows. Unlike a hidden flag, it is still completed, and suggested after a
 * typo.
 */
export const IN_TOPIC = 'In a topic:';

/**
 * The longest flag that shares a line with its description. A longer flag gets a line of its own, which leaves room for
 * the descriptions.
 */
const MAX_TERM = 24;

/**
 * Commander's help within 80 columns. Commander itself removes the styles unless it writes to a terminal with colours.
 */
export const HELP_LAYOUT: HelpConfiguration = {
  helpWidth: WIDTH,
  styleTitle: bold,
  formatItem,
  formatItemList: (heading, items, helper) =>
    heading === IN_TOPIC ? [] : Help.prototype.formatItemList.call(helper, heading, items, helper),
};

function formatItem(term: string, longest: number, description: string): string {
  const indent = Math.min(longest, MAX_TERM) + 4;
  if (term.length <= MAX_TERM) return wrap(description, indent, `  ${term}`).trimEnd();
  return `  ${term}\n${wrap(description, indent)}`.trimEnd();
}

function formatItems(items: ReturnType<HelpTopic['items']>): string {
  const longest = Math.max(...items.map(([term]) => term.length));
  return items.map(([term, description]) => formatItem(term, longest, description)).join('\n');
}

function bold(text: string): string {
  return styleText('bold', text, { validateStream: false });
}

/**
 * Gives a command its help: the details before its flags, examples and topics after them. They are formatted only when
 * shown.
 */
export function addHelp(command: Command, { details, ...rest }: HelpText): Command {
  const createHelp = command.createHelp.bind(command);
  // Not in the description itself, which shell completion prints on one line.
  const commandDescription = (): string => introduction(command.description(), details);
  command.createHelp = () => Object.assign(createHelp(), { commandDescription });
  return command.addHelpText('after', () => examplesAndTopics(rest, rootOf(command).name()));
}

function rootOf(command: Command): Command {
  return command.parent === null ? command : rootOf(command.parent);
}

function introduction(summary: string, details: string | undefined): string {
  const first = summary.charAt(0).toUpperCase() + summary.slice(1) + (summary.endsWith('.') ? '' : '.');
  return [first, ...(details?.split(/\n+/) ?? [])].map((paragraph) => wrap(paragraph, 0)).join('\n\n');
}

/** The end of a page; each part begins with a line break. */
function examplesAndTopics({ examples = [], topics = [] }: HelpText, program: string): string {
  const shown = examples.map(({ comment, command }) => `${wrap(comment, 4, '  #')}\n${breakCommand(command, '  ')}`);
  const named = formatItems(topics.map(({ name, summary }) => [name, summary]));
  return [
    ...(shown.length === 0 ? [] : [`\n${bold('Examples:')}\n${shown.join('\n\n')}`]),
    ...(topics.length === 0 ? [] : [`\n${bold(`More, with ${program} help TOPIC:`)}\n${named}`]),
  ].join('\n');
}

/** Makes `help NAME` print each topic. Call it after the program is configured. */
export function addTopics(program: Command, topics: readonly HelpTopic[]): void {
  for (const topic of topics) {
    const page = program.command(topic.name, { hidden: true }).action(() => page.help());
    const formatHelp = (): string => {
      const { summary, details, items, ...rest } = askedPage(program, topic);
      const text = `${introduction(summary, details)}\n\n${formatItems(items())}\n`;
      return `${(text + examplesAndTopics(rest, program.name())).trimEnd()}\n`;
    };
    page.allowExcessArguments(topic.pageOf !== undefined).configureHelp({ formatHelp });
  }
}

/**
 * The page of a topic that the user has asked for. Commander's `help` ignores all words after the first, so the command
 * is read from the program's arguments.
 */
function askedPage(program: Command, topic: HelpTopic): HelpTopic {
  const word = program.args.slice(program.args.indexOf(topic.name) + 1).find((each) => !each.startsWith('-'));
  if (topic.pageOf === undefined || word === undefined) return topic;
  const name = program.commands.find((command) => command.aliases().includes(word))?.name() ?? word;
  return topic.pageOf(name) ?? program.error(`error: unknown command '${word}'`);
}

/** Flags as the items of a topic. */
export function itemsOf(options: readonly Option[]): ReturnType<HelpTopic['items']> {
  return options.map(({ flags, description }) => [flags, description]);
}

/** The topic `exit-codes` of a program: the general meanings, and a page for each command. */
export function exitCodesTopic(program: CommandProgram): HelpTopic {
  const name = 'exit-codes';
  const commands = commandCodesOf(program);
  return {
    name,
    summary: 'what each exit code means; add a command for its own',
    details:
      'Success is 0. An error shows the name of its code. These are the general meanings. ' +
      `Some commands give a code another one, which ${program} help ${name} COMMAND shows.`,
    items: () => failuresOf(program, commands).map((code) => exitItem(code, FAILURES[code].means)),
    pageOf: (asked) => {
      const command = commands.find((each) => each.name === asked);
      if (command === undefined) return undefined;
      const { success, own = {}, also = {} } = command;
      const itemsOf = (code: FailureCode): [string, string][] => {
        const [first = '', ...others] = [own[code] ?? [FAILURES[code].means, also[code] ?? []]].flat(2);
        return [exitItem(code, first), ...others.map((other): [string, string] => ['', `or: ${other}`])];
      };
      return {
        name,
        summary: `the exit codes of ${program} ${asked}`,
        details: remarksOn(command) || undefined,
        items: () => [[' 0', success], ...failuresOf(program, [command]).flatMap(itemsOf)],
      };
    },
  };
}

function exitItem(code: FailureCode, means: string): [term: string, description: string] {
  return [String(FAILURES[code].exit).padStart(2), `${code}: ${means}`];
}

/** The parser of an option that can be repeated. Without it, commander keeps only the last value. */
export function collectRepeated(value: string, earlier: readonly string[] = []): string[] {
  return [...earlier, value];
}

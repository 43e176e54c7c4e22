import { beforeAll, expect, test } from '@jest/globals';
import { Command as Program, CommanderError } from 'commander';
import { commandCodesOf } from '../../base/exit-codes.ts';
import { MAX_HELP_LINES } from '../../base/help.ts';
import { WIDTH } from '../../base/layout.ts';
import { addCommand, describeProgram } from './command-line.ts';
import { COMMANDS } from './commands.ts';
import { EXIT_CODES, PARTIAL_TOPIC, SETTINGS_TOPICS } from './help-topics.ts';

const TOPICS = [...SETTINGS_TOPICS, PARTIAL_TOPIC, EXIT_CODES].map(({ name }) => name);

let printed = '';
const print = (text: string): void => void (printed += text);
const program = describeProgram(new Program('backup-executor').configureOutput({ writeOut: print, writeErr: print }));

beforeAll(async () => {
  for (const load of COMMANDS.values()) addCommand(program, await load(), () => Promise.resolve());
});

function outputOf(...args: string[]): string {
  printed = '';
  expect(() => program.parse(args, { from: 'user' })).toThrow(CommanderError);
  return printed;
}

const flagsOn = (page: string): string[] => page.match(/(?<=^ {2}|^ {2}-\w, )--[\w-]+/gm) ?? [];
const topicsOn = (page: string): string[] => page.split('help TOPIC:')[1]?.match(/(?<=^ {2})[a-z-]+/gm) ?? [];

const EXIT_PAGES = [...COMMANDS.keys()].map((name) => `exit-codes ${name}`);

test.each(['', ...COMMANDS.keys(), ...TOPICS, ...EXIT_PAGES])('help %s fits 80 lines of 80 columns', (name) => {
  const lines = outputOf('help', ...name.split(' '))
    .trimEnd()
    .split('\n');
  expect(lines.length).toBeGreaterThan(5);
  expect(lines.length).toBeLessThanOrEqual(MAX_HELP_LINES);
  expect(lines.filter((line) => line.length > WIDTH)).toEqual([]);
});

test.each([...COMMANDS.keys()])('each flag of %s is on its page or in a topic that it names', (name) => {
  const page = outputOf(name, '--help');
  const shown = [page, ...topicsOn(page).map((topic) => outputOf('help', topic))].flatMap(flagsOn);
  const { options = [] } = program.commands.find((each) => each.name() === name) ?? {};
  expect(options.filter(({ long = '', hidden }) => hidden === shown.includes(long))).toEqual([]);
  expect(topicsOn(page)).toEqual(
    expect.arrayContaining([name === 'generate-root' ? 'logins' : 'stores', 'exit-codes']),
  );
});

test('the explanation comes before the flags, and the examples after them', () => {
  expect(outputOf('backup', '--help')).toMatch(/^Usage:.*manifest.*\nOptions:.*\nExamples:/s);
});

test('the first page names all topics, and nothing that serves only the operator is shown', () => {
  expect(topicsOn(outputOf('--help'))).toEqual(TOPICS);
  const pages = ['', 'backup', 'rehearse', 'recover', ...TOPICS].map((name) => outputOf('help', name));
  expect(pages.join()).not.toMatch(/--job-name|--retention|--verified-last|--caller-version|--for |check-isolation/);
});

test('a misspelt flag of a topic gets a suggestion', () => {
  expect(outputOf('list', '--buket=b')).toContain('Did you mean --bucket?');
});

test('a command of another program leads to ours', () => {
  expect(outputOf('status')).toMatch(/unknown command 'status'\nThe command list /);
  expect(outputOf('delete', 'x')).toContain('prune');
});

test('the table of exit codes has each command once, and hides those that the help hides', async () => {
  const commands = await Promise.all([...COMMANDS.values()].map((load) => load()));
  const names = (all: readonly { name: string; isHidden?: true }[]): string[] =>
    all.map(({ name, isHidden = false }) => `${name} ${isHidden}`).sort();
  expect(names(commandCodesOf('backup-executor'))).toEqual(names(commands));
});

test('help exit-codes COMMAND shows only the codes of that command, with their meanings there', () => {
  const page = outputOf('help', 'exit-codes', 'recover').replace(/\s+/g, ' ');
  expect(page).toMatch(/ 11 server-sealed: OpenBao is sealed[^:]*or: the path.* 25 object-missing: .*in doubt/);
  expect(page).not.toMatch(/an object with this key|restore-unsettled|kubernetes/);
  expect(outputOf('exit-codes', 'recover')).toBe(outputOf('help', 'exit-codes', 'recover'));
  expect(outputOf('help', 'exit-codes', 'rescue')).toBe("error: unknown command 'rescue'\n");
});

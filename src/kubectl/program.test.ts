import { expect, test } from '@jest/globals';
import type { Command } from 'commander';
import { commandCodesOf } from '../base/exit-codes.ts';
import { MAX_HELP_LINES } from '../base/help.ts';
import { WIDTH } from '../base/layout.ts';
import type { Context } from './commands/context.ts';
import { normalizeArguments } from './connection/global-flags.ts';
import { addCommands, rootCommand } from './program.ts';

function newProgram(): Command {
  const program = rootCommand('1.0.0');
  addCommands(program, {} as Context);
  return program;
}

const allOf = (command: Command): Command[] => [command, ...command.commands.flatMap(allOf)];
const pathOf = (command: Command): string => (command.parent ? `${pathOf(command.parent)} ` : '') + command.name();

function helpOf(command: Command): string {
  let text = '';
  command.configureOutput({ writeOut: (part) => (text += part) }).outputHelp();
  return text;
}

/** The command, arguments and flags that a command line reaches, in place of running it. */
function parsed(line: string): object | undefined {
  const program = newProgram();
  let reached: object | undefined;
  for (const command of program.commands) {
    command.configureOutput({ writeErr: () => undefined });
    command.action(() => void (reached = { name: command.name(), args: command.args, ...command.opts() }));
  }
  program.parse(normalizeArguments(line.split(' ')), { from: 'user' });
  return reached;
}

const TOPICS = ['global-flags', 'exit-codes'];
const PAGES = allOf(newProgram()).map((command) => [pathOf(command), command] as const);

test.each(PAGES)('the help of %s fits 80 lines of 80 columns', (_path, command) => {
  const lines = helpOf(command).trimEnd().split('\n');
  expect(lines.length).toBeLessThanOrEqual(MAX_HELP_LINES);
  expect(lines.filter(({ length }) => length > WIDTH)).toEqual([]);
});

test.each(PAGES.filter(([, command]) => !TOPICS.includes(command.name())))(
  'the help of %s has an explanation, its own flags, examples and the topics',
  (path, command) => {
    const help = helpOf(command);
    expect(help).toMatch(/^Usage: .*\n\n(.+\n)+\n(.+\n)+\n(.+\n\n)*(Arguments|Options):/);
    const own = command.parent === null ? [] : command.options;
    expect(own.filter(({ flags }) => !help.includes(`\n  ${flags}`))).toEqual([]);
    expect(help).not.toContain('--kubeconfig');
    expect(help.split('\nExamples:')[1]).toContain(`  ${path}`);
    expect(help).toMatch(/help TOPIC:\n {2}global-flags .*\n {2}exit-codes /);
  },
);

test.each([
  ['global-flags', /--output[^]*--namespace[^]*--kubeconfig/],
  ['exit-codes', / 2 {2}config[^]*51 {2}kubernetes-refused/],
])('help %s shows what all commands share', (topic, expected) => {
  const page = newProgram().commands.find((command) => command.name() === topic);
  expect(page && helpOf(page)).toMatch(expected);
});

const COMMANDS = newProgram().commands.filter((command) => !TOPICS.includes(command.name()));

test('the table of exit codes has each command once', () => {
  const listed = commandCodesOf('kubectl openbao').map(({ name }) => name);
  expect(listed.sort()).toEqual(COMMANDS.map((command) => command.name()).sort());
});

test.each(COMMANDS.flatMap((command) => [command.name(), ...command.aliases()].map((word) => [word, command.name()])))(
  'help exit-codes %s shows the codes of %s in 80 lines of 80 columns',
  (word, name) => {
    let text = '';
    const program = rootCommand('1.0.0').configureOutput({ writeOut: (part) => (text += part) });
    addCommands(program, {} as Context);
    expect(() => program.parse(normalizeArguments(['help', 'exit-codes', word]), { from: 'user' })).toThrow();
    const lines = text.trimEnd().split('\n');
    expect(lines[0]).toBe(`The exit codes of kubectl openbao ${name}.`);
    expect(lines.length).toBeLessThanOrEqual(MAX_HELP_LINES);
    expect(lines.filter(({ length }) => length > WIDTH)).toEqual([]);
  },
);

test.each([
  ['backup --wait bao', { name: 'backup', args: ['bao'], wait: true }],
  ['backup --wait=30m bao', { name: 'backup', args: ['bao'], wait: true, waitLimit: 1_800_000 }],
  [
    'restore kqzmtbxw bao -n vault --wait=90s',
    { name: 'restore', args: ['kqzmtbxw', 'bao'], wait: true, waitLimit: 90_000 },
  ],
  ['restore bao --wait 1h30m', { name: 'restore', args: ['bao'], wait: true, waitLimit: 5_400_000 }],
  ['check bao -v 6', { name: 'doctor', args: ['bao'], operatorNamespace: 'openbao-system' }],
  ['login -- bao status -v --address=x', { name: 'login', args: ['bao', 'status', '-v', '--address=x'] }],
])('takes %s', (line, expected) => {
  expect(parsed(line)).toEqual(expected);
});

test.each([
  ['-n vault prune --dry-run', 'prune: is a command', 'spec.backup.retention'],
  ['restore latest --wait=5m --skip-backup', '--skip-backup: is a flag', 'spec.preRestoreSnapshot'],
  ['list --bucket=b', '--bucket: is a flag', 'spec.backup.target.bucket'],
  ['backup --config bao.yaml', '--config: is a flag', 'from the OpenBaoCluster'],
  ['status -v', '-v: is kubectl', '--verbose'],
  ['status -v bao', '-v: is kubectl', '--verbose'],
  ['backup --wait=soon', '--wait: "soon" is not a duration', '1h30m'],
])('refuses %s, and says what to do', (line, message, hint) => {
  expect(() => parsed(line)).toThrow(
    expect.objectContaining({
      code: 'config',
      message: expect.stringContaining(message),
      hint: expect.stringContaining(hint),
    }),
  );
});

test.each(['status --wait=5m', 'backup --wiat'])('%s has an unknown option', (line) => {
  expect(() => parsed(line)).toThrow('unknown option');
});

test.each([['rehearse --upgrade-to=./bao', 'is neither a version nor an image', '2.7.4']])(
  'refuses %s before it connects',
  async (line, message, hint) => {
    await expect(newProgram().parseAsync(line.split(' '), { from: 'user' })).rejects.toMatchObject({
      code: 'config',
      message: expect.stringContaining(message),
      hint: expect.stringContaining(hint),
    });
  },
);

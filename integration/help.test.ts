import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { WIDTH } from '../src/base/layout.ts';
import { BUNDLES } from './bundles.ts';
import { commandsIn, helpOf, topicsIn } from './help-pages.ts';

/** The flags in the examples of a help, up to a pipe or the end of a substitution. */
function flagsInExamples(help: string, command: string): string[] {
  const examples = help.slice(help.indexOf('\nExamples:')).replace(/ \\\n/g, '');
  const lines = examples.match(new RegExp(`(?:backup-executor|kubectl openbao) ${command}\\b[^|)\\n]*`, 'g')) ?? [];
  expect({ command, examples: lines.length > 0 }).toEqual({ command, examples: true });
  return lines.flatMap((line) => line.split(' -- ')[0]?.match(/(?<= )--?[a-zA-Z][\w-]*/g) ?? []);
}

test.each(['backup-executor', 'kubectl-openbao'])(
  'the help of each command of %s fits 80 columns, and has examples with flags that exist',
  async (program) => {
    const bundle = join(BUNDLES, `${program}.mjs`);
    const root = await helpOf(bundle);
    const commands = commandsIn(root);
    expect(commands).toEqual(expect.arrayContaining(['backup', 'list', 'restore']));
    const topics = new Map<string, string>();
    for (const name of topicsIn(root)) topics.set(name, await helpOf(bundle, name));
    const helps = [root, ...topics.values()];
    for (const command of commands) {
      const help = await helpOf(bundle, ...command.split(' '));
      helps.push(help);
      // The loop reaches these too, and checks the flags there.
      const subcommands = commandsIn(help).map((name) => `${command} ${name}`);
      commands.push(...subcommands);
      if (subcommands.length > 0) continue;
      const pages = [help, ...topicsIn(help).map((name) => topics.get(name))].join('\n');
      const known: readonly string[] = pages.match(/(?<=^ {2}|^ {2}-\w, )--?[a-zA-Z][\w-]*/gm) ?? [];
      const unknown = flagsInExamples(help, command).filter((flag) => !known.includes(flag));
      expect({ command, unknown }).toEqual({ command, unknown: [] });
    }
    expect(helps.flatMap((help) => help.split('\n')).filter((line) => line.length > WIDTH)).toEqual([]);
    expect(helps.join()).not.toContain('\x1b');
  },
);

import { expect, test } from '@jest/globals';
import { Command as Program } from 'commander';
import { addCommand, type ParsedLine } from './command-line.ts';
import { pruneCommand } from './commands/prune.ts';

test('a repeated --pin keeps all its backups', async () => {
  const program = new Program();
  const lines: ParsedLine[] = [];
  addCommand(program, pruneCommand, (line) => Promise.resolve(void lines.push(line)));
  await program.parseAsync(['prune', '--pin', 'bbbbbbbb', '--pin=cccccccc,dddddddd'], { from: 'user' });
  expect(lines.map(({ flags }) => flags.pinned)).toEqual(['bbbbbbbb,cccccccc,dddddddd']);
});

import { expect, test } from '@jest/globals';
import { Command as Program } from 'commander';
import { OWN_VERSION } from '../../api/same-version.ts';
import { addCommand, type ParsedLine } from './command-line.ts';
import { pruneCommand } from './commands/prune.ts';

test('a repeated --pin keeps all its backups', async () => {
  const program = new Program();
  const lines: ParsedLine[] = [];
  addCommand(program, pruneCommand, (line) => Promise.resolve(void lines.push(line)));
  await program.parseAsync(['prune', '--pin', 'bbbbbbbb', '--pin=cccccccc,dddddddd'], { from: 'user' });
  expect(lines.map(({ flags }) => flags.pinned)).toEqual(['bbbbbbbb,cccccccc,dddddddd']);
});

const IN_JOB = { BACKUP_JOB_NAME: 'bao-list' };

test.each([
  [['--caller-version=9.9.0'], IN_JOB, 'the operator or plugin has version 9.9.0'],
  [
    ['--caller-version=9.9.0', '--output=json', '--of-that-version', 'x'],
    IN_JOB,
    'the operator or plugin has version 9.9.0',
  ],
  [['--output=json', '--of-that-version'], IN_JOB, 'the plugin is older than 0.7'],
  [[`--caller-version=${OWN_VERSION}`, '--output=json'], IN_JOB, undefined],
  [[], IN_JOB, undefined],
  [['--output=json'], {}, undefined],
])('the caller of %j with %j is refused as: %s', async (args, env, cause) => {
  const program = new Program().exitOverride();
  const lines: ParsedLine[] = [];
  addCommand(program, pruneCommand, (line) => Promise.resolve(void lines.push(line)), env);
  await program.parseAsync(['prune', ...args], { from: 'user' });
  const expected = cause && `${cause}, and the executor has version ${OWN_VERSION}`;
  expect(lines.map(({ otherCaller }) => otherCaller?.message)).toEqual([expected]);
});

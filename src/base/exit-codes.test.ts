import { expect, test } from '@jest/globals';
import { COMMAND_CODES } from './exit-codes.ts';
import { unlistedExit } from './testing/exit-codes.ts';

test('no meaning both replaces the general one and adds to it', () => {
  expect(COMMAND_CODES.flatMap(({ own = {}, also = {} }) => Object.keys(own).filter((code) => code in also))).toEqual(
    [],
  );
});

test('a run is refused for a code that only other commands, or only the other program, can end with', () => {
  expect(unlistedExit('backup-executor', ['verify', 'latest'], 42)).toContain('verify exits with 42');
  expect(unlistedExit('backup-executor', ['list'], 51)).toContain('list exits with 51');
  expect(unlistedExit('kubectl openbao', ['restore'], 43)).toContain('restore exits with 43');
});

test.each([
  ['success', 'status', 0],
  ['a code of every command', 'status', 51],
  ['a code with its general meaning', 'list', 23],
  ['a code with a meaning of its own', 'recover', 24],
  ['a code of another program', 'login', 42],
  ['a killed process', 'status', 137],
  ['a line that begins with a flag', '--version', 42],
])('a run is not refused for %s', (_what, command, exitCode) => {
  expect(unlistedExit('kubectl openbao', [command], exitCode)).toBeUndefined();
});

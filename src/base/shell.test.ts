import { execFileSync } from 'node:child_process';
import { expect, test } from '@jest/globals';
import { shellWord } from './shell.ts';

test('leaves plain words unquoted', () => {
  expect(shellWord('auth/jwt/role/backup')).toBe('auth/jwt/role/backup');
  expect(shellWord('--namespace=team-a')).toBe('--namespace=team-a');
});

test.each(['sh', 'bash'])('%s passes quoted text on unchanged', (shell) => {
  const ascii = Array.from({ length: 127 }, (_, index) => String.fromCharCode(index + 1));
  const words = ['', "it's", '$(echo x)', 'a{b,c}', 'größe', ...ascii, ...ascii.map((one) => `a${one}b`)];
  const output = execFileSync(shell, ['-c', `printf '%s\\0' ${words.map(shellWord).join(' ')}`]);
  expect(output.toString().split('\0').slice(0, -1)).toEqual(words);
});

import { expect, test } from '@jest/globals';
import { splitOperands } from './login.ts';

test.each([
  [[], ['login'], undefined, []],
  [['bao'], ['login', 'bao'], 'bao', []],
  [['bao', 'status'], ['login', '--', 'bao', 'status'], undefined, ['bao', 'status']],
  [['bao', 'sh', '--', 'x'], ['login', 'bao', '--', 'sh', '--', 'x'], 'bao', ['sh', '--', 'x']],
])('the operands %j of %j are a cluster and a command', (operands, argv, name, command) => {
  expect(splitOperands(operands, argv)).toEqual({ name, command });
});

test('a command without -- is refused, since its first word could be a cluster', () => {
  expect(() => splitOperands(['bao', 'status'], ['login', 'bao', 'status'])).toThrow(
    'login takes one cluster',
  );
});

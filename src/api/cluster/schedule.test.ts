import { expect, test } from '@jest/globals';
import { schedule } from './schedule.ts';

const field = schedule('When.');

test.each([
  ['0 3 * * *\n', '0 3 * * *'],
  [' @daily ', '@daily'],
  ['0\t3 * * SUN', '0\t3 * * SUN'],
])('%j is the schedule %j', (text, expected) => {
  expect(field.parse(text)).toBe(expected);
});

test('rejects weekday 7, and explains how to write Sunday', () => {
  expect(() => field.parse('0 3 * * 7')).toThrow('Sunday is 0 or SUN');
});

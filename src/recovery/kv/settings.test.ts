import { expect, test } from '@jest/globals';
import { parseExactJson } from '../../base/json.ts';
import { isSameTime, isSameValues } from './settings.ts';

test('numbers are the same if KV version 2 returns them alike, and in version 1 only with the same digits', () => {
  const [stored, returned] = ['{"a":1.10,"b":9007199254740993}', '{"a":1.1,"b":9007199254740992}'].map(
    (text) => parseExactJson(text) as object,
  ) as [object, object];
  expect([isSameValues(2, returned, stored), isSameValues(1, returned, stored)]).toEqual([true, false]);
  expect([isSameValues(2, { a: 1.2 }, { a: 1.1 }), isSameValues(2, undefined, {})]).toEqual([false, false]);
});

test.each([
  ['13Z', '13.941146356Z', true],
  ['13.9Z', '13Z', true],
  ['13.9Z', '13.8Z', false],
  ['14Z', '13.9Z', false],
])('the seconds %s and %s are the same time: %s', (one, other, isSame) => {
  expect(isSameTime(`2026-12-01T10:47:${one}`, `2026-12-01T10:47:${other}`)).toBe(isSame);
});

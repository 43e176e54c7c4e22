import { expect, test } from '@jest/globals';
import { trimSlashes } from './paths.ts';

test.each([
  ['', ''],
  ['///', ''],
  ['/a//b/', 'a//b'],
])('trimSlashes(%j) is %j', (path, trimmed) => {
  expect(trimSlashes(path)).toBe(trimmed);
});

test('many slashes in the middle do not slow it down', () => {
  const path = `a${'/'.repeat(1_000_000)}b`;
  expect(trimSlashes(path)).toBe(path);
});

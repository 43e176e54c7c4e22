import { expect, test } from '@jest/globals';
import { firstNames } from './first-names.ts';

test('names beyond the limit are counted', () => {
  expect(firstNames(['a', 'b'], 2)).toBe('a, b');
  expect(firstNames(['a', 'b', 'c'], 2)).toBe('a, b and 1 more');
});

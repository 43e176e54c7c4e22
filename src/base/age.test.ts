import { expect, test } from '@jest/globals';
import { ageOf } from './age.ts';

const NOW = new Date('2026-12-18T12:00:00Z');

test.each([
  ['2026-12-18T11:59:13Z', '47 s'],
  ['2026-12-18T11:58:59Z', '61 s'],
  ['2026-12-18T11:48:00Z', '12 min'],
  ['2026-12-18T10:30:00Z', '90 min'],
  ['2026-12-17T03:00:00Z', '33 h'],
  ['2026-12-08T12:00:00Z', '10 d'],
  ['2026-12-18T12:00:05Z', '0 s'],
])('%s is %s ago', (time, age) => {
  expect(ageOf(time, NOW)).toBe(age);
});

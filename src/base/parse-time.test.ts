import { expect, test } from '@jest/globals';
import { parseTime } from './parse-time.ts';
import { formatTime } from './units.ts';

test.each([
  ['2026-12-18T09:30:00Z', '2026-12-18T09:30:00.000Z'],
  ['2026-12-18T10:30:00.5+01:00', '2026-12-18T09:30:00.500Z'],
  ['2026-12-18T04:30-05:00', '2026-12-18T09:30:00.000Z'],
  ['2026-12-18', '2026-12-18T00:00:00.000Z'],
  [formatTime(new Date('2026-12-18T09:30:07Z')), '2026-12-18T09:30:07.000Z'],
  ['2026-12-18 09:30 UTC', '2026-12-18T09:30:00.000Z'],
  ['2026-12-18 09:30:07', '2026-12-18T09:30:07.000Z'],
  ['20261218T093007.123Z', '2026-12-18T09:30:07.123Z'],
])('reads %s', (text, time) => {
  expect(parseTime(text, '--before').toISOString()).toBe(time);
});

test.each(['2026-12-18T09:30:00', '2026-12-18 09:30', '03/04/2026', '1', '2026-02-30', 'friday', ''])(
  'refuses to guess what "%s" means',
  (text) => {
    expect(() => parseTime(text, '--before')).toThrow(`--before: "${text}" is not a time with its zone`);
  },
);

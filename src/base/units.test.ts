import { describe, expect, test } from '@jest/globals';
import { formatBytes, formatDuration, parseBytes, parseDuration, parseTimeout } from './units.ts';

test.each([
  ['10485760', 10_485_760],
  ['10MB', 10_000_000],
  ['16 MiB', 16_777_216],
  ['1.5k', 1_500],
])('parseBytes(%s)', (text, bytes) => {
  expect(parseBytes(text, 'x')).toBe(bytes);
});

test.each([
  ['168h', 604_800_000],
  ['1h30m', 5_400_000],
  ['500ms', 500],
  ['1.5s', 1_500],
  [' 1h 30m ', 5_400_000],
  ['7d', 604_800_000],
  ['1w', 604_800_000],
  ['0', 0],
])('parseDuration(%s)', (text, milliseconds) => {
  expect(parseDuration(text, 'x')).toBe(milliseconds);
});

test.each(['', '-1h', '1 0h', '10', 'h', '168H', 'P7D', '7 days'])(
  'parseDuration refuses "%s" and names the field',
  (text) => {
    expect(() => parseDuration(text, 'maxAge')).toThrow(`maxAge: "${text}" is not a duration`);
  },
);

test.each(['', '10XB', '-5', 'MB', '10constructor'])('parseBytes refuses "%s" and names the field', (text) => {
  expect(() => parseBytes(text, 'partSize')).toThrow(`partSize: "${text}" is not a size`);
});

describe('for people', () => {
  test.each([
    [999, '999 B'],
    [12_345_678, '12.3 MB'],
  ])('formatBytes(%d)', (bytes, text) => {
    expect(formatBytes(bytes)).toBe(text);
  });

  test.each([
    [850, '850 ms'],
    [12_340, '12.3 s'],
    [245_000, '4 min 05 s'],
    [12_000_000, '3 h 20 min'],
  ])('formatDuration(%d)', (milliseconds, text) => {
    expect(formatDuration(milliseconds)).toBe(text);
  });
});

test('a slow rate has whole bytes', () => {
  expect(formatBytes(382.2304898573833)).toBe('382 B');
});

test('a duration ends at a valid date, and a timeout fits a timer', () => {
  expect(new Date(Date.now() + parseDuration('106751d', 'x')).getUTCFullYear()).toBeLessThan(9_999);
  expect(() => parseDuration('106751d1h', 'maxAge')).toThrow('maxAge: "106751d1h" is too long: write at most 106751d');
  expect(parseTimeout('24d', 'x')).toBeLessThan(2 ** 31);
  expect(() => parseTimeout('4w', '--stall')).toThrow('--stall: "4w" is too long: write at most 24d');
});

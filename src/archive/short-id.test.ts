import { expect, test } from '@jest/globals';
import { findById, isShortId, shortId } from './short-id.ts';

const NAME = '20261218T030000.000Z-scheduled-56153d23.snap';

test('the ID of a backup never changes, and is the same in every copy', () => {
  expect([NAME, `security/prod/${NAME}`, `offsite/a/b/${NAME}`].map(shortId)).toEqual(Array(3).fill('pdmrkwfn'));
});

test('five years of hourly backups of one cluster have different IDs', () => {
  const keys = Array.from({ length: 5 * 8_760 }, (_, hour) => {
    const stamp = new Date(Date.UTC(2026, 0, 1, hour)).toISOString().replace(/[-:]/g, '');
    return `${stamp}-scheduled-56153d23.snap`;
  });
  const ids = new Set(keys.map(shortId));
  expect(ids.size).toBe(keys.length);
  expect([...ids].every(isShortId)).toBe(true);
});

test.each(['latest', '56153d23', 'pdmrkwf', 'pdmrkwfnn', 'PDMRKWFN', 'snapshot', './pdmrkwfn', NAME, ''])(
  '"%s" is no ID',
  (text) => expect(isShortId(text)).toBe(false),
);

test('a key that is listed twice is one candidate', () => {
  expect(findById('pdmrkwfn', [NAME, NAME, 'other'])).toBe(NAME);
  expect(findById('pdmrkwfn', ['other'])).toBeUndefined();
});

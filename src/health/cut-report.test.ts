import { expect, test } from '@jest/globals';
import type { ReportedBackup, ReportedResult } from '../api/report.ts';
import { omittedBackups } from './cut-report.ts';

const known = ['d', 'c', 'b', 'a'].map((key) => ({ key }));
const recent = [{ key: 'e' }, { key: 'd' }] as ReportedBackup[];
const inventory = { count: 5, bytes: 0, oldest: 'a' };
const omitted = (report: ReportedResult, count = 4): string[] =>
  omittedBackups({ cut: true, recent, inventory, ...report }, { recent: known, count }).map(({ key }) => key);

test('backups that a cut report had no room for stay in the status', () => {
  expect(omitted({})).toEqual(['c', 'b', 'a']);
});

test('backups that may be gone do not', () => {
  expect(omitted({ cut: undefined })).toEqual([]);
  expect(omitted({ inventory: { ...inventory, deleted: 1 } })).toEqual([]);
  expect(omitted({ inventory: { ...inventory, count: 3, oldest: 'c' } }, 2)).toEqual(['c']);
});

test.each([
  ['runs were not counted', { recent: [{ key: 'h' }, { key: 'g' }] as ReportedBackup[] }, 8],
  ['one was deleted by hand', {}, 4],
])('if %s, the list gets no gap and no deleted backup', (_what, report, count) => {
  expect(omitted({ ...report, inventory: { ...inventory, count } })).toEqual([]);
});

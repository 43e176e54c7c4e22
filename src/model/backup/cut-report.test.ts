import { expect, test } from '@jest/globals';
import type { ReportedBackup, ReportedResult } from '../../api/report.ts';
import { omittedBackups } from './cut-report.ts';

const known = ['d', 'c', 'b', 'a'].map((key) => ({ key }));
const recent = [{ key: 'e' }, { key: 'd' }] as ReportedBackup[];
const inventory = { count: 5, bytes: 0, oldest: 'a' };
const omitted = (report: ReportedResult): string[] =>
  omittedBackups({ cut: true, recent, inventory, ...report }, known).map(({ key }) => key);

test('backups that a cut report had no room for stay in the status', () => {
  expect(omitted({})).toEqual(['c', 'b', 'a']);
});

test('backups that may be gone do not', () => {
  expect(omitted({ cut: undefined })).toEqual([]);
  expect(omitted({ inventory: { ...inventory, deleted: 1 } })).toEqual([]);
  expect(omitted({ inventory: { ...inventory, count: 3, oldest: 'c' } })).toEqual(['c']);
});

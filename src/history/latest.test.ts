import { expect, test } from '@jest/globals';
import { aManifest } from '../archive/testing/manifest.ts';
import { findMisdated, latestBackup } from './latest.ts';

const NOW = new Date('2026-12-18T12:00:00Z');

function made(key: string, index: number, hour: number, kind: 'scheduled' | 'pre-restore' = 'scheduled') {
  const time = new Date(Date.UTC(2026, 11, 18, hour));
  return aManifest({ key, kind, raft: { index, term: 3 }, started: time, finished: time });
}

test('the latest backup is the newest one from before a moment, and none that was made before a restore', () => {
  const backups = [made('a', 10, 1), made('b', 20, 2), made('c', 30, 3), made('undo', 40, 4, 'pre-restore')];
  const latest = (before?: string) =>
    latestBackup(backups, NOW, before === undefined ? {} : { before: new Date(before) });
  expect(latest()?.key).toBe('c');
  expect(latest('2026-12-18T02:30:00Z')?.key).toBe('b');
  expect(latest('2026-12-18T03:00:00Z')?.key).toBe('b');
  expect(latest('2026-12-18T00:30:00Z')).toBeUndefined();
});

test('a history that was abandoned for an old backup is not the latest, though its log had come further', () => {
  const lost = made('lost', 10_000, 1);
  const since = [made('new', 4_001, 2), made('newer', 4_050, 3)];
  expect(latestBackup([lost, ...since], NOW)?.key).toBe('newer');
  expect(latestBackup([lost, ...since], NOW, { before: new Date('2026-12-18T01:30:00Z') })?.key).toBe('lost');
});

test('a clock that was far ahead never makes a backup the latest', () => {
  const ahead = made('ahead', 20, 24 * 365);
  expect(latestBackup([made('a', 10, 1), ahead], NOW)?.key).toBe('a');
  expect(latestBackup([ahead], NOW)).toBeUndefined();
  expect(latestBackup([made('a', 10, 1), made('b', 30, 2), ahead], NOW)?.key).toBe('b');
});

test('after a clock that was ahead is corrected, the backup that the store received last is the latest', () => {
  const ahead = { ...made('ahead', 10, 5), stored: new Date('2026-12-18T01:00:00Z') };
  const next = { ...made('next', 20, 2), stored: new Date('2026-12-18T02:00:00Z') };
  expect(latestBackup([next, ahead], NOW)?.key).toBe('next');
});

test('the order in which backups were copied does not decide which is the latest', () => {
  const lost = { ...made('lost', 10_000, 1), stored: new Date('2026-12-18T09:00:05Z') };
  const since = { ...made('since', 4_001, 2), stored: new Date('2026-12-18T09:00:00Z') };
  expect(latestBackup([lost, since], NOW)?.key).toBe('since');
});

test('in a moved bucket, a higher index with an earlier date is a doubt, unless a restore explains it', () => {
  const latest = { ...made('latest', 4_001, 2), stored: new Date('2026-12-18T09:00:00Z') };
  const other = { ...made('other', 10_000, 1), stored: new Date('2026-12-18T09:00:05Z') };
  const restore = { record: 'restore', time: latest.started, received: latest.stored };
  const backups = [other, latest];
  expect(findMisdated({ backups, restores: [] }, latest)).toBe(other);
  expect(findMisdated({ backups, restores: [restore] }, latest)).toBeUndefined();
});

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { breaksIn, readSurface } from './surface.ts';

const RELEASED = join(import.meta.dirname, '../../integration/released/surface.txt');

test('everything that was released still exists, and accepts the same values', async () => {
  const released = (await readFile(RELEASED, 'utf8')).trimEnd().split('\n');
  expect(released.length).toBeGreaterThan(1_500);
  expect(breaksIn(released, await readSurface())).toEqual([]);
});

test.each([
  ['a field that is gone', 'a.b: string', 'a.c: string', 'a.b is gone'],
  ['another type', 'a: integer', 'a: string', 'a was integer, and is string'],
  ['a value that is gone', 'a: string x|y', 'a: string x|z', 'a takes only x or z'],
  ['an enum where any value was allowed', 'a: string', 'a: string x|y', 'a takes only x or y'],
  ['a field that has to be given', 'a.b: string', 'a.b: string, required', 'a.b has become required'],
  ['a new one of that kind', 'a: object', 'a: object\na.b: string, required', 'a.b has become required'],
  ['a flag that a command has lost', 'a list --b: value', 'a verify --b: value', 'a list --b is gone'],
  ['a column that has moved', 'column A: 9', 'column A: 10', 'column A was 9, and is 10'],
  ['another variable of a flag', '--a: A', '--a: B', '--a was A, and is B'],
])('%s breaks what users have', (_what, released, current, message) => {
  expect(breaksIn(released.split('\n'), current.split('\n'))).toEqual([message]);
});

test.each([
  ['a new field', 'a: object', 'a: object\na.b: string'],
  ['a required field of a new object', 'a: object', 'a: object\na.b: object\na.b.c: string, required'],
  ['a further value', 'a: string x|y', 'a: string x|y|z'],
  ['every value in place of a choice', 'a: string x|y', 'a: string'],
  ['a value of any type', 'a: integer', 'a: any'],
  ['a field that may be left out', 'a: string, required', 'a: string'],
])('%s breaks nothing', (_what, released, current) => {
  expect(breaksIn(released.split('\n'), current.split('\n'))).toEqual([]);
});

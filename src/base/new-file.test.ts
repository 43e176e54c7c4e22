import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { writeNewFile } from './new-file.ts';

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'new file '));
});
afterEach(() => rmSync(folder, { recursive: true }));

test('KEYFILE-1: a new file is private, and is never overwritten', () => {
  const file = join(folder, 'keys.yaml');
  writeNewFile(file, 'first');
  expect(() => writeNewFile(file, 'second')).toThrow(/keys\.yaml exists already$/);
  expect([readFileSync(file, 'utf8'), statSync(file).mode & 0o777]).toEqual(['first', 0o600]);
  expect(readdirSync(folder)).toEqual(['keys.yaml']);
});

test('a dangling link is not followed, and a missing folder is named', () => {
  symlinkSync(join(folder, 'elsewhere'), join(folder, 'link'));
  expect(() => writeNewFile(join(folder, 'link'), 'key')).toThrow(/exists already$/);
  expect(() => writeNewFile(join(folder, 'no/file'), 'key')).toThrow(/cannot write .*no\/file \(ENOENT\)$/);
  expect(readdirSync(folder)).toEqual(['link']);
});

test('a dash is not taken for the name of a file', () => {
  expect(() => writeNewFile('-', 'key')).toThrow('takes a path, not -');
});

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { StateReader } from './state.ts';
import { readState } from './testing/read-state.ts';

const real = await readFile(join(import.meta.dirname, 'testing/openbao-2.4.0.tar.gz'));

/** The contents of a real snapshot. */
const { archive, state } = await readState([real]);

test('counts the entries and the secret engines of a real snapshot', () => {
  expect(archive.contents).toEqual({ entries: 30, mounts: 1 });
});

test('reads the same from chunks of any size, and returns every byte', () => {
  for (const size of [1, 2, 7, 100, 4_096]) {
    const keys: string[] = [];
    const reader = new StateReader((key) => keys.push(key.toString()));
    const done: Buffer[] = [];
    for (let at = 0; at < state.length; at += size) {
      done.push(Buffer.from(reader.write(state.subarray(at, at + size))));
    }
    expect(reader.contents).toEqual(archive.contents);
    expect(Buffer.concat(done).equals(state)).toBe(true);
    expect(keys).toContain('core/keyring');
    expect(keys).toEqual([...keys].sort());
  }
});

test('reports no contents for a truncated file or an unknown format', () => {
  const cut = new StateReader();
  cut.write(Buffer.from([6, 0x0a, 1, 0x61, 0x12, 1]));
  expect(cut.contents).toBeUndefined();
  const other = new StateReader();
  other.write(Buffer.from('SQLite format 3\0'));
  expect(other.contents).toBeUndefined();
});

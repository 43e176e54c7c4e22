import { expect, test } from '@jest/globals';
import { TarReader } from './tar.ts';
import { tarBlock, tarHeader } from './tar-header.ts';

function read(archive: Buffer): [string, number][] {
  const files: [string, number][] = [];
  const reader = new TarReader({
    begin: (name, bytes) => files.push([name, bytes]),
    data: () => undefined,
    end: () => undefined,
  });
  for (let at = 0; at < archive.length; at += 100) reader.write(archive.subarray(at, at + 100));
  return files;
}

test.each([0, 8 * 2 ** 30 - 1, 8 * 2 ** 30, 25e9])('a file may have %i bytes', (bytes) => {
  expect(read(tarHeader('state.bin', bytes))).toEqual([['state.bin', bytes]]);
});

test('the size in an extended header applies to one file only', () => {
  const record = Buffer.alloc(512);
  record.write('10 size=5\n');
  const first = [tarBlock('PaxHeaders.0/a', 10, 'x'), record, tarBlock('a', 0, '0'), Buffer.alloc(512)];
  expect(read(Buffer.concat([...first, tarHeader('b', 7)]))).toEqual([
    ['a', 5],
    ['b', 7],
  ]);
});

/** A header with this text as its size, and a correct checksum. */
function withSize(size: string): Buffer {
  const block = tarBlock('a', 0, '0').fill(0, 124, 136).fill(' ', 148, 156);
  block.write(size, 124);
  block.write(`${block.reduce((sum, byte) => sum + byte, 0).toString(8)}\0`, 148);
  return block;
}

const extended = (record: string): Buffer =>
  Buffer.concat([tarBlock('x', record.length, 'x'), Buffer.from(record.padEnd(512, '\0'))]);
const INVALID = 'is damaged: it contains an invalid tar header';

test('a size may have fewer digits than its field', () => {
  expect(read(withSize('17 '))).toEqual([['a', 15]]);
});

test.each<[string, Buffer, string]>([
  ['a negative size', withSize('-5'), INVALID],
  ['a size that is not octal', withSize('19'), INVALID],
  ['a folder with the type of a file', tarBlock('a/', 0, '0'), 'contains "a/", which is not a regular file'],
  ['an extended record with a wrong length', extended('11 size=5\n'), 'contains an extended tar header'],
  ['an extended header without a file', Buffer.concat([extended('10 size=5\n'), Buffer.alloc(1_024)]), INVALID],
  ['two extended headers in a row', Buffer.concat([extended('10 size=5\n'), extended('10 size=5\n')]), INVALID],
  ['a link', tarBlock('state.bin', 0, '2'), 'contains "state.bin", which is not a regular file'],
  [
    'another extended header',
    Buffer.concat([tarBlock('x', 12, 'x'), Buffer.from('12 path=abc\n'), Buffer.alloc(500)]),
    'contains an extended tar header that OpenBao does not write',
  ],
  ['an extended header of megabytes', tarBlock('x', 5e6, 'x'), 'contains "x", which is not a regular file'],
  [
    'a file after the end',
    Buffer.concat([Buffer.alloc(1_024), tarHeader('a', 0)]),
    'has extra data after the end of its archive',
  ],
  [
    'a file after half an end',
    Buffer.concat([Buffer.alloc(512), tarHeader('a', 0)]),
    'is damaged: it contains an invalid tar header',
  ],
])('%s is refused', (_name, archive, description) => {
  expect(() => read(archive)).toThrow(`the snapshot ${description}`);
});

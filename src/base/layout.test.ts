import { expect, test } from '@jest/globals';
import { breakCommand, table, WIDTH, wrap } from './layout.ts';

test('a text is broken between words, below its label', () => {
  const text = wrap(`${'word '.repeat(20)}${'x'.repeat(90)} end`, 10, 'Label');
  const lines = text.split('\n');
  expect(lines[0]).toMatch(/^Label {5}word word/);
  expect(lines.slice(1).every((line) => line.startsWith(' '.repeat(10)))).toBe(true);
  expect(lines.filter((line) => line.length > WIDTH)).toEqual([' '.repeat(10) + 'x'.repeat(90)]);
});

test('a command is broken so that a shell puts it together again, and never inside of quotes', () => {
  const quoted = `'path "sys/storage/raft/snapshot" { capabilities = ["read"] }'`;
  const text = breakCommand(`bao policy write backup-of-the-cluster - <<< ${quoted} --one --two`, '   ');
  expect(text).toContain(quoted);
  expect(
    text
      .split('\n')
      .slice(0, -1)
      .every((line) => line.endsWith(' \\')),
  ).toBe(true);
  expect(breakCommand('kubectl get pods', '   ')).toBe('   kubectl get pods');
});

test('columns are as wide as their widest cell', () => {
  expect(
    table([
      ['A', 'B'],
      ['long', ''],
      ['1', '2'],
    ]),
  ).toBe('A     B\nlong\n1     2');
});

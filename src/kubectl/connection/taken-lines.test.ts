import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { setImmediate } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { withoutTakenLines } from './taken-lines.ts';

test('a line is taken as soon as it ends, wherever the chunks end, and all other text stays', async () => {
  const bytes = Buffer.from('first\n{"ours":"ä"}\n{"other":1}\n{"ours":2}\n{"cut');
  for (let at = 0; at <= bytes.length; at += 1) {
    const source = new PassThrough();
    const taken = [] as string[];
    const rest = text(withoutTakenLines(source, (line) => line.includes('ours') && taken.push(line) > 0));
    source.write(bytes.subarray(0, at));
    source.write(bytes.subarray(at));
    await setImmediate();

    expect(taken).toEqual(['{"ours":"ä"}\n', '{"ours":2}\n']);
    source.end();
    expect(await rest).toBe('first\n{"other":1}\n{"cut');
  }
});

test('a prompt passes before its line ends', async () => {
  const source = new PassThrough();
  const rest = withoutTakenLines(source, () => true).setEncoding('utf8');
  source.write('Password: ');
  await setImmediate();

  expect(rest.read()).toBe('Password: ');
});

import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { expect, test } from '@jest/globals';
import { Failure } from '../../base/failure.ts';
import { type CuedInput, sendOnCue } from './cued-input.ts';

function start(rest: CuedInput['rest']) {
  const stdin = new PassThrough();
  const stdout = new PassThrough();
  return { stdin, stdout, output: sendOnCue({ stdin, stdout }, { first: 'keys\n', cue: 'ready\n', rest }) };
}

async function* chunks(...all: readonly (string | Failure)[]): AsyncGenerator<Buffer> {
  for (const each of all) {
    if (each instanceof Failure) throw each;
    yield await Promise.resolve(Buffer.from(each));
  }
}

test('the rest follows the cue, even one that arrives in pieces, and the output lacks the cue', async () => {
  const { stdin, stdout, output } = start(() => chunks('snap', 'shot'));
  stdout.write('rea');
  await new Promise(setImmediate);
  stdout.write('dy\n');
  expect(await text(stdin)).toBe('keys\nsnapshot');
  stdout.end('{}');
  expect(await output).toBe('{}');
});

test.each(['{"unsealKeysNeeded":3}', ''])('without a cue, the rest is never produced: %j', async (printed) => {
  const { stdin, stdout, output } = start(() => chunks(new Failure('internal', 'produced')));
  stdout.end(printed);
  expect([await text(stdin), await output]).toEqual(['keys\n', printed]);
});

test('a failure of the rest is thrown in place of what the program makes of its short input', async () => {
  const failure = new Failure('yielded', 'too slow');
  const { stdin, stdout, output } = start(() => chunks('snap', failure));
  stdout.write('ready\n');
  expect(await text(stdin)).toBe('keys\nsnap');
  stdout.end('{"failure":{}}');
  await expect(output).rejects.toBe(failure);
});

test('a program that reports early ends the rest, which is no failure', async () => {
  const begun = Promise.withResolvers<undefined>();
  const { stdin, stdout, output } = start(async function* (done) {
    yield Buffer.from('snap');
    begun.resolve(undefined);
    await once(done, 'abort');
    done.throwIfAborted();
  });
  stdout.write('ready\n');
  await begun.promise;
  stdout.write('{}');
  expect(await text(stdin)).toBe('keys\nsnap');
  stdout.end();
  expect(await output).toBe('{}');
});

import { EventEmitter } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { Writable } from 'node:stream';
import { expect, test } from '@jest/globals';
import type { Command } from './command.ts';
import { runCommand } from './run.ts';

/** A pipe whose reader has gone, or a disk without room. */
const broken = (code: string): Writable =>
  new Writable({ write: (_chunk, _encoding, done) => done(Object.assign(new Error(code), { code })) });

const command: Command = {
  name: 'list',
  summary: '',
  settings: [],
  run: () => Promise.resolve({ data: {}, text: 'a long list' }),
};

async function run(stdout: Writable): Promise<number> {
  const process = Object.assign(new EventEmitter(), { stdout, stderr: broken('EPIPE'), env: {} });
  const input = { argument: '', flags: {}, options: {}, version: '1', process: process as never };
  const exitCode = await runCommand(command, input);
  // Streams emit their errors a little later.
  await setImmediate();
  return exitCode;
}

test('a reader that closes the pipe early, such as head, is no error', async () => {
  const stdout = broken('EPIPE');
  expect(await run(stdout)).toBe(0);
  expect(stdout.errored).toMatchObject({ code: 'EPIPE' });
});

test('SIGHUP stops the work gracefully, although the terminal is gone', async () => {
  const process = Object.assign(new EventEmitter(), {
    stdout: broken('EIO'),
    stderr: broken('EIO'),
    env: {},
  });
  const hangUp: Command['run'] = (input) => {
    process.emit('SIGHUP', 'SIGHUP');
    input.signal.throwIfAborted();
    return command.run(input);
  };
  const input = { argument: '', flags: {}, options: {}, version: '1', process: process as never };
  expect(await runCommand({ ...command, run: hangUp }, input)).toBe(3);
  await setImmediate();
});

import { EventEmitter } from 'node:events';
import { Writable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { RETENTION_SETTING_NAMES } from '../../api/retention-settings.ts';
import type { Command } from './command.ts';
import { COMMANDS } from './commands.ts';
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

test.each([
  { BACKUP_RETENTION_KEEP_DAYS: '7' },
  { BACKUP_RETENTION_KEEP_DAILY: '0' },
  { BACKUP_RETENTION: '{maxCount: 30}' },
  { BACKUP_RETENTION_MAX_COUNT: 'x' },
  { BACKUP_RETENTION_MAX_AGE: '6m' },
])('the invalid rule %j stops neither a backup nor a restore', async (rule) => {
  const outcome = async (name: string): Promise<unknown> => {
    const declared = (await COMMANDS.get(name)?.()) as Command;
    const streams = { stdout: broken('EPIPE'), stderr: broken('EPIPE') };
    const process = Object.assign(new EventEmitter(), { ...streams, env: rule });
    const input = { argument: '', flags: {}, options: {}, version: '1', process: process as never };
    let seen: string | undefined;
    const work: Command['run'] = (given) => {
      seen = given.invalidRules?.code;
      return command.run(given);
    };
    const exitCode = await runCommand({ ...declared, run: work }, input);
    await setImmediate();
    return [exitCode, seen];
  };
  expect(await outcome('backup')).toEqual([0, 'config']);
  expect(await outcome('restore')).toEqual([0, 'config']);
  expect(await outcome('prune')).toEqual([2, undefined]);
  expect(await outcome('check')).toEqual([2, undefined]);
});

test.each([...COMMANDS])('%s declares what its settings require', async (_name, load) => {
  const { settings, onInvalidRules, metrics } = await load();
  // Otherwise it would delete backups by the rules that are left.
  expect(onInvalidRules !== undefined).toBe(RETENTION_SETTING_NAMES.some((name) => settings.includes(name)));
  expect(metrics !== undefined).toBe(settings.includes('metricsFile'));
});

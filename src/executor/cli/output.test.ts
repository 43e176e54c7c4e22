import { EventEmitter } from 'node:events';
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { describe, expect, test } from '@jest/globals';
import { shortId } from '../../archive/short-id.ts';
import { Failure } from '../../base/failure.ts';
import { field, warning, words } from '../../base/words.ts';
import type { GivenFlags } from '../config/settings.ts';
import { backup, LOCATION } from '../testing/backups.ts';
import type { Command } from './command.ts';
import { runCommand } from './run.ts';

const chatty: Command = {
  name: 'backup',
  summary: '',
  settings: [],
  run: ({ log, debug }) => {
    log('working');
    log(warning('careful'));
    debug?.('a detail');
    return Promise.resolve({
      data: {},
      text: words`set ${field('target.region')} to "target.region"`,
      brief: '',
    });
  },
};

async function run(command: Partial<Command>, flags: GivenFlags = {}, env = {}, options = {}) {
  const stdout = new PassThrough();
  const stderr = new PassThrough();
  const process = Object.assign(new EventEmitter(), { stdout, stderr, env }) as never;
  const code = await runCommand({ ...chatty, ...command }, { argument: '', flags, options, version: '1', process });
  return { code, stdout: await text(stdout.end()), stderr: await text(stderr.end()) };
}

test('--quiet leaves only warnings, and JSON', async () => {
  expect(await run({}, { quiet: true })).toEqual({ code: 0, stdout: '', stderr: 'warning: careful\n' });
  expect(JSON.parse((await run({}, { quiet: true, output: 'json' })).stdout)).toMatchObject({ ok: true });
});

test('--quiet hides nothing from a person who is asked to confirm', async () => {
  const asking: Partial<Command> = { options: [{ flags: '--yes', description: '' }] };
  expect((await run(asking, { quiet: true })).stderr).toContain('working');
  expect((await run(asking, { quiet: true }, {}, { yes: true })).stderr).not.toContain('working');
});

test('--verbose adds details, and where each setting comes from, without passwords', async () => {
  expect((await run({})).stderr).toBe('working\nwarning: careful\n');
  const { stderr } = await run({}, { verbose: true }, { BACKUP_PROXY: 'http://me:hunter,22@proxy:3128?sig=hunter22' });
  expect(stderr).toMatch(/^debug: \[\d+\.\d{3} s\] BACKUP_PROXY is http:\/\/proxy:3128$/m);
  expect(stderr).toMatch(/^debug: \[\d+\.\d{3} s\] a detail$/m);
});

test('messages name flags, but fields in a Job, and values are never reworded', async () => {
  const failing = {
    run: () => Promise.reject(new Failure('config', words`${field('target.bucket')} is wrong`)),
  };
  expect(await run(failing)).toMatchObject({ code: 2, stderr: 'error (config): --bucket is wrong\n' });
  expect((await run(failing, {}, { BACKUP_JOB_NAME: 'job' })).stderr).toContain('target.bucket is wrong');
  expect((await run({})).stdout).toBe('set --region to "target.region"\n');
});

describe('an ID as the accepted backup', () => {
  const { key } = backup(0);
  const id = shortId(key);
  const echo: Partial<Command> = {
    settings: ['acceptedBackup'],
    run: ({ settings }) => Promise.resolve({ data: {}, text: settings.acceptedBackup ?? 'nothing' }),
  };

  async function accept(flags: GivenFlags, env = {}): ReturnType<typeof run> {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'accepted-'));
    mkdirSync(dirname(join(folder.path, key)), { recursive: true });
    writeFileSync(join(folder.path, key), 'snap');
    return await run(echo, { ...LOCATION, provider: 'file', bucket: folder.path, ...flags }, env);
  }

  test('stands for its key, also if it is stored', async () => {
    expect(await accept({ acceptedBackup: id })).toEqual({ code: 0, stdout: `${key}\n`, stderr: '' });
    expect(await accept({}, { BACKUP_ACCEPTED: id })).toMatchObject({
      stdout: `${key}\n`,
      stderr: '',
    });
  });

  test('counts as stored in the flags of a scheduled run, whose backups it must not stop', async () => {
    expect(await accept({ acceptedBackup: id, kind: 'scheduled' })).toMatchObject({
      stderr: '',
    });
    expect(await accept({ acceptedBackup: 'bbbbbbbb', kind: 'scheduled' })).toMatchObject({
      code: 0,
      stdout: 'nothing\n',
    });
  });

  test('is refused as a flag if no backup has it; stored, it accepts nothing and stops no backup', async () => {
    expect(await accept({ acceptedBackup: 'bbbbbbbb' })).toMatchObject({ code: 25, stdout: '' });
    expect(await accept({}, { BACKUP_ACCEPTED: 'bbbbbbbb' })).toMatchObject({
      code: 0,
      stdout: 'nothing\n',
      stderr: expect.stringContaining('warning: the accepted ID bbbbbbbb accepts nothing'),
    });
  });
});

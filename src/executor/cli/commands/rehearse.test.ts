import { tmpdir } from 'node:os';
import { expect, test } from '@jest/globals';
import type { Settings } from '../../../api/settings.ts';
import type { CommandResult } from '../command.ts';
import { rehearseCommand } from './rehearse.ts';

function rehearse(more: Settings): Promise<CommandResult> {
  const bucket = import.meta.dirname;
  return rehearseCommand.run({
    settings: { provider: 'file', bucket, cluster: 'bao', serverBinary: 'bao', workDir: tmpdir(), ...more },
    argument: 'latest',
    options: {},
    env: {},
    version: '1',
    now: () => new Date(0),
    log: () => undefined,
    progress: () => undefined,
    signal: new AbortController().signal,
  });
}

test('--secret without --seal-file fails before a backup is looked for, except in a Job', async () => {
  await expect(rehearse({ knownSecret: 'kv/a' })).rejects.toMatchObject({
    code: 'config',
    message: '--secret: kv/a cannot be read from a sealed sandbox: --seal-file is missing',
  });
  expect((await rehearse({ knownSecret: 'kv/a', jobName: 'job' })).failure?.code).toBe('object-missing');
});

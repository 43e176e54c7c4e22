import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { containerCommand } from './container-command.ts';

const folder = realpathSync(mkdtempSync(join(tmpdir(), 'my files ')));
afterAll(() => rmSync(folder, { recursive: true }));
const [, hcl = '', key = '', program = ''] = ['03:00,a.snap', 'server.hcl', 'seal.key', 'vault'].map((name) => {
  writeFileSync(join(folder, name), '');
  return join(folder, name);
});
const args = ['recover', 'kv/a', '--backup', './03:00,a.snap', '--seal-file', hcl, '--file=out/a.json'];

const IMAGE = 'registry.example.com/backup-executor:v1.2.3';

function commandOn(platform: NodeJS.Platform, ...more: string[]): string {
  return containerCommand(
    {
      settings: { sealFile: hcl },
      env: { KEY: 'planted', REHEARSAL_ENV_A: 'planted', BAO_NAMESPACE: 'team', OTHER: 'planted' },
      argument: 'kv/a',
      options: { backup: './03:00,a.snap', file: 'out/a.json' },
      version: '1.2.3',
    },
    {
      program,
      maker: 'Vault 2.0.1',
      folder: '/work',
      env: { KEY: 'planted' },
      seal: { type: 'static', options: { current_key: `file://${key}` }, plugins: [], pluginSettings: {} },
    },
    {
      argv: ['node', 'main', ...args, ...more],
      cwd: () => folder,
      platform,
      getuid: () => 1000,
      getgid: () => 100,
    },
  );
}

/** Runs a command in a shell whose docker prints its arguments. */
function paste(command: string, env: NodeJS.ProcessEnv): SpawnSyncReturns<string> {
  const script = `docker() { printf '%s\\n' "$@"; }; ${command}`;
  return spawnSync('/bin/sh', ['-c', script], { env, encoding: 'utf8' });
}

/** The words that a shell gives to docker. */
function wordsOn(platform: NodeJS.Platform, ...more: string[]): string[] {
  const command = commandOn(platform, ...more);
  expect(command).not.toContain('planted');
  return paste(command, { EXECUTOR_IMAGE: IMAGE }).stdout.trim().split('\n');
}

test('the command for our image has the same user, paths and variables, and writes only where the run would', () => {
  const bind = (path: string) => `--mount=type=bind,source=${path},target=${path}`;
  expect(wordsOn('linux')).toEqual([
    ...['run', '--rm', '--network=host', '--user=1000:100', '--cap-add=IPC_LOCK', `--workdir=${folder}`],
    ...['--env=BAO_NAMESPACE', '--env=KEY', '--env=REHEARSAL_ENV_A'],
    ...['/work', `${folder}/out`].map(bind),
    `--mount=type=bind,"source=${folder}/03:00,a.snap","target=${folder}/03:00,a.snap",readonly`,
    ...[hcl, key, program].map((path) => `${bind(path)},readonly`),
    ...[IMAGE, ...args, '--work-dir=/work', `--server-binary=${program}`],
  ]);
});

test('on another system it first gets the program for Linux, and it never has the password of a URL', () => {
  const words = wordsOn('darwin', '--endpoint=https://user:planted@store');
  expect(words).toContain('hashicorp/vault:2.0.1');
  expect(words.at(-1)).toBe('--server-binary=/server/program');
});

test.each([{}, { EXECUTOR_IMAGE: '' }])('with %j it runs no image, and says what to set', (env) => {
  const { status, stdout, stderr } = paste(commandOn('linux'), env);
  expect(status).not.toBe(0);
  expect(stdout).toBe('');
  expect(stderr).toContain('EXECUTOR_IMAGE: set it to your image of backup-executor 1.2.3');
});

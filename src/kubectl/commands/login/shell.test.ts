import { spawnSync } from 'node:child_process';
import { expect, test } from '@jest/globals';

test('Ctrl-\\ ends the command, and leaves the plugin to close the session', () => {
  const script = `
    import { runInSession } from './src/kubectl/commands/login/shell.ts';
    const command = ['sh', '-c', 'ulimit -c 0; kill -QUIT $PPID $$'];
    const { signal } = new AbortController();
    const code = await runInSession(command, { address: '' }, { env: process.env, signal });
    console.log(code, process.listenerCount('SIGQUIT'));`;
  const args = ['--input-type=module', '--eval', script];
  expect(spawnSync(process.execPath, args, { encoding: 'utf8' })).toMatchObject({
    status: 0,
    stdout: '131 0\n',
  });
});

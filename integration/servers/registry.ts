import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { run } from '../../scripts/run.ts';
import { ensureTool } from '../../scripts/tools.ts';

/** Runs the client for registries. */
export const crane = async (...args: string[]): Promise<string> => run(await ensureTool('crane'), args);

/** Starts a registry on this machine, which lasts as long as `resources`, and returns its address. */
export async function startRegistry(folder: string, resources: AsyncDisposableStack): Promise<string> {
  const options = ['--address=127.0.0.1:0', `--disk=${folder}`];
  const server = spawn(await ensureTool('crane'), ['registry', 'serve', ...options], {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const ended = once(server, 'exit');
  resources.defer(async () => {
    server.kill();
    await ended;
  });
  // Keep reading stderr: the registry logs each request there, and exits if it cannot.
  return new Promise<string>((resolve) => {
    server.stderr.on('data', (text) => {
      const port = /serving on port (\d+)/.exec(String(text))?.[1];
      if (port !== undefined) resolve(`localhost:${port}`);
    });
  });
}

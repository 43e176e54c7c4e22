import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, readdir, readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, test } from '@jest/globals';
import { NATIVE_ARCHITECTURE } from '../../emulators/images.ts';
import { run } from '../../scripts/run.ts';
import { ensureTool } from '../../scripts/tools.ts';
import { Folder } from '../servers/folder.ts';
import { LocalServer } from '../servers/local-server.ts';
import { crane, startRegistry } from '../servers/registry.ts';
import { shared } from '../servers/shared.ts';
import { pathWith } from './path.ts';

const ROOT = join(import.meta.dirname, '../..');
const SCRIPT = join(ROOT, 'scripts/push.ts');
const NATIVE = `linux-${NATIVE_ARCHITECTURE}`;

/** A machine without Go and without the tools of GNU, and a registry. */
const machine = shared(async () => {
  await using resources = new AsyncDisposableStack();
  const folder = resources.use(await Folder.start()).address;
  const PATH = await pathWith(join(folder, 'bin'), 'docker', 'node', 'npm');
  const env = { PATH, TMPDIR: join(folder, 'tmp'), NODE_DISABLE_COMPILE_CACHE: '1' };
  await mkdir(env.TMPDIR);
  const host = await startRegistry(folder, resources);
  return Object.assign(resources.move(), { folder, env, host });
});

const push = (...args: string[]) => run(process.execPath, [SCRIPT, ...args], { env: machine().env });

async function leftovers(host: string): Promise<string[]> {
  const images = (await run('docker', ['images', '--format={{.Repository}}'])).split('\n');
  return [...images.filter((name) => name.startsWith(`${host}/`)), ...(await readdir(machine().env.TMPDIR))];
}

test.each([
  // The number of the processor in an ELF file.
  ['amd64', '3e00'],
  ['arm64', 'b700'],
])('CLONE-2: the printed command redirects our two images for %s, and no other', async (architecture, processor) => {
  const { host, folder } = machine();
  const command = await push(`${host}/team`, `linux-${architecture}`);
  const render = command.replace('upgrade --install', 'template').replace('--reset-then-reuse-values', '');
  const env = { PATH: `${dirname(await ensureTool('helm'))}:${process.env.PATH}` };
  const manifests = await run('sh', ['-c', render], { cwd: ROOT, env });
  expect(manifests).toMatch(/value: openbao\/openbao\n[^]*value: hashicorp\/vault\n/);
  const images = new Set(manifests.match(/[^\s"]+\/(openbao-operator|backup-executor):v[^\s"]+/g));
  expect([...images].map((image) => dirname(image))).toEqual([`${host}/team`, `${host}/team`]);
  for (const image of images) {
    expect(JSON.parse(await crane('config', image))).toMatchObject({ os: 'linux', architecture });
    const programs = ['app/node', 'app/setpriv', 'lib/libc.so.6'];
    await crane('export', image, join(folder, 'image.tar'));
    await run('tar', ['-xf', 'image.tar', ...programs], { cwd: folder });
    for (const program of programs)
      expect((await readFile(join(folder, program))).toString('hex', 18, 20)).toBe(processor);
  }
  expect(await leftovers(host)).toEqual([]);
});

test('a registry that refuses the push is named with its own error', async () => {
  await using registry = await LocalServer.start(({ url }, response) => {
    const errors = [{ code: 'DENIED', message: 'the project is read-only' }];
    response
      .writeHead(url === '/v2/' ? 200 : 403, { 'content-type': 'application/json' })
      .end(JSON.stringify({ errors }));
  });
  const { host } = new URL(registry.address);
  await expect(push(host, NATIVE)).rejects.toThrow(
    /could not be pushed: .* refused it\. Run `docker login`[^]*(read-only|403)/,
  );
  expect(await leftovers(host)).toEqual([]);
});

test('Ctrl-C during a push prints no command, and leaves no image', async () => {
  const pushing = Promise.withResolvers();
  await using silent = await LocalServer.start(pushing.resolve);
  const { host } = new URL(silent.address);
  const child = spawn(process.execPath, [SCRIPT, host, NATIVE], {
    env: { ...process.env, ...machine().env },
    detached: true,
  });
  const ended = Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  await Promise.race([pushing.promise, ended]);
  process.kill(-Number(child.pid), 'SIGINT');
  expect(await ended).toEqual(['', expect.stringContaining('Interrupted by SIGINT'), [1, null]]);
  expect(await leftovers(host)).toEqual([]);
});

test.each([
  ['localhost:1', '', 'PLATFORM is empty'],
  ['localhost:1', 'darwin-arm64', 'your nodes: linux-amd64 or linux-arm64'],
  ['', '', 'REGISTRY is empty'],
  ['team', '', 'REGISTRY is team, and has to be a host'],
  ['https://localhost:1', '', 'REGISTRY is https://'],
  ['localhost:1/a,b=c', '', 'REGISTRY is localhost:1/a,b=c'],
])('REGISTRY=%s PLATFORM=%s is refused', async (registry, platform, message) => {
  await expect(push(registry, platform)).rejects.toThrow(message);
});

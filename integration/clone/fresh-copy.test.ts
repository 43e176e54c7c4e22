import { existsSync } from 'node:fs';
import { cp, mkdir, readFile, rename, rm, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import packageJson from '../../package.json' with { type: 'json' };
import { gitFiles } from '../../scripts/git-files.ts';
import { pinnedNode } from '../../scripts/pinned-node.ts';
import { run } from '../../scripts/run.ts';
import { Folder } from '../servers/folder.ts';
import { shared } from '../servers/shared.ts';
import { OLDEST, TOO_OLD, withOldNode } from './old-node.ts';

const ROOT = join(import.meta.dirname, '../..');
const NODE_PACKAGE = `node_modules/node-linux-${process.arch}`;
const { version } = packageJson;

/** The files of this checkout as they are now, without anything that was installed or built. */
const copy = shared(async () => {
  const folder = await Folder.start();
  const path = join(folder.address, 'my clone');
  for (const file of await gitFiles(ROOT, 'ls-files', '--cached', '--others', '--exclude-standard')) {
    if (existsSync(join(ROOT, file))) await cp(join(ROOT, file), join(path, file), { verbatimSymlinks: true });
  }
  return Object.assign(folder, { path, env: await withOldNode(OLDEST) });
});

const type = (command: string) => run('sh', ['-c', command], { cwd: copy().path, env: copy().env });
const MAKE = `make release-version TAG=v${version}`;

test('the machine has the oldest Node that the README names, and its npm', async () => {
  expect(await type('node --version; npm --version')).toBe(`v${OLDEST.node}\n${OLDEST.npm}`);
  expect(await readFile(join(ROOT, 'README.md'), 'utf8')).toContain(`Node.js ${parseInt(OLDEST.node)} or newer`);
});

test('make installs the packages and runs the pinned Node, also where npm is set to omit packages', async () => {
  expect(await type(`NODE_ENV=production npm_config_omit=optional ${MAKE}`)).toBe(version);
  // As .ci/run and the scripts of npm call it.
  expect(await type('node_modules/.bin/node --version')).toBe(process.version);
});

test('make also works if the user has installed the packages, which leaves no link to Node', async () => {
  await rm(join(copy().path, 'node_modules/.bin/node'));
  expect(await type(MAKE)).toBe(version);
});

test('on a platform without a pinned Node, make names those that have one', async () => {
  const installed = join(copy().path, NODE_PACKAGE);
  const aside = join(copy().address, 'aside');
  await rename(installed, aside);
  try {
    await expect(type(MAKE)).rejects.toThrow(/installed no Node for Linux.*\n.*on amd64 or arm64/);
  } finally {
    await rename(aside, installed);
  }
});

test("as a project's dependency, the package finds its Node beside itself, or names the Node that it needs", async () => {
  const project = join(copy().address, 'project');
  const installed = join(project, 'node_modules/openbao-operator');
  await mkdir(installed, { recursive: true });
  await cp(join(ROOT, 'scripts/package'), join(installed, 'scripts/package'), { recursive: true });
  await symlink(join(ROOT, 'src'), join(installed, 'src'));
  await symlink(join(installed, 'scripts/package/launch.sh'), join(project, 'backup-executor'));
  const env = await withOldNode(TOO_OLD);
  const askVersion = () => run(join(project, 'backup-executor'), ['--version'], { env });
  await expect(askVersion()).rejects.toThrow(`needs Node.js 26 or newer, and found v${TOO_OLD.node}`);
  await symlink(join(pinnedNode(), '../..'), join(project, NODE_PACKAGE));
  expect(await askVersion()).toBe(version);
});

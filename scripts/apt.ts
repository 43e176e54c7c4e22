import { mkdir, mkdtempDisposable, readdir } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from './run.ts';

/** Is given each line of output. */
type At = (text: string) => void;

/**
 * Installs packages of Debian or Ubuntu, as root.
 * @param at is given each line of output
 */
export async function aptInstall(packages: readonly string[], at: At): Promise<void> {
  try {
    await apt(['update'], at);
    await apt(['install', '--no-install-recommends', ...packages], at);
  } catch (cause) {
    throw new Error(`apt-get could not install ${packages.join(' and ')}. Install it as your distribution does.`, {
      cause,
    });
  }
}

/**
 * Unpacks a package of Debian or Ubuntu into a folder. That installs nothing, and needs no root.
 * @param at is given each line of output
 */
export async function aptExtract(name: string, folder: string, at: At): Promise<void> {
  await using scratch = await mkdtempDisposable(join(tmpdir(), 'apt-'));
  try {
    await apt(['download', name], at, scratch.path).catch(async () => {
      // The machine's lists of packages may be missing or outdated, and only root can update them.
      const lists = join(scratch.path, 'lists');
      await mkdir(join(lists, 'partial'), { recursive: true });
      const own = [`--option=Dir::State::Lists=${lists}`, `--option=Dir::Cache=${scratch.path}`];
      await apt([...own, 'update'], at);
      await apt([...own, 'download', name], at, scratch.path);
    });
  } catch (cause) {
    throw new Error(`${name} is not installed, and apt-get could not get it. Install it as your distribution does.`, {
      cause,
    });
  }
  const file = (await readdir(scratch.path)).find((entry) => entry.endsWith('.deb'));
  if (file === undefined) throw new Error(`apt-get download ${name} left no package`);
  await run('dpkg', ['--extract', join(scratch.path, file), folder]);
}

function apt(args: readonly string[], at: At, cwd?: string): Promise<string> {
  const options = { env: { DEBIAN_FRONTEND: 'noninteractive' }, onLine: at };
  return run('apt-get', ['--yes', ...args], cwd === undefined ? options : { ...options, cwd });
}

import { rm, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { BUILDABLE_OPENBAO, CURRENT_OPENBAO, OPENBAO_VARIABLES } from '../../emulators/openbao.ts';
import { messageOf } from '../../src/base/failure.ts';
import { cacheFolder, fillOnce } from '../cache.ts';
import { findEngine } from '../engine.ts';
import { folderOf } from '../fallback/images/build.ts';
import { compileGo } from '../fallback/images/contents.ts';
import { openbaoFromSource, VAULT_FROM_CONDA } from '../fallback/images/recipes.ts';
import { copyProgramFrom } from '../images/copy-program.ts';
import { registryOf } from '../images/plan.ts';
import { isReachable, pullImage } from '../images/registry.ts';
import { step } from '../progress.ts';
import { run, succeeds } from '../run.ts';
import { fetchFromConda } from '../tools/conda.ts';
import type { Workspace } from './workspace.ts';

/** The name of a server's program. */
export type ServerName = 'bao' | 'vault';

/** A way to get a server. */
interface Source {
  readonly name: ServerName;
  /** Follows the program's name in messages. */
  readonly origin: string;
  /** Puts the program on the PATH of the workspace, or throws with the obstacle. */
  readonly provide: (workspace: Workspace) => Promise<void>;
}

/** A server that runs in the workspace. */
export interface FoundServer extends Omit<Source, 'provide'> {
  /** Such as `OpenBao v2.7.4`. */
  readonly version: string;
}

const IMAGE = process.env[OPENBAO_VARIABLES.openbao] || CURRENT_OPENBAO.openbao;

/** The ways to get a server, the quickest first. */
const SOURCES: readonly Source[] = [
  { name: 'bao', origin: 'from the PATH', provide: () => requireInstalled('bao') },
  { name: 'vault', origin: 'from the PATH', provide: () => requireInstalled('vault') },
  { name: 'bao', origin: `from the image ${IMAGE}`, provide: fromImage },
  { name: 'vault', origin: 'from conda-forge', provide: fromConda },
  { name: 'bao', origin: 'compiled from its source', provide: fromSource },
];

/**
 * Takes the first server that can be had and runs, and prints why each one before it could not.
 * @throws if there is none
 */
export async function findServer(workspace: Workspace): Promise<FoundServer> {
  for (const { name, origin, provide } of SOURCES) {
    try {
      await provide(workspace);
      return { name, origin, version: await versionOf(name, workspace) };
    } catch (error) {
      workspace.signal.throwIfAborted();
      await rm(join(workspace.bin, name), { force: true });
      process.stderr.write(`No ${name} ${origin}: ${messageOf(error)}\n`);
    }
  }
  throw new Error(
    'make quickstart needs a server, and could get none. ' +
      'Install OpenBao (https://openbao.org/docs/install), or one of Docker, micromamba and Go.',
  );
}

async function versionOf(name: ServerName, workspace: Workspace): Promise<string> {
  const version = /^(OpenBao|Vault) v[^\s,]+/m.exec(await workspace.type(`${name} version`))?.[0];
  if (version === undefined) throw new Error('that program is neither OpenBao nor Vault');
  if (version.includes('+ent')) throw new Error(`${version} would need a licence`);
  return version;
}

async function requireInstalled(program: string): Promise<void> {
  if (!(await succeeds('bash', '-c', 'command -v "$0"', program))) throw new Error(`${program} is not installed`);
}

async function fromImage({ bin, signal }: Workspace): Promise<void> {
  if (process.platform !== 'linux') throw new Error('its program runs only on Linux');
  if ((await findEngine()) === undefined) throw new Error('no Docker engine responds');
  if ((await run('docker', ['images', '--quiet', IMAGE])) === '') {
    if (!(await isReachable(registryOf(IMAGE)))) throw new Error(`${registryOf(IMAGE)} does not respond`);
    signal.throwIfAborted();
    await step(`Pull ${IMAGE}`, (at) => pullImage(IMAGE, at));
  }
  await copyProgramFrom(IMAGE, 'bao', bin);
}

function fromConda(workspace: Workspace): Promise<void> {
  const { conda } = VAULT_FROM_CONDA;
  return linkCached(workspace, 'vault', conda.packages.join(), async (folder) => {
    await requireInstalled('micromamba');
    await step('Get Vault', (at) => fetchFromConda(conda, folder, at));
  });
}

function fromSource(workspace: Workspace): Promise<void> {
  const recipe = openbaoFromSource('openbao');
  return linkCached(workspace, 'bao', BUILDABLE_OPENBAO.openbao, async (context) => {
    await requireInstalled('go');
    await step('Compile OpenBao, which takes minutes', (at) =>
      compileGo(recipe.go[0], { pins: folderOf(recipe), context, at }),
    );
  });
}

/** @param pin names the version: another one leads to another folder of the cache */
async function linkCached(
  { bin }: Workspace,
  name: ServerName,
  pin: string,
  fill: (folder: string) => Promise<void>,
): Promise<void> {
  const folder = join(cacheFolder(), 'bin', pin.replace(/[^\w.]/g, '-'));
  await fillOnce(folder, fill);
  await symlink(join(folder, name), join(bin, name));
}

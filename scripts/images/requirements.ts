import { mkdir, statfs } from 'node:fs/promises';
import { homedir, tmpdir } from 'node:os';
import { OPENBAO_VARIABLES } from '../../emulators/openbao.ts';
import { formatBytes } from '../../src/base/units.ts';
import { cacheFolder } from '../cache.ts';
import { run, succeeds } from '../run.ts';
import { needsGo, type ToolName } from '../tools.ts';
import type { Planned } from './survey.ts';

/** Bytes that a first run writes: images and a cluster, and Go's modules and compiled packages. */
const DISK = { images: 6e9, compiling: 6e9 };

/** What the machine lacks to get these images and programs: a sentence with the fix for each. */
export async function missingFor(planned: readonly Planned[], tools: readonly ToolName[]): Promise<string[]> {
  const built = planned.filter(({ action }) => action === 'build');
  const recipes = built.flatMap(({ recipe }) => recipe ?? []);
  const missing = planned.filter(({ action }) => action === 'missing').map(unavailable);
  if (recipes.some(({ debian }) => debian) && process.getuid?.() !== 0) {
    missing.push('No registry responds, and only root can build the images. Check your network, or run this as root.');
  }
  if (recipes.some(({ conda }) => conda) && !(await succeeds('micromamba', '--version'))) {
    missing.push('micromamba is needed to build images where no registry responds: https://mamba.readthedocs.io');
  }
  const allTools = [...tools, ...recipes.flatMap(({ tool }) => tool?.name ?? [])];
  const compiles = recipes.some(({ go }) => go) || (await Promise.all(allTools.map(needsGo))).includes(true);
  if (compiles) missing.push(...(await missingGo()), ...(await missingSpace(DISK.images + DISK.compiling)));
  else if (planned.some(({ action }) => action !== 'keep')) missing.push(...(await missingSpace(DISK.images)));
  return missing;
}

/** @throws with every sentence of `missing`, unless there is none */
export function requireAll(missing: readonly string[]): void {
  if (missing.length === 0) return;
  throw new Error(['This machine lacks what is needed:', ...missing].join('\n- '));
}

function unavailable({ key, name, because }: Planned): string {
  const variable = new Map<string, string>(Object.entries(OPENBAO_VARIABLES)).get(key);
  return (
    `${variable ?? key} names ${name}: ${because}. ` +
    'Put the image on the engine with docker pull or docker load, or name another one.'
  );
}

/** Reports a Go that is missing or older than 1.27. */
async function missingGo(): Promise<string[]> {
  const version = await run('go', ['version']).catch(() => '');
  const minor = /go1\.(\d+)/.exec(version)?.[1];
  if (Number(minor) >= 27) return [];
  const found = minor === undefined ? 'is not installed' : `is 1.${minor}`;
  return [`Go ${found}, and 1.27 or newer is needed to compile kind and other tools: https://go.dev/dl`];
}

/**
 * Reports each folder with too little free space for a first run. Go's caches are in the home folder, builds in the
 * temporary one, and images where the engine keeps them.
 */
async function missingSpace(needed: number): Promise<string[]> {
  const engine = await run('docker', ['info', '--format={{.DockerRootDir}}']).catch(() => '');
  await mkdir(cacheFolder(), { recursive: true });
  const folders = new Map([
    [cacheFolder(), needed],
    [homedir(), needed - DISK.images],
    [engine, DISK.images],
    [tmpdir(), 2e9],
  ]);
  const missing: string[] = [];
  for (const [folder, bytes] of folders) {
    // The engine's folder may be on another machine.
    const space = await statfs(folder).catch(() => undefined);
    const free = space === undefined ? Infinity : space.bavail * space.bsize;
    if (free >= bytes) continue;
    missing.push(`${folder} has ${formatBytes(free)} free, and a first run takes ${formatBytes(bytes)}. Make room.`);
  }
  return missing;
}

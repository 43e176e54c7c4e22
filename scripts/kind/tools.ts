import { existsSync } from 'node:fs';
import { link } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { IMAGES } from '../../emulators/images.ts';
import { cacheFolder, fillOnce } from '../cache.ts';
import { ownerLabel } from '../orphans.ts';
import { run } from '../run.ts';
import { ensureTool, toolPath } from '../tools.ts';

/** Paths of the programs that handle a cluster, side by side in one folder. */
export interface Tools {
  readonly kind: string;
  readonly kubectl: string;
  readonly helm: string;
}

/** The programs for a cluster that do not come with the node's image. */
export const CLUSTER_TOOLS = ['kind', 'helm'] as const;

/** Where the programs are or will be: other pins lead to another folder. */
export function findTools(): { readonly tools: Tools; readonly there: boolean } {
  const pins = CLUSTER_TOOLS.map((name) => basename(dirname(toolPath(name))));
  const folder = join(cacheFolder(), 'bin', [IMAGES.kindNode.replace(/.*:/, 'kubectl-'), ...pins].join('_'));
  const tools = { kind: join(folder, 'kind'), kubectl: join(folder, 'kubectl'), helm: join(folder, 'helm') };
  return { tools, there: existsSync(folder) };
}

/** Gets kind and helm, and takes kubectl out of the node's image, unless that was done before. */
export async function ensureTools(): Promise<Tools> {
  const { tools } = findTools();
  await fillOnce(dirname(tools.kind), async (folder) => {
    for (const name of CLUSTER_TOOLS) await link(await ensureTool(name), join(folder, name));
    await copyFromImage(IMAGES.kindNode, '/usr/bin/kubectl', join(folder, 'kubectl'));
  });
  return tools;
}

/** Copies a file out of an image. */
async function copyFromImage(image: string, from: string, to: string): Promise<void> {
  const labels = Object.entries(ownerLabel).map(([name, value]) => `--label=${name}=${value}`);
  const container = await run('docker', ['create', ...labels, image]);
  try {
    await run('docker', ['cp', '--follow-link', `${container}:${from}`, to]);
  } finally {
    await run('docker', ['rm', '--volumes', container]);
  }
}

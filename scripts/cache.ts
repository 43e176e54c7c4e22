import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';

/** The entries of the cache. Nothing else is deleted, since the configured folder may contain other files. */
const PARTS = ['bin', 'clusters', 'crane', 'engine', 'prometheus', 'promtool'];

/** The cache folder, shared by all clones. It contains, for example, the private engine and its images. */
export function cacheFolder(env: NodeJS.ProcessEnv = process.env): string {
  if (env.OPENBAO_OPERATOR_CACHE) return env.OPENBAO_OPERATOR_CACHE;
  const caches = env.XDG_CACHE_HOME ? env.XDG_CACHE_HOME : join(homedir(), '.cache');
  return join(caches, 'openbao-operator');
}

/** Creates a folder of the cache unless it exists. It appears complete or not at all, also after an interruption. */
export async function fillOnce(folder: string, fill: (scratch: string) => Promise<void>): Promise<void> {
  if (existsSync(folder)) return;
  await mkdir(dirname(folder), { recursive: true });
  const scratch = await mkdtemp(`${folder}-`);
  try {
    await fill(scratch);
    await rename(scratch, folder).catch((error: unknown) => {
      // Another process was faster.
      if (!existsSync(folder)) throw error;
    });
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** Empties the cache. Nothing in it may be in use. */
export async function clearCache(): Promise<void> {
  for (const part of PARTS) await rm(join(cacheFolder(), part), { recursive: true, force: true });
}

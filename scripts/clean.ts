/**
 * Removes the test clusters, leftover containers and `dist`, and stops the private engine: `node scripts/clean.ts`.
 * `--cache` also clears the shared cache.
 */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { clearCache } from './cache.ts';
import { ensureEngine, findEngine, privateEngine } from './engine.ts';
import { deleteClusters, hasClusters } from './kind/cluster.ts';
import { removeOrphans } from './orphans.ts';
import { script } from './script.ts';

await script(async () => {
  // Docker would start a cluster again that ended with its engine.
  if (hasClusters()) await ensureEngine();
  if (await findEngine()) {
    await removeOrphans();
    await deleteClusters();
  }
  await privateEngine().stop();
  await rm(join(import.meta.dirname, '../dist'), { recursive: true, force: true });
  if (process.argv.includes('--cache')) await clearCache();
});

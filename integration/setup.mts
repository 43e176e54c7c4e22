import { bundlePrograms } from '../scripts/bundle.ts';
import { ensureImages } from '../scripts/images.ts';
import { JOB_VARIABLE, JOBS } from '../scripts/images/jobs.ts';
import { removeOrphans } from '../scripts/orphans.ts';
import { BUNDLES } from './bundles.ts';

/**
 * Jest calls this once before tests that need servers: it finds or starts an engine, gets the images that are missing,
 * or fails with what stands in the way. (`.mts`, since Jest would load a `.ts` file here as CommonJS first.)
 */
export default async function setup(): Promise<void> {
  await ensureImages(JOBS[process.env[JOB_VARIABLE] === 'quick' ? 'quick' : 'test'].images);
  await bundlePrograms(BUNDLES);
  // Ports are published on this machine; without this testcontainers asks a container of its own for the address.
  process.env.TESTCONTAINERS_HOST_OVERRIDE = '127.0.0.1';
  await removeOrphans();
}

import { dirname } from 'node:path';
import { IMAGES } from '../../emulators/images.ts';
import { requireNewerVersion } from '../../emulators/versions.ts';
import { APP_IMAGES, buildAppImages } from '../../scripts/app-images.ts';
import { ensureImages } from '../../scripts/images.ts';
import { JOBS } from '../../scripts/images/jobs.ts';
import { ensureCluster } from '../../scripts/kind.ts';
import { installOperator } from './harness/release.ts';
import { startStores } from './harness/stores/start.ts';

/**
 * Jest calls this once before the tests that need a cluster. They find it, and kubectl, as every client of Kubernetes
 * does; in it are all images that pods need, and stores for backups.
 */
export default async function setup(): Promise<void> {
  requireNewerVersion();
  await ensureImages(JOBS.e2e.images, JOBS.e2e.tools);
  const cluster = await ensureCluster();
  process.env.KUBECONFIG = cluster.kubeconfig;
  process.env.PATH = `${dirname(cluster.kubectl)}:${process.env.PATH ?? ''}`;
  await buildAppImages();
  await cluster.loadOpenBao('openbao');
  await cluster.loadOpenBao('previousOpenbao');
  await cluster.loadOpenBao('nextOpenbao');
  process.stderr.write(
    `Clusters run ${IMAGES.openbao}. Upgrades: ${IMAGES.previousOpenbao} to ${IMAGES.nextOpenbao}\n`,
  );
  const { minio, seaweedfs, fakeGcsServer, azurite } = IMAGES;
  await cluster.loadImage(minio, seaweedfs, fakeGcsServer, azurite, ...Object.values(APP_IMAGES));
  await startStores();
  await installOperator();
}

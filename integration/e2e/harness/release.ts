import { join } from 'node:path';
import { VERSIONS } from '../../../emulators/versions.ts';
import { APP_IMAGES, type AppImages, appImages } from '../../../scripts/app-images.ts';
import { ensureCluster } from '../../../scripts/kind.ts';
import type { Release } from '../../../scripts/release/earlier-releases.ts';
import { ensureReleasedImages, ReleasedSource } from '../../../scripts/release/earlier-source.ts';
import { run } from '../../../scripts/run.ts';
import { messageOf } from '../../../src/base/failure.ts';
import { retry } from '../../../src/base/time.ts';
import { Pod } from '../../../src/kube/kinds.ts';
import { NamespaceAccess } from './access.ts';

/** The operator of all suites, as a user would install it. */
export const RELEASE = { name: 'openbao-operator', namespace: 'openbao-system' } as const;

/** The pods whose program is the operator. */
export const CONTROLLER = { labels: 'app.kubernetes.io/component=controller' } as const;

/** The chart of this checkout, or that of a release: a path or an address that Helm takes. */
export const CHART = process.env.RELEASE_CHART || join(import.meta.dirname, '../../../chart');

/** The value of the chart that gives new clusters the OpenBao of the tests. */
export const DEFAULT_VERSION = `openbao.defaultVersion=${VERSIONS.openbao}`;

/**
 * Installs or upgrades the chart. Pods are replaced only if the image id has changed, since the tag stays the same.
 * @param values of the chart, as `name=value`; what an earlier installation was given is forgotten
 */
export function installOperator(...values: readonly string[]): Promise<void> {
  return installChart(CHART, APP_IMAGES, [DEFAULT_VERSION, ...values]);
}

/** Upgrades to this chart with `--reuse-values`, so that Helm does not read its defaults. */
export function upgradeReusingValues(): Promise<void> {
  return installChart(CHART, APP_IMAGES, [], '--reuse-values');
}

/** Installs an earlier release with its own chart and images, and returns the images. */
export async function installRelease(release: Release, ...values: readonly string[]): Promise<AppImages> {
  const images = await ensureReleasedImages(release);
  const cluster = await ensureCluster();
  await cluster.loadImage(...Object.values(images));
  await using source = await ReleasedSource.of(release, 'chart', 'Chart.yaml');
  await installChart(join(source.folder, 'chart'), images, values);
  return images;
}

/** Loads the executor of a release onto the node, under the name that it was released with. */
export async function loadReleasedExecutor(release: Release): Promise<void> {
  const { 'backup-executor': built } = await ensureReleasedImages(release);
  const cluster = await ensureCluster();
  await cluster.loadImage(built);
  await cluster.tagImage(built, appImages(`v${release.version}`)['backup-executor']);
}

async function installChart(
  chart: string,
  images: AppImages,
  values: readonly string[],
  ...options: readonly string[]
): Promise<void> {
  const operator = images['openbao-operator'];
  const image = await run('docker', ['image', 'inspect', '--format={{.Id}}', operator]);
  const tag = operator.split(':')[1] ?? '';
  const upgrade = [
    ...['upgrade', '--install', RELEASE.name, chart, ...options],
    ...[`--namespace=${RELEASE.namespace}`, '--create-namespace', '--wait', '--timeout=5m'],
    ...['controller', 'provisioner'].map((part) => `--set-string=${part}.podAnnotations.image=${image}`),
    ...['image', 'executor.image'].map((part) => `--set-string=${part}.tag=${tag}`),
    ...values.map((value) => `--set-string=${value}`),
  ];
  // Another run of these tests may be doing the same.
  const isRetryable = (error: unknown): boolean => /another operation .* in progress/.test(messageOf(error));
  await retry(() => run('helm', upgrade), { attempts: 6, firstDelay: 2_000, shouldRetry: isRetryable });
}

/** Access to the operator's own namespace. */
export function operatorSpace(): Promise<NamespaceAccess> {
  return NamespaceAccess.to(RELEASE.namespace);
}

/** Kills the operator by deleting its pod, since killing only the process would cause CrashLoopBackOff. */
export async function killOperator(): Promise<void> {
  await using operator = await operatorSpace();
  const pods = await operator.client.list(Pod, { namespace: operator.name, ...CONTROLLER });
  if (pods.length === 0) throw new Error('there is no operator to kill');
  for (const { metadata } of pods) await operator.client.delete(Pod, metadata, { gracePeriodSeconds: 0 });
}

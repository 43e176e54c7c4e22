import { join } from 'node:path';
import { VERSIONS } from '../../../emulators/versions.ts';
import { APP_IMAGES } from '../../../scripts/app-images.ts';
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
const DEFAULT_VERSION = `openbao.defaultVersion=${VERSIONS.openbao}`;

/**
 * Installs or upgrades the chart. Pods are replaced only if the image id has changed, since the tag stays the same.
 * @param values of the chart, as `name=value`; what an earlier installation was given is forgotten
 */
export function installOperator(...values: readonly string[]): Promise<void> {
  return installChart([DEFAULT_VERSION, ...values]);
}

/** Upgrades to the images of this checkout with `--reuse-values`, so that Helm does not read the chart's defaults. */
export function upgradeReusingValues(): Promise<void> {
  return installChart([], '--reuse-values');
}

async function installChart(values: readonly string[], ...options: readonly string[]): Promise<void> {
  const operator = APP_IMAGES['openbao-operator'];
  const image = await run('docker', ['image', 'inspect', '--format={{.Id}}', operator]);
  const tag = operator.split(':')[1] ?? '';
  const upgrade = [
    ...['upgrade', '--install', RELEASE.name, CHART, ...options],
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

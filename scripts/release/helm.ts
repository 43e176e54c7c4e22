import { cp, mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import packageJson from '../../package.json' with { type: 'json' };
import type { AppImages } from '../app-images.ts';
import { isLocalRegistry } from '../images/plan.ts';
import { step } from '../progress.ts';
import { run } from '../run.ts';
import { ensureTool } from '../tools.ts';
import { chartFile } from './candidate.ts';
import { describeRelease, withImageList, withImages } from './chart.ts';
import { readRepositoryUrl } from './checkout.ts';

const ROOT = join(import.meta.dirname, '../..');
const NAMESPACE = 'openbao-system';

const helm = async (...args: readonly string[]): Promise<string> => run(await ensureTool('helm'), args);

const chartIn = (registry: string): string => `oci://${registry}/charts/openbao-operator`;

/** Helm's options for a registry. A registry on this machine uses http, for which Helm 4 needs a flag. */
const registryOptions = (registry: string): string[] => (isLocalRegistry(registry) ? ['--plain-http'] : []);

/** What people run to install the chart from a registry, or from a file that they have to name. */
export function installCommand(registry?: string): string {
  const chart = registry === undefined ? ['CHART'] : [chartIn(registry), ...registryOptions(registry)];
  return ['helm install openbao-operator', ...chart, `--namespace ${NAMESPACE} --create-namespace`].join(' ');
}

async function edit(path: string, change: (text: string) => string): Promise<void> {
  await writeFile(path, change(await readFile(path, 'utf8')));
}

async function pack(chart: string, folder: string): Promise<string> {
  await helm('package', chart, `--destination=${folder}`);
  return join(folder, chartFile(packageJson.version));
}

/**
 * Packages the chart of this checkout into a folder.
 * @returns the path of the package
 */
export async function packageChart(folder: string): Promise<string> {
  await using scratch = await mkdtempDisposable(join(tmpdir(), 'chart-'));
  await cp(join(ROOT, 'chart'), scratch.path, { recursive: true });
  await cp(join(ROOT, 'LICENSE'), join(scratch.path, 'LICENSE'));
  const sample = await readFile(join(ROOT, 'docs/samples/quickstart.yaml'), 'utf8');
  const changelog = await readFile(join(ROOT, 'CHANGELOG.md'), 'utf8');
  const url = await readRepositoryUrl(process.env);
  await edit(join(scratch.path, 'Chart.yaml'), (chart) => describeRelease(chart, { sample, changelog, url }));
  return await pack(scratch.path, folder);
}

/**
 * Packages a packaged chart again, into another folder, with nothing changed but its own images.
 * @param images as `registry/name@sha256:…`
 * @returns the path of the new package
 */
export async function pinImages(chart: string, images: AppImages, folder: string): Promise<string> {
  await using scratch = await mkdtempDisposable(join(tmpdir(), 'chart-'));
  await run('tar', ['-xf', chart, '--strip-components=1', `--directory=${scratch.path}`]);
  await edit(join(scratch.path, 'values.yaml'), (values) => withImages(values, images));
  await edit(join(scratch.path, 'Chart.yaml'), (text) => withImageList(text, images));
  return await pack(scratch.path, folder);
}

/**
 * What `kubectl apply --server-side` installs, for people without Helm, by file name. Whatever takes clusters along
 * when it is deleted has a file of its own, so that deleting `install.yaml` removes only the operator.
 */
export async function renderManifests(chart: string): Promise<Record<'crds.yaml' | 'install.yaml', string>> {
  const options = [`--namespace=${NAMESPACE}`, '--no-hooks', '--kube-version=1.34'];
  const render = (part: string): Promise<string> => helm('template', 'openbao-operator', chart, ...options, part);
  const namespace = `apiVersion: v1\nkind: Namespace\nmetadata:\n  name: ${NAMESPACE}`;
  return {
    'crds.yaml': `${namespace}\n${await render('--show-only=templates/crds/*')}\n`,
    'install.yaml': `${await render('--set=crds.install=false')}\n`,
  };
}

/**
 * Pushes a packaged chart.
 * @returns the chart, as `registry/name@sha256:…`
 */
export async function pushChart(chart: string, registry: string): Promise<string> {
  const program = await ensureTool('helm');
  let digest = '';
  // Helm prints the digest among other things, some versions not on the standard output.
  const onLine = (line: string): void => void (digest = /^Digest: (.+)$/.exec(line)?.[1] ?? digest);
  const target = `oci://${registry}/charts`;
  await step(`Push ${chartIn(registry)}`, () =>
    run(program, ['push', chart, target, ...registryOptions(registry)], { onLine }),
  );
  return `${registry}/charts/openbao-operator@${digest}`;
}

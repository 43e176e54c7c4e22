/**
 * A real Kubernetes cluster of one node, in a container: `node scripts/kind.ts up`, `down` and `status`.
 * `up --plan` only says what it would do, and why.
 */
import { dirname } from 'node:path';
import { IMAGES } from '../emulators/images.ts';
import { VERSIONS } from '../emulators/versions.ts';
import { DEFAULT_OPENBAO_VERSION } from '../src/api/cluster/spec.ts';
import { APP_IMAGES, buildAppImages } from './app-images.ts';
import { findEngine } from './engine.ts';
import { ensureImages, planImages } from './images.ts';
import { JOBS } from './images/jobs.ts';
import { clusterOf, createCluster, deleteCluster, isWhole, type Cluster } from './kind/cluster.ts';
import { ensureTools, findTools } from './kind/tools.ts';
import { step } from './progress.ts';
import { run } from './run.ts';
import { script } from './script.ts';

export type { Cluster };

/** Of the cluster that everything here uses; kind itself reads the same variable. */
const NAME = process.env.KIND_CLUSTER_NAME || 'openbao-operator';

/**
 * A running cluster: the one that there is, else a new one. What it is made of is pulled or built before, if need be.
 * Clusters of different names live side by side.
 */
export async function ensureCluster({ name = NAME }: { readonly name?: string } = {}): Promise<Cluster> {
  await ensureImages(['kindNode']);
  const cluster = clusterOf(name, await ensureTools());
  if (!(await isWhole(cluster))) {
    await step(`Create the cluster ${name}`, (at) => createCluster(cluster, at));
  }
  return cluster;
}

/** A cluster in which the operator of this checkout can be installed, and the samples work. */
export async function ensureSampleCluster(): Promise<Cluster> {
  await ensureImages(JOBS.demo.images, JOBS.demo.tools);
  await buildAppImages();
  const cluster = await ensureCluster();
  await step('Load the images into the cluster', async () => {
    await cluster.loadOpenBao('openbao');
    await cluster.loadImage(IMAGES.seaweedfs, ...Object.values(APP_IMAGES));
  });
  return cluster;
}

/** What `helm install` needs beside the chart's defaults, for clusters that run the OpenBao of this machine. */
export function versionOption(): string {
  const { openbao } = VERSIONS;
  return openbao === DEFAULT_OPENBAO_VERSION ? '' : ` --set openbao.defaultVersion=${openbao}`;
}

async function up(): Promise<void> {
  sayHowToUse(await ensureSampleCluster());
}

/** Says what `up` would do, and why. */
async function plan(): Promise<void> {
  for (const { name, action: way, because } of await planImages(JOBS.demo.images))
    say(`${name}  ${way}: ${because}`);
  const { tools, there } = findTools();
  say(`kind, kubectl, helm  ${there ? 'keep: they are there' : 'get: they are not there in these versions'}`);
  const whole = there && (await isWhole(clusterOf(NAME, tools)));
  say(`cluster ${NAME}  ${whole ? 'keep: it runs' : 'create: there is none, or it is not whole'}`);
}

async function status(): Promise<void> {
  const { tools, there } = findTools();
  const cluster = clusterOf(NAME, tools);
  if (!there || !(await findEngine()) || !(await isWhole(cluster))) {
    say(`No cluster ${NAME} runs. \`make kind-up\` creates it.`);
    process.exitCode = 1;
    return;
  }
  say(
    await run(tools.kubectl, [`--kubeconfig=${cluster.kubeconfig}`, 'get', 'nodes,pods', '--all-namespaces']),
  );
  sayHowToUse(cluster);
}

function sayHowToUse({ kubeconfig, kubectl }: Cluster): void {
  process.stderr.write('\nTo use it by hand:\n');
  say(`export KUBECONFIG=${kubeconfig} PATH=${dirname(kubectl)}:$PATH OPENBAO_VERSION=${VERSIONS.openbao}`);
}

async function down(): Promise<void> {
  const { tools } = findTools();
  if (await findEngine()) await deleteCluster(clusterOf(NAME, tools));
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}

if (import.meta.main) {
  const commands: Record<string, () => Promise<void>> = {
    up,
    'up --plan': plan,
    down,
    status,
  };
  const command = commands[process.argv.slice(2).join(' ')];
  await script(async () => {
    if (!command) throw new Error('Say one of: up, up --plan, down, status');
    await command();
  });
}

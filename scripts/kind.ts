/**
 * A real Kubernetes cluster in containers: `node scripts/kind.ts up`, `down` and `status`.
 * `up --plan` only prints what it would do, and why. With NODES=3 it is a second cluster, with three workers.
 */
import { dirname } from 'node:path';
import { IMAGES } from '../emulators/images.ts';
import { VERSIONS } from '../emulators/versions.ts';
import { DEFAULT_OPENBAO_VERSION } from '../src/api/cluster/spec.ts';
import { APP_IMAGES, buildAppImages } from './app-images.ts';
import { findEngine } from './engine.ts';
import { ensureImages, planImages } from './images.ts';
import { JOBS } from './images/jobs.ts';
import { type Cluster, clusterOf, createCluster, deleteCluster, isHealthy, type Layout } from './kind/cluster.ts';
import { ensureTools, findTools } from './kind/tools.ts';
import { step } from './progress.ts';
import { run } from './run.ts';
import { script } from './script.ts';

export type { Cluster };

/** The cluster that the environment names. kind reads KIND_CLUSTER_NAME too. */
function chosenLayout(): Layout {
  const name = process.env.KIND_CLUSTER_NAME || 'openbao-operator';
  const nodes = process.env.NODES || '1';
  if (nodes === '1') return { name, workers: 0 };
  if (nodes === '3') return { name: `${name}-three`, workers: 3 };
  throw new Error(`NODES is ${nodes}. Set it to 1 or 3, or leave it out.`);
}

/**
 * Returns the running cluster, or creates it, pulling or building what it needs. Clusters with different names can
 * coexist.
 */
export async function ensureCluster(layout = chosenLayout()): Promise<Cluster> {
  await ensureImages(['kindNode']);
  const cluster = clusterOf(layout, await ensureTools());
  if (!(await isHealthy(cluster))) {
    await step(`Create the cluster ${cluster.name}`, (at) => createCluster(cluster, at));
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
  printUsage(await ensureSampleCluster());
}

/** Prints what `up` would do, and why. */
async function plan(): Promise<void> {
  for (const { name, action, because } of await planImages(JOBS.demo.images)) print(`${name}  ${action}: ${because}`);
  const { tools, there } = findTools();
  print(`kind, kubectl, helm  ${there ? 'keep: they are there' : 'get: they are not there in these versions'}`);
  const cluster = clusterOf(chosenLayout(), tools);
  const healthy = there && (await isHealthy(cluster));
  print(`cluster ${cluster.name}  ${healthy ? 'keep: it runs' : 'create: there is none, or it is not healthy'}`);
}

async function status(): Promise<void> {
  const { tools, there } = findTools();
  const cluster = clusterOf(chosenLayout(), tools);
  if (!there || !(await findEngine()) || !(await isHealthy(cluster))) {
    print(`No cluster ${cluster.name} runs. \`make kind-up\` creates it.`);
    process.exitCode = 1;
    return;
  }
  print(await run(tools.kubectl, [`--kubeconfig=${cluster.kubeconfig}`, 'get', 'nodes,pods', '--all-namespaces']));
  printUsage(cluster);
}

function printUsage({ kubeconfig, kubectl }: Cluster): void {
  process.stderr.write('\nTo use it by hand:\n');
  print(`export KUBECONFIG=${kubeconfig} PATH=${dirname(kubectl)}:$PATH OPENBAO_VERSION=${VERSIONS.openbao}`);
}

async function down(): Promise<void> {
  const { tools } = findTools();
  if (await findEngine()) await deleteCluster(clusterOf(chosenLayout(), tools));
}

function print(line: string): void {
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
    if (!command) throw new Error('Name one of: up, up --plan, down, status');
    await command();
  });
}

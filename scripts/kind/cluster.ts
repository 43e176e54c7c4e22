import { existsSync } from 'node:fs';
import { access, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { IMAGES } from '../../emulators/images.ts';
import { VERSIONS } from '../../emulators/versions.ts';
import { retry } from '../../src/base/time.ts';
import { cacheFolder } from '../cache.ts';
import { fullName } from '../images/plan.ts';
import { ProgramFailure, run, succeeds } from '../run.ts';
import type { Tools } from './tools.ts';

/** Timeout of each start-up step. An idle machine needs 15 s for all of them. */
const TIMEOUT = '--timeout=300s';

/** The clusters' own Docker network, so that its removal takes nothing from clusters of others. */
const NETWORK = 'openbao-operator-kind';

/** The label of the node with the control plane, and the key of its taint where there are workers. */
export const CONTROL_PLANE = 'node-role.kubernetes.io/control-plane';

/** Which cluster is meant. */
export interface Layout {
  readonly name: string;
  /** Nodes besides that of the control plane, each in its own zone. Without any, pods run on that one. */
  readonly workers: number;
}

/** A cluster, and the programs to work with it. */
export interface Cluster extends Tools {
  readonly name: string;
  /** Names of its nodes, which are also those of their containers. The control plane is first. */
  readonly nodes: readonly string[];
  /** Path of the file that lets kubectl, helm and libraries in, as cluster-admin. */
  readonly kubeconfig: string;
  /**
   * Copies images from the Docker engine to the nodes, unless they are there, so that pods find them without a
   * registry.
   */
  readonly loadImage: (...names: string[]) => Promise<void>;
  /** Gives a loaded image a further name. */
  readonly tagImage: (image: string, name: string) => Promise<void>;
  /** Loads an image of OpenBao, and names it as the operator names that version. */
  readonly loadOpenBao: (key: keyof typeof VERSIONS) => Promise<void>;
}

/** The cluster with this layout, whether it runs or not. */
export function clusterOf({ name, workers }: Layout, tools: Tools): Cluster {
  // kind gives the first worker no number.
  const roles = Array.from({ length: workers }, (_, index) => `worker${index === 0 ? '' : index + 1}`);
  const nodes = ['control-plane', ...roles].map((role) => `${name}-${role}`);
  const loadImage = async (...names: string[]): Promise<void> => {
    for (const node of nodes) {
      const missing = await notOn(node, names);
      if (missing.length > 0) await importImages(node, missing);
    }
  };
  const tagImage = async (image: string, further: string): Promise<void> => {
    for (const node of nodes) await tagOn(node, image, further);
  };
  return {
    ...tools,
    name,
    nodes,
    kubeconfig: join(clustersFolder(), name, 'kubeconfig'),
    loadImage,
    tagImage,
    loadOpenBao: async (key) => {
      await loadImage(IMAGES[key]);
      await tagImage(IMAGES[key], `openbao/openbao:${VERSIONS[key]}`);
    },
  };
}

/**
 * Copies images of the engine to a node. `kind load` would import all platforms of an image, and fail where the engine
 * has the index of a pulled image but only one platform, as with Docker's containerd image store.
 */
async function importImages(node: string, names: readonly string[]): Promise<void> {
  // kind picks the snapshotter that suits the machine's file system.
  const snapshotter = `$(sed -n 's/^ *snapshotter = "\\(.*\\)"/\\1/p' /etc/containerd/config.toml)`;
  const onNode = `ctr --namespace=k8s.io images import --snapshotter="${snapshotter}" -`;
  const pipe = 'docker save "${@:3}" | docker exec --interactive --privileged "$1" sh -c "$2"';
  await run('bash', ['-o', 'pipefail', '-c', pipe, 'bash', node, onNode, ...names]);
}

async function tagOn(node: string, image: string, name: string): Promise<void> {
  const [from, to] = [image, name].map(fullName);
  if (from === undefined || to === undefined || from === to) return;
  await run('docker', [...['exec', node, 'ctr', '--namespace=k8s.io', 'images', 'tag', '--force'], ...[from, to]]);
}

/** The images that a node lacks, or has in another build. */
async function notOn(node: string, names: readonly string[]): Promise<string[]> {
  const [list, ids] = await Promise.all([
    run('docker', ['exec', node, 'ctr', '--namespace=k8s.io', 'images', 'list']),
    run('docker', ['image', 'inspect', '--format={{.Id}}', ...names]),
  ]);
  // Each image is listed by its name, with its registry, and by its id; both with the same digest.
  const listed = list.split('\n').map((line) => line.split(/\s+/));
  const digestOf = (name = ''): string | undefined =>
    listed.find(([ref = '']) => ref === name || ref.endsWith(`/${name}`))?.[2];
  const wanted = ids.split('\n');
  return names.filter((name, index) => {
    const digest = digestOf(name);
    // With the containerd image store, the engine's id is that digest itself.
    return digest === undefined || ![wanted[index], digestOf(wanted[index])].includes(digest);
  });
}

/** Whether a cluster was fully created, responds, and runs the current node image on all its nodes. */
export async function isHealthy({ nodes, kubeconfig, kubectl }: Cluster): Promise<boolean> {
  const inspect = (...what: string[]): Promise<string> => run('docker', what);
  try {
    // kind writes the kubeconfig last.
    await access(kubeconfig);
    const running = await inspect('container', 'inspect', '--format={{.Image}} {{.State.Status}}', ...nodes);
    const current = await inspect('image', 'inspect', '--format={{.Id}}', IMAGES.kindNode);
    if (running.split('\n').some((node) => node !== `${current} running`)) return false;
    await run(kubectl, [`--kubeconfig=${kubeconfig}`, '--request-timeout=60s', 'get', '--raw=/readyz']);
    return true;
  } catch (error) {
    if (error instanceof ProgramFailure || (error as NodeJS.ErrnoException).code === 'ENOENT') return false;
    throw error;
  }
}

/**
 * Creates a cluster, replacing any remains of it, and waits until pods can run.
 * @param at receives the progress
 */
export async function createCluster(cluster: Cluster, at: (text: string) => void): Promise<void> {
  const { name, nodes, kind, kubeconfig } = cluster;
  await deleteCluster(cluster);
  await mkdir(dirname(kubeconfig), { recursive: true });
  const options = [`--name=${name}`, `--image=${IMAGES.kindNode}`, `--kubeconfig=${kubeconfig}`];
  options.push(`--config=${await writeConfiguration(cluster)}`);
  // Without --retain, a kind left over from an interrupted run would remove the new cluster when it fails.
  await run(kind, ['create', 'cluster', '--retain', ...options], {
    env: { KIND_EXPERIMENTAL_DOCKER_NETWORK: NETWORK },
    onLine: at,
  });
  // A node runs dozens of pods, and would get as much of a busy processor as any single container. Not every engine can
  // set this.
  await succeeds('docker', 'update', '--cpu-shares=4096', ...nodes);
  if (nodes.length > 1) await keepSystemOnControlPlane(cluster);
  const kubectl = (...args: string[]): Promise<string> =>
    run(cluster.kubectl, [`--kubeconfig=${kubeconfig}`, ...args, TIMEOUT], { onLine: at });
  await kubectl('wait', '--for=condition=Ready', 'node', '--all');
  await kubectl('rollout', 'status', '--namespace=kube-system', 'deployment/coredns');
  // Until then pods are refused.
  await kubectl('wait', '--for=create', 'serviceaccount/default');
}

/** Writes kind's configuration with the nodes of a cluster, and returns its path. */
async function writeConfiguration({ nodes, kubeconfig }: Cluster): Promise<string> {
  const list = nodes.map((_, index) =>
    index === 0
      ? { role: 'control-plane' }
      : { role: 'worker', labels: { 'topology.kubernetes.io/zone': `zone-${index}` } },
  );
  const path = join(dirname(kubeconfig), 'cluster.yaml');
  const common = await readFile(join(import.meta.dirname, 'cluster.yaml'), 'utf8');
  await writeFile(path, `${common}nodes: ${JSON.stringify(list)}\n`);
  return path;
}

/**
 * Moves all Deployments to the control plane. Tests stop workers, which must take neither DNS nor the provisioner of
 * volumes with them.
 */
async function keepSystemOnControlPlane({ kubectl, kubeconfig }: Cluster): Promise<void> {
  const access = `--kubeconfig=${kubeconfig}`;
  const input = await run(kubectl, [access, 'get', 'deployments', '--all-namespaces', '--output=json']);
  const patch = JSON.stringify({ spec: { template: { spec: { nodeSelector: { [CONTROL_PLANE]: '' } } } } });
  const { items } = JSON.parse(input) as { items: { metadata: { namespace: string; name: string } }[] };
  for (const { namespace, name } of items.map(({ metadata }) => metadata))
    await run(kubectl, [access, `--namespace=${namespace}`, 'patch', 'deployment', name, `--patch=${patch}`]);
}

/** Removes what there is of a cluster, finished or not. Harmless when there is nothing. */
export async function deleteCluster({ name, kubeconfig }: Pick<Cluster, 'name' | 'kubeconfig'>): Promise<void> {
  await removeNodes(`label=io.x-k8s.kind.cluster=${name}`);
  await rm(dirname(kubeconfig), { recursive: true, force: true });
}

/** Removes all clusters that were created here. */
export async function deleteClusters(): Promise<void> {
  await removeNodes(`network=${NETWORK}`);
  await rm(clustersFolder(), { recursive: true, force: true });
}

/** Whether clusters that were created here still exist, running or not. */
export function hasClusters(): boolean {
  return existsSync(clustersFolder());
}

const clustersFolder = (): string => join(cacheFolder(), 'clusters');

async function removeNodes(filter: string): Promise<void> {
  const list = async (...what: string[]): Promise<string[]> =>
    (await run('docker', what)).split('\n').filter((id) => id !== '');
  const nodes = await list('ps', '--all', '--quiet', `--filter=${filter}`);
  const remove = (): Promise<string> => run('docker', ['rm', '--force', '--volumes', ...nodes]);
  // Docker does not wait long for a node to end, and one full of pods takes its time.
  const isRetryable = (error: unknown): boolean => error instanceof ProgramFailure;
  if (nodes.length > 0) await retry(remove, { attempts: 4, firstDelay: 5_000, shouldRetry: isRetryable });
  const others = await list('ps', '--all', '--quiet', `--filter=network=${NETWORK}`);
  const networks = await list('network', 'ls', '--quiet', `--filter=name=^${NETWORK}$`);
  if (others.length === 0 && networks.length > 0) await run('docker', ['network', 'rm', ...networks]);
}

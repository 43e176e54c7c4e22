import { existsSync } from 'node:fs';
import { access, mkdir, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { IMAGES } from '../../emulators/images.ts';
import { VERSIONS } from '../../emulators/versions.ts';
import { retry } from '../../src/base/time.ts';
import { cacheFolder } from '../cache.ts';
import { ProgramFailure, run, succeeds } from '../run.ts';
import { fullName } from '../images/plan.ts';
import type { Tools } from './tools.ts';

/** Timeout of each start-up step. An idle machine needs 15 s for all of them. */
const TIMEOUT = '--timeout=300s';

/** The clusters' own Docker network, so that its removal takes nothing from clusters of others. */
const NETWORK = 'openbao-operator-kind';

/** A cluster of one node, and the programs to work with it. */
export interface Cluster extends Tools {
  readonly name: string;
  /** Path of the file that lets kubectl, helm and libraries in, as cluster-admin. */
  readonly kubeconfig: string;
  /** Copies images from the Docker engine to the node, unless they are there, so that pods find them without a registry. */
  readonly loadImage: (...names: string[]) => Promise<void>;
  /** Loads an image of OpenBao, and names it on the node as the operator names that version. */
  readonly loadOpenBao: (key: keyof typeof VERSIONS) => Promise<void>;
}

/** The cluster of this name, whether it runs or not. */
export function clusterOf(name: string, tools: Tools): Cluster {
  const node = `${name}-control-plane`;
  const loadImage = async (...names: string[]): Promise<void> => {
    const missing = await notOn(node, names);
    if (missing.length > 0) await importImages(node, missing);
  };
  return {
    ...tools,
    name,
    kubeconfig: join(clustersFolder(), name, 'kubeconfig'),
    loadImage,
    loadOpenBao: async (key) => {
      await loadImage(IMAGES[key]);
      await tagImage(node, IMAGES[key], `openbao/openbao:${VERSIONS[key]}`);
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

/** Gives an image on a node a further name. */
export async function tagImage(node: string, image: string, name: string): Promise<void> {
  const [from, to] = [image, name].map(fullName);
  if (from === undefined || to === undefined || from === to) return;
  await run('docker', [
    ...['exec', node, 'ctr', '--namespace=k8s.io', 'images', 'tag', '--force'],
    ...[from, to],
  ]);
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

/** Whether a cluster was fully created, responds, and runs the current node image. */
export async function isHealthy({ name, kubeconfig, kubectl }: Cluster): Promise<boolean> {
  const inspect = (...what: string[]): Promise<string> => run('docker', what);
  try {
    // kind writes it last.
    await access(kubeconfig);
    const running = await inspect('container', 'inspect', '--format={{.Image}}', `${name}-control-plane`);
    const current = await inspect('image', 'inspect', '--format={{.Id}}', IMAGES.kindNode);
    if (running !== current) return false;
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
  const { name, kind, kubeconfig } = cluster;
  await deleteCluster(cluster);
  await mkdir(dirname(kubeconfig), { recursive: true });
  const options = [`--name=${name}`, `--image=${IMAGES.kindNode}`, `--kubeconfig=${kubeconfig}`];
  options.push(`--config=${join(import.meta.dirname, 'cluster.yaml')}`);
  // Without --retain, a kind left over from an interrupted run would remove the new cluster when it fails.
  await run(kind, ['create', 'cluster', '--retain', ...options], {
    env: { KIND_EXPERIMENTAL_DOCKER_NETWORK: NETWORK },
    onLine: at,
  });
  // The node runs dozens of pods, and would get as much of a busy processor as any single container. Not every engine can set this.
  await succeeds('docker', 'update', '--cpu-shares=4096', `${name}-control-plane`);
  const kubectl = (...args: string[]): Promise<string> =>
    run(cluster.kubectl, [`--kubeconfig=${kubeconfig}`, ...args, TIMEOUT], { onLine: at });
  await kubectl('wait', '--for=condition=Ready', 'node', '--all');
  await kubectl('rollout', 'status', '--namespace=kube-system', 'deployment/coredns');
  // Until then pods are refused.
  await kubectl('wait', '--for=create', 'serviceaccount/default');
}

/** Removes what there is of a cluster, finished or not. Harmless when there is nothing. */
export async function deleteCluster({
  name,
  kubeconfig,
}: Pick<Cluster, 'name' | 'kubeconfig'>): Promise<void> {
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

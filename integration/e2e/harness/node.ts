import { IMAGES } from '../../../emulators/images.ts';
import { ensureCluster } from '../../../scripts/kind.ts';
import { CONTROL_PLANE } from '../../../scripts/kind/cluster.ts';
import { run } from '../../../scripts/run.ts';
import type { Pod } from '../../../src/kube/kinds.ts';
import type { Stored } from '../../../src/kube/object.ts';

/** Fields of a pod that has to outlive every worker. */
export const ON_CONTROL_PLANE = {
  nodeSelector: { [CONTROL_PLANE]: '' },
  tolerations: [{ key: CONTROL_PLANE, operator: 'Exists' }],
};

/** Runs a program on a node of the cluster, as root: a node of kind is a container of the same name. */
export function onNode(node: string, ...command: readonly string[]): Promise<string> {
  return run('docker', ['exec', node, ...command]);
}

/** The node that a pod runs on. */
export function nodeOf({ metadata, spec }: Stored<Pod>): string {
  if (spec?.nodeName === undefined) throw new Error(`the pod ${metadata.name} is on no node yet`);
  return spec.nodeName;
}

/**
 * Ends the program of a pod by SIGKILL, as the kernel does when memory runs out. Kubernetes itself always sends a
 * SIGTERM first, even for a forced deletion.
 */
export function killProgram(pod: Stored<Pod>): Promise<void> {
  return signalProgram(pod, 'SIGKILL');
}

/** Sends a signal to the program of a pod, from its node. */
export async function signalProgram(pod: Stored<Pod>, signal: NodeJS.Signals): Promise<void> {
  await onNode(nodeOf(pod), 'ctr', '--namespace=k8s.io', 'tasks', 'kill', `--signal=${signal}`, containerOf(pod));
}

function containerOf(pod: Stored<Pod>): string {
  const id = pod.status?.containerStatuses?.[0]?.containerID?.replace('containerd://', '');
  if (id === undefined) throw new Error(`the pod ${pod.metadata.name} has no program that runs`);
  return id;
}

/** Writes a quota of microseconds in each second into the cgroup of a container, of version 2 or 1. */
const SET_QUOTA = `file=$(find /sys/fs/cgroup -name cpu.max -o -name cpu.cfs_quota_us | grep -m1 "$0")
cd "$(dirname "$file")"
if [ -e cpu.max ]; then echo "$1 1000000" >cpu.max; exit; fi
echo 1000000 >cpu.cfs_period_us
echo "$2" >cpu.cfs_quota_us`;

/** Runs `work` while the program of a pod gets a thousandth of a core, as on a node that is overloaded. */
export async function whileStarved(pod: Stored<Pod>, work: () => Promise<void>): Promise<void> {
  await onNode(nodeOf(pod), 'sh', '-ec', SET_QUOTA, containerOf(pod), '1000', '1000');
  try {
    await work();
  } finally {
    await onNode(nodeOf(pod), 'sh', '-ec', SET_QUOTA, containerOf(pod), 'max', '-1');
  }
}

/**
 * Tags the newest OpenBao image as a later release, so that clusters can be upgraded once more.
 * @returns its image
 */
export async function nameRelease(version: string): Promise<string> {
  const image = `docker.io/openbao/openbao:${version}`;
  await (await ensureCluster()).tagImage(IMAGES.nextOpenbao, image);
  return image;
}

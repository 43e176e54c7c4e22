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
  const id = pod.status?.containerStatuses?.[0]?.containerID?.replace('containerd://', '');
  if (id === undefined) throw new Error(`the pod ${pod.metadata.name} has no program that runs`);
  await onNode(nodeOf(pod), 'ctr', '--namespace=k8s.io', 'tasks', 'kill', `--signal=${signal}`, id);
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

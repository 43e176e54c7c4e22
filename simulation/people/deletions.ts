import { PersistentVolumeClaim, Pod } from '../../src/kube/kinds.ts';
import type { KubeObject } from '../../src/kube/object.ts';
import { OpenBaoClusters } from '../../src/model/clusters.ts';
import { OpenBaoRestores } from '../../src/model/restores.ts';
import { isTerminating } from '../kubernetes/objects.ts';
import type { InKubernetes } from '../model/scene.ts';
import { PRODUCTION } from '../world/kubernetes-site.ts';
import { NAMESPACE } from '../world/site.ts';
import { MINUTE } from '../world/world.ts';

/** The names of all claims in production's namespace. */
export const claimsOf = ({ site }: InKubernetes): string[] =>
  site.kubernetes.api.list(PersistentVolumeClaim, { namespace: NAMESPACE }).map(({ metadata }) => metadata.name);

/**
 * Deletes claims and the pods that mount them. The data is gone unless a volume is retained, or another member has it.
 */
export async function deleteClaims(scene: InKubernetes, claims: readonly string[]): Promise<void> {
  const { api } = scene.site.kubernetes;
  for (const name of claims) {
    api.delete(PersistentVolumeClaim, { namespace: NAMESPACE, name });
    const pod = api.get(Pod, { namespace: NAMESPACE, name: name.replace(/^data-/, '') });
    if (pod !== undefined) api.delete(Pod, pod.metadata);
  }
  await scene.world.clock.run(2_000);
}

/** Waits for a deletion. If finalizers hold it up, the person removes them. */
export async function untilGone({ world, site }: InKubernetes, find: () => unknown): Promise<void> {
  if (await world.clock.run(5 * MINUTE, () => find() === undefined)) return;
  const { api } = site.kubernetes;
  for (const kind of [OpenBaoClusters, OpenBaoRestores]) {
    for (const { metadata } of api.list<KubeObject>(kind).filter(isTerminating))
      api.patch<KubeObject>(kind, metadata, { metadata: { finalizers: null } });
  }
  await world.clock.run(5 * MINUTE, () => find() === undefined);
}

/** Deletes the cluster and its claims, and applies it again. */
export async function createAgain(scene: InKubernetes, beforeStart?: () => void): Promise<void> {
  const { site, model } = scene;
  const { api } = site.kubernetes;
  model.forgetDecisions();
  api.delete(OpenBaoClusters, PRODUCTION);
  await untilGone(scene, () => site.resource);
  await deleteClaims(scene, claimsOf(scene));
  beforeStart?.();
  site.apply();
}

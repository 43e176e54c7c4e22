import { PersistentVolume, PersistentVolumeClaim } from '../../src/kube/kinds.ts';
import type { Stored } from '../../src/kube/object.ts';
import { SET_ASIDE } from '../../src/model/disks.ts';
import type { InKubernetes } from '../model/scene.ts';
import { NAMESPACE } from '../world/site.ts';
import { createAgain } from './deletions.ts';

type Volumes = readonly Stored<PersistentVolume>[];

/** All PersistentVolumes, the oldest first. */
export const volumesOf = ({ site }: InKubernetes): Volumes => site.kubernetes.api.list(PersistentVolume);

/** Sets what happens to volumes when their claims are deleted. */
export function setReclaimPolicy({ site }: InKubernetes, volumes: Volumes, policy: 'Retain' | 'Delete'): void {
  for (const { metadata } of volumes)
    site.kubernetes.api.patch(PersistentVolume, metadata, {
      spec: { persistentVolumeReclaimPolicy: policy },
    });
}

/** Reserves kept volumes for the next claims with their old names. */
export function free(scene: InKubernetes, volumes: Volumes): void {
  for (const { metadata } of volumes)
    scene.site.kubernetes.api.patch(PersistentVolume, metadata, {
      metadata: { annotations: { [SET_ASIDE]: null } },
      spec: { claimRef: { uid: null } },
    });
  setReclaimPolicy(scene, volumes, 'Delete');
}

/** Loses volumes with their Kubernetes cluster, which leaves their data on the storage. */
export function leaveFolders({ site }: InKubernetes, volumes: Volumes): void {
  for (const { metadata, spec } of volumes) {
    site.folders.set(spec?.claimRef?.name ?? '', site.diskOf(metadata.name));
    site.kubernetes.api.delete(PersistentVolume, metadata);
  }
}

/** Retains a volume, and marks it as one that a person has decided against. */
export function setAside({ site }: InKubernetes, name: string): void {
  const patch = {
    metadata: { annotations: { [SET_ASIDE]: 'true' } },
    spec: { persistentVolumeReclaimPolicy: 'Retain' },
  };
  site.kubernetes.api.patch(PersistentVolume, { name }, patch);
}

/** Sets the disks of the members aside, and creates the cluster again, with these claims for other disks. */
export function createAgainKeepingDisks(scene: InKubernetes, claims: readonly PersistentVolumeClaim[]): Promise<void> {
  const { api } = scene.site.kubernetes;
  const present = volumesOf(scene).filter(({ status }) => status?.phase === 'Bound');
  for (const { metadata } of present) setAside(scene, metadata.name);
  return createAgain(scene, () => {
    const chosen = claims.map(({ spec }) => spec?.volumeName);
    free(
      scene,
      volumesOf(scene).filter(({ metadata }) => chosen.includes(metadata.name)),
    );
    for (const { metadata, spec } of claims)
      api.create(PersistentVolumeClaim, { metadata: { name: metadata?.name ?? '', namespace: NAMESPACE }, spec });
  });
}

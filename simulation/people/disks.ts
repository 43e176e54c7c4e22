import type { Stored } from '../../src/kube/object.ts';
import { isReleased, PersistentVolume } from '../kubernetes/objects.ts';
import type { InKubernetes } from '../model/scene.ts';
import { claimsOf, createAgain } from './deletions.ts';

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
    scene.site.kubernetes.api.patch(PersistentVolume, metadata, { spec: { claimRef: { uid: null } } });
  setReclaimPolicy(scene, volumes, 'Delete');
}

/** Loses volumes with their Kubernetes cluster, which leaves their data on the storage. */
export function leaveFolders({ site }: InKubernetes, volumes: Volumes): void {
  for (const { metadata, spec } of volumes) {
    site.folders.set(spec?.claimRef?.name ?? '', site.diskOf(metadata.name));
    site.kubernetes.api.delete(PersistentVolume, metadata);
  }
}

/**
 * Keeps the disks of the members, frees those of other members that have the live data, and creates the cluster again.
 */
export function createAgainOnOtherDisks(scene: InKubernetes): Promise<void> {
  const { site, model } = scene;
  const claims = claimsOf(scene);
  const isRight = (volume: Volumes[number]): boolean =>
    isReleased(volume) &&
    !claims.includes(volume.spec?.claimRef?.name ?? '') &&
    model.isOn(site.diskOf(volume.metadata.name));
  setReclaimPolicy(scene, volumesOf(scene), 'Retain');
  free(scene, volumesOf(scene).filter(isRight));
  return createAgain(scene);
}

import { PersistentVolumeClaim, Pod } from '../../../kube/kinds.ts';
import type { Stored } from '../../../kube/object.ts';
import { CLAIM_PROTECTION } from '../admission.ts';
import type { ApiServer } from '../api-server.ts';
import { isTerminating, PersistentVolume } from '../objects.ts';
import type { ControllerContext } from './context.ts';
import { removeFinalizer } from './garbage.ts';

type Claim = Stored<PersistentVolumeClaim>;

/** The names of the claims that a pod mounts. */
export function claimsOf({ spec }: Stored<Pod>): string[] {
  return (spec?.volumes ?? []).flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? []);
}

/** Binds claims, lets them go when no pod uses them, and deletes or retains their volumes. */
export function syncVolumes({ api }: ControllerContext): void {
  for (const claim of api.list(PersistentVolumeClaim)) {
    if (!isTerminating(claim)) bind(api, claim);
    else if (!isInUse(api, claim)) removeFinalizer(api, claim, CLAIM_PROTECTION);
  }
  for (const volume of api.list(PersistentVolume)) reclaim(api, volume);
}

function reclaim(api: ApiServer, { metadata, spec = {} }: Stored<PersistentVolume>): void {
  const { namespace, name = '', uid } = spec.claimRef ?? {};
  if (uid === undefined || uid === api.get(PersistentVolumeClaim, { namespace, name })?.metadata.uid) return;
  if (spec.persistentVolumeReclaimPolicy === 'Retain')
    api.patchStatus(PersistentVolume, metadata, { phase: 'Released' });
  else api.delete(PersistentVolume, metadata);
}

function isInUse(api: ApiServer, { metadata: { namespace, name } }: Claim): boolean {
  return api
    .list(Pod, { namespace })
    .some((pod) => pod.spec?.nodeName !== undefined && claimsOf(pod).includes(name));
}

/** A claim gets the volume that is reserved for its name, or else a new one. */
function bind(api: ApiServer, { metadata, spec }: Claim): void {
  if (spec?.volumeName !== undefined) return;
  const { namespace, name, uid } = metadata;
  const reserved = api.list(PersistentVolume).find(({ spec: { claimRef = {} } = {} }) => {
    return claimRef.uid === undefined && claimRef.namespace === namespace && claimRef.name === name;
  });
  const volume =
    reserved ??
    api.create(PersistentVolume, {
      metadata: { name: `pvc-${uid}` },
      spec: { persistentVolumeReclaimPolicy: 'Delete' },
    });
  api.patch(PersistentVolume, volume.metadata, { spec: { claimRef: { namespace, name, uid } } });
  api.patchStatus(PersistentVolume, volume.metadata, { phase: 'Bound' });
  api.patch(PersistentVolumeClaim, metadata, { spec: { volumeName: volume.metadata.name } });
  api.patchStatus(PersistentVolumeClaim, metadata, { phase: 'Bound', capacity: spec?.resources?.requests });
}

import { PersistentVolume, PersistentVolumeClaim, Pod } from '../../../src/kube/kinds.ts';
import type { Ref, Stored } from '../../../src/kube/object.ts';
import { CLAIM_PROTECTION } from '../admission/defaults.ts';
import type { ApiServer } from '../api-server.ts';
import { isTerminating, timestamp } from '../objects.ts';
import type { ControllerContext } from './context.ts';
import { removeFinalizer } from './garbage.ts';

type Claim = Stored<PersistentVolumeClaim>;

/** Marks a claim that has not named its volume itself. */
const BOUND_BY_CONTROLLER = 'pv.kubernetes.io/bound-by-controller';

/** The names of the claims that a pod mounts. */
export function claimsOf({ spec }: Stored<Pod>): string[] {
  return (spec?.volumes ?? []).flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? []);
}

/** Binds claims, lets them go when no pod uses them, and deletes or retains their volumes. */
export function syncVolumes({ api, now }: ControllerContext): void {
  for (const claim of api.list(PersistentVolumeClaim)) {
    if (!isTerminating(claim)) bind(api, claim);
    else if (!isInUse(api, claim)) removeFinalizer(api, claim, CLAIM_PROTECTION);
  }
  for (const volume of api.list(PersistentVolume)) reclaim(api, volume, now);
}

function reclaim(api: ApiServer, volume: Stored<PersistentVolume>, now: number): void {
  const { metadata, spec = {}, status } = volume;
  const enter = (phase: string): unknown =>
    status?.phase === phase ||
    api.patchStatus(PersistentVolume, metadata, { phase, lastPhaseTransitionTime: timestamp(now) });
  const { namespace, name = '', uid } = spec.claimRef ?? {};
  if (uid === undefined) enter('Available');
  else if (uid === api.get(PersistentVolumeClaim, { namespace, name })?.metadata.uid) return;
  else if (spec.persistentVolumeReclaimPolicy === 'Retain') enter('Released');
  else api.delete(PersistentVolume, metadata);
}

function isInUse(api: ApiServer, { metadata: { namespace, name } }: Claim): boolean {
  return api.list(Pod, { namespace }).some((pod) => pod.spec?.nodeName !== undefined && claimsOf(pod).includes(name));
}

function bind(api: ApiServer, claim: Claim): void {
  const volume = claim.status?.phase === 'Bound' ? undefined : volumeFor(api, claim);
  if (volume === undefined) return;
  const { metadata, spec } = claim;
  const { namespace, name, uid } = metadata;
  api.patch(PersistentVolume, volume.metadata, { spec: { claimRef: { namespace, name, uid } } });
  api.patchStatus(PersistentVolume, volume.metadata, { phase: 'Bound', lastPhaseTransitionTime: null });
  const annotations = spec?.volumeName === undefined ? { [BOUND_BY_CONTROLLER]: 'yes' } : undefined;
  api.patch(PersistentVolumeClaim, metadata, {
    metadata: { annotations },
    spec: { volumeName: volume.metadata.name },
  });
  api.patchStatus(PersistentVolumeClaim, metadata, { phase: 'Bound', capacity: spec?.resources?.requests });
}

/**
 * The free volume that a claim names or that is reserved for its name, or else a new one as soon as a pod mounts the
 * claim.
 */
function volumeFor(api: ApiServer, { metadata, spec }: Claim): Stored<PersistentVolume> | undefined {
  const { namespace, name, uid } = metadata;
  const free = api.list(PersistentVolume).find((volume) => isFreeFor(volume, metadata, spec?.volumeName));
  if (free !== undefined || spec?.volumeName !== undefined) return free;
  if (!api.list(Pod, { namespace }).some((pod) => claimsOf(pod).includes(name))) return undefined;
  return api.create(PersistentVolume, {
    metadata: { name: `pvc-${uid}` },
    spec: {
      persistentVolumeReclaimPolicy: 'Delete',
      accessModes: spec?.accessModes,
      capacity: spec?.resources?.requests,
    },
  });
}

/** @param wanted the name of the volume that the claim asks for */
function isFreeFor({ metadata, spec }: Stored<PersistentVolume>, claim: Ref, wanted: string | undefined): boolean {
  const { claimRef } = spec ?? {};
  if (claimRef === undefined) return wanted === metadata.name;
  const isReserved =
    claimRef.uid === undefined && claimRef.namespace === claim.namespace && claimRef.name === claim.name;
  return isReserved && (wanted ?? metadata.name) === metadata.name;
}

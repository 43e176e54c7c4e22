import type { OldVolume } from '../../api/cluster/status.ts';
import type { Finding } from '../../api/condition.ts';
import { Failure } from '../../base/failure.ts';
import { KubeFailure } from '../../kube/failure.ts';
import { PersistentVolumeClaim, Pod } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { isPartOf, memberNames, memberSets, volumeOf } from '../../model/names.ts';
import { ACCEPT_VOLUME, isBound, isOldVolume, RESCUED, rescueRecordOf } from '../../model/old-volumes.ts';
import { SERVER } from '../../model/server-pod.ts';
import type { ClusterContext, ReadContext } from '../model/context.ts';
import { claimOf, findingOn, isConfirmed } from '../model/volumes.ts';
import type { Mode } from './mode.ts';

/**
 * The image of a stopped member. The StatefulSet would replace a deleted pod at once. This name is invalid, so the
 * kubelet ends the container, starts no other, and contacts no registry.
 */
export const STOPPED = 'STOPPED-VOLUME-FROM-BEFORE-RESCUE';

interface Slot {
  readonly member: string;
  readonly claim: Stored<PersistentVolumeClaim> | undefined;
  readonly pod: Stored<Pod> | undefined;
}

/** Members that have a volume from before a rescue, or with other data than the cluster. */
export interface OldVolumes {
  readonly status: OldVolume[];
  /** Stalls the cluster: scaling or an upgrade could delete these volumes. */
  readonly failure: Failure;
  /** The conditions that report these volumes. They take precedence over all others. */
  readonly findings: readonly Finding[];
}

/**
 * Stops members that have a volume from before a rescue or with other data, and lets them start again once they have
 * another. It deletes no volume, and changes nothing in a paused cluster.
 */
export async function guardVolumes(ctx: ClusterContext, mode: Mode): Promise<OldVolumes | undefined> {
  if (ctx.spec.external !== undefined) return undefined;
  const cached = slotsOf(ctx);
  const record = rescueRecordOf(cached.flatMap(({ claim }) => claim ?? []));
  if (record === undefined && !cached.some((slot) => isStopped(slot.pod) || hasOtherData(slot))) return undefined;
  const slots = await Promise.all(cached.map((slot) => withCurrentClaim(ctx, slot)));
  const old = slots.filter(
    (slot) => hasOtherData(slot) || (slot.claim !== undefined && isOldVolume(slot.claim, record)),
  );
  if (mode.name === 'paused') return describe(slots, old, 'spec.paused is true');
  const refusals = await Promise.all(old.map((slot) => stop(ctx, slot)));
  for (const slot of slots.filter((one) => !old.includes(one))) await admit(ctx, slot, JSON.stringify(record));
  return describe(slots, old, refusals.find(Boolean));
}

const hasOtherData = ({ claim }: Slot): boolean => findingOn(claim) === 'other';

/** The members of both sets. Another cluster may be named like the second one. */
function slotsOf({ operator, names }: ReadContext): Slot[] {
  const own = <T extends Stored<Pod | PersistentVolumeClaim>>(object: T | undefined): T | undefined =>
    isPartOf(names.cluster, object) ? object : undefined;
  return memberSets(names.cluster)
    .flatMap((set) => memberNames(set))
    .map((member) => ({
      member,
      claim: own(claimOf(operator, names, member)),
      pod: own(operator.pods.get(`${names.namespace}/${member}`)),
    }));
}

/**
 * Reads the claim of a pod from the API server, if the cache lacks it or the member is stopped. A claim that was made
 * by hand may lack the labels by which claims are cached. A stopped member is never released on a stale claim.
 */
async function withCurrentClaim({ operator, names, signal }: ReadContext, slot: Slot): Promise<Slot> {
  const { member, claim, pod } = slot;
  if (pod === undefined || (claim !== undefined && !isStopped(pod))) return slot;
  const ref = { namespace: names.namespace, name: volumeOf(member) };
  return { ...slot, claim: await operator.client.get(PersistentVolumeClaim, ref, signal) };
}

function isStopped(pod: Stored<Pod> | undefined): boolean {
  return pod?.spec?.containers.some(({ image }) => image === STOPPED) === true;
}

/** Returns why the member could not be stopped, such as an admission policy for images. */
async function stop({ operator, signal }: ClusterContext, { pod: cached }: Slot): Promise<string | undefined> {
  if (cached === undefined || isStopped(cached)) return undefined;
  try {
    const pod = await operator.client.get(Pod, cached.metadata, signal);
    if (pod?.metadata.uid !== cached.metadata.uid) return undefined;
    const { name, uid } = pod.metadata;
    const containers = (pod.spec?.containers ?? []).map((container) =>
      container.name === SERVER ? { ...container, image: STOPPED } : container,
    );
    const patch = { metadata: { uid }, spec: { containers } };
    await operator.client.patch(Pod, pod.metadata, patch, signal);
    operator.log.warn({ pod: name }, 'stopped a member with an old volume');
    return undefined;
  } catch (error) {
    if (!(error instanceof KubeFailure)) throw error;
    return error.message;
  }
}

/** Replaces a stopped pod, and copies the record to its claim, so that the record outlives the survivor's volume. */
async function admit(
  { operator, signal }: ClusterContext,
  { claim, pod }: Slot,
  record: string | undefined,
): Promise<void> {
  if (claim === undefined || claim.metadata.deletionTimestamp !== undefined) return;
  if (pod !== undefined && isStopped(pod) && pod.metadata.deletionTimestamp === undefined)
    await operator.client.delete(Pod, pod.metadata, { uid: pod.metadata.uid }, signal);
  const { uid, annotations } = claim.metadata;
  if (record === undefined || !isBound(claim) || annotations?.[RESCUED] === record) return;
  const metadata = { uid, annotations: { [RESCUED]: record } };
  await operator.client.patch(PersistentVolumeClaim, claim.metadata, { metadata }, signal);
}

const namesOf = (slots: readonly Slot[]): string => slots.map(({ member }) => member).join(' and ');

/** @param notStopped why these members may still run */
function describe(all: readonly Slot[], old: readonly Slot[], notStopped: string | undefined): OldVolumes | undefined {
  if (old.length === 0) return undefined;
  const state = notStopped === undefined ? 'kept stopped' : `not stopped (${notStopped})`;
  const isOther = old.every(hasOtherData);
  const serving = all.filter(({ claim }) => claim !== undefined && isConfirmed(claim));
  const why = isOther
    ? `The disk has other data than ${namesOf(serving)}, maybe with later writes than any backup. ` +
      'Decide which data to keep. For the ' +
      'members with the other, set the reclaim policy of the PersistentVolume to Retain, then delete claim and ' +
      'pod. If the storage gives a new claim the same folder, move that away first. ' +
      'See the manual under "Kept disks"'
    : 'The volume may be from before a rescue, and members would then have different secrets. ' +
      'Set the reclaim policy of its ' +
      'PersistentVolume to Retain, then delete claim and pod. If it has no such data, annotate the claim with ' +
      `${ACCEPT_VOLUME}=true instead. See the manual under "An old disk returns"`;
  const message = `${namesOf(old)}: ${state}. ${why}`;
  const finding = { reason: isOther ? 'OtherData' : 'OldVolume', message } as const;
  return {
    status: old.map(({ member, claim }) => ({ member, volume: claim?.spec?.volumeName })),
    failure: new Failure('config', message),
    findings: [
      { type: 'Stalled', status: 'True', ...finding },
      { type: 'Ready', status: 'False', ...finding },
      { type: 'Reconciling', status: 'False', ...finding },
    ],
  };
}

import { parseBytes } from '../../base/units.ts';
import { matches } from '../../kube/apply.ts';
import type { Finding } from '../../kube/conditions.ts';
import { KubeFailure } from '../../kube/failure.ts';
import { PersistentVolumeClaim } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import type { ClusterContext, ReadContext } from '../model/context.ts';
import { KEPT, memberNames, volumeOf, type ClusterNames } from '../../model/names.ts';
import { SET_UP, volumesOfMembers, WRITTEN_BY, type SetNames } from '../model/volumes.ts';

/**
 * Marks the volumes of some members, so that their data are known for what they are, whatever becomes of the status.
 * @param facts about the data, as far as they are known: the version that leads now
 */
export async function markVolumes(
  { operator, signal }: ClusterContext,
  names: ClusterNames,
  members: readonly string[],
  { version }: { readonly version?: string | undefined } = {},
): Promise<void> {
  const annotations = {
    ...KEPT,
    ...(version !== undefined && { [WRITTEN_BY]: version }),
  };
  const metadata = { labels: { [SET_UP]: 'true' }, annotations };
  for (const volume of volumesOfMembers(operator, names, members)) {
    if (matches(volume.metadata, metadata)) continue;
    operator.claims.learn(
      await operator.client.patch(PersistentVolumeClaim, volume.metadata, { metadata }, signal),
    );
  }
}

/**
 * Deletes the volumes of members that are peers no more: one that came back with its old data would be refused. Kubernetes keeps
 * each until its pod is gone.
 * @param stay members that have the data from now on. Their volumes are checked again: most of them have to be there to stay
 * @returns why nothing was deleted
 */
export async function deleteVolumes(
  { operator, signal }: Pick<ClusterContext, 'operator' | 'signal'>,
  names: SetNames,
  { go, stay }: { readonly go: readonly string[]; readonly stay: readonly string[] },
): Promise<string | undefined> {
  const gone = volumesOfMembers(operator, names, go);
  if (gone.length === 0) return undefined;
  const claims = await Promise.all(
    stay.map((member) => {
      const ref = { namespace: names.namespace, name: volumeOf(member) };
      return operator.client.get(PersistentVolumeClaim, ref, signal);
    }),
  );
  const safe = claims.filter(
    (claim) => claim !== undefined && claim.metadata.deletionTimestamp === undefined,
  );
  if (safe.length <= stay.length / 2)
    return `the volumes of ${stay.join(' and ')} are missing or being deleted, and the surplus members may hold the only copy of the data`;
  for (const { metadata } of gone) {
    await operator.client.delete(PersistentVolumeClaim, metadata, { uid: metadata.uid }, signal);
  }
  return undefined;
}

/**
 * Lets the volumes of a cluster grow to the size in its spec. They never shrink. Says why when the storage class does
 * not allow it.
 */
export async function growVolumes({ operator, names, spec, signal }: ClusterContext): Promise<Finding[]> {
  const { size } = spec.storage;
  const small = memberNames(names.members, spec.replicas)
    .map((member) => operator.claims.get(`${names.namespace}/${volumeOf(member)}`))
    .filter((claim) => claim !== undefined)
    .filter((claim) => bytesOf(sizeOf(claim) ?? size) < bytesOf(size));
  for (const claim of small) {
    const patch = { spec: { resources: { requests: { storage: size } } } };
    try {
      await operator.client.patch(PersistentVolumeClaim, claim.metadata, patch, signal);
    } catch (error) {
      if (!(error instanceof KubeFailure) || error.retryable) throw error;
      const message = `spec.storage.size: cannot expand ${claim.metadata.name} from ${sizeOf(claim) ?? ''} to ${size}: ${error.message}`;
      return [{ type: 'Stalled', status: 'True', reason: 'StorageCannotGrow', message }];
    }
  }
  return [];
}

/** Says that volumes stay larger than the spec asks for. Nothing else waits for that, so that the size can go back to theirs. */
export function shrinkFinding({ operator, names, spec }: ReadContext): Finding | undefined {
  const { size } = spec.storage;
  const large = memberNames(names.members, spec.replicas)
    .map((member) => operator.claims.get(`${names.namespace}/${volumeOf(member)}`))
    .find((claim) => claim !== undefined && isLarger(claim, size));
  if (large === undefined) return undefined;
  const message =
    `spec.storage.size: volumes cannot shrink, and ${large.metadata.name} stays at ${sizeOf(large) ?? ''}. ` +
    'Set that size, or restore a backup into a new cluster with smaller volumes';
  return { type: 'Stalled', status: 'False', reason: 'StorageCannotShrink', message };
}

/** Whether a volume is larger, and was asked to be: some stores round up, and one that could not grow has only been asked. */
function isLarger(claim: Stored<PersistentVolumeClaim>, size: string): boolean {
  const { storage = sizeOf(claim) } = claim.status?.capacity ?? {};
  return [sizeOf(claim), storage].every((each = size) => bytesOf(each) > bytesOf(size));
}

function sizeOf({ spec }: Stored<PersistentVolumeClaim>): string | undefined {
  return spec?.resources?.requests?.storage;
}

function bytesOf(size: string): number {
  return parseBytes(size, 'spec.storage.size');
}

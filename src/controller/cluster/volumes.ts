import { type ClusterStatus } from '../../api/cluster/status.ts';
import { type VolumeField } from '../../api/cluster/storage.ts';
import type { Finding } from '../../api/condition.ts';
import { withoutStop } from '../../base/failure.ts';
import { parseBytes } from '../../base/units.ts';
import { matches } from '../../kube/apply.ts';
import { KubeFailure } from '../../kube/failure.ts';
import { PersistentVolumeClaim } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { auditVolumeOf } from '../../model/audit-volume.ts';
import { type ClusterNames, KEPT, memberNames, volumeOf } from '../../model/names.ts';
import type { ClusterContext, ReadContext } from '../model/context.ts';
import { DISK, type DiskFinding, SET_UP, type SetNames, volumesOfMembers, WRITTEN_BY } from '../model/volumes.ts';

/**
 * Marks the volumes of some members as initialized, so that their data is recognized even if the status is lost.
 * @param facts the version of the leader, if known, and what is still in doubt about the disks
 */
export async function markVolumes(
  { operator, signal }: ClusterContext,
  names: ClusterNames,
  members: readonly string[],
  { version, disk }: { readonly version?: string | undefined; readonly disk?: DiskFinding } = {},
): Promise<void> {
  const annotations = {
    ...KEPT,
    ...(version !== undefined && { [WRITTEN_BY]: version }),
  };
  const metadata = { labels: { [SET_UP]: 'true' }, annotations };
  for (const volume of volumesOfMembers(operator, names, members)) {
    if (matches(volume.metadata, metadata) && volume.metadata.annotations?.[DISK] === disk) continue;
    const patch = { metadata: { ...metadata, annotations: { ...annotations, [DISK]: disk ?? null } } };
    operator.claims.learn(await operator.client.patch(PersistentVolumeClaim, volume.metadata, patch, signal));
  }
}

/**
 * Deletes the volumes of members that have left the Raft cluster: one that came back with old data would be refused.
 * Kubernetes keeps each until its pod is gone.
 * @param stay the remaining members. Their volumes are read again: a majority must exist and not be terminating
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
  const safe = claims.filter((claim) => claim !== undefined && claim.metadata.deletionTimestamp === undefined);
  if (safe.length <= stay.length / 2)
    return (
      `the volumes of ${stay.join(' and ')} are missing or being deleted, ` +
      'and the surplus members may hold the only copy of the data'
    );
  for (const { metadata } of gone) {
    await operator.client.delete(PersistentVolumeClaim, metadata, { uid: metadata.uid }, signal);
  }
  return undefined;
}

/** Expands the volumes to the sizes in the spec, and reports a storage class that does not allow it. */
export async function growVolumes(ctx: ClusterContext): Promise<Finding[]> {
  const { operator, signal } = ctx;
  const small = wantedClaims(ctx).filter(({ claim, size }) => bytesOf(sizeOf(claim) ?? size) < bytesOf(size));
  for (const { claim, field, size } of small) {
    const patch = { spec: { resources: { requests: { storage: size } } } };
    try {
      await operator.client.patch(PersistentVolumeClaim, claim.metadata, patch, signal);
    } catch (error) {
      if (!(error instanceof KubeFailure) || error.retryable) throw error;
      const message =
        `${field}: cannot expand ${claim.metadata.name} from ${sizeOf(claim) ?? ''} to ${size}: ` +
        `${withoutStop(error.message)}. ` +
        'If its storage class cannot expand volumes, set the size back';
      return [{ type: 'Stalled', status: 'True', reason: 'StorageCannotGrow', message }];
    }
  }
  return [];
}

/** Describes a volume whose expansion was requested, and has not happened yet. */
export function growingVolume(ctx: ReadContext): string | undefined {
  const small = wantedClaims(ctx).find(
    ({ claim, size }) => bytesOf(claim.status?.capacity?.storage ?? size) < bytesOf(size),
  );
  if (small === undefined) return undefined;
  const { claim, field, size } = small;
  const { capacity, conditions = [] } = claim.status ?? {};
  const why = conditions.find(({ message }) => message)?.message ?? 'its storage has not expanded it yet';
  return `${field}: ${claim.metadata.name} has ${capacity?.storage ?? ''} of ${size}: ${why}`;
}

/** Reports volumes that are larger than the spec requests. It blocks nothing, so the user can set the size back. */
export function shrinkFinding(ctx: ReadContext): Finding | undefined {
  const large = wantedClaims(ctx).find(({ claim, size }) => isLarger(claim, size));
  if (large === undefined) return undefined;
  const { claim, field } = large;
  const message =
    `${field}: volumes cannot shrink, and ${claim.metadata.name} stays at ${sizeOf(claim) ?? ''}. ` +
    'Set that size, or restore a backup into a new cluster with smaller volumes';
  return { type: 'Stalled', status: 'False', reason: 'StorageCannotShrink', message };
}

/** `status.storageClasses`: for each kind of volume the class that all members have, if there is one. */
export function storageClassesOf(ctx: ReadContext): ClusterStatus['storageClasses'] {
  const claims = wantedClaims(ctx);
  const classOf = (wanted: VolumeField): string | undefined => {
    const all = claims.filter(({ volume }) => volume === wanted).map(({ claim }) => claim.spec?.storageClassName);
    return new Set(all).size === 1 ? all[0] : undefined;
  };
  const storage = classOf('storage');
  const auditStorage = classOf('auditStorage');
  return (storage ?? auditStorage) === undefined ? undefined : { storage, auditStorage };
}

/** A claim with the size that a field of the spec asks for. */
interface WantedClaim {
  readonly claim: Stored<PersistentVolumeClaim>;
  readonly volume: VolumeField;
  readonly field: string;
  readonly size: string;
}

/** The claims of the members that the spec asks for, as far as they exist. */
function wantedClaims({ operator, names, spec }: ReadContext): WantedClaim[] {
  const kinds = [
    { volume: 'storage', size: spec.storage.size, nameOf: volumeOf },
    { volume: 'auditStorage', size: spec.auditStorage?.size, nameOf: auditVolumeOf },
  ] as const;
  return kinds.flatMap(({ volume, size, nameOf }) =>
    memberNames(names.members, spec.replicas).flatMap((member) => {
      const claim = operator.claims.get(`${names.namespace}/${nameOf(member)}`);
      return claim === undefined || size === undefined ? [] : { claim, volume, field: `spec.${volume}.size`, size };
    }),
  );
}

/**
 * Whether both request and capacity are larger: some storage rounds up, and a failed expansion changes only the
 * request.
 */
function isLarger(claim: Stored<PersistentVolumeClaim>, size: string): boolean {
  const { storage = sizeOf(claim) } = claim.status?.capacity ?? {};
  return [sizeOf(claim), storage].every((each = size) => bytesOf(each) > bytesOf(size));
}

function sizeOf({ spec }: Stored<PersistentVolumeClaim>): string | undefined {
  return spec?.resources?.requests?.storage;
}

function bytesOf(size: string): number {
  // The capacity of a volume may have an exponent, such as 10e9.
  return Number(size) || parseBytes(size, 'spec.storage.size');
}

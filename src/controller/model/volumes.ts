import { isOlder } from '../../base/version.ts';
import type { PersistentVolumeClaim } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { type ClusterNames, isPartOf, memberNames, volumeOf } from '../../model/names.ts';
import { ACCEPT_VOLUME, isBound } from '../../model/old-volumes.ts';
import type { ReadOperator } from './operator.ts';

/** Label of a volume whose cluster was fully initialized. */
export const SET_UP = 'openbao.org/set-up';
/** Annotation of a volume with {@link SET_UP}: the version of OpenBao that led last, and so has written the data. */
export const WRITTEN_BY = 'openbao.org/written-by';

/** Annotation of a volume with data that is not known to be the cluster's: see {@link DiskFinding}. */
export const DISK = 'openbao.org/disk';

/**
 * - `kept`: it had data before this cluster, and no leader has confirmed it yet
 * - `other`: its data is not that of the cluster's leader
 */
export type DiskFinding = 'kept' | 'other';

/**
 * Value of {@link DISK} for an incoming member of a blue/green upgrade that the leader knows. It is not set up before
 * it has taken over.
 */
export const JOINED = 'joined';

/** What identifies the volumes of a set of members. */
export type SetNames = Pick<ClusterNames, 'namespace' | 'cluster' | 'members'>;

/** The volumes of a set of members that are not being deleted. */
export function volumesOf(operator: Pick<ReadOperator, 'claims'>, names: SetNames): Stored<PersistentVolumeClaim>[] {
  return claimsOf(operator, names).filter((claim) => isPartOf(names.cluster, claim));
}

/** Those of {@link volumesOf} that belong to the given members. */
export function volumesOfMembers(
  operator: Pick<ReadOperator, 'claims'>,
  names: SetNames,
  members: readonly string[],
): Stored<PersistentVolumeClaim>[] {
  const wanted = new Set(members.map(volumeOf));
  return volumesOf(operator, names).filter(({ metadata }) => wanted.has(metadata.name));
}

/** Another cluster's volume that a set would reuse: `a-green` may be a cluster, or a set of `a`. */
export function foreignVolume(operator: Pick<ReadOperator, 'claims'>, names: SetNames): string | undefined {
  return claimsOf(operator, names).find((claim) => !isPartOf(names.cluster, claim))?.metadata.name;
}

function claimsOf({ claims }: Pick<ReadOperator, 'claims'>, { namespace, members }: SetNames) {
  return memberNames(members)
    .map((member) => claimOf({ claims }, { namespace }, member))
    .filter((claim) => claim !== undefined)
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined);
}

/** Whether a volume has the data of a fully initialized cluster. */
export function isSetUp({ metadata }: Stored<PersistentVolumeClaim>): boolean {
  return metadata.labels?.[SET_UP] === 'true';
}

/** The annotation {@link DISK} of a claim. */
export function findingOn(claim: Stored<PersistentVolumeClaim> | undefined): DiskFinding | undefined {
  const { [DISK]: found, [ACCEPT_VOLUME]: accepted } = claim?.metadata.annotations ?? {};
  return accepted !== 'true' && (found === 'kept' || found === 'other') ? found : undefined;
}

/** Whether a volume is known to have the data that the cluster serves. */
export function isConfirmed(claim: Stored<PersistentVolumeClaim>): boolean {
  return isSetUp(claim) && findingOn(claim) === undefined;
}

/**
 * Whether a volume may have data that the cluster has not written, and its server has to be asked. Its name shows
 * nothing.
 */
export function isUnchecked(claim: Stored<PersistentVolumeClaim> | undefined): boolean {
  if (claim === undefined || !isBound(claim) || isConfirmed(claim)) return false;
  const { [DISK]: found, [ACCEPT_VOLUME]: accepted } = claim.metadata.annotations ?? {};
  return accepted !== 'true' && found !== JOINED;
}

/** The cached claim of a member, also while it is being deleted. */
export function claimOf(
  { claims }: Pick<ReadOperator, 'claims'>,
  { namespace }: Pick<ClusterNames, 'namespace'>,
  member: string,
): Stored<PersistentVolumeClaim> | undefined {
  return claims.get(`${namespace}/${volumeOf(member)}`);
}

/** Members of a set whose volumes are being deleted. Kubernetes keeps each until its pod is gone. */
export function membersLosingVolume(
  { claims }: Pick<ReadOperator, 'claims'>,
  { namespace, members }: SetNames,
): ReadonlySet<string> {
  const isLosing = (member: string): boolean =>
    claimOf({ claims }, { namespace }, member)?.metadata.deletionTimestamp !== undefined;
  return new Set(memberNames(members).filter(isLosing));
}

/** How many members a set had when its cluster was deleted, by the volumes that were kept. */
export function keptMembers(operator: Pick<ReadOperator, 'claims'>, names: SetNames): number {
  const last = volumesOf(operator, names).findLast(isSetUp)?.metadata.name;
  return memberNames(names.members).findIndex((member) => volumeOf(member) === last) + 1;
}

/** The newest version that has written the data of a set of members, if that is newer than `version`. */
export function newerWriter(
  operator: Pick<ReadOperator, 'claims'>,
  names: SetNames,
  version: string | undefined,
): string | undefined {
  const newer = volumesOf(operator, names)
    .map(({ metadata }) => metadata.annotations?.[WRITTEN_BY])
    .filter((writer) => isOlder(version, writer));
  return newer.find((one) => !newer.some((other) => isOlder(one, other)));
}

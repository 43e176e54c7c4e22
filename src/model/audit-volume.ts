/**
 * The volumes of `spec.auditStorage`. No other member has a copy of a member's log, so only `deletionPolicy: Delete`
 * deletes one.
 */
import type { Pod, StatefulSet } from '../kube/kinds.ts';

/** Name of the volume in a member's pod, and of its claim template. */
export const AUDIT_VOLUME = 'audit';

/**
 * The label that distinguishes the claims of audit volumes from those of data. Kubernetes gives both the labels of the
 * members.
 */
export const AUDIT_LABEL = { 'openbao.org/volume': AUDIT_VOLUME } as const;

/** The claim of a member's audit volume. */
export function auditVolumeOf(member: string): string {
  return `${AUDIT_VOLUME}-${member}`;
}

/** Whether a member's pod has its own audit volume. */
export function hasAuditVolume({ metadata, spec }: Pod): boolean {
  const claim = auditVolumeOf(metadata?.name ?? '');
  return spec?.volumes?.some(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName === claim) === true;
}

/** The size and class of a claim template. */
interface Claimed {
  readonly size: string;
  readonly storageClassName?: string | undefined;
}

/** What a StatefulSet claims for the audit log of each member; undefined if nothing. */
export function auditClaimIn(set: StatefulSet | undefined): Claimed | undefined {
  return claimTemplateIn(set, AUDIT_VOLUME);
}

/** What a StatefulSet claims for the volume with this name; undefined if nothing. */
export function claimTemplateIn(set: StatefulSet | undefined, name: string): Claimed | undefined {
  const { spec } = set?.spec?.volumeClaimTemplates?.find(({ metadata }) => metadata?.name === name) ?? {};
  return spec && { size: spec.resources?.requests?.storage ?? '', storageClassName: spec.storageClassName };
}

/**
 * When a StatefulSet can have the claim template of audit volumes. Kubernetes goes through the members by their
 * numbers, and fails at the first pod that lacks a claim of the set: it creates no pod behind that one.
 */
import type { ClusterSpec } from '../../api/cluster/spec.ts';
import { hasAuditVolume } from '../../model/audit-volume.ts';
import { type ClusterNames, memberNames } from '../../model/names.ts';
import type { ReadContext } from './context.ts';

/** The members behind the first one whose pod has no audit volume. */
export function membersBehind(
  { operator }: Pick<ReadContext, 'operator'>,
  names: ClusterNames,
  replicas: number,
): string[] {
  const members = memberNames(names.members, replicas);
  const first = members.findIndex((member) => {
    const pod = operator.pods.get(`${names.namespace}/${member}`);
    return pod !== undefined && !hasAuditVolume(pod);
  });
  return first < 0 ? [] : members.slice(first + 1);
}

/** What a new StatefulSet claims for audit logs: nothing while that would keep a missing member from coming back. */
export function wantedAuditClaim(
  ctx: Pick<ReadContext, 'operator' | 'spec'>,
  names: ClusterNames,
  replicas: number,
): ClusterSpec['auditStorage'] {
  const isMissing = (member: string): boolean => ctx.operator.pods.get(`${names.namespace}/${member}`) === undefined;
  return membersBehind(ctx, names, replicas).some(isMissing) ? undefined : ctx.spec.auditStorage;
}

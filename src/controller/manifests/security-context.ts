import type { ClusterSpec } from '../../api/cluster/spec.ts';
import type { Pod } from '../../kube/kinds.ts';

type SecurityContext = NonNullable<NonNullable<Pod['spec']>['securityContext']>;

/** The user and group of the executor's image. Other images of Jobs may name none. */
const JOB_IDS = { runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532 } as const;

/**
 * The security context of a pod. It satisfies the Pod Security level `restricted`.
 * @param defaults its user and groups without `spec.podSecurityContext`
 */
export function podSecurity(
  { podSecurityContext }: Pick<ClusterSpec, 'podSecurityContext'>,
  defaults: ClusterSpec['podSecurityContext'] = JOB_IDS,
): SecurityContext {
  return {
    runAsNonRoot: true,
    ...(podSecurityContext ?? defaults),
    seccompProfile: { type: 'RuntimeDefault' },
  };
}

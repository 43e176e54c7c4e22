import { type OpenBaoRestore, type RestoreSpec, restoreSpecOf } from '../../api/restore.ts';
import { asFailure, Failure, sentence } from '../../base/failure.ts';
import { isOwnedBy, type KubeObject, type Stored } from '../../kube/object.ts';
import { clusterNameIn, isLiveClusterOf, OpenBaoRestores } from '../../model/restores.ts';
import { type ClusterContext, contextOf, type ReadContext } from '../model/context.ts';
import type { Operator } from '../model/operator.ts';

/** A restore together with its cluster, for steps that observe: it cannot write. */
export interface RestoreReadContext extends ReadContext {
  readonly restore: Stored<OpenBaoRestore>;
  readonly wanted: RestoreSpec;
}

/** A restore together with its cluster, for steps that act. */
export type RestoreContext = ClusterContext & Pick<RestoreReadContext, 'restore' | 'wanted'>;

/** Why a restore has no {@link RestoreContext}. */
export interface MissingContext {
  readonly absence: string;
  /** Whether the cluster is gone or out of the operator's reach. */
  readonly isGone: boolean;
}

/** Milliseconds since the current phase began. */
export function timeInPhase({ operator, restore }: Pick<RestoreReadContext, 'operator' | 'restore'>): number {
  return operator.now().getTime() - phaseStart(restore).getTime();
}

/** When the current phase began. */
export function phaseStart({ status, metadata }: RestoreContext['restore']): Date {
  return new Date(status?.phaseTime ?? metadata.creationTimestamp);
}

/** The context of a restore, or why its cluster cannot be reconciled. */
export async function restoreContextOf(
  operator: Operator,
  restore: Stored<OpenBaoRestore>,
  signal: AbortSignal,
): Promise<RestoreContext | MissingContext> {
  const { namespace } = restore.metadata;
  const name = clusterNameIn(restore);
  const cluster = operator.clusters.get(`${namespace}/${name}`);
  if (!isLiveClusterOf(cluster, restore)) {
    const field = restore.spec?.cluster === undefined ? 'spec.partial.cluster' : 'spec.cluster';
    const absence = `${field}: OpenBaoCluster ${name} does not exist in namespace ${namespace}`;
    return { isGone: true, absence };
  }
  // The permission comes a moment after the first cluster, or with an OpenBaoTenant.
  if (!(await hasPermission(operator, restore, signal))) {
    const absence = `the operator has no permissions in namespace ${namespace}. Create an OpenBaoTenant there`;
    return { isGone: true, absence };
  }
  try {
    const wanted = restoreSpecOf(restore);
    // The number of members stays as it is until the restore has ended.
    return { ...contextOf(operator, cluster, signal, { keepsSize: true }), restore, wanted };
  } catch (error) {
    return { isGone: false, absence: sentence(asFailure(error)) };
  }
}

async function hasPermission(
  { namespaces }: Operator,
  restore: Stored<OpenBaoRestore>,
  signal: AbortSignal,
): Promise<boolean> {
  const { namespace } = restore.metadata;
  // Revoked permissions must not block the deletion of a restore.
  if (restore.metadata.deletionTimestamp !== undefined && !(await namespaces.hasAccess(namespace, signal)))
    return false;
  return namespaces.watch(namespace, signal);
}

/**
 * Checks that an existing object belongs to a restore.
 * @throws {Failure} `config` if the user has to delete it, `kubernetes-refused` if Kubernetes is about to delete it
 */
export function requireOwned(restore: Stored<OpenBaoRestore>, kind: string, there: Stored<KubeObject>): void {
  if (isOwnedBy(restore, there)) return;
  const { name, ownerReferences = [] } = there.metadata;
  // Left by a restore of the same name that was just deleted.
  const isLeaving = ownerReferences.some((owner) => owner.kind === OpenBaoRestores.kind);
  const code = isLeaving ? 'kubernetes-refused' : 'config';
  throw new Failure(code, `${kind} ${name} already exists and belongs to something else`, {
    hint: 'Delete it if you do not need it.',
  });
}

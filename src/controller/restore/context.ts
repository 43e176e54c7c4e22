import { restoreSpecOf, type OpenBaoRestore, type RestoreSpec } from '../../api/restore.ts';
import { asFailure, Failure, sentence } from '../../base/failure.ts';
import type { KubeObject, Stored } from '../../kube/object.ts';
import { contextOf, type ClusterContext } from '../model/context.ts';
import type { Operator } from '../model/operator.ts';
import { OpenBaoRestores } from '../../model/restores.ts';

/** What a reconcile of a restore works with: the restore, and the cluster that it is about. */
export interface RestoreContext extends ClusterContext {
  readonly restore: Stored<OpenBaoRestore>;
  readonly wanted: RestoreSpec;
}

/** Why there is no such context. */
export interface Absence {
  readonly absence: string;
  /** Whether nothing is left that the operator could work on. */
  readonly isGone: boolean;
}

/** Milliseconds since a restore came to the phase in which it is. */
export function timeInPhase({ operator, restore }: Pick<RestoreContext, 'operator' | 'restore'>): number {
  return operator.now().getTime() - phaseStart(restore).getTime();
}

/** When a restore came to the phase in which it is. */
export function phaseStart({ status, metadata }: RestoreContext['restore']): Date {
  return new Date(status?.phaseTime ?? metadata.creationTimestamp);
}

/** The context of a restore, or why its cluster cannot be reconciled. */
export async function restoreContextOf(
  operator: Operator,
  restore: Stored<OpenBaoRestore>,
  signal: AbortSignal,
): Promise<RestoreContext | Absence> {
  const { namespace } = restore.metadata;
  const name = restore.spec?.cluster ?? '';
  const cluster = operator.clusters.get(`${namespace}/${name}`);
  if (cluster === undefined || cluster.metadata.deletionTimestamp !== undefined) {
    const absence = `spec.cluster: OpenBaoCluster ${name} does not exist in namespace ${namespace}`;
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
  // Permissions that were taken away must not keep a restore from being deleted.
  if (restore.metadata.deletionTimestamp !== undefined && !(await namespaces.hasAccess(namespace, signal)))
    return false;
  return namespaces.watch(namespace, signal);
}

/** Whether an object was made for a restore. */
export function isOwned(
  { metadata: { uid } }: Stored<OpenBaoRestore>,
  { metadata }: Stored<KubeObject>,
): boolean {
  return metadata.ownerReferences?.some((owner) => owner.uid === uid) === true;
}

/**
 * Makes sure that an object with the name of one of a restore belongs to it.
 * @throws {Failure} `config` for one that people have to delete, `kubernetes-refused` for one that Kubernetes is about to delete
 */
export function requireOwned(restore: Stored<OpenBaoRestore>, kind: string, there: Stored<KubeObject>): void {
  if (isOwned(restore, there)) return;
  const { name, ownerReferences = [] } = there.metadata;
  // That of a restore which had the same name, and was deleted a moment ago.
  const isLeaving = ownerReferences.some((owner) => owner.kind === OpenBaoRestores.kind);
  const code = isLeaving ? 'kubernetes-refused' : 'config';
  throw new Failure(code, `${kind} ${name} already exists and belongs to something else`, {
    hint: 'Delete it if you do not need it.',
  });
}

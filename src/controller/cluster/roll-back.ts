/**
 * The operator's part in `kubectl openbao roll-back`: it keeps still while the plugin replaces a cluster. The record
 * says so, and not the spec, so a sync from Git cannot interfere.
 */
import { command } from '../../advice/actions.ts';
import { Failure } from '../../base/failure.ts';
import { ConfigMap } from '../../kube/kinds.ts';
import { keyOf } from '../../kube/object.ts';
import { type RollBack, rollBackIn, rollBackRef } from '../../model/roll-back.ts';
import type { ClusterContext } from '../model/context.ts';
import type { StalledMode } from './mode.ts';

type Subject = Pick<ClusterContext, 'operator' | 'cluster' | 'signal'>;

/** A cluster that waits for a roll-back. */
export interface RollBackWait {
  readonly mode: StalledMode;
  /** Whether it is the cluster with the upgraded data. Any other must not take the members or volumes of that one. */
  readonly isReplaced: boolean;
}

/**
 * Whether a cluster has to wait for a roll-back. Deletes the record of one that was given up: the spec has changed
 * before the plugin deleted the cluster.
 */
export async function followRollBack(subject: Subject): Promise<RollBackWait | undefined> {
  const { operator, cluster, signal } = subject;
  const { uid, generation } = cluster.metadata;
  const record = operator.configMaps.get(keyOf(rollBackRef(cluster.metadata)));
  const rollBack = rollBackIn(record);
  if (record === undefined || rollBack === undefined) return undefined;
  const isReplaced = uid === rollBack.cluster.uid;
  if (isReplaced && generation > rollBack.cluster.generation) {
    const { uid: recordUid, resourceVersion } = record.metadata;
    await operator.client.delete(ConfigMap, record.metadata, { uid: recordUid, resourceVersion }, signal);
    return undefined;
  }
  if (rollBack.successor !== undefined && !seesOldClaims(subject, rollBack)) return undefined;
  return { isReplaced, mode: { name: 'stalled', reason: 'RollingBack', failure: unfinished(subject, rollBack) } };
}

/** Whether the cache still has a claim that the plugin has deleted. It would count as the data of the new cluster. */
function seesOldClaims({ operator, cluster }: Subject, { claims }: RollBack): boolean {
  const { namespace } = cluster.metadata;
  return claims.some(({ name, uid }) => operator.claims.get(keyOf({ namespace, name }))?.metadata.uid === uid);
}

function unfinished({ cluster: { metadata } }: Subject, { version, key }: RollBack): Failure {
  const finish = command('rollBack', { cluster: metadata.name }, metadata.namespace);
  return new Failure('config', `a roll-back to OpenBao ${version} with ${key} has begun`, {
    hint: `If its command no longer runs, finish it: ${finish}`,
  });
}

/** Whether a roll-back deletes this cluster, whose seal key its successor needs. It asks the API server. */
export async function isDeletedByRollBack({ operator, cluster, signal }: Subject): Promise<boolean> {
  const rollBack = rollBackIn(await operator.client.get(ConfigMap, rollBackRef(cluster.metadata), signal));
  return rollBack !== undefined && rollBack.successor === undefined;
}

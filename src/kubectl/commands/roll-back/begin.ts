/** The first half of a roll-back, up to the deletion of the OpenBaoCluster. If it gives up, it is undone. */
import { conditionOf } from '../../../advice/subject.ts';
import type { OpenBaoCluster } from '../../../api/cluster/resource.ts';
import { asFailure, Failure } from '../../../base/failure.ts';
import { sentences } from '../../../base/words.ts';
import { latestBackupBytes } from '../../../health/history.ts';
import { isRefusal } from '../../../kube/failure.ts';
import { ConfigMap, Service } from '../../../kube/kinds.ts';
import type { KubeObject, Stored } from '../../../kube/object.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import type { RollBack } from '../../../model/roll-back.ts';
import type { Access } from '../../connection/access.ts';
import { listClientServices, listDataClaims } from './objects.ts';
import { deleteRecord, howToFinish, type RecordedRollBack, storeRollBack } from './record.ts';
import { waitAtMost, waitForStep } from './wait.ts';

type Cluster = Stored<OpenBaoCluster>;
type Client = Pick<Access, 'client'>;

/** What a user has confirmed. */
export interface RollBackOrder extends Pick<RollBack, 'version' | 'key' | 'upgraded' | 'keepsDisks'> {
  readonly cluster: Cluster;
  /** An attempt that was cut off before it deleted the cluster. */
  readonly earlier?: RecordedRollBack | undefined;
}

/** Milliseconds for the operator to notice the record. */
const OPERATOR_TIMEOUT_MS = 2 * 60_000;
/** Milliseconds for undoing, which goes on after Ctrl-C. */
const UNDO_TIMEOUT_MS = 30_000;

/**
 * Records a roll-back, and deletes the cluster. Its Secrets, its claims and its Services for clients stay.
 * @throws {Failure} whose hint says whether the cluster is as before, or the roll-back has to be finished
 */
export async function beginRollBack(
  access: Client,
  order: RollBackOrder,
  signal: AbortSignal,
): Promise<RecordedRollBack> {
  const rollBack = await record(access, order);
  try {
    await untilOperatorWaits(access, rollBack, signal);
    // A Service without an owner keeps its address and its load balancer.
    for (const { metadata } of await listClientServices(access.client, rollBack.ref))
      await access.client.patch(Service, metadata, { metadata: { ownerReferences: [] } });
    await waitForStep('the cluster can be deleted', signal, () => deleteIfUnchanged(access, rollBack));
    return rollBack;
  } catch (error) {
    const failure = asFailure(error);
    const isUndone = await undo(access, rollBack).catch(() => false);
    const state = isUndone ? `The roll-back is undone: ${rollBack.ref.name} is as before.` : howToFinish(rollBack);
    throw failure.with({ hint: sentences(failure.hintWords, state) });
  }
}

async function record(
  access: Client,
  { cluster: confirmed, earlier, ...order }: RollBackOrder,
): Promise<RecordedRollBack> {
  const { namespace, name, uid, generation } = confirmed.metadata;
  const ref = { namespace, name };
  // Only an object that is read by its name has the owners of its fields.
  const now = requireUnchanged(await access.client.get(OpenBaoClusters, ref), { uid, generation });
  const { labels, annotations, ownerReferences, managedFields } = (now as Stored<KubeObject>).metadata;
  const claims = (await listDataClaims(access.client, ref)).map(({ metadata, spec }) => ({
    name: metadata.name,
    uid: metadata.uid,
    volume: spec?.volumeName,
  }));
  const cluster = { uid, generation, labels, annotations, ownerReferences, managedFields, spec: now.spec };
  const bytes = latestBackupBytes(now.status?.backup);
  return storeRollBack(access, { ref, rollBack: { ...order, bytes, claims, cluster } as RollBack }, earlier?.record);
}

function requireUnchanged(now: Cluster | undefined, before: Pick<RollBack['cluster'], 'uid' | 'generation'>): Cluster {
  if (now?.metadata.uid === before.uid && now.metadata.generation === before.generation) return now;
  throw new Failure('config', 'the spec of the cluster has changed meanwhile', {
    hint: 'If a sync from Git has done that, set the version back there. Then run the command again.',
  });
}

/** The operator would take the Services back, and with `deletionPolicy: Delete` delete the seal key. */
async function untilOperatorWaits({ client }: Client, rollBack: RecordedRollBack, signal: AbortSignal): Promise<void> {
  const waits = await waitAtMost(OPERATOR_TIMEOUT_MS, signal, async () => {
    const cluster = requireUnchanged(await client.get(OpenBaoClusters, rollBack.ref), rollBack.cluster);
    return conditionOf({ cluster }, 'Stalled', 'True')?.reason === 'RollingBack';
  });
  if (waits) return;
  throw new Failure('config', 'the operator has not noticed the roll-back', {
    hint: 'Check that it runs.',
  });
}

/** False if the cluster has changed in another way than its spec, as by a new status. */
async function deleteIfUnchanged({ client }: Client, rollBack: RecordedRollBack): Promise<boolean> {
  const now = await client.get(OpenBaoClusters, rollBack.ref);
  if (!isUntouched(now, rollBack)) return true;
  const { uid, resourceVersion } = requireUnchanged(now, rollBack.cluster).metadata;
  if ((await client.get(ConfigMap, rollBack.record))?.metadata.resourceVersion !== rollBack.record.resourceVersion)
    throw new Failure('config', `the record ${rollBack.record.name} has changed, perhaps by another roll-back`);
  try {
    await client.delete(OpenBaoClusters, rollBack.ref, { uid, resourceVersion });
    return true;
  } catch (error) {
    if (isRefusal(error, 'Conflict')) return false;
    throw error;
  }
}

/** Whether a cluster is the one with the upgraded data, and its deletion has not begun. */
export function isUntouched(cluster: Cluster | undefined, rollBack: RollBack): boolean {
  return cluster?.metadata.uid === rollBack.cluster.uid && cluster.metadata.deletionTimestamp === undefined;
}

/** Deletes the record, after which the operator takes the Services back. False if it is too late for that. */
async function undo(access: Client, rollBack: RecordedRollBack): Promise<boolean> {
  const now = await access.client.get(OpenBaoClusters, rollBack.ref, AbortSignal.timeout(UNDO_TIMEOUT_MS));
  if (!isUntouched(now, rollBack)) return false;
  await deleteRecord(access, rollBack);
  return true;
}

import { isExternal, type OpenBaoCluster, specOf } from '../../api/cluster/resource.ts';
import type { WatchSource } from '../../kube/controller.ts';
import { Secret } from '../../kube/kinds.ts';
import { type Key, keyOf, type Stored } from '../../kube/object.ts';
import { namesOf } from '../../model/names.ts';
import type { Operator } from '../model/operator.ts';
import { polling } from './polling.ts';

/** Milliseconds between two reads of a seal key's Secret: the time for which conditions may miss its loss. */
const POLL_INTERVAL_MS = 60_000;

type Poller = Pick<Operator, 'client' | 'clusters' | 'log'>;

/**
 * Reports clusters whose static seal key was deleted, replaced or put back. It polls, since a watch would need the
 * permission to list all Secrets. The first poll of a cluster reports it too: the Secret may have changed since its
 * last reconcile.
 */
export function sealKeyChanges(operator: Poller): WatchSource {
  let versions: ReadonlyMap<Key, string> = new Map();
  return polling(operator.clusters.synced, POLL_INTERVAL_MS, async (add, signal) => {
    versions = await poll(operator, versions, add, signal);
  });
}

/** Reads one Secret after the other, and returns their resource versions by cluster. Never rejects. */
async function poll(
  { client, clusters, log }: Poller,
  before: ReadonlyMap<Key, string>,
  add: (key: Key) => void,
  signal: AbortSignal,
): Promise<Map<Key, string>> {
  const versions = new Map<Key, string>();
  for (const cluster of clusters.list()) {
    const key = keyOf(cluster.metadata);
    try {
      if (!needsSealKey(cluster)) continue;
      const { namespace, unsealKey: name } = namesOf(cluster);
      const secret = await client.get(Secret, { namespace, name }, signal);
      versions.set(key, secret?.metadata.resourceVersion ?? '');
      // A Secret that was put back and deleted again between two polls has no version that shows it.
      const isUnreported = secret === undefined && !isReportedMissing(cluster);
      if (isUnreported || versions.get(key) !== before.get(key)) add(key);
    } catch (error) {
      if (signal.aborted) break;
      // The reconcile reports an invalid spec or a missing permission.
      log.debug({ err: error, key }, 'cannot check the seal key');
    }
  }
  return versions;
}

function needsSealKey(cluster: Stored<OpenBaoCluster>): boolean {
  return cluster.status?.initialized === true && !isExternal(cluster) && specOf(cluster).unseal.type === 'static';
}

function isReportedMissing({ status }: Stored<OpenBaoCluster>): boolean {
  return status?.unusableSecrets?.some(({ field, exists }) => field === 'spec.unseal' && !exists) === true;
}

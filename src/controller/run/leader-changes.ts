import { isExternal } from '../../api/cluster/resource.ts';
import { reportsOutage } from '../../api/condition.ts';
import { forEachConcurrently } from '../../base/concurrently.ts';
import type { WatchSource } from '../../kube/controller.ts';
import { type Key, keyOf } from '../../kube/object.ts';
import { checkLeader, isOutage } from '../cluster/leader-check.ts';
import { readMembers } from '../cluster/observe.ts';
import { contextOf } from '../model/context.ts';
import type { Operator } from '../model/operator.ts';
import { SecretCache } from '../model/secret-cache.ts';
import { polling } from './polling.ts';

/**
 * Milliseconds between two probes of a leader. With the plugin's minute of grace, `status` asks for attention within
 * two minutes.
 */
const POLL_INTERVAL_MS = 30_000;
/** Leaders that are probed at the same time. One that does not respond takes eight seconds. */
const CONCURRENCY = 32;

/**
 * Reports clusters whose leader has begun or ceased to fail requests. Nothing in Kubernetes changes when that happens.
 */
export function leaderChanges(operator: Operator): WatchSource {
  // The CA is read again only after a probe has failed, so a cluster that serves costs Kubernetes no request.
  let trusted: ReadonlyMap<Key, SecretCache> = new Map();
  return polling(operator.clusters.synced, POLL_INTERVAL_MS, async (add, signal) => {
    const served = new Map<Key, SecretCache>();
    const clusters = operator.clusters.list().filter((one) => one.status?.initialized === true && !isExternal(one));
    await forEachConcurrently(
      clusters,
      async (cluster) => {
        const key = keyOf(cluster.metadata);
        try {
          const secrets = trusted.get(key) ?? new SecretCache(operator.client, cluster.metadata.namespace, signal);
          const ctx = contextOf(operator, cluster, signal, { secrets });
          const check = await checkLeader(ctx, readMembers(ctx));
          if (check?.outcome === 'serves') served.set(key, secrets);
          if (isOutage(check) !== reportsOutage(cluster.status)) add(key);
        } catch (error) {
          // The reconcile reports an invalid spec or a missing permission.
          if (!signal.aborted) operator.log.debug({ err: error, key }, 'cannot probe the leader');
        }
      },
      CONCURRENCY,
    );
    trusted = served;
  });
}

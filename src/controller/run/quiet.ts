import type { ControllerOptions } from '../../kube/controller.ts';
import type { Key } from '../../kube/object.ts';
import type { Operator } from '../model/operator.ts';

type Reconcile = ControllerOptions['reconcile'];

/**
 * A cluster is polled after `SHARE` of the time for which it has not changed, but at least every `LONGEST_MS`
 * milliseconds.
 */
const SHARE = 0.1;
const LONGEST_MS = 2 * 60_000;

/**
 * Polls a cluster less often the longer it stays as it is: whatever it waits for may take days. Changes of watched
 * objects are still reconciled at once.
 */
export function slowWhenQuiet({ clusters, now }: Pick<Operator, 'clusters' | 'now'>, reconcile: Reconcile): Reconcile {
  const seen = new Map<Key, { readonly version: string; readonly since: number }>();
  return async (key, signal) => {
    const result = await reconcile(key, signal);
    const version = clusters.get(key)?.metadata.resourceVersion;
    if (version === undefined || result?.requeueAfter === undefined) {
      seen.delete(key);
      return result;
    }
    const time = now().getTime();
    const last = seen.get(key);
    const since = last?.version === version ? last.since : time;
    seen.set(key, { version, since });
    return { requeueAfter: Math.max(result.requeueAfter, Math.min((time - since) * SHARE, LONGEST_MS)) };
  };
}

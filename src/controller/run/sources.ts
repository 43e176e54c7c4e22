import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { owns, reconciles, watches, type WatchSource } from '../../kube/controller.ts';
import type { Informer } from '../../kube/informer.ts';
import { type Key, keyOf, type KubeObject, type Stored } from '../../kube/object.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { clusterNameIn, OpenBaoRestores, restoresOf } from '../../model/restores.ts';
import type { Operator } from '../model/operator.ts';
import { leaderChanges } from './leader-changes.ts';
import {
  ofApplied,
  ofClaim,
  ofCluster,
  ofJob,
  ofOwnRestore,
  ofPod,
  ofRestore,
  ofRestoredCluster,
  ofStatefulSet,
} from './relevant.ts';
import { sealKeyChanges } from './seal-key-changes.ts';

/** Milliseconds for which changes are collected: a pod, its Job and its StatefulSet change together. */
const BATCH_WINDOW_MS = 250;

/**
 * The changes that start the reconcile of a cluster.
 * @param applied informers for the objects that clusters own, except StatefulSets
 */
export function clusterSource(operator: Operator, applied: readonly Informer<KubeObject>[]): WatchSource {
  const { clusters, statefulSets, pods, jobs, claims, configMaps, restores } = operator;
  return batched([
    reconciles(clusters, ofCluster),
    ...applied.map((informer) => owns(informer, OpenBaoClusters, ofApplied)),
    owns(statefulSets, OpenBaoClusters, ofStatefulSet),
    watches(pods, clusterOf, ofPod),
    watches(jobs, clusterOf, ofJob),
    watches(claims, clusterOf, ofClaim),
    // The record of a roll-back has no owner.
    watches(configMaps, clusterOf, ofApplied),
    watches(restores, (restore) => [`${restore.metadata.namespace}/${clusterNameIn(restore)}`], ofRestore),
    sealKeyChanges(operator),
    leaderChanges(operator),
  ]);
}

/**
 * The changes that start the reconcile of a restore. One that has not ended is also polled, so a missed change only
 * delays it.
 */
export function restoreSources(operator: Operator): WatchSource[] {
  const { restores, jobs, clusters } = operator;
  const pendingRestores = ({ metadata: { namespace, name } }: Stored<OpenBaoCluster>): Key[] =>
    restoresOf(operator, { namespace, cluster: name }).map(({ metadata }) => keyOf(metadata));
  return [
    reconciles(restores, ofOwnRestore),
    owns(jobs, OpenBaoRestores, ofJob),
    watches(clusters, pendingRestores, ofRestoredCluster),
  ];
}

/**
 * Joins sources into one that reports a key {@link BATCH_WINDOW_MS} after its first change, once for all changes until
 * then.
 */
export function batched(sources: readonly WatchSource[]): WatchSource {
  return {
    synced: Promise.all(sources.map(({ synced }) => synced)).then(() => undefined),
    feed(add) {
      const timers = new Map<Key, NodeJS.Timeout>();
      const flush = (key: Key): void => {
        timers.delete(key);
        add(key);
      };
      const collect = (key: Key): void => {
        if (!timers.has(key)) timers.set(key, setTimeout(flush, BATCH_WINDOW_MS, key));
      };
      const stops = sources.map(({ feed }) => feed(collect));
      return () => {
        for (const stop of stops) stop();
        for (const timer of timers.values()) clearTimeout(timer);
      };
    },
  };
}

/** The cluster that an object belongs to, by its label: its owner is a StatefulSet, Job or CronJob. */
function clusterOf({ metadata }: KubeObject): Key[] {
  const name = metadata?.labels?.['app.kubernetes.io/instance'];
  return name === undefined ? [] : [`${metadata?.namespace ?? ''}/${name}`];
}

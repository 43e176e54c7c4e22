import { asFailure, Failure } from '../../base/failure.ts';
import type { Result } from '../../kube/controller.ts';
import { isRefusal } from '../../kube/failure.ts';
import { type Key, keyOf, refOf } from '../../kube/object.ts';
import { type ClusterContext, contextOf } from '../model/context.ts';
import type { Operator } from '../model/operator.ts';
import { SecretCache } from '../model/secret-cache.ts';
import { awaitsReport } from '../model/uncached-pods.ts';
import { adoptClaims } from './adopt-claims.ts';
import { unobservedConditions, unservedConditions } from './conditions.ts';
import { finalizeCluster, followDeletionPolicy } from './deletion.ts';
import { serveEmergencyLogin } from './emergency-login.ts';
import { modeOf, type StalledMode } from './mode.ts';
import { runPipeline } from './pipeline.ts';
import { RECHECK_INTERVAL_MS } from './requeue.ts';
import { followRollBack, type RollBackWait } from './roll-back.ts';
import { storeOwnVersion, writeBlindStatus } from './status.ts';
import { deleteStrayJobs } from './stray-jobs.ts';

/** Milliseconds between reconciles while the operator has no permissions in the namespace. */
const PERMISSIONS_POLL_INTERVAL_MS = 10_000;
/**
 * Milliseconds for which missing permissions of a new cluster are not reported: the provisioner is about to grant them.
 */
const GRACE_PERIOD_MS = 5_000;

/** Milliseconds for a claim that was just labelled, or the pod of a Job, to reach the cache. */
const CACHE_DELAY_MS = 1_000;

/**
 * Milliseconds for which reconciles may fail before the status says so: as long as `Ready` may take to follow the
 * leader. Most such failures are conflicts, and pass with the next attempt.
 */
const FAILING_MS = 2 * 60_000;

/** What a reconcile has even if the spec is invalid. */
type Subject = Pick<ClusterContext, 'operator' | 'cluster' | 'secrets' | 'signal'>;

/** Moves a cluster one safe step towards its spec, and reports the result in its status. */
export async function reconcileCluster(operator: Operator, key: Key, signal: AbortSignal): Promise<Result | undefined> {
  const { failingSince } = operator;
  try {
    const result = (await waitForCrds(operator, key, signal)) ?? (await attempt(operator, key, signal));
    failingSince.delete(key);
    return result;
  } catch (error) {
    if (!failingSince.has(key)) failingSince.set(key, operator.now().getTime());
    throw error;
  }
}

async function attempt(operator: Operator, key: Key, signal: AbortSignal): Promise<Result | undefined> {
  const { namespace = '' } = refOf(key);
  const cluster = operator.clusters.get(key);
  if (operator.clusters.list(namespace).length === 0) operator.namespaces.unwatch(namespace);
  if (cluster === undefined) return undefined;
  if (cluster.metadata.deletionTimestamp !== undefined) {
    await finalizeCluster(operator, cluster, signal);
    return undefined;
  }
  const secrets = new SecretCache(operator.client, namespace, signal);
  const subject = { operator, cluster, secrets, signal };
  try {
    if (!(await operator.namespaces.watch(namespace, signal))) return await waitForPermissions(subject);
    const wait = await followRollBack(subject);
    if (wait !== undefined) return await waitForRollBack(subject, wait);
    await followDeletionPolicy(operator, cluster, signal);
    const ctx = contextOf(operator, cluster, signal, { secrets });
    await serveEmergencyLogin(ctx);
    await deleteStrayJobs(ctx);
    if ((await adoptClaims(ctx)) || (await awaitsReport(ctx))) return { requeueAfter: CACHE_DELAY_MS };
    return { requeueAfter: await runPipeline(ctx, modeOf(ctx)) };
  } catch (error) {
    return handleFailure(subject, error);
  }
}

/** Reports CRDs of another version, which are not watched; undefined if the reconcile may begin. */
async function waitForCrds(operator: Operator, key: Key, signal: AbortSignal): Promise<Result | undefined> {
  const cluster = operator.clusters.get(key);
  if (cluster === undefined || cluster.metadata.deletionTimestamp !== undefined) return undefined;
  const subject = { operator, cluster, signal };
  const failure = await storeOwnVersion(subject);
  if (failure === undefined) return undefined;
  await writeBlindStatus(subject, unobservedConditions({ name: 'stalled', failure, reason: 'OtherCrds' }));
  return { requeueAfter: RECHECK_INTERVAL_MS };
}

/** Only reports. The members and volumes that a new cluster would see are still those of the old one. */
async function waitForRollBack(subject: Subject, { mode, isReplaced }: RollBackWait): Promise<Result> {
  await (isReplaced ? stall(subject, mode) : writeBlindStatus(subject, unobservedConditions(mode)));
  return { requeueAfter: RECHECK_INTERVAL_MS };
}

/**
 * Reports a failure that a user has to fix, or that lasts. All but `config` are also rethrown, so that they are retried
 * with backoff.
 */
async function handleFailure(subject: Subject, error: unknown): Promise<Result> {
  const { operator, cluster, signal } = subject;
  if (isRefusal(error, 'Forbidden') && !(await operator.namespaces.hasAccess(cluster.metadata.namespace, signal)))
    return waitForPermissions(subject);
  const failure = asFailure(error);
  if (failure.code === 'config' || isRefusal(error, 'Forbidden', 'Invalid', 'BadRequest'))
    await stall(subject, { name: 'stalled', failure });
  else if (keepsFailing(subject)) await stall(subject, { name: 'stalled', failure: lasting(failure) });
  if (failure.code !== 'config') throw error;
  // The cause may be an object that is not watched, such as a Secret.
  return { requeueAfter: RECHECK_INTERVAL_MS };
}

function keepsFailing({ operator, cluster, signal }: Subject): boolean {
  const since = operator.failingSince.get(keyOf(cluster.metadata)) ?? Infinity;
  return !signal.aborted && operator.now().getTime() - since > FAILING_MS;
}

function lasting({ code, message }: Failure): Failure {
  return new Failure(code, `the operator keeps failing: ${message}`, {
    hint: 'It tries again by itself, and its log has each attempt.',
  });
}

/** Runs the pipeline again without touching the members, so that backups and conditions stay current. */
async function stall(subject: Subject, mode: StalledMode): Promise<void> {
  const { operator, cluster, secrets, signal } = subject;
  try {
    await runPipeline(contextOf(operator, cluster, signal, { secrets }), mode);
  } catch (error) {
    signal.throwIfAborted();
    operator.log.warn({ err: error, cluster: cluster.metadata.name }, 'cannot read the state of a cluster');
    await writeBlindStatus(subject, unobservedConditions(mode));
  }
}

/**
 * Waits for the operator's permissions in the namespace, and reports their lack after a grace period. Permissions come
 * a moment after the first cluster of a namespace, or with an OpenBaoTenant, which is not watched here.
 */
async function waitForPermissions(subject: Subject): Promise<Result> {
  const { operator, cluster } = subject;
  const age = operator.now().getTime() - Date.parse(cluster.metadata.creationTimestamp);
  if (age < GRACE_PERIOD_MS) return { requeueAfter: 500 };
  await writeBlindStatus(subject, unservedConditions(cluster));
  return { requeueAfter: PERMISSIONS_POLL_INTERVAL_MS };
}

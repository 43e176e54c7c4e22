import { crc32 } from 'node:zlib';
import { type Condition, findCondition, type Finding } from '../../../api/condition.ts';
import { differ } from '../../../archive/fit.ts';
import { type BackupStatus, uncountedOutcomes } from '../../../health/history.ts';
import type { JobOutcome } from '../../../health/job-outcome.ts';
import { isListingDue, LIST_BACKUPS } from '../../../health/losses.ts';
import { TARGET, targetUrl } from '../../../health/target.ts';
import type { Job } from '../../../kube/kinds.ts';
import type { KubeManifest } from '../../../kube/object.ts';
import { checkedRole } from '../../../model/backup-login.ts';
import { labelsOf } from '../../../model/names.ts';
import { executorJob } from '../../manifests/executor-pod.ts';
import { storageBlocked } from '../../manifests/network-policies.ts';
import { isCounted, isRunning, isStuck, outcomesOf } from '../../model/backup-runs.ts';
import type { ReadContext } from '../../model/context.ts';
import { hasSameDigest, withDigest } from '../../model/job-digest.ts';
import { BACKUP_LOGIN, loginNotAsked } from '../../openbao/backup-role.ts';
import { failedAtServer, hasSameLogin, loginIn, type TriedLogin } from './login.ts';
import { executorInput } from './objects.ts';
import type { ObservedBackups } from './observe.ts';
import { isTriedByJob, loginAfterRestore, restoredTime } from './restored-login.ts';
import type { BackupChange } from './steps.ts';

/** Milliseconds after which a login that OpenBao has refused is tried again. */
const LOGIN_RETRY_INTERVAL_MS = 30_000;

/**
 * Seconds for which a finished inventory Job stays, at least and at most. One that failed is repeated only after that.
 */
const INVENTORY_TTL_SECONDS = 300;
const MAX_TTL_SECONDS = 3_600;

/**
 * Milliseconds over which the listings after a start of the operator are spread, so that their pods do not all start at
 * once.
 */
const START_SPREAD_MS = 3 * 60_000;

interface InventoryPlan {
  readonly triedLogin: TriedLogin | undefined;
  readonly steps: readonly BackupChange[];
}

/**
 * Decides whether to start the Job that lists the bucket. It also tries the login where the operator cannot check it,
 * again after each restore, and from a refused run until the login works again.
 * @param isClosed whether OpenBao cannot accept any login now
 */
export function planInventory(
  ctx: ReadContext,
  observed: ObservedBackups,
  status: BackupStatus,
  isClosed: boolean,
): InventoryPlan {
  const check = inventoryJob(ctx, observed, 'check');
  const triedLogin =
    loginAfterRestore(ctx) ?? (isTriedByJob(ctx) ? lastLogin : loginAfterRefusal)(ctx, observed, check);
  if (isBlocked(ctx, observed)) return { triedLogin, steps: [] };
  const job = isClosed
    ? listingForEmptyServers(ctx, observed, status)
    : dueJob(ctx, observed, status, { check, login: triedLogin?.finding });
  return {
    triedLogin,
    steps: job ? [{ action: 'replaceJob', job, previous: observed.inventories[0]?.job }] : [],
  };
}

function dueJob(
  ctx: ReadContext,
  observed: ObservedBackups,
  status: BackupStatus,
  { check, login }: { readonly check: KubeManifest<Job>; readonly login: Finding<'BackupLogin'> | undefined },
): KubeManifest<Job> | undefined {
  const isTried = isTriedByJob(ctx) || login?.status === 'False';
  if (isListed(status) && (!isTried || login?.status === 'True')) return dueListing(ctx, observed, status);
  return dueCheck(ctx, observed, isTried ? check : inventoryJob(ctx, observed, 'list'));
}

/** The first listing for empty servers, which tells a new installation from one that has lost its data. */
function listingForEmptyServers(
  ctx: ReadContext,
  observed: ObservedBackups,
  status: BackupStatus,
): KubeManifest<Job> | undefined {
  if (ctx.cluster.status?.external?.isEmpty !== true || isListed(status)) return undefined;
  return dueCheck(ctx, observed, inventoryJob(ctx, observed, 'list'));
}

function isBlocked({ spec }: ReadContext, { secrets }: ObservedBackups): boolean {
  return secrets.problem !== undefined || storageBlocked(spec) !== undefined;
}

function isListed({ target, targetFailure }: BackupStatus): boolean {
  return target !== undefined && targetFailure === undefined;
}

/**
 * Milliseconds until the bucket is to be listed because the operator has started; infinite once it was. Whatever took
 * the operator away may have hit the bucket too.
 */
export function untilListingAfterStart({ operator, cluster }: ReadContext, { listedTime }: BackupStatus): number {
  const started = operator.started.getTime();
  if (listedTime === undefined || Date.parse(listedTime) >= started) return Infinity;
  return started + (crc32(cluster.metadata.uid) % START_SPREAD_MS) - operator.now().getTime();
}

/** The Job that notices deleted backups between runs, if it is due. It neither logs in nor writes. */
function dueListing(ctx: ReadContext, observed: ObservedBackups, status: BackupStatus): KubeManifest<Job> | undefined {
  const { metadata } = ctx.cluster;
  const isDue = isListingDue(status, ctx.operator.now(), {
    requested: metadata.annotations?.[LIST_BACKUPS],
    isStale: untilListingAfterStart(ctx, status) <= 0,
  });
  if (!(isDue || isStartUnproven(ctx, observed)) || observed.backups.some(isRunning)) return undefined;
  const job = inventoryJob(ctx, observed, 'list');
  const previous = observed.inventories.at(0)?.job;
  if (previous === undefined || !hasSameDigest(previous, job)) return job;
  // The previous Job stays until the stored status has its result.
  return isCounted(ctx, previous.metadata) ? job : undefined;
}

/**
 * Whether a listing has to show that Jobs can start. A new pin of the executor would otherwise fail only at the next
 * backup, and a listing that is stuck would outlast its fix.
 */
function isStartUnproven({ operator }: ReadContext, { spec, pinnedExecutor, inventories }: ObservedBackups): boolean {
  const hasRun = pinnedExecutor !== undefined && pinnedExecutor.problem === undefined;
  return (spec.executorImage !== undefined && !hasRun) || inventories.some((run) => isStuck(run, operator.now()));
}

/**
 * `job`, unless one with the same settings and credentials exists. A failed login is retried soon: the role may be on
 * its way.
 */
function dueCheck(
  ctx: ReadContext,
  { inventories: [previous] }: ObservedBackups,
  job: KubeManifest<Job>,
): KubeManifest<Job> | undefined {
  if (!hasSameDigest(previous?.job, job)) return job;
  const { outcome } = previous ?? {};
  if (outcome === undefined || !failedAtServer(outcome)) return undefined;
  return ctx.operator.now().getTime() - outcome.ended.getTime() > retryInterval(ctx) ? job : undefined;
}

/** Milliseconds between attempts to log in: short at first, longer once the login has been refused for an hour. */
function retryInterval({ operator, cluster }: ReadContext): number {
  const { lastTransitionTime = '' } =
    cluster.status?.conditions?.find(({ type, status }) => type === BACKUP_LOGIN && status === 'False') ?? {};
  const isOld = operator.now().getTime() - Date.parse(lastTransitionTime) > 3_600_000;
  return isOld ? INVENTORY_TTL_SECONDS * 1_000 : LOGIN_RETRY_INTERVAL_MS;
}

/** @param command `check` also tries the login */
function inventoryJob(
  ctx: ReadContext,
  { spec, secrets, servers }: ObservedBackups,
  command: 'check' | 'list',
): KubeManifest<Job> {
  const { names } = ctx;
  const job = {
    metadata: {
      name: names.inventory,
      namespace: names.namespace,
      labels: labelsOf(names.cluster, 'inventory'),
      annotations: { [TARGET]: targetUrl(spec.target) },
    },
    spec: { ...executorJob(executorInput(ctx, spec), command), ttlSecondsAfterFinished: INVENTORY_TTL_SECONDS },
  };
  const triedAt = command === 'check' ? servers?.clusterId : undefined;
  const marked = withDigest(job, [secrets.version, restoredTime(ctx), triedAt].join(''));
  return { ...marked, spec: { ...marked.spec, ttlSecondsAfterFinished: ttlOf(ctx) } };
}

/**
 * Seconds for which a finished inventory Job stays. The longer a store has been failing, the less often it is tried.
 * Other settings or credentials are tried at once.
 */
function ttlOf({ operator, cluster }: ReadContext): number {
  const { conditions = [], backup } = cluster.status ?? {};
  const ready = conditions.find(({ type, status }) => type === 'BackupReady' && status === 'False');
  if (ready === undefined || backup?.targetFailure === undefined) return INVENTORY_TTL_SECONDS;
  const seconds = (operator.now().getTime() - Date.parse(ready.lastTransitionTime)) / 1_000;
  return Math.min(Math.max(INVENTORY_TTL_SECONDS, Math.round(seconds / 4)), MAX_TTL_SECONDS);
}

/** Results of a backup that show whether its login works. Other failures, such as a missing leader, are temporary. */
const ABOUT_LOGIN: ReadonlySet<string | undefined> = new Set(['login-refused', 'server-forbidden', undefined]);

/**
 * The state of the login, according to the last Job that tried it with the current settings.
 * @param check the Job that would try it now
 */
function lastLogin(ctx: ReadContext, observed: ObservedBackups, check: KubeManifest<Job>): TriedLogin | undefined {
  const stored = storedLogin(ctx);
  const notAsked = stored && (stored.finding.status === 'Unknown' ? stored : { finding: loginNotAsked() });
  if (observed.servers?.areEmpty === true) return notAsked;
  const isCurrent = stored !== undefined && holdsNow(ctx, observed, stored.finding);
  const { checks, uncounted } = attemptsIn(ctx, observed, check);
  const found = [...(isCurrent ? [] : checks), ...uncounted].map((outcome) => loginIn(ctx, observed.spec, outcome));
  return found.findLast((login) => login !== undefined) ?? (isCurrent ? stored : notAsked);
}

/** Whether a stored result is about the present spec, and about the servers that respond now. */
function holdsNow(
  { cluster: { metadata, status } }: ReadContext,
  { servers }: ObservedBackups,
  found: Condition<'BackupLogin'>,
): boolean {
  const isSameSpec = found.observedGeneration === metadata.generation;
  return isSameSpec && found.status !== 'Unknown' && !differ(status?.clusterId, servers?.clusterId);
}

/**
 * The state of the login for a role that the operator checks. The operator cannot see every cause, so Jobs decide from
 * a refused run until one has logged in. Undefined at other times, and while the operator's own check names a cause.
 */
function loginAfterRefusal(
  ctx: ReadContext,
  observed: ObservedBackups,
  check: KubeManifest<Job>,
): TriedLogin | undefined {
  if (checkedRole(ctx.spec) === undefined) return undefined;
  const stored = storedLogin(ctx);
  const last = attemptsIn(ctx, observed, check)
    .uncounted.map((outcome) => loginIn(ctx, observed.spec, outcome))
    .findLast((login) => login !== undefined && login.finding.reason !== 'Unreachable');
  if (stored?.problem !== undefined) return last ?? stored;
  return stored?.finding.status !== 'False' && last?.finding.status === 'False' ? last : undefined;
}

function storedLogin({
  cluster: { status = {} },
}: ReadContext): (TriedLogin & { readonly finding: Condition<'BackupLogin'> }) | undefined {
  const finding = findCondition(status.conditions, BACKUP_LOGIN);
  return finding && { finding, problem: status.backup?.loginProblem };
}

/**
 * The checks with the current settings that have ended, and those attempts to log in that the status does not include
 * yet.
 */
function attemptsIn(
  { cluster }: ReadContext,
  { backups, inventories, servers }: ObservedBackups,
  check: KubeManifest<Job>,
): Record<'checks' | 'uncounted', JobOutcome[]> {
  const checks = outcomesOf(inventories.filter((run) => hasSameDigest(run.job, check)));
  // A run may have begun before the login or the servers changed.
  const logins = outcomesOf(backups.filter((run) => hasSameLogin(run.job, check)))
    .filter(({ report }) => !differ(report?.backup?.clusterId, servers?.clusterId))
    // A pre-restore backup may have had the token of its restore.
    .filter(({ failure, report }) => ABOUT_LOGIN.has(failure?.code) && report?.backup?.kind !== 'pre-restore');
  return { checks, uncounted: uncountedOutcomes(cluster.status?.backup ?? {}, [...checks, ...logins]) };
}

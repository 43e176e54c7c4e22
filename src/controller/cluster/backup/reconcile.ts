import type { BackupSpec } from '../../../api/cluster/backup.ts';
import { desired, type Desired } from '../../../kube/apply.ts';
import type { Finding } from '../../../kube/conditions.ts';
import { CronJob, ServiceAccount, type Job } from '../../../kube/kinds.ts';
import type { KubeManifest } from '../../../kube/object.ts';
import { backupAccount, backupCronJob } from '../../manifests/backup-cron-job.ts';
import { executorJob, type ExecutorInput } from '../../manifests/executor-pod.ts';
import { storageBlocked, storageHint } from '../../manifests/network-policies.ts';
import { rehearsalAccount, rehearsalCronJob } from '../../manifests/rehearsal-cron-job.ts';
import { ACCEPTED, uncountedOutcomes, type BackupStatus } from '../../../model/backup/history.ts';
import { isLoginTried } from '../../../model/backup/login.ts';
import { isListingDue } from '../../../model/backup/losses.ts';
import {
  isRunning,
  isActive,
  jobsOf,
  outcomesOf,
  readStuck,
  runsOf,
  type Run,
} from '../../model/backup-runs.ts';
import { targetUrl, TARGET } from '../../../model/backup/target.ts';
import type { ClusterContext } from '../../model/context.ts';
import { labelsOf } from '../../../model/names.ts';
import type { SealKeys } from '../../../model/seal-keys.ts';
import { BACKUP_LOGIN } from '../../openbao/backup-role.ts';
import { deleteLostJobs, endSidecars, hasSameDigest, replaceJob, withDigest } from '../write-jobs.ts';
import { checkSecrets, type SecretsCheck } from './check-secrets.ts';
import {
  healthFinding,
  predecessorFinding,
  readyFinding,
  retentionFinding,
  unwantedFindings,
} from './conditions.ts';
import { updateHistory } from './history.ts';
import { failedAtServer, loginFinding } from './login.ts';
import { executorInput } from './objects.ts';
import { attempt, refusedFindings, type Refusal } from './refusals.ts';
import { reconcileRehearsals, rehearsalInput } from './rehearse.ts';
import { resumeJobs } from './resume.ts';

/** Milliseconds after which obstacles are checked again: Secrets are not watched, nor is what keeps a pod from being made. */
const OBSTACLE_POLL_INTERVAL = 15_000;

/** Milliseconds after which something is tried again that Kubernetes has refused: a quota may have room by then. */
const REFUSAL_RETRY_INTERVAL = 15_000;

/** Milliseconds after which a login that OpenBao has refused is tried again. */
const LOGIN_RETRY_INTERVAL = 30_000;

/** Seconds for which a Job that has listed the target stays. One that failed is then made again, and never sooner. */
const INVENTORY_TTL = 300;

/**
 * The objects that make backups; none for a cluster without `spec.backup`. One that Kubernetes rejects stops nothing else, and is
 * reported in the status.
 * @param held whether runs are paused
 * @param refused takes what was rejected
 */
export function backupObjects(ctx: ClusterContext, held: boolean, refused: Refusal[]): Desired[] {
  const { operator, names, spec } = ctx;
  if (spec.backup === undefined) return [];
  const input = executorInput(ctx, spec.backup);
  const rehearsal = rehearsalInput(ctx, input);
  const account = rehearsal && rehearsalAccount(rehearsal);
  const unlessRefused = (type: Refusal['type'], object: Desired): Desired => ({
    ...object,
    refused: (failure) => {
      operator.log.warn(
        { err: failure, cluster: names.cluster },
        'Kubernetes rejected an object that makes backups',
      );
      refused.push({ type, failure });
    },
  });
  return [
    unlessRefused('BackupReady', desired(ServiceAccount, backupAccount(names, spec.backup))),
    unlessRefused('BackupReady', desired(CronJob, backupCronJob({ ...input, backupsSuspended: held }))),
    ...(account === undefined ? [] : [unlessRefused('BackupRestorable', desired(ServiceAccount, account))]),
    ...(rehearsal === undefined
      ? []
      : [unlessRefused('BackupRestorable', desired(CronJob, rehearsalCronJob(rehearsal)))]),
  ];
}

/** The state of the backups of a cluster after they were reconciled. */
export interface BackupResult {
  readonly status: BackupStatus | undefined;
  readonly findings: readonly Finding[];
  /** Milliseconds after which to reconcile again although nothing changed. */
  readonly requeueAfter?: number;
}

/** What the reconcile of backups has to know of the cluster. */
export interface BackupFacts {
  /** Whether runs are paused, since members change. */
  readonly held: boolean;
  /** What OpenBao says of the login of backups, now or the last time that it was asked. */
  readonly login: Finding | undefined;
  readonly sealKeys: SealKeys;
  /** Whether OpenBao cannot let anybody in now, so that trying the login has to wait. */
  readonly isClosed?: boolean;
}

/**
 * Reconciles the backups of a cluster. What Kubernetes refuses for them stops nothing else.
 * @param refused what it has refused before
 */
export async function reconcileBackups(
  ctx: ClusterContext,
  around: BackupFacts,
  refused: readonly Refusal[] = [],
): Promise<BackupResult> {
  const failures = [...refused];
  const result = await maintainBackups(ctx, around, failures);
  return failures.length === 0
    ? result
    : {
        ...result,
        findings: [...result.findings, ...refusedFindings(failures)],
        requeueAfter: REFUSAL_RETRY_INTERVAL,
      };
}

/**
 * Resumes runs that were paused, reads how others have ended, and says whether backups are healthy.
 * @param refused takes what Kubernetes refuses
 */
export async function maintainBackups(
  ctx: ClusterContext,
  around: BackupFacts,
  refused: Refusal[] = [],
): Promise<BackupResult> {
  const { backup } = ctx.spec;
  if (backup !== undefined) return maintain(ctx, backup, { ...around, refused });
  const { backup: before, conditions } = ctx.cluster.status ?? {};
  if (before === undefined) return { status: before, findings: [] };
  // Nothing is due now. Wanted again later, backups would be late from the start.
  return {
    status: { ...before, nextRun: undefined, dueSince: undefined, rehearsal: undefined },
    findings: unwantedFindings(conditions),
  };
}

async function maintain(
  ctx: ClusterContext,
  backup: BackupSpec,
  { refused, ...around }: BackupFacts & { readonly refused: Refusal[] },
): Promise<BackupResult> {
  const now = ctx.operator.now();
  const runs = runsOf(ctx, 'backup');
  const inventories = runsOf(ctx, 'inventory');
  // Also those of an earlier cluster: one that waits for ever keeps the CronJob from beginning others.
  if (!around.held) await attempt(refused, () => resumeJobs(ctx, jobsOf(ctx, 'backup')));
  await attempt(refused, () => endSidecars(ctx, [...runs, ...inventories]));
  await attempt(refused, () => deleteLostJobs(ctx, [...runs, ...inventories]));
  const { sealKeys } = around;
  const secrets = await checkSecrets(ctx, backup);
  const stuck = await readStuck(ctx, runs, secrets.problem);
  const history = updateHistory(ctx, backup, { runs, inventories });
  const rehearsed = await reconcileRehearsals(ctx, backup, {
    status: history,
    runs,
    stuck,
    sealKeys,
    refused,
  });
  const { status } = rehearsed;
  const login = await findOut(ctx, backup, { around, status, secrets, runs, inventories }, refused);
  const hint = storageHint(ctx.spec);
  const ready = readyFinding(backup, status, {
    secrets: secrets.problem,
    isLoginTried: isLoginTried(ctx.spec),
    login,
    stuck: stuck ?? (await readStuck(ctx, inventories)),
    storageBlocked: storageBlocked(ctx.spec),
    storageHint: hint,
  });
  const health = healthFinding(backup, status, {
    stuck,
    storageHint: hint,
    cronJob: ctx.names.backup,
    sealKeys,
    now,
  });
  const needsPolling =
    ready.status === 'False' || rehearsed.isRunning || [...runs, ...inventories].some(isActive);
  const logins = login !== undefined && isLoginTried(ctx.spec) ? [login] : [];
  const { names, cluster } = ctx;
  const decisions = [
    ...retentionFinding(status, names, cluster.metadata.annotations?.[ACCEPTED]),
    ...predecessorFinding(status, names, cluster.status?.conditions),
  ];
  const findings = [...logins, ready, health, ...decisions, ...rehearsed.findings];
  return {
    status,
    findings,
    ...(needsPolling && { requeueAfter: OBSTACLE_POLL_INTERVAL }),
  };
}

/** What is known before a Job finds out more. */
interface Known {
  readonly around: BackupFacts;
  readonly status: BackupStatus;
  readonly secrets: SecretsCheck;
  readonly runs: readonly Run[];
  readonly inventories: readonly Run[];
}

/**
 * Has a Job list the target, and try the login where nothing else can, unless both are known.
 * @returns what is known of the login
 */
async function findOut(
  ctx: ClusterContext,
  backup: BackupSpec,
  known: Known,
  refused: Refusal[],
): Promise<Finding | undefined> {
  const { around, status, secrets, inventories } = known;
  const isTried = isLoginTried(ctx.spec);
  const job = withDigest(
    inventoryJob(executorInput(ctx, backup), isTried ? 'check' : 'list'),
    secrets.version,
  );
  const login = isTried ? triedLogin(ctx, backup, known, job) : around.login;
  const isKnown =
    status.target !== undefined &&
    status.targetFailure === undefined &&
    (!isTried || login?.status === 'True');
  if (!mayFindOut(ctx, known)) return login;
  await attempt(refused, () =>
    isKnown ? listAgain(ctx, backup, known) : ensureInventory(ctx, job, inventories[0]),
  );
  return login;
}

/** Lists the bucket when that is due, so that deleted backups are noticed between runs. It neither logs in nor writes. */
async function listAgain(
  ctx: ClusterContext,
  backup: BackupSpec,
  { status, secrets, runs, inventories: [there] }: Known,
): Promise<void> {
  if (!isListingDue(status, ctx.operator.now()) || runs.some(isRunning)) return;
  const job = withDigest(inventoryJob(executorInput(ctx, backup), 'list'), secrets.version);
  // The last Job stays until the stored status has its result.
  const counted = new Set(ctx.cluster.status?.backup?.countedJobs);
  const isCounted = there !== undefined && counted.has(there.job.metadata.uid);
  if (isCounted || !hasSameDigest(there?.job, job)) await replaceJob(ctx, job, there?.job);
}

/** Whether a Job can find out anything now. */
function mayFindOut({ spec }: ClusterContext, { around, secrets }: Known): boolean {
  const isOpen = !around.held && around.isClosed !== true;
  return isOpen && secrets.problem === undefined && storageBlocked(spec) === undefined;
}

/**
 * A Job that lists the backups of a cluster in its target, which also shows whether backups can reach it.
 * @param command `check` also tries the login
 */
function inventoryJob(input: ExecutorInput, command: 'check' | 'list'): KubeManifest<Job> {
  const { names, backup } = input;
  return {
    metadata: {
      name: names.inventory,
      namespace: names.namespace,
      labels: labelsOf(names.cluster, 'inventory'),
      annotations: { [TARGET]: targetUrl(backup.target) },
    },
    spec: {
      ...executorJob(input, command),
      ttlSecondsAfterFinished: INVENTORY_TTL,
    },
  };
}

/**
 * Lists the target by a Job, unless one has done so with the same settings and credentials. One that could not log in is made again
 * soon: somebody may be creating the role.
 * @param there the Job of before, if it is still there
 */
async function ensureInventory(
  ctx: ClusterContext,
  job: KubeManifest<Job>,
  there: Run | undefined,
): Promise<void> {
  const { outcome } = there ?? {};
  const age = ctx.operator.now().getTime() - (outcome?.ended.getTime() ?? Infinity);
  const isDue = outcome !== undefined && failedAtServer(outcome) && age > retryInterval(ctx);
  if (isDue || !hasSameDigest(there?.job, job)) await replaceJob(ctx, job, there?.job);
}

/** Milliseconds after which a login that was refused is tried again: few at first, and more once it was refused for an hour. */
function retryInterval({ operator, cluster }: ClusterContext): number {
  const { lastTransitionTime = '' } =
    cluster.status?.conditions?.find(({ type, status }) => type === BACKUP_LOGIN && status === 'False') ?? {};
  const isOld = operator.now().getTime() - Date.parse(lastTransitionTime) > 3_600_000;
  return isOld ? INVENTORY_TTL * 1_000 : LOGIN_RETRY_INTERVAL;
}

/** Failures of a backup that tell of its login. Others pass, such as that of one that met no leader. */
const ABOUT_LOGIN: ReadonlySet<string | undefined> = new Set([
  'login-refused',
  'server-forbidden',
  undefined,
]);

/**
 * What is known of a login that only Jobs can try, by the last one that did so with the present settings.
 * @param job the one that would try it now
 */
function triedLogin(
  ctx: ClusterContext,
  backup: BackupSpec,
  { runs, inventories }: Known,
  job: KubeManifest<Job>,
): Finding | undefined {
  const { status = {}, metadata } = ctx.cluster;
  const before = status.conditions?.find(({ type }) => type === BACKUP_LOGIN);
  const isCurrent = before?.observedGeneration === metadata.generation;
  const tries = outcomesOf(inventories.filter((run) => hasSameDigest(run.job, job)));
  const told = outcomesOf(runs).filter(({ failure }) => ABOUT_LOGIN.has(failure?.code));
  const news = uncountedOutcomes(status.backup ?? {}, [...tries, ...told]);
  const found = [...(isCurrent ? [] : tries), ...news].map((outcome) => loginFinding(ctx, backup, outcome));
  return found.findLast((finding) => finding !== undefined) ?? (isCurrent ? (before as Finding) : undefined);
}

import type { ReportedResult } from '../../../api/report.ts';
import { parseObjectKey } from '../../../archive/keys.ts';
import type { CopyStatus } from '../../../health/copies.ts';
import { type BackupStatus, causeFields } from '../../../health/history.ts';
import { type JobOutcome, problemOf } from '../../../health/job-outcome.ts';
import { targetUrl } from '../../../health/target.ts';
import type { EventDetails } from '../../../kube/events.ts';
import type { Job } from '../../../kube/kinds.ts';
import { isOwnedBy, type KubeManifest } from '../../../kube/object.ts';
import { awaitsPermit } from '../../../model/permit.ts';
import { isBeingRestored } from '../../../model/restores.ts';
import { copyJob } from '../../manifests/copy-job.ts';
import { isCounted, type Run } from '../../model/backup-runs.ts';
import type { ReadContext } from '../../model/context.ts';
import { hasSameDigest, withDigest } from '../../model/job-digest.ts';
import { type CopyHistory, copyObstacle, copyState } from './copy-state.ts';
import type { BackupStatusUpdate } from './history.ts';
import { executorInput } from './objects.ts';
import type { ObservedBackups } from './observe.ts';
import type { ObservedCopy } from './observe-copies.ts';
import { retryDelay } from './retry.ts';
import { type BackupChange, cleanUpSteps } from './steps.ts';

/** Annotation of a copy's Job: the newest backup of the first store when it was created. */
const UP_TO = 'openbao.org/copies-up-to';

/** Milliseconds after which a copy runs without a new backup, to replace what it has lost. */
const RECHECK_MS = 24 * 3_600_000;

const upToOf = ({ metadata }: Pick<KubeManifest<Job>, 'metadata'>): string | undefined => metadata.annotations?.[UP_TO];

const newestIn = ({ lastSuccess, recent }: BackupStatus): string | undefined => (lastSuccess ?? recent?.[0])?.key;

/** The history plus all runs of copies that have ended since the status was written. */
export function addCopies(
  ctx: ReadContext,
  observed: ObservedBackups,
  { status, events }: BackupStatusUpdate,
): BackupStatusUpdate {
  const { wanted } = observed.copies;
  const updates = wanted.map((copy) => updateCopy(ctx, observed, copy, newestIn(status)));
  const ended = wanted.flatMap(({ run }) => run?.outcome?.uid ?? []);
  return {
    status: {
      ...status,
      copies: wanted.length === 0 ? undefined : updates.map((update) => update.status),
      countedJobs: [...(status.countedJobs ?? []), ...ended].sort(),
    },
    events: [...events, ...updates.flatMap((update) => update.events)],
  };
}

function updateCopy(
  ctx: ReadContext,
  observed: ObservedBackups,
  copy: ObservedCopy,
  newest: string | undefined,
): { readonly status: CopyStatus; readonly events: EventDetails[] } {
  const { spec, run } = copy;
  const before = storedHistory(ctx, copy);
  const outcome = uncountedOutcome(ctx, run, before.target);
  const after = run && outcome ? afterRun(before, run, outcome) : before;
  const isDue = newest !== undefined && newest !== after.copiedUpTo;
  const history = {
    ...after,
    dueSince: isDue ? (after.dueSince ?? ctx.operator.now().toISOString()) : undefined,
  };
  const status = { ...history, ...copyState(ctx, observed, copy, history) };
  const note = `copy ${spec.name}: ${status.message}`;
  const hasFailed = outcome !== undefined && status.lastFailure !== undefined;
  return {
    status,
    events: hasFailed ? [{ type: 'Warning', reason: 'CopyFailed', action: 'Copy', note }] : [],
  };
}

function uncountedOutcome(ctx: ReadContext, run: Run | undefined, target: string): JobOutcome | undefined {
  const { outcome } = run ?? {};
  return outcome?.target === target && !isCounted(ctx, outcome) ? outcome : undefined;
}

/** The stored history of a copy. What was known about another location does not count. */
function storedHistory({ cluster }: ReadContext, { spec }: ObservedCopy): CopyHistory {
  const name = spec.name;
  const target = targetUrl(spec.target);
  const stored = cluster.status?.backup?.copies?.find((copy) => copy.name === name && copy.target === target);
  return stored ?? { name, target };
}

function afterRun(before: CopyHistory, run: Run, outcome: JobOutcome): CopyHistory {
  const failure = problemOf(outcome);
  const upTo = upToOf(run.job);
  const isComplete = failure === undefined && !isLacking(outcome.report ?? {}, upTo);
  return {
    ...before,
    ...contentsIn(outcome.report ?? {}),
    ...(isComplete && { copiedUpTo: upTo, dueSince: undefined }),
    lastAttemptTime: outcome.ended.toISOString(),
    lastFailure: failure && causeFields(failure),
    consecutiveFailures: failure === undefined ? 0 : (before.consecutiveFailures ?? 0) + 1,
  };
}

/** Whether the copy ends before the backup that a run was started for, which the first store has lost meanwhile. */
function isLacking({ copy }: ReportedResult, upTo = ''): boolean {
  const [wanted, latest] = [upTo, copy?.latest?.key ?? ''].map(parseObjectKey);
  if (wanted === undefined || latest === undefined) return false;
  return wanted.kind !== 'pre-restore' && latest.time < wanted.time;
}

/** What a run has reported about the contents of a copy. A run that failed early has not seen the copy. */
function contentsIn({ copy, held, keptLosses }: ReportedResult): Partial<CopyHistory> {
  if (copy === undefined) return { skipped: undefined };
  const { latest, count, bytes, skipped } = copy;
  return {
    latest: latest && { key: latest.key, time: latest.finished },
    count,
    bytes,
    skipped: skipped?.slice(),
    keptLosses,
    retentionHeld: held && {
      message: held.message,
      backup: held.key,
      losses: held.losses,
      moreLosses: held.moreLosses,
    },
  };
}

/** Decides which Jobs of copies to start and to end. Nothing else ever waits for them. */
export function planCopies(ctx: ReadContext, observed: ObservedBackups, status: BackupStatus): BackupChange[] {
  const { wanted, removed } = observed.copies;
  const newest = newestIn(status);
  // A run may delete the backup that is being restored, and the record of the restore is still to come.
  const mayStart = newest !== undefined && !isBeingRestored(ctx.operator, ctx.names);
  const starts = (mayStart ? wanted : []).flatMap((copy, at): BackupChange[] => {
    if (copyObstacle(ctx, observed, copy) !== undefined) return [];
    const job = wantedJob(ctx, observed, copy, newest ?? '');
    return isDue(ctx, copy.run, job, status.copies?.[at])
      ? [{ action: 'replaceJob', job, previous: copy.run?.job }]
      : [];
  });
  return [
    ...removed.map(({ job }) => ({ action: 'deleteJob', job }) as const),
    ...cleanUpSteps(
      ctx,
      wanted.flatMap(({ run }) => run ?? []),
    ),
    ...wanted.flatMap(({ run }) => permitSteps(ctx, run)),
    ...starts,
  ];
}

/**
 * Lets the waiting pod of a copy start. The retention of a copy deletes, so only the pods of the cluster's own Job may
 * run.
 */
function permitSteps({ cluster }: ReadContext, run: Run | undefined): BackupChange[] {
  if (run?.pod === undefined || !awaitsPermit(run.pod) || !isOwnedBy(cluster, run.job)) return [];
  return [{ action: 'permitPod', pod: run.pod }];
}

function wantedJob(ctx: ReadContext, observed: ObservedBackups, copy: ObservedCopy, newest: string): KubeManifest<Job> {
  const versions = [observed.secrets.version, copy.secret.version].join();
  const { metadata, ...job } = withDigest(copyJob(executorInput(ctx, observed.spec), copy.spec), versions);
  return { ...job, metadata: { ...metadata, annotations: { ...metadata.annotations, [UP_TO]: newest } } };
}

/** Whether to start a new Job for a copy. The last Job stays for its log. Deleting it starts the next one at once. */
function isDue(
  ctx: ReadContext,
  run: Run | undefined,
  job: KubeManifest<Job>,
  status: CopyStatus | undefined,
): boolean {
  if (run === undefined) return true;
  const { outcome } = run;
  const isChanged = !hasSameDigest(run.job, job);
  // A run with outdated settings is stopped: the next one continues its work.
  if (outcome === undefined) return isChanged;
  if (!isCounted(ctx, outcome)) return false;
  const age = ctx.operator.now().getTime() - outcome.ended.getTime();
  return isChanged || age > intervalAfter(status) || upToOf(run.job) !== upToOf(job);
}

/** Milliseconds from the end of a copy's run until the next run, if there is no new backup. */
function intervalAfter({ lastFailure, consecutiveFailures = 1 }: Partial<CopyStatus> = {}): number {
  return lastFailure === undefined ? RECHECK_MS : retryDelay(consecutiveFailures);
}

import { LOGIN_REASONS } from '../../../advice/backup-login.ts';
import { intactFinding, predecessorFinding, retentionFinding } from '../../../advice/decisions.ts';
import { externalServersOf } from '../../../advice/on-external.ts';
import { backupSummary } from '../../../api/backup-state.ts';
import type { Finding } from '../../../api/condition.ts';
import { healthFinding, type Readiness, readyFinding, unwantedFindings } from '../../../health/conditions.ts';
import { isFailing } from '../../../health/copies.ts';
import { type BackupStatus } from '../../../health/history.ts';
import { restorableFinding } from '../../../health/rehearsals.ts';
import { setUpOfSpec } from '../../../model/audit-fit.ts';
import { authPathOf, checkedRole } from '../../../model/backup-login.ts';
import { ACCEPTED } from '../../../printed/kubectl.ts';
import type { SealKeys } from '../../../seal-keys/keys.ts';
import { storageBlocked, storageHint } from '../../manifests/network-policies.ts';
import { isActive } from '../../model/backup-runs.ts';
import type { ReadContext } from '../../model/context.ts';
import { pullMessage } from '../../model/pinned-images.ts';
import type { CheckedLogin } from '../../openbao/backup-login.ts';
import { copiedFindings } from './copy-state.ts';
import { ageEvents } from './events.ts';
import type { BackupStatusUpdate } from './history.ts';
import { untilListingAfterStart } from './inventory.ts';
import type { TriedLogin } from './login.ts';
import type { ObservedBackups } from './observe.ts';
import type { BackupPlan } from './plan.ts';
import { refusedFindings, refusedRetentionFinding, type RejectedObject } from './refusals.ts';
import { stuckRehearsal } from './rehearsals.ts';
import { isTriedByJob, restoredTime } from './restored-login.ts';

/** The part of a cluster's report that is about backups and rehearsals. */
export interface BackupReport extends Pick<BackupStatusUpdate, 'events'> {
  /** The next `status.backup`. Undefined leaves the stored one unchanged. */
  readonly status: BackupStatus | undefined;
  readonly findings: readonly Finding[];
  /** Whether something may change without an event: Secrets and quotas are not watched. */
  readonly needsPolling: boolean;
  /** Milliseconds until a Job is due. */
  readonly requeueAfter?: number;
}

/** The report for a cluster whose backups were not looked at. */
export const NO_BACKUP_REPORT: BackupReport = {
  status: undefined,
  findings: [],
  events: [],
  needsPolling: false,
};

/** The report for a cluster without `spec.backup`, whose status may still have a history. */
export function unwantedReport({ cluster }: Pick<ReadContext, 'cluster'>): BackupReport {
  const { backup: before, conditions } = cluster.status ?? {};
  if (before === undefined) return NO_BACKUP_REPORT;
  // Otherwise backups that are turned on again would be late from the start.
  const status = {
    ...before,
    summary: undefined,
    loginProblem: undefined,
    loginPath: undefined,
    nextRun: undefined,
    dueSince: undefined,
    rehearsal: undefined,
    audit: undefined,
    copies: undefined,
  };
  return { ...NO_BACKUP_REPORT, status, findings: unwantedFindings(conditions) };
}

/** What the rest of the reconcile has found out. */
interface Surroundings {
  readonly sealKeys: SealKeys;
  /** The result of the operator's last check of the role in OpenBao. */
  readonly checkedLogin: Finding<'BackupLogin'> | undefined;
  /** The result of the operator's check of the role, if this reconcile has made the check. */
  readonly justChecked?: CheckedLogin | undefined;
  readonly refused: readonly RejectedObject[];
}

/** The status, conditions and events of backups and rehearsals. They are the same in every mode. */
export function backupReport(
  ctx: ReadContext,
  observed: ObservedBackups,
  plan: BackupPlan,
  around: Surroundings,
): BackupReport {
  const { operator, cluster, names } = ctx;
  const { spec, stuck, backups } = observed;
  const { status, events } = plan;
  const { sealKeys, justChecked, refused } = around;
  const triedLogin = triedLoginOf(plan, around);
  const { conditions, initFrom } = cluster.status ?? {};
  const hint = storageHint(ctx.spec);
  const ready = readyFinding(spec, status, {
    secrets: observed.secrets.problem,
    isLoginTried: isTriedByJob(ctx),
    login: triedLogin?.finding ?? checkedLoginOf(ctx, observed, around),
    ...podProblems(ctx, observed),
    unapplied: observed.unapplied,
    storageBlocked: storageBlocked(ctx.spec),
    storageHint: hint,
  });
  const health = {
    stuck: stuck.backup,
    storageHint: hint,
    names,
    startedWith: initFrom?.backup,
    sealKeys,
    now: operator.now(),
  };
  const findings = [
    ...(triedLogin ? [triedLogin.finding] : []),
    ready,
    healthFinding(spec, status, health),
    ...heldFindings(ctx, observed, status),
    ...predecessorFinding(status, names, conditions, externalServersOf(cluster)),
    ...intactFinding(status, names, operator.now(), conditions),
    ...rehearsalFindings(ctx, observed, status, sealKeys),
    ...copiedFindings(ctx, status),
    ...refusedFindings(refused),
  ];
  const isUnderWay = ready.status === 'Unknown' || plan.isFirstOwed === true || backups.some(isActive);
  const waits = [untilListingAfterStart(ctx, status), (plan.retryAt ?? 0) - operator.now().getTime()];
  return {
    status: {
      ...status,
      ...loginFields(ctx, ready, triedLogin, justChecked),
      restoredTime: restoredTime(ctx),
      summary: backupSummary(findings, isUnderWay),
    },
    events: [...events, ...ageEvents(ctx)],
    findings,
    needsPolling: needsPolling(observed, ready, status, refused),
    requeueAfter: Math.min(...waits.filter((wait) => wait > 0)),
  };
}

function podProblems(ctx: ReadContext, { stuck, pinnedExecutor }: ObservedBackups): Pick<Readiness, 'stuck' | 'image'> {
  return {
    stuck: stuck.backup ?? stuck.inventory,
    image: pinnedExecutor && pullMessage(ctx, pinnedExecutor),
  };
}

/**
 * The result of the Job that tried the login, unless the operator's own check has just failed. That check names the
 * cause, and a Job only its effect.
 */
function triedLoginOf({ triedLogin }: BackupPlan, { justChecked }: Surroundings): TriedLogin | undefined {
  return justChecked?.finding.status === 'False' ? undefined : triedLogin;
}

/**
 * What the operator's check shows about the login that Jobs use. Another auth method reaches them with the next
 * reconcile.
 */
function checkedLoginOf(
  ctx: ReadContext,
  { spec }: ObservedBackups,
  { checkedLogin, justChecked }: Surroundings,
): Finding<'BackupLogin'> | undefined {
  const isMoving = justChecked?.finding.status === 'True' && justChecked.mount !== authPathOf(spec);
  return isTriedByJob(ctx) || isMoving ? undefined : checkedLogin;
}

/** Where backups log in, and what the plugin needs to word the fix of a failing login itself. */
function loginFields(
  { operator, cluster, spec }: ReadContext,
  ready: Finding<'BackupReady'>,
  tried: TriedLogin | undefined,
  checked: CheckedLogin | undefined,
): BackupStatus {
  // Without the audience, the plugin shows the message alone.
  const hasCommands =
    ready.reason === 'LoginRefused' ? tried?.problem !== undefined : LOGIN_REASONS.includes(ready.reason);
  return {
    loginAudience: hasCommands ? operator.settings.audience : undefined,
    loginProblem: tried?.problem,
    loginPath: checkedRole(spec) && (checked?.mount ?? cluster.status?.backup?.loginPath),
  };
}

function needsPolling(
  { backups, inventories, rehearsals }: ObservedBackups,
  ready: Finding<'BackupReady'>,
  { copies = [] }: BackupStatus,
  refused: readonly RejectedObject[],
): boolean {
  // A copy is retried after a time, and its Secret is not watched.
  const isCopyPending = copies.some(({ reason, dueSince }) => isFailing(reason) || dueSince !== undefined);
  const isBlocked = ready.status === 'False' || refused.length > 0 || isCopyPending;
  return isBlocked || [...backups, ...inventories, ...rehearsals].some(isActive);
}

function heldFindings(
  { cluster, names }: ReadContext,
  { spec, unapplied }: ObservedBackups,
  status: BackupStatus,
): Finding[] {
  const accepted = cluster.metadata.annotations?.[ACCEPTED];
  // A suspected loss of data comes first.
  const refused =
    status.retentionHeld === undefined ? refusedRetentionFinding(spec, unapplied === undefined) : undefined;
  return refused ?? retentionFinding(status, names, accepted);
}

function rehearsalFindings(
  ctx: ReadContext,
  observed: ObservedBackups,
  status: BackupStatus,
  sealKeys: SealKeys,
): Finding[] {
  const { spec } = observed;
  const now = ctx.operator.now();
  if (spec.rehearsal !== undefined) {
    const evidence = {
      names: ctx.names,
      stuck: stuckRehearsal(observed, now),
      isPaused: ctx.spec.paused,
      sealKeys,
      now,
    };
    const auditSetUp = ctx.spec.external ? undefined : setUpOfSpec(ctx.spec, ctx.cluster.status?.served);
    return [restorableFinding(spec, spec.rehearsal, status, { ...evidence, auditSetUp })];
  }
  const type = 'BackupRestorable';
  const message = 'no restore is rehearsed: spec.backup.rehearsal is not set';
  const wasWanted = ctx.cluster.status?.conditions?.some((condition) => condition.type === type) === true;
  return wasWanted ? [{ type, status: 'Unknown', reason: 'NotWanted', message }] : [];
}

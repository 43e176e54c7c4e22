import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { findCondition, type Finding } from '../../api/condition.ts';
import type { ConditionType, Reason } from '../../api/reasons.ts';
import { sentence } from '../../base/failure.ts';
import { scheduleProblem } from '../../health/schedule.ts';
import type { ReadContext } from '../model/context.ts';
import { isObserved } from '../model/rollout.ts';
import { waitingFinding } from '../openbao/maintenance.ts';
import { OPERATOR_ACCESS } from '../openbao/operator-access.ts';
import { MEMBERS_JOINED, splitFindings } from '../openbao/raft.ts';
import type { Done } from './act.ts';
import type { BackupReport } from './backup/report.ts';
import { externalFindings } from './external/findings.ts';
import { isOutage, leaderFindings } from './leader-check.ts';
import { apartFindings, clusterFindings, weakQuorumFindings } from './member-findings.ts';
import type { Mode, StalledMode } from './mode.ts';
import type { ClusterObservation } from './observe.ts';
import { productionFinding } from './production.ts';
import { runningVersion } from './running-version.ts';
import { growingVolume, shrinkFinding } from './volumes.ts';

/** The findings of the parts that also contribute other fields of the status. */
interface Parts {
  readonly backups: BackupReport;
  readonly upgrade: readonly Finding[];
  readonly certificates: readonly Finding[];
  /** Why the Service does not lead to the leader. */
  readonly serviceProblem: string | undefined;
}

/** All conditions of a cluster, in every mode. Of several findings of one type, the last one counts. */
export function conditionsOf(
  ctx: ReadContext,
  observed: ClusterObservation,
  done: Done,
  parts: Parts,
): readonly Finding[] {
  const { backups } = parts;
  const findings = [
    ...serverFindings(ctx, observed, done, parts),
    ...backups.findings,
    productionFinding(ctx.spec, backups.findings, {
      adminSecret: observed.hasGeneratedPassword ? ctx.names.admin : undefined,
      majority: observed.majority,
      version: runningVersion(ctx.spec, observed, ctx.cluster.status),
    }),
    ...parts.certificates,
    ...modeFindings(observed.mode),
    ...lastCopyWhilePaused(observed),
  ];
  const consistentFindings = consistent(findings, { mayBeReady: observed.running?.setUp.done });
  return [...consistentFindings, ...scheduleFindings(ctx, consistentFindings)];
}

/**
 * `Stalled` for a schedule that is not valid. The schedule has to be corrected, but stops nothing: members still
 * change.
 */
function scheduleFindings({ spec: { backup } }: ReadContext, others: readonly Finding[]): Finding[] {
  if (backup === undefined || findCondition(others, 'Stalled')?.status === 'True') return [];
  const { timeZone, rehearsal } = backup;
  const message =
    scheduleProblem(backup) ??
    scheduleProblem({ schedule: rehearsal?.schedule, timeZone }, 'spec.backup.rehearsal.schedule');
  return message === undefined ? [] : [{ type: 'Stalled', status: 'True', reason: 'ScheduleNotValid', message }];
}

/** The conditions of a cluster in a namespace where the operator has no permissions. */
export function unservedConditions({ metadata }: OpenBaoCluster): readonly Finding[] {
  const message =
    `the operator has no permissions in namespace ${metadata.namespace}. ` +
    'Create an OpenBaoTenant there, or see the Ready condition ' +
    'of the existing one';
  return consistent([{ type: 'Stalled', status: 'True', reason: 'NoTenant', message }], { mayBeReady: false });
}

/** The conditions of a stalled cluster that cannot be observed. */
export function unobservedConditions(mode: StalledMode): readonly Finding[] {
  return consistent(modeFindings(mode), { mayBeReady: false });
}

/** A finding from inside OpenBao. That is checked only now and then, so the stored condition counts in between. */
function lastFinding<Type extends ConditionType>(
  wanted: Type,
  { cluster }: ReadContext,
  { members }: Done,
): Finding<Type> | undefined {
  const known: Finding[] = [...(members?.maintenance.findings ?? []), ...(cluster.status?.conditions ?? [])];
  return known.find((each): each is Finding & Finding<Type> => each.type === wanted);
}

function serverFindings(ctx: ReadContext, observed: ClusterObservation, done: Done, parts: Parts): Finding[] {
  const { operator, names, spec } = ctx;
  const { members, isSetUp, externalServers, running } = observed;
  if (externalServers !== undefined) return externalFindings(ctx, externalServers, parts.backups);
  const checked = (findings: readonly Finding[]): Finding[] => {
    const isReady = findCondition(findings, 'Ready')?.status === 'True';
    const ofLeader = leaderFindings(ctx, observed.leader, { members, isReady });
    const { serviceProblem: message } = parts;
    if (message === undefined || isOutage(observed.leader)) return [...findings, ...ofLeader];
    return [...findings, { type: 'Ready', status: 'False', reason: 'NoService', message }];
  };
  if (running === undefined || done.members === undefined) return checked(clusterFindings(members, spec, isSetUp));
  // Not `ctx.sets`: this reconcile may have just changed it.
  const set = operator.statefulSets.get(`${names.namespace}/${names.members}`);
  return [
    ...checked([
      ...clusterFindings(members, spec, isSetUp, {
        podless: running.missingPods.why,
        growing: growingVolume(ctx),
        notice: shrinkFinding(ctx),
      }),
      ...(knowsVotes(ctx, observed, done) ? weakQuorumFindings(lastFinding(MEMBERS_JOINED, ctx, done)) : []),
    ]),
    ...parts.upgrade,
    ...(isObserved(set) ? [] : [waitingFinding('waiting for Kubernetes to process the last change of members')]),
    ...apartFindings(lastFinding(MEMBERS_JOINED, ctx, done)),
    ...splitFindings(names.namespace, running.leadership.states),
    ...done.members.volumes,
    ...running.setUp.findings,
    ...(running.keyProblem === undefined ? [] : [needsAttention(running.keyProblem)]),
    ...done.members.maintenance.findings,
  ];
}

/**
 * Whether to report the members' votes. They are known only while the operator can log in, and a member that is missing
 * is the greater problem.
 */
function knowsVotes(ctx: ReadContext, { members }: ClusterObservation, done: Done): boolean {
  const isComplete = members.length === ctx.spec.replicas && members.every(({ ready }) => ready);
  return isComplete && lastFinding(OPERATOR_ACCESS, ctx, done)?.status === 'True';
}

function needsAttention(message: string, reason: Reason<'Stalled'> = 'NeedsAttention'): Finding {
  return { type: 'Stalled', status: 'True', reason, message };
}

function modeFindings(mode: Mode): Finding[] {
  if (mode.name === 'stalled') return [needsAttention(sentence(mode.failure), mode.reason)];
  const message = 'spec.paused is true: reconciliation is paused';
  return mode.name === 'paused' ? [{ type: 'Reconciling', status: 'False', reason: 'Paused', message }] : [];
}

/**
 * `Stalled` for a paused cluster whose volumes are all being deleted. Other clusters find that out when they replace a
 * member, which a paused cluster does not attempt.
 */
function lastCopyWhilePaused({ mode, members }: ClusterObservation): Finding[] {
  if (mode.name !== 'paused' || members.length === 0 || members.some((one) => !one.volumeLeaving)) return [];
  const message =
    'the volumes of all members are being deleted, and go with their pods: delete no pod. ' +
    'Back up now, and then set spec.paused to false';
  return [{ type: 'Stalled', status: 'True', reason: 'LastCopy', message }];
}

/**
 * Makes `Reconciling` false for a stalled cluster: otherwise tools that watch conditions would keep waiting.
 * @param mayBeReady false if a stalled cluster is not ready either, although its members may respond
 */
function consistent(found: readonly Finding[], { mayBeReady = true } = {}): readonly Finding[] {
  const findings = quorumFirst(found);
  const stalled = findCondition(findings, 'Stalled');
  if (stalled?.status !== 'True') return findings;
  const notReady: Finding[] = mayBeReady ? [] : [{ ...stalled, type: 'Ready', status: 'False' }];
  return [...findings, { ...stalled, type: 'Reconciling', status: 'False' }, ...notReady];
}

const URGENT: ReadonlySet<Reason> = new Set(['NeedsAttention', 'RollingBack', 'LastCopy']);

/**
 * Lets a lost quorum override other findings. A lost quorum causes other findings, whose advice may be to delete a
 * volume. Only a risk to key or volume, or a roll-back, is more urgent.
 */
function quorumFirst(findings: readonly Finding[]): readonly Finding[] {
  const lost = findings.find(({ reason }) => reason === 'QuorumLost');
  if (lost === undefined) return findings;
  const urgent = findings.filter(({ reason }) => URGENT.has(reason));
  const ready = findings.filter(({ type }) => type === 'Ready').slice(0, 1);
  return [...findings, ...ready, lost, ...urgent];
}

import type { ClusterStatus } from '../../api/cluster/status.ts';
import { blockingStall } from '../../api/condition.ts';
import { isTrue } from '../../kube/conditions.ts';
import type { Member } from '../../model/members.ts';
import { RESYNC_INTERVAL_MS } from '../model/maintenance-schedule.ts';
import type { MembersDone } from './act.ts';
import type { ObservedRunning } from './observe.ts';
import type { Reconciled, Report } from './report.ts';
import { UPGRADED } from './upgrade/phases.ts';

/** Milliseconds between reconciles while OpenBao has not yet done what was requested. */
const POLL_INTERVAL_MS = 2_000;
/**
 * Milliseconds between reconciles while something that is not watched may change, such as a Secret, a quota or a sealed
 * member.
 */
export const RECHECK_INTERVAL_MS = 15_000;
/** Milliseconds between reconciles for external servers, whose changes cause no event. */
const EXTERNAL_INTERVAL_MS = 60_000;
/** Milliseconds between reconciles while the administrator's Secret has the only way to log in, and may be deleted. */
const FIRST_LOGIN_INTERVAL_MS = 60_000;

/**
 * Milliseconds after which to reconcile a cluster again although nothing has changed.
 * @param status as it was just stored
 */
export function requeueAfter({ observed, done }: Reconciled, { backups }: Report, status: ClusterStatus): number {
  return Math.min(
    observed.externalServers ? EXTERNAL_INTERVAL_MS : RESYNC_INTERVAL_MS,
    status.awaitsFirstLogin === true ? FIRST_LOGIN_INTERVAL_MS : RESYNC_INTERVAL_MS,
    done.rotation?.requeueAfter ?? RESYNC_INTERVAL_MS,
    backups.needsPolling ? RECHECK_INTERVAL_MS : RESYNC_INTERVAL_MS,
    backups.requeueAfter ?? RESYNC_INTERVAL_MS,
    observed.running && done.members
      ? forMembers(observed.running, done.members, status)
      : forUntouched(observed.members),
  );
}

/**
 * Milliseconds until the next reconcile in a mode that changes no member. Time alone turns members that are not ready
 * into a lost quorum, which a paused cluster reports too.
 */
function forUntouched(members: readonly Member[]): number {
  return members.every(({ ready }) => ready) ? RESYNC_INTERVAL_MS : RECHECK_INTERVAL_MS;
}

/** Milliseconds until the next reconcile in the mode `running`. */
function forMembers({ setUp, missingPods }: ObservedRunning, done: MembersDone, status: ClusterStatus): number {
  return Math.min(
    setUp.needsPolling || waitsForOpenBao(done) ? POLL_INTERVAL_MS : RESYNC_INTERVAL_MS,
    isSettled(status) ? RESYNC_INTERVAL_MS : RECHECK_INTERVAL_MS,
    missingPods.requeueAfter ?? RESYNC_INTERVAL_MS,
    done.maintenance.requeueAfter ?? RESYNC_INTERVAL_MS,
  );
}

function waitsForOpenBao({ phase, wait, isStuck }: MembersDone): boolean {
  return !isStuck && (phase === undefined ? wait?.isPolled === true : phase.until !== 'Kubernetes');
}

/**
 * Whether a cluster is ready, upgraded and not blocked. A cluster that is not initialized counts as settled: it waits
 * for its first member, whose pod is watched.
 */
function isSettled({ conditions, initialized = false }: ClusterStatus): boolean {
  return (
    (isTrue(conditions, 'Ready') || !initialized) &&
    blockingStall(conditions) === undefined &&
    isTrue(conditions, UPGRADED)
  );
}

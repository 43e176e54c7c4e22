import type { RestoreRefusal, RestoreStatus } from '../../api/restore.ts';
import { withoutStop } from '../../base/failure.ts';
import { isEnd, isInitRestore, type RestorePhase } from '../../model/restores.ts';
import { failedMessage, refusedMessage } from './failed-message.ts';
import type { RestoreObservation } from './observed.ts';
import { phaseOf, PHASES } from './phases.ts';
import type { Act } from './row.ts';

/** Milliseconds between checks of state that is not watched. */
const POLL_INTERVAL_MS = 2_000;

/** The result of a step: the new phase and status fields. */
export interface RestoreProgress extends Omit<RestoreStatus, 'conditions' | 'observedGeneration' | 'phase'> {
  readonly phase: RestorePhase;
  readonly message: string;
  /** Milliseconds after which to reconcile again although nothing changed. */
  readonly requeueAfter?: number;
}

/** The next step of a restore: an optional act, and the resulting status. */
export interface RestoreDecision {
  readonly act?: Act | undefined;
  readonly progress: RestoreProgress;
}

/** Chooses the next step of a restore that has not ended. */
export function decide(seen: RestoreObservation): RestoreDecision {
  const before = phaseOf(seen.restore);
  const row = PHASES[before].find(({ when }) => when(seen));
  if (row === undefined) throw new Error(`no step for phase ${before}`);
  const { act, next: phase = before, keep } = row;
  const message = row.message(seen);
  const kept = keep?.(seen);
  if (phase === 'Failed') return { act, progress: { ...failed(message, seen, kept?.refusal), ...kept } };
  const poll = isEnd(phase) ? {} : { requeueAfter: POLL_INTERVAL_MS };
  return { act, progress: { phase, message, ...kept, ...poll } };
}

function failed(cause: string, seen: RestoreObservation, refusal: RestoreRefusal | undefined): RestoreProgress {
  const ofJob = seen.job?.outcome?.failure?.code;
  const failureCode = ofJob ?? seen.failure?.code;
  if (refusal !== undefined) return { phase: 'Failed', message: refusedMessage(refusal, seen.restore), failureCode };
  // The Job for the pre-restore backup reads other data.
  const sourceFailure = seen.due === 'snapshot' ? undefined : ofJob;
  // The operator retries the restore of spec.initFrom itself.
  const message = isInitRestore(seen.restore) ? withoutStop(cause) : failedMessage(cause, seen.restore, sourceFailure);
  return { phase: 'Failed', message, failureCode };
}

import type { Failure } from '../../base/failure.ts';
import { isBeingRestored } from '../../model/restores.ts';
import type { ReadContext } from '../model/context.ts';

/**
 * How much of a cluster a reconcile may change. Backups, rehearsals and the status are reconciled in every mode.
 * - `running`: everything
 * - `restoring`: its objects, but no member is added, removed or replaced
 * - `external`: only the objects of backups, since others run the servers
 * - `paused`: nothing else, because of `spec.paused`
 * - `stalled`: nothing else, because a reconcile in another mode has met a `failure` that a user has to fix
 */
export type Mode = { readonly name: 'running' | 'restoring' | 'external' | 'paused' } | StalledMode;

/** The mode of a cluster that waits for a user. */
export interface StalledMode {
  readonly name: 'stalled';
  readonly failure: Failure;
  /** Reason of the condition `Stalled`, if it is not `NeedsAttention`. */
  readonly reason?: 'RollingBack' | 'OtherCrds';
}

/** The mode in which a reconcile starts. */
export function modeOf({ operator, names, spec }: ReadContext): Mode {
  if (spec.paused) return { name: 'paused' };
  if (spec.external !== undefined) return { name: 'external' };
  return { name: isBeingRestored(operator, names) ? 'restoring' : 'running' };
}

/** Whether the objects of a cluster are brought in line with its spec. */
export function appliesObjects({ name }: Mode): boolean {
  return name !== 'paused' && name !== 'stalled';
}

/** Whether the objects that a mode applies include the members and their Secrets. */
export function appliesMembers({ name }: Mode): boolean {
  return name === 'running' || name === 'restoring';
}

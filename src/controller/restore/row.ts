import type { RestoreStatus } from '../../api/restore.ts';
import type { RestorePhase } from '../../model/restores.ts';
import type { RestoreObservation } from './observed.ts';

/**
 * What can be done in a step:
 * - `run`: create the Job that verifies the backup, that reads its audit devices, that checks the members' isolation,
 *   that plans a partial restore, or that backs up the current data
 * - `create`: create the Job that replaces the data, suspended
 * - `release`: let that Job create its pod
 * - `permit`: let that pod run
 * - `cancel`: delete it
 * - `restart`: delete the pod of a member, unless it may have the only copy of the data
 * - `log in`: check that the operator can log in, and repair its login if it cannot
 * - `back up`: create the Job that backs up the result of a partial restore
 */
export type Act = 'run' | 'create' | 'release' | 'permit' | 'cancel' | 'restart' | 'log in' | 'back up';

/** The status fields that the verification of the backup sets. */
export type VerifiedBackup = Pick<
  RestoreStatus,
  'key' | 'bytes' | 'audit' | 'sealKeyId' | 'rootSealKeyId' | 'sealType' | 'reachesOutside' | 'steps' | 'partial'
>;

/** One row of the table in `phases.ts`: the first matching row of a phase decides. */
export interface Row {
  readonly when: (seen: RestoreObservation) => boolean;
  readonly act?: Act;
  /** The next phase; unchanged by default. */
  readonly next?: RestorePhase;
  /** The status message. For `Failed` it is only the cause. */
  readonly message: (seen: RestoreObservation) => string;
  /** Further status fields. */
  readonly keep?: (
    seen: RestoreObservation,
  ) => Pick<
    RestoreStatus,
    keyof VerifiedBackup | 'keys' | 'snapshot' | 'job' | 'waitingForUser' | 'failureCode' | 'refusal'
  >;
}

/** Milliseconds that a restore waits for its cluster, or for OpenBao. Starting a day late would surprise users. */
export const START_TIMEOUT_MS = 60 * 60_000;

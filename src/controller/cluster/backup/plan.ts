import type { SealKeys } from '../../../seal-keys/keys.ts';
import type { ReadContext } from '../../model/context.ts';
import { appliesObjects, type Mode } from '../mode.ts';
import { addCopies, planCopies } from './copies.ts';
import { type BackupStatusUpdate, updateHistory } from './history.ts';
import { planInventory } from './inventory.ts';
import type { TriedLogin } from './login.ts';
import type { ObservedBackups } from './observe.ts';
import { addRehearsals, planRehearsals } from './rehearsals.ts';
import { handOverSteps, outdatedSteps, outlivedSteps } from './stale-jobs.ts';
import { type BackupChange, cleanUpSteps, resumeSteps } from './steps.ts';

/** What the plan for backups needs to know about the cluster. */
export interface BackupPlanInput {
  readonly mode: Mode;
  /** Whether backups have to wait, because members change or a restore is pending. */
  readonly backupsSuspended: boolean;
  /** Whether OpenBao cannot accept any login now. */
  readonly isClosed: boolean;
  readonly sealKeys: SealKeys;
}

/** The next `status.backup` with its events, and the changes to make. */
export interface BackupPlan extends BackupStatusUpdate {
  /** The result of the last Job that tried the login; undefined while the operator's own check counts. */
  readonly triedLogin: TriedLogin | undefined;
  /** When a backup that was missed is made, in milliseconds since 1970. */
  readonly retryAt?: number | undefined;
  /** Whether the operator makes a first backup ahead of the schedule. */
  readonly isFirstOwed?: boolean;
  readonly backupSteps: readonly BackupChange[];
  readonly rehearsalSteps: readonly BackupChange[];
  readonly copySteps: readonly BackupChange[];
}

/** Counts the runs that have ended, and decides which Jobs to resume, end and start. */
export function planBackups(ctx: ReadContext, observed: ObservedBackups, facts: BackupPlanInput): BackupPlan {
  const { mode, backupsSuspended, isClosed, sealKeys } = facts;
  const history = addCopies(ctx, observed, addRehearsals(ctx, observed, updateHistory(ctx, observed), sealKeys));
  const inventory = planInventory(ctx, observed, history.status, isClosed);
  // The CronJob may have been suspended for a change that does not continue in this mode.
  const resumeCronJob: BackupChange[] = appliesObjects(mode) ? [] : [{ action: 'resumeBackupCronJob' }];
  return {
    ...history,
    triedLogin: inventory.triedLogin,
    backupSteps: [
      ...(observed.unapplied === undefined || appliesObjects(mode) ? [] : [{ action: 'stopRetention' } as const]),
      ...(backupsSuspended ? [] : [...resumeCronJob, ...resumeSteps(observed.jobs)]),
      ...cleanUpSteps(ctx, [...observed.backups, ...observed.inventories]),
      ...handOverSteps([...observed.backups, ...observed.rehearsals]),
      ...outdatedSteps(ctx, 'backup', observed.backups),
      ...outlivedSteps(ctx, observed.backups, history.status.lastSuccess?.time),
      ...(backupsSuspended ? [] : inventory.steps),
    ],
    rehearsalSteps: planRehearsals(ctx, observed, history.status, mode),
    copySteps: planCopies(ctx, observed, history.status),
  };
}

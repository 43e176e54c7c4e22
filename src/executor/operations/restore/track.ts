import { asFailure } from '../../../base/failure.ts';
import { mayBeApplied } from '../../../openbao/restore.ts';
import type { RestoredCluster } from '../../../openbao/wait-until-restored.ts';
import type { Repository } from '../../repository/repository.ts';
import { markRestored } from './mark-restored.ts';
import type { RestorePlan } from './plan.ts';
import { startRecord, type Recording } from './records.ts';
import { restoreBackup, type RestoreInput } from './restore.ts';
import { withPossibleUndo, withUndo } from './undo-hint.ts';
import { words, warning, type Words } from '../../../base/words.ts';

/** Milliseconds for each record. A signal does not stop it. */
const RECORD_TIMEOUT = 20_000;

const BACK_UP_NOW =
  'Make a backup now: until then, latest there may select the replaced data, and retention may delete the restored backup';

/** Where a restore is recorded, and how it is undone. */
export interface Tracking {
  /** Where the cluster's backups go; undefined without a store, and for a test. */
  readonly repository: Repository | undefined;
  readonly isTest: boolean;
  /** Whether a person or the operator has stated that these servers continue the cluster. */
  readonly takesOver: boolean;
  readonly origin: string | undefined;
  readonly accepted: string | undefined;
  readonly now: () => Date;
  /** The command that undoes it, if this run has made a pre-restore backup. */
  readonly undo: string | undefined;
}

/** A restore that has succeeded. */
export interface Tracked {
  readonly cluster: RestoredCluster;
  /** Whether the store knows that these servers continue the cluster. */
  readonly hasTakenOver: boolean;
}

/**
 * Restores a backup, and records that before it is sent: a server applies a snapshot however the run ends. Later failures say that the
 * data is replaced.
 */
export async function restoreAndRecord(
  input: RestoreInput,
  plan: RestorePlan,
  tracking: Tracking,
): Promise<Tracked> {
  const { repository, undo, now } = tracking;
  const recording = tracking.isTest ? undefined : await begin(input, plan, tracking);
  const outcome: { applied: boolean; clusterId?: string } = { applied: false };
  const onAccepted = async (wait: () => Promise<RestoredCluster>): Promise<RestoredCluster> => {
    // For earlier executors, and for a run of retention that has listed already.
    if (repository !== undefined)
      await markRestored(repository, plan.backup.key, AbortSignal.timeout(RECORD_TIMEOUT)).catch(() => false);
    return await wait().catch((error: unknown) => {
      const failure = asFailure(input.signal.aborted ? input.signal.reason : error);
      outcome.applied = failure.code !== 'restore-dropped';
      throw outcome.applied ? withUndo(failure, undo, recording?.replaced ?? {}, plan) : failure;
    });
  };
  try {
    const cluster = await restoreBackup({ ...input, onAccepted }, plan);
    Object.assign(outcome, { applied: true, ...(cluster.verified && { clusterId: cluster.clusterId }) });
    return { cluster, hasTakenOver: recording?.takesOver === true && cluster.verified };
  } catch (error) {
    outcome.applied ||= mayBeApplied(error) || input.signal.aborted;
    throw mayBeApplied(error) ? withPossibleUndo(error, undo, plan) : error;
  } finally {
    await recording?.end({ ...outcome, time: now() }, AbortSignal.timeout(RECORD_TIMEOUT));
  }
}

/** A store that takes no record must not stand in the way of a restore. */
async function begin(
  { log }: RestoreInput,
  plan: RestorePlan,
  tracking: Tracking,
): Promise<Recording | undefined> {
  const { repository, origin, accepted, takesOver, now } = tracking;
  const started = { restored: plan.backup.key, sha256: plan.archive.sha256, time: now(), origin, takesOver };
  let cause: Words = '';
  try {
    const recording =
      repository &&
      (await startRecord(repository, started, AbortSignal.timeout(RECORD_TIMEOUT), {
        clusterId: plan.target.clusterId,
        accepted,
      }));
    if (recording?.isInCopy === true)
      log(warning(`this store is a copy, and the first store has no record of this restore. ${BACK_UP_NOW}`));
    if (recording !== undefined) return recording;
  } catch (error) {
    cause = words` (${asFailure(error).words})`;
  }
  log(warning(words`the cluster's store has no record of this restore${cause}. ${BACK_UP_NOW}`));
  return undefined;
}

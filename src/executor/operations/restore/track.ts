import { needsUnsealing } from '../../../archive/fit.ts';
import { asFailure, causeOfEnd, type Failure } from '../../../base/failure.ts';
import { withoutPassword } from '../../../base/urls.ts';
import { joinWords, warning, type Words, words } from '../../../base/words.ts';
import { backupName } from '../../../history/acceptance.ts';
import { mayBeApplied } from '../../../openbao/restore.ts';
import { type RestoredCluster, STILL_SEALED } from '../../../openbao/wait-until-restored.ts';
import type { Repository } from '../../repository/repository.ts';
import type { RestorePlan } from './plan.ts';
import { RECORD_TIMEOUT_MS } from './records.ts';
import { type LastBackup, markRestored, type Recording, startRecord } from './records.ts';
import { restoreBackup, type RestoreInput } from './restore.ts';

const BACK_UP_NOW =
  'Make a backup now: until then, latest there may select the replaced data, ' +
  'and retention may delete the restored backup';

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
  /** The command that undoes the restore, if this run has made a pre-restore backup. */
  readonly undo: string | undefined;
  /** Adds to a failure after which the snapshot may be applied. */
  readonly ifApplied: (failure: Failure) => Failure;
}

/** A restore that has succeeded. */
export interface Tracked {
  readonly cluster: RestoredCluster;
  /** Whether the store knows that these servers continue the cluster. */
  readonly hasTakenOver: boolean;
}

/**
 * Restores a backup, and records that before it is sent: a server applies a snapshot however the run ends. Later
 * failures say that the data may be replaced.
 */
export async function restoreAndRecord(input: RestoreInput, plan: RestorePlan, tracking: Tracking): Promise<Tracked> {
  const { repository, undo, now, ifApplied } = tracking;
  const recording = tracking.isTest ? undefined : await begin(input, plan, tracking);
  const outcome: { applied: boolean; clusterId?: string } = { applied: false };
  const onAccepted = async (wait: () => Promise<RestoredCluster>): Promise<RestoredCluster> => {
    // A run of retention that has listed already misses the record, but looks for this mark before it deletes.
    if (repository !== undefined)
      await markRestored(repository, plan.backup.key, AbortSignal.timeout(RECORD_TIMEOUT_MS)).catch(() => false);
    return await wait().catch((error: unknown) => {
      const failure = causeOfEnd(error, input.signal);
      outcome.applied = failure.code !== 'restore-dropped';
      throw outcome.applied ? ifApplied(addUndoHint(failure, undo, recording?.replaced ?? {}, plan)) : failure;
    });
  };
  try {
    const cluster = await restoreBackup({ ...input, onAccepted }, plan);
    Object.assign(outcome, { applied: true, ...(cluster.verified && { clusterId: cluster.clusterId }) });
    return { cluster, hasTakenOver: recording?.takesOver === true && cluster.verified };
  } catch (error) {
    outcome.applied ||= mayBeApplied(error) || input.signal.aborted;
    throw mayBeApplied(error) ? ifApplied(addPossibleUndoHint(asFailure(error), undo, plan)) : error;
  } finally {
    await recording?.end({ ...outcome, time: now() }, AbortSignal.timeout(RECORD_TIMEOUT_MS));
  }
}

/** Records the start of a restore, or warns if it cannot. A store that takes no record must not stop a restore. */
async function begin(
  { cluster, log }: RestoreInput,
  plan: RestorePlan,
  tracking: Tracking,
): Promise<Recording | undefined> {
  const { repository, origin, accepted, takesOver, now } = tracking;
  const { clusterId, raftAddress } = plan.target;
  const servers = cluster.addresses.map(withoutPassword);
  const started = {
    restored: plan.backup.key,
    sha256: plan.archive.sha256,
    time: now(),
    origin,
    takesOver,
    servers,
    target: { clusterId, raftAddress, raftIndex: plan.archive.raft.index },
  };
  let cause: Words = '';
  try {
    const recording =
      repository &&
      (await startRecord(repository, started, AbortSignal.timeout(RECORD_TIMEOUT_MS), {
        clusterId,
        accepted,
        noted: (note) => log(warning(note)),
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

type Restored = Pick<RestorePlan, 'backup' | 'steps'>;

const IF_SEALED =
  'The undo needs unsealed servers. ' +
  'If they cannot be unsealed, initialize empty servers with the previous seal key, and restore there.';

/**
 * Adds how to undo a restore that OpenBao has accepted.
 * @param command restores the pre-restore backup of this run, if it made one
 */
export function addUndoHint(
  failure: Failure,
  command: string | undefined,
  last: LastBackup,
  { backup, steps }: Restored,
): Failure {
  // A leader that is killed after its response may never apply the snapshot.
  const replaced =
    'OpenBao has accepted the snapshot, but it is not confirmed that its data is replaced. ' +
    howToUndo(command, last, backup.key);
  // Sealed servers are expected then, and the steps say how they are unsealed.
  if (needsUnsealing(steps.kinds)) return appendHint(failure, replaced, '\n');
  const isSealed = failure.reason === STILL_SEALED || failure.code === 'server-sealed';
  return appendHint(failure, isSealed ? `${replaced}\n${IF_SEALED}` : replaced);
}

/** Adds how to undo a restore that OpenBao may have accepted. */
function addPossibleUndoHint(failure: Failure, command: string | undefined, { backup }: Restored): Failure {
  return appendHint(failure, howToUndo(command, {}, backup.key));
}

function howToUndo(command: string | undefined, { key, isStale }: LastBackup, restored: string): string {
  if (command !== undefined) return `To undo: ${command}`;
  if (key !== undefined && backupName(key) === backupName(restored))
    return 'The replaced data was not backed up: the last backup is the one that was restored.';
  if (key === undefined) return 'To undo: restore the last backup from before this restore';
  return isStale === true
    ? `The replaced data was not backed up: the last backup, ${key}, is from before an earlier restore.`
    : `To undo: restore ${key}`;
}

/** Puts more advice at the end of a failure's hint. */
export function appendHint(failure: Failure, more: string, separator = ' '): Failure {
  const hint = failure.hintWords === undefined ? more : joinWords([failure.hintWords, more], separator);
  return failure.with({ hint, cause: failure });
}

import { asFailure, messageOf } from '../../base/failure.ts';
import { withoutPassword } from '../../base/urls.ts';
import { mayBeApplied } from '../../openbao/restore.ts';
import type { RestoredCluster } from '../../openbao/wait-until-restored.ts';
import type { Repository } from '../repository/repository.ts';
import { markRestored } from './mark-restored.ts';
import { BACK_UP_NOW, recordRestore, warningsOf, type Recorded } from './record-restore.ts';
import type { RestorePlan } from './restore-plan.ts';
import { startRecord, type EndRecord } from './restore-records.ts';
import { restoreBackup, type RestoreInput } from './restore.ts';
import { withPossibleUndo, withUndo } from './undo-hint.ts';

/** Milliseconds for recording a restore. Standbys may be waiting for their restart. */
const RECORD_TIMEOUT = 20_000;

/** Where a restore is recorded, and how it is undone. */
export interface Tracking {
  /** Where the cluster's backups go; undefined without a store. */
  readonly repository: Repository | undefined;
  readonly origin: string | undefined;
  /** When the restore began. */
  readonly time: Date;
  readonly now: () => Date;
  /** Whether the servers are not the cluster's. Then the store learns nothing of it. */
  readonly isTest: boolean;
  /** The command that undoes it, if this run has made a pre-restore backup. */
  readonly undo: string | undefined;
}

/**
 * Restores a backup, and records that before it is sent: a server applies a snapshot however the run ends. Later failures say that the
 * data is replaced.
 */
export async function restoreAndRecord(
  input: RestoreInput,
  plan: RestorePlan,
  tracking: Tracking,
): Promise<RestoredCluster> {
  const end = await begin(input, plan, tracking);
  const state = { isAccepted: false };
  const onAccepted = async (wait: () => Promise<RestoredCluster>): Promise<RestoredCluster> => {
    state.isAccepted = true;
    return await markWhile(input, plan, tracking, wait).catch((error: unknown) => {
      state.isAccepted = asFailure(error).code !== 'restore-dropped';
      throw error;
    });
  };
  try {
    return await restoreBackup({ ...input, onAccepted }, plan);
  } catch (error) {
    state.isAccepted ||= mayBeApplied(error) || input.signal.aborted;
    throw mayBeApplied(error) ? withPossibleUndo(error, tracking.undo, plan) : error;
  } finally {
    await end?.({ time: tracking.now(), applied: state.isAccepted }, AbortSignal.timeout(RECORD_TIMEOUT));
  }
}

/** A store that takes no record must not stand in the way of a restore. */
async function begin(
  { log }: RestoreInput,
  { backup, archive }: RestorePlan,
  { repository, origin, time, isTest }: Tracking,
): Promise<EndRecord | undefined> {
  if (isTest) return undefined;
  const started = { restored: backup.key, sha256: archive.sha256, time, origin };
  let cause = '';
  try {
    if (repository !== undefined)
      return await startRecord(repository, started, AbortSignal.timeout(RECORD_TIMEOUT));
  } catch (error) {
    cause = ` (${messageOf(error)})`;
  }
  log(`warning: the cluster's store has no record of this restore${cause}. ${BACK_UP_NOW}`);
  return undefined;
}

/** Writes the marks that holds and earlier executors go by, before and after the wait for the cluster. */
async function markWhile(
  input: RestoreInput,
  plan: RestorePlan,
  tracking: Tracking,
  wait: () => Promise<RestoredCluster>,
): Promise<RestoredCluster> {
  const pending = await record(input, plan, tracking);
  const warn = (recorded: Recorded): void => {
    for (const warning of warningsOf(recorded)) input.log(`warning: ${warning}`);
  };
  let restored: RestoredCluster;
  try {
    restored = await wait();
  } catch (error) {
    const failure = asFailure(input.signal.aborted ? input.signal.reason : error);
    if (failure.code !== 'restore-dropped') {
      warn(pending);
      throw withUndo(failure, tracking.undo, pending, plan);
    }
    await withdraw(tracking.repository, pending);
    throw failure;
  }
  const final = await record(input, plan, tracking, restored);
  warn(final);
  if (final.key !== undefined) await withdraw(tracking.repository, pending);
  return restored;
}

/** Never rejects, and a signal does not stop it. Without `restored`, the record is a pending one. */
async function record(
  { cluster }: RestoreInput,
  { backup, archive, target: { clusterId: before = '' } }: RestorePlan,
  { repository, origin, time, isTest }: Tracking,
  restored?: RestoredCluster,
): Promise<Recorded> {
  if (repository === undefined || isTest) return {};
  const { clusterId, verified: proven } = restored ?? {
    clusterId: backup.manifest?.cluster.id ?? before,
    verified: false,
  };
  const addresses = cluster.addresses.map(withoutPassword);
  const signal = AbortSignal.timeout(RECORD_TIMEOUT);
  await markRestored(repository, backup.key, signal).catch(() => undefined);
  return recordRestore(
    repository,
    { origin, clusterId: before, time, isPending: restored === undefined },
    { key: backup.key, raftIndex: archive.raft.index, clusterId, addresses, proven },
    signal,
  ).catch((error: unknown) => ({ problem: `it was not recorded in the store: ${messageOf(error)}` }));
}

/** Removes a pending record. One that stays ends no hold, and goes with its backup. */
async function withdraw(repository: Repository | undefined, { key }: Recorded): Promise<void> {
  if (key === undefined) return;
  await repository
    ?.removeSidecar({ key, kind: 'replacing' }, AbortSignal.timeout(RECORD_TIMEOUT))
    .catch(() => undefined);
}

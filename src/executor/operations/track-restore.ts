import { asFailure, messageOf } from '../../base/failure.ts';
import { withoutPassword } from '../../base/urls.ts';
import { mayBeApplied } from '../../openbao/restore.ts';
import type { RestoredCluster } from '../../openbao/wait-until-restored.ts';
import type { Repository } from '../repository/repository.ts';
import { markRestored } from './mark-restored.ts';
import { recordRestore, warningsOf, type Recorded } from './record-restore.ts';
import type { RestorePlan } from './restore-plan.ts';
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
  /** The command that undoes it, if this run has made a pre-restore backup. */
  readonly undo: string | undefined;
}

/**
 * Restores a backup, and records that as soon as the server has accepted it: the data is replaced from then on, however the run
 * ends. Later failures say so.
 */
export function restoreAndRecord(
  input: RestoreInput,
  plan: RestorePlan,
  tracking: Tracking,
): Promise<RestoredCluster> {
  const onAccepted = async (wait: () => Promise<RestoredCluster>): Promise<RestoredCluster> => {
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
  };
  return restoreBackup({ ...input, onAccepted }, plan).catch((error: unknown) => {
    throw mayBeApplied(error) ? withPossibleUndo(error, tracking.undo, plan) : error;
  });
}

/** Never rejects, and a signal does not stop it. Without `restored`, the record is a pending one. */
async function record(
  { cluster }: RestoreInput,
  { backup, archive, target: { clusterId: before = '' } }: RestorePlan,
  { repository, origin, time }: Tracking,
  restored?: RestoredCluster,
): Promise<Recorded> {
  if (repository === undefined) return {};
  const { clusterId, verified: proven } = restored ?? {
    clusterId: backup.manifest?.cluster.id ?? before,
    verified: false,
  };
  const addresses = cluster.addresses.map(withoutPassword);
  const signal = AbortSignal.timeout(RECORD_TIMEOUT);
  // Either one protects the backup without the other.
  const isMarked = await markRestored(repository, backup.key, signal).catch(() => false);
  const recorded = await recordRestore(
    repository,
    { origin, clusterId: before, time, isPending: restored === undefined },
    { key: backup.key, raftIndex: archive.raft.index, clusterId, addresses, proven },
    signal,
  ).catch((error: unknown) => ({ problem: `it was not recorded in the store: ${messageOf(error)}` }));
  return { ...recorded, isMarked };
}

/** Removes a pending record. One that stays ends no hold, and goes with its backup. */
async function withdraw(repository: Repository | undefined, { key }: Recorded): Promise<void> {
  if (key === undefined) return;
  await repository
    ?.removeSidecar({ key, kind: 'replacing' }, AbortSignal.timeout(RECORD_TIMEOUT))
    .catch(() => undefined);
}

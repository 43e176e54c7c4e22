/** The bytes of the two snapshots of a merge, which are read again after their survey. */
import { Failure } from '../base/failure.ts';
import type { SteppedSnapshot } from '../reader/in-step.ts';
import type { MergeSides, SnapshotInventory } from './inventory.ts';

/** Reads the bytes of each snapshot from its start. Each chunk is done with before the next is requested. */
export type MergeSources = MergeSides<() => AsyncIterable<Buffer>>;

/** A snapshot to read in step with the other. It fails with `snapshot-unproven` if it is not the surveyed one. */
export function surveyedSnapshot(
  { survey }: SnapshotInventory,
  chunks: () => AsyncIterable<Buffer>,
  pick: NonNullable<SteppedSnapshot['pick']>,
): SteppedSnapshot {
  return {
    chunks,
    pick,
    onEnd: ({ sha256 }) => {
      if (sha256 !== survey.archive.sha256)
        throw new Failure('snapshot-unproven', 'the snapshot has changed since the plan was made');
    },
  };
}

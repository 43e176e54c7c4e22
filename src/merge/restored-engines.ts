import type { PartialItem } from '../api/partial-restore.ts';
import type { MergePlan } from './plan.ts';

/** A secrets engine or an identity store of the backup. */
export interface RestoredEngine {
  readonly uuid: string;
  /** Whether the live data has no mount with this UUID. */
  readonly isGone: boolean;
}

/**
 * The engines that a merge writes to, and that then lack nothing of the backup.
 * @param stillMissing what only the backup has after the merge
 */
export function restoredEngines({ sides, changes }: MergePlan, stillMissing: readonly PartialItem[]): RestoredEngine[] {
  const written = [...changes.written.keys()];
  return [...sides.backup.mounts.values()]
    .filter(({ folder }) => changes.taken.has(folder) || written.some((key) => key.startsWith(folder)))
    .filter(({ table, path }) => table === 'mounts' && !stillMissing.some((item) => item.path.startsWith(path)))
    .map(({ row: { uuid } }) => ({ uuid, isGone: !sides.live.mounts.has(uuid) }));
}

import type { PartialItem } from '../api/partial-restore.ts';
import type { MergePlan } from './plan.ts';

/** A secrets engine, an identity store, an auth method or a namespace of the backup. */
export interface RestoredEngine {
  readonly uuid: string;
  /** Whether the live data has nothing with this UUID. */
  readonly isGone: boolean;
}

/**
 * The mounts that a merge writes to, and that then lack nothing of the backup, and the namespaces that it brings back.
 * @param stillMissing what only the backup has after the merge
 */
export function restoredEngines(
  { sides, changes, items }: MergePlan,
  stillMissing: readonly PartialItem[],
): RestoredEngine[] {
  const written = [...changes.written.keys()];
  const mounts = [...sides.backup.mounts.values()]
    .filter(({ folder }) => changes.taken.has(folder) || written.some((key) => key.startsWith(folder)))
    .filter(({ path }) => !stillMissing.some((item) => item.path.startsWith(path)))
    .map(({ row: { uuid } }) => ({ uuid, isGone: !sides.live.mounts.has(uuid) }));
  const namespaces = items.flatMap(({ kind, id }) => (kind === 'namespace' && id ? { uuid: id, isGone: true } : []));
  return [...mounts, ...namespaces];
}

import { restoredSince } from '../../../history/history.ts';
import type { ListedBackup } from '../../../history/backup.ts';
import type { Catalogue } from '../../repository/catalogue.ts';
import { latestBackup } from '../../../history/latest.ts';
import { isDamage } from '../../repository/object-faults.ts';
import type { Repository } from '../../repository/repository.ts';
import { sidecarKey } from '../../repository/sidecars.ts';
import { ignoreRefusal } from '../../repository/small-objects.ts';
import { keyBelow, type CopyPlanning } from './plan.ts';
import { markRestored } from '../restore/mark-restored.ts';

/** Both ends of a copy, and what they had when the run began. */
export interface Ends extends Pick<CopyPlanning, 'now' | 'origin'> {
  readonly source: Repository;
  readonly destination: Repository;
  readonly from: Catalogue;
  readonly to: Catalogue;
  readonly signal: AbortSignal;
}

/** The sidecars that are about a backup's data, and so are true of its copy too. */
const COPIED = ['keep', 'counts'] as const;

/** Whether {@link copySidecars} has anything to write. */
export function lacksSidecars(ends: Ends, backup: ListedBackup): boolean {
  return missingKinds(ends, backup).length > 0 || lacksMark(ends, backup);
}

/** Copies the sidecars of a backup that the destination lacks. A break is found after its last good backup may have been copied. */
export async function copySidecars(ends: Ends, backup: ListedBackup): Promise<void> {
  const { source, destination, signal } = ends;
  const key = keyBelow(destination.prefix, backup.key);
  for (const kind of missingKinds(ends, backup)) {
    const text = await source.readText(sidecarKey({ key: backup.key, kind }), signal).catch(ignoreGone);
    if (text !== undefined) await destination.addSidecar({ key, kind }, text.trimEnd(), signal);
  }
  if (lacksMark(ends, backup)) await markRestored(destination, key, signal).catch(ignoreRefusal);
}

/**
 * Earlier executors go by the mark of a restore. It gets a new time in the copy, so it is only copied until either store has the cluster's next backup. The source
 * may be a copy that is behind, or a view of the past.
 */
function lacksMark({ destination, from, to, now, origin }: Ends, { key }: ListedBackup): boolean {
  const { prefix } = destination;
  const marked = from.restored.get(key);
  const own = to.restored.get(keyBelow(prefix, key));
  if (marked === undefined || (own !== undefined && own >= marked)) return false;
  const inSource = new Set(from.backups.map((each) => keyBelow(prefix, each.key)));
  const others = to.backups.filter((each) => !inSource.has(each.key));
  const latest = latestBackup([...from.backups, ...others], now, { origin });
  return restoredSince(from, latest, from.backups).has(key);
}

/** A sidecar may have been removed or archived since the listing. */
export function ignoreGone(error: unknown): undefined {
  if (!isDamage(error)) throw error;
}

function missingKinds({ destination, from, to }: Ends, { key }: ListedBackup): (typeof COPIED)[number][] {
  return COPIED.filter(
    (kind) =>
      from.sidecars.has(sidecarKey({ key, kind })) &&
      !to.sidecars.has(sidecarKey({ key: keyBelow(destination.prefix, key), kind })),
  );
}

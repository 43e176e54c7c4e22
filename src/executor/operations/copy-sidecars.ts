import { isDeepStrictEqual } from 'node:util';
import { asFailure } from '../../base/failure.ts';
import { restoredSince } from '../../history/history.ts';
import { supersedes } from '../../history/restores.ts';
import type { ListedBackup } from '../../history/backup.ts';
import type { Catalogue } from '../repository/catalogue.ts';
import { latestBackup } from '../../history/latest.ts';
import { isDamage } from '../repository/object-faults.ts';
import type { Repository } from '../repository/repository.ts';
import { RECORDS, sidecarKey } from '../repository/sidecars.ts';
import { ignoreRefusal } from '../repository/small-objects.ts';
import { keyBelow, type CopyPlanning } from './copy-plan.ts';
import { markRestored } from './mark-restored.ts';

/** Both ends of a copy, and what they had when the run began. */
export interface Ends extends Pick<CopyPlanning, 'now' | 'origin'> {
  readonly source: Repository;
  readonly destination: Repository;
  readonly from: Catalogue;
  readonly to: Catalogue;
  readonly signal: AbortSignal;
}

/** The sidecars that are about a backup's data, and so are true of its copy too. */
const COPIED = ['keep', 'replaced', 'replacing', 'revised', 'counts'] as const;

/** Whether {@link copySidecars} has anything to write. */
export function lacksSidecars(ends: Ends, backup: ListedBackup): boolean {
  return missingKinds(ends, backup).length > 0 || isOutdated(ends, backup) || lacksMark(ends, backup);
}

/**
 * Copies the sidecars of a backup that the destination lacks. A restore is recorded after its backup may have been copied.
 * @returns notes about a record that could not be updated
 */
export async function copySidecars(ends: Ends, backup: ListedBackup): Promise<string[]> {
  const { source, destination, signal } = ends;
  const key = keyBelow(destination.prefix, backup.key);
  const isRevised = isOutdated(ends, backup);
  for (const kind of missingKinds(ends, backup)) {
    if (kind === 'revised' && isRevised) continue;
    const text = await source.readText(sidecarKey({ key: backup.key, kind }), signal).catch(ignoreGone);
    if (text !== undefined) await destination.addSidecar({ key, kind }, text.trimEnd(), signal);
  }
  if (lacksMark(ends, backup)) await markRestored(destination, key, signal).catch(ignoreRefusal);
  return isRevised ? reviseRecord(ends, backup, key) : [];
}

/**
 * The mark of a restore gets a new time in the copy, so it is only copied until either store has the cluster's next backup. The source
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
function ignoreGone(error: unknown): undefined {
  if (!isDamage(error)) throw error;
}

function missingKinds({ destination, from, to }: Ends, { key }: ListedBackup): (typeof COPIED)[number][] {
  return COPIED.filter(
    (kind) =>
      from.sidecars.has(sidecarKey({ key, kind })) &&
      !to.sidecars.has(sidecarKey({ key: keyBelow(destination.prefix, key), kind })),
  );
}

/** Another restore after the same backup replaces the record in the source. One from the copy is recorded only there. */
function isOutdated({ destination, from, to }: Ends, { key: original, replacedBy }: ListedBackup): boolean {
  if (replacedBy === undefined) return false;
  const key = keyBelow(destination.prefix, original);
  const kind = RECORDS.find((each) => from.sidecars.has(sidecarKey({ key: original, kind: each })));
  if (kind === undefined) return false;
  const own = to.backups.find((each) => each.key === key)?.replacedBy;
  // Copying a missing record is enough, unless the copy's own would still take precedence.
  if (!to.sidecars.has(sidecarKey({ key, kind })) && (kind === 'replaced' || own === undefined)) return false;
  return !isDeepStrictEqual(own, replacedBy) && supersedes(replacedBy, own);
}

/** The copy keeps the first record, and the latest beside it. */
async function reviseRecord(
  { destination, signal }: Ends,
  { replacedBy }: ListedBackup,
  key: string,
): Promise<string[]> {
  try {
    await destination.replaceSidecar({ key, kind: 'revised' }, JSON.stringify(replacedBy), signal);
    return [];
  } catch (error) {
    const { code, message } = asFailure(error);
    // Another run was faster.
    if (code === 'object-exists') return [];
    if (code !== 'store-forbidden') throw error;
    return [`${key}: the copy names an earlier restore than that of ${replacedBy?.key ?? ''}: ${message}`];
  }
}

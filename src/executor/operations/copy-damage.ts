import type { Failure } from '../../base/failure.ts';
import { parseObjectKey } from '../../snapshot/keys.ts';
import { markedSince } from '../../snapshot/restores.ts';
import type { Catalogue } from '../repository/catalogue.ts';
import { latestBackup } from '../repository/latest.ts';
import type { Repository } from '../repository/repository.ts';
import { findRollback } from '../repository/rollback.ts';
import { sidecarKey } from '../repository/sidecars.ts';
import { keyBelow, type CopyPlanning } from './copy-plan.ts';
import { verdictByKey, type Reading } from './verify-stored.ts';

/**
 * Verifies the marked backups of the destination that may have been repaired, and those that would otherwise be reported as a conflict.
 * Earlier releases left the mark when they copied a backup again.
 * @returns whether one has passed, and so lost its mark
 */
export async function verifyMarked(
  destination: Repository,
  { from, to }: { readonly from: Catalogue; readonly to: Catalogue },
  reading: Reading,
): Promise<boolean> {
  const offered = new Set(from.backups.map(({ key }) => keyBelow(destination.prefix, key)));
  const due = to.unusable.filter(({ key, mark }) => mark && (mark.isStoredAgain || offered.has(key)));
  let hasPassed = false;
  for (const { key } of due) {
    reading.log(`verifying ${key}, which is marked as damaged in ${destination.url}`);
    if ((await verdictByKey(destination, key, reading)).result === 'verified') hasPassed = true;
  }
  return hasPassed;
}

/**
 * Whether a backup that is damaged in the source no longer fails a copy: an earlier run has copied a later one of that cluster, and has
 * reported this one. Nothing can repair it, and a run that fails until retention deletes it would hide every other failure.
 */
export function isReportedDamage(planning: CopyPlanning, key: string, { code }: Failure): boolean {
  const { to, prefix, now, origin } = planning;
  if (code !== 'snapshot-unproven' && code !== 'not-a-backup') return false;
  const copied = latestBackup(to.backups, now, { origin });
  if (copied === undefined || copied.key <= keyBelow(prefix, key)) return false;
  const isSameCluster = parseObjectKey(copied.key)?.clusterId === parseObjectKey(key)?.clusterId;
  return isSameCluster && !hasOwnData(planning, key);
}

/** Whether a backup of the source has data that no later one has: it was restored since, or they have lost an engine. */
function hasOwnData({ from, now, origin }: CopyPlanning, key: string): boolean {
  if (from.sidecars.has(sidecarKey({ key, kind: 'keep' }))) return true;
  const latest = latestBackup(from.backups, now, { origin });
  if (latest === undefined) return false;
  return markedSince(from.restored, latest).includes(key) || findRollback(from.backups, latest)?.key === key;
}

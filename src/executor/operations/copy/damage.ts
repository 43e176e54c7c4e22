import type { Failure } from '../../../base/failure.ts';
import { parseObjectKey } from '../../../archive/keys.ts';
import { restoredSince } from '../../../history/history.ts';
import type { Unusable } from '../../repository/catalogue.ts';
import { latestBackup } from '../../../history/latest.ts';
import { sidecarKey } from '../../repository/sidecars.ts';
import { keyBelow, type CopyPlanning } from './plan.ts';

/**
 * The marked backups of the destination that may have been repaired, and those that would otherwise be reported as a conflict. Earlier
 * releases left the mark when they copied a backup again.
 */
export function dueMarkedInCopy({
  from,
  to,
  prefix,
}: Pick<CopyPlanning, 'from' | 'to' | 'prefix'>): Unusable[] {
  const offered = new Set(from.backups.map(({ key }) => keyBelow(prefix, key)));
  return to.unusable.filter(({ key, mark }) => mark && (mark.isStoredAgain || offered.has(key)));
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
  return latest !== undefined && restoredSince(from, latest, [{ key }]).has(key);
}

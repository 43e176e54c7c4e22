import type { Inventory } from '../../api/report.ts';
import type { BackupManifest } from '../../archive/manifest.ts';

/** The seal keys that backups need, the one that was retired first at the start. A Shamir seal names none. */
export function neededSealKeys(
  backups: readonly BackupManifest[],
): Pick<Inventory, 'sealKeys' | 'sealKeyCount'> {
  const needs = backups.flatMap(({ seal: { keyId, rootKeyId }, finished }) =>
    [...new Set([keyId, rootKeyId])].flatMap((id) => (id ? [{ id, time: finished.getTime() }] : [])),
  );
  const sealKeys = [...Map.groupBy(needs, ({ id }) => id)]
    .map(([id, all]) => {
      const last = all.reduce((latest, { time }) => Math.max(latest, time), 0);
      return { id, count: all.length, until: new Date(last).toISOString() };
    })
    .sort((a, b) => a.until.localeCompare(b.until) || a.id.localeCompare(b.id));
  return sealKeys.length === 0 ? {} : { sealKeys, sealKeyCount: sealKeys.length };
}

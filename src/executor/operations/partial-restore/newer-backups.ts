/** Finds the backups that have a later state of what a partial restore brings back. */
import type { NewerBackup, PartialItem } from '../../../api/partial-restore.ts';
import { nameOf } from '../../../archive/backup-names.ts';
import { shortEngineId } from '../../../archive/engine-list.ts';
import { hasId } from '../../../history/counts.ts';
import { inOrder } from '../../../history/order.ts';
import type { SnapshotInventory } from '../../../merge/inventory.ts';
import type { Catalogue } from '../../repository/catalogue.ts';

/**
 * Returns the newest backup with each lost mount and namespace, if it is newer than the restored one. Manifests list
 * nothing else by its ID.
 * @param catalogue undefined if the store could not be listed
 */
export function findNewerBackups(
  catalogue: Catalogue | undefined,
  inventory: SnapshotInventory,
  items: readonly PartialItem[],
): NewerBackup[] {
  const lost = items.filter(({ kind, putBack }) => ['engine', 'auth', 'namespace'].includes(kind) && !putBack);
  const { sha256, raft } = inventory.survey.archive;
  const own = inOrder(catalogue?.backups ?? [], catalogue?.modified).filter(
    ({ cluster, isTest }) => cluster.id === inventory.root.storage.clusterId() && isTest !== true,
  );
  const at = own.findLastIndex((backup) => backup.sha256 === sha256);
  // Only its Raft index places a snapshot that the store does not have.
  const later = at < 0 ? own.filter((backup) => backup.raft.index > raft.index) : own.slice(at + 1);
  const found = lost.flatMap(({ id = '', path }) => {
    const newer = later.findLast((backup) => backup.raft.index !== raft.index && hasId(backup, shortEngineId(id)));
    return newer === undefined ? [] : { path, backup: nameOf(newer.key) };
  });
  return [...Map.groupBy(found, ({ backup }) => backup)].map(([backup, all]) => ({
    backup,
    paths: all.map(({ path }) => path).sort(),
  }));
}

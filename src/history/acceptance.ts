/**
 * Decides what an accepted backup covers. A person accepts a backup to declare its data right, which ends the breaks
 * before it. These rules read only keys, because the accepted backup may have been deleted since.
 */
import { parseObjectKey } from '../archive/keys.ts';
import { folderOf } from '../base/paths.ts';

/** The backup that a person has accepted, with the facts of the history that its key is checked against. */
export interface AcceptanceContext {
  /** The key in `--accepted-backup` or in the annotation `openbao.org/accepted-backup`. */
  readonly accepted?: string | undefined;
  /** The key of the cluster's newest backup. */
  readonly newest: string;
  /** The cluster IDs that OpenBao has had under this name, or their first eight digits. */
  readonly clusterIds: readonly string[];
}

/** Returns a key without its path prefix, which differs in a copied bucket. The names of one cluster sort by time. */
export function backupName(key: string): string {
  return key.split('/').slice(-3).join('/');
}

/**
 * Returns the name of the accepted backup, or undefined if the acceptance is not valid. A key is not valid if it has
 * another namespace, cluster name or cluster ID, or if it is later than the newest backup. Otherwise a typo could
 * disable the search for breaks for good.
 */
export function acceptedName({ accepted = '', newest, clusterIds }: AcceptanceContext): string | undefined {
  const { clusterId } = parseObjectKey(accepted) ?? {};
  if (clusterId !== undefined && !clusterIds.some((id) => id.startsWith(clusterId))) return undefined;
  const name = backupName(accepted);
  const last = backupName(newest);
  return name.startsWith(folderOf(last)) && name <= last ? name : undefined;
}

/** Whether a person has accepted the loss of a backup's data, by accepting a later backup. */
export function isAccepted(key: string, acceptance: AcceptanceContext): boolean {
  return backupName(key) < (acceptedName(acceptance) ?? '');
}

/**
 * Whether a person has chosen the data of the backup `key`, by accepting that backup or an earlier one with the same
 * cluster ID. So the key of a lost cluster's backup never accepts the cluster that was rebuilt in its place.
 */
export function acceptsBackup(accepted: string | undefined, key: string): boolean {
  const { clusterId } = parseObjectKey(key) ?? {};
  if (clusterId === undefined || parseObjectKey(accepted ?? '')?.clusterId !== clusterId) return false;
  return acceptedName({ accepted, newest: key, clusterIds: [clusterId] }) !== undefined;
}

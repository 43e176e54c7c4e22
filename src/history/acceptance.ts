import { folderOf } from '../base/paths.ts';
import { parseObjectKey } from '../archive/keys.ts';

/** What a person has accepted, and the history that it is compared with. */
export interface AcceptedIn {
  /** The key in `--accepted-backup` or in the annotation `openbao.org/accepted-backup`. */
  readonly accepted?: string | undefined;
  /** Key of the newest backup of the cluster. */
  readonly newest: string;
  /** The IDs that OpenBao has had under this name, or their first eight digits. */
  readonly clusterIds: readonly string[];
}

/** A key without its path prefix, which differs in a copied bucket. Within one cluster these sort by time. */
export function backupName(key: string): string {
  return key.split('/').slice(-3).join('/');
}

/**
 * The name of the accepted backup, which may have been deleted since. A key with another namespace, name or cluster ID, or one
 * after the newest backup, accepts nothing: a typo must not disable the comparison for good.
 */
export function acceptedName({ accepted = '', newest, clusterIds }: AcceptedIn): string | undefined {
  const { clusterId } = parseObjectKey(accepted) ?? {};
  if (clusterId !== undefined && !clusterIds.some((id) => id.startsWith(clusterId))) return undefined;
  const [name, last] = [backupName(accepted), backupName(newest)];
  return name.startsWith(folderOf(last)) && name <= last ? name : undefined;
}

/** Whether the loss of a backup's data is accepted: the accepted backup is a later one. */
export function isAccepted(key: string, acceptance: AcceptedIn): boolean {
  return backupName(key) < (acceptedName(acceptance) ?? '');
}

/**
 * Whether a person has chosen the data of a backup: the accepted backup is this one, or an earlier one of the same cluster ID. The
 * key of a lost cluster's backup thus never accepts the cluster that was rebuilt in its place.
 */
export function acceptsBackup(accepted: string | undefined, key: string): boolean {
  const { clusterId } = parseObjectKey(key) ?? {};
  if (clusterId === undefined || parseObjectKey(accepted ?? '')?.clusterId !== clusterId) return false;
  return acceptedName({ accepted, newest: key, clusterIds: [clusterId] }) !== undefined;
}

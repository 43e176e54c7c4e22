import { parseObjectKey } from './keys.ts';

/** What a person has accepted, and the history that it is compared with. */
export interface Acceptance {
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
function acceptedName({ accepted = '', newest, clusterIds }: Acceptance): string | undefined {
  const { clusterId } = parseObjectKey(accepted) ?? {};
  if (clusterId !== undefined && !clusterIds.some((id) => id.startsWith(clusterId))) return undefined;
  const [name, last] = [backupName(accepted), backupName(newest)];
  return name.startsWith(last.slice(0, last.lastIndexOf('/') + 1)) && name <= last ? name : undefined;
}

/** Whether the loss of a backup's data is accepted: the accepted backup is a later one. */
export function isAccepted(key: string, acceptance: Acceptance): boolean {
  return backupName(key) < (acceptedName(acceptance) ?? '');
}

/**
 * Whether a person has decided against the data of an earlier cluster with the same name: by accepting its newest backup, a later
 * one, or any of the current cluster.
 * @param predecessor key of the earlier cluster's newest backup
 * @param current `newest` is absent if it has no backup yet; `clusterIds` are the IDs that OpenBao has had in it
 */
export function isPredecessorAccepted(
  predecessor: string,
  current: {
    readonly accepted?: string | undefined;
    readonly newest?: string | undefined;
    readonly clusterIds: readonly string[];
  },
): boolean {
  const { accepted = '', newest = predecessor, clusterIds } = current;
  const last = backupName(newest) > backupName(predecessor) ? newest : predecessor;
  const inKeys = [predecessor, newest].flatMap((key) => parseObjectKey(key)?.clusterId ?? []);
  const name = acceptedName({ accepted, newest: last, clusterIds: [...clusterIds, ...inKeys] });
  if (name === undefined) return false;
  const { clusterId } = parseObjectKey(accepted) ?? {};
  const isOwn = clusterId !== undefined && clusterIds.some((id) => id.startsWith(clusterId));
  return isOwn || name >= backupName(predecessor);
}

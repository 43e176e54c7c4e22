import type { OpenBaoCluster } from '../api/cluster/resource.ts';
import type { ClusterSpec } from '../api/cluster/spec.ts';
import { digestOf } from '../base/digest.ts';
import type { Secret } from '../kube/kinds.ts';
import type { Stored } from '../kube/object.ts';
import type { Member } from '../model/members.ts';
import type { ClusterNames } from '../model/names.ts';
import { PATHS, UNSEAL_KEY_FILE } from '../model/server-pod.ts';
import {
  idsIn,
  type KeyEntries,
  keysById,
  keysInData,
  lacking,
  RETIRED_PREFIX,
  type SomeKeys,
  withRetired,
} from './key-file.ts';

/** What decides which seal keys a cluster needs, and where they are. */
export interface SealKeyState {
  readonly names: ClusterNames;
  readonly cluster: Stored<OpenBaoCluster> | undefined;
  readonly spec: ClusterSpec | undefined;
  /** The Secret of the seal key; null if it does not exist, undefined if the user may not read it. */
  readonly secret: Stored<Secret> | null | undefined;
  /** The ready ones first. */
  readonly members: readonly Member[];
  /** Whether the cluster was initialized, or its volumes were. */
  readonly hasData: boolean;
  /** IDs of the keys that the data needs, or the backup of `spec.initFrom`; empty if that is unknown. */
  readonly needed: readonly string[];
}

/** Keys, and where they are from. */
export interface FoundSealKeys {
  readonly keys: KeyEntries;
  /** A path, `Secret NAME` or `member POD`. */
  readonly source: string;
}

/** The keys of the Secret, if it has all that the data needs. */
export function keysOfSecret({ secret, needed, names }: SealKeyState): FoundSealKeys | undefined {
  const { key, ...others } = keysInData(secret?.data);
  if (key === undefined || lacking(needed, { key, ...others }).length > 0) return undefined;
  return { keys: { key, ...others }, source: `Secret ${names.unsealKey}` };
}

/** The IDs of the keys that the cluster's backups need, as far as its status has them. */
export function keysOfBackups({
  cluster,
}: {
  readonly cluster?: Pick<OpenBaoCluster, 'status'> | undefined;
}): string[] {
  const { lastSuccess, sealKeys = [] } = cluster?.status?.backup ?? {};
  const ids = [lastSuccess?.sealKeyId, lastSuccess?.rootSealKeyId, ...sealKeys.map(({ id }) => id)];
  return [...new Set(ids)].filter((id) => id !== undefined);
}

/**
 * The ID of a key that the file lacks, and that backups have needed since the last one with the file's current key. A
 * rotation leaves that.
 */
export function successorInBackups({ cluster }: Pick<SealKeyState, 'cluster'>, keys: KeyEntries): string | undefined {
  const { sealKeys = [] } = cluster?.status?.backup ?? {};
  const own = sealKeys.find(({ id }) => id === digestOf(keys.key));
  return own && sealKeys.findLast(({ id, until }) => until > own.until && !idsIn(keys).includes(id))?.id;
}

/** The IDs of the keys that a cluster without volumes needs: those of the backup that has its data. */
export function keysInStatus(cluster: SealKeyState['cluster']): readonly string[] {
  const { initialized, initFrom, backup } = cluster?.status ?? {};
  if (initialized !== true) return initFrom?.sealKeyIds ?? [];
  const { sealKeyId, rootSealKeyId } = backup?.lastSuccess ?? {};
  return [...new Set([rootSealKeyId, sealKeyId])].filter((id) => id !== undefined);
}

/** The key IDs in `spec.unseal.config`. */
export function configuredIds(spec: ClusterSpec | undefined): string[] {
  const { current_key_id: current, previous_key_id: previous } = spec?.unseal.config ?? {};
  return [current, previous].filter((id) => typeof id === 'string');
}

const FOLDER = `file://${PATHS.unseal}/`;

/** The entry of the Secret that `spec.unseal.config.previous_key` names. */
export function previousEntry(spec: ClusterSpec | undefined): string | undefined {
  const option = spec?.unseal.config?.previous_key;
  return typeof option === 'string' && option.startsWith(FOLDER) ? option.slice(FOLDER.length) : undefined;
}

/** The field that gives members another current key than that of the Secret; undefined if there is none. */
export function foreignKeyField({ unseal, env = [] }: ClusterSpec): string | undefined {
  if (env.some(({ name }) => name.endsWith('_STATIC_SEAL_CURRENT_KEY'))) return 'spec.env';
  const option = unseal.config?.current_key;
  return option === undefined || option === FOLDER + UNSEAL_KEY_FILE ? undefined : 'spec.unseal.config.current_key';
}

/**
 * The keys for a key file. The key of a pending rotation becomes the current one: otherwise loading the file later
 * would rotate back.
 * @param found the keys that open the data
 * @param requested the keys of the Secret that requests a rotation
 */
export function keysToSave({ secret }: SealKeyState, found: KeyEntries, requested: SomeKeys): KeyEntries {
  const { key } = requested;
  const isPending =
    key !== undefined && lacking([digestOf(key)], found).length > 0 && lacking(idsIn(found), requested).length === 0;
  const keys = isPending ? withRetired({ ...requested, key }, found) : found;
  return withRetired(keys, keysInData(secret?.data), requested);
}

/** Whether a rotation can request `keys`: a new key of 32 raw bytes, and every present key as a retired one. */
export function isNextKeySet(keys: KeyEntries, present: SomeKeys): boolean {
  const newId = digestOf(keys.key);
  const retiresAll = [...keysById(present)].every(
    ([id, key]) => id !== newId && keys[RETIRED_PREFIX + id]?.equals(key),
  );
  return retiresAll && keys.key.length === 32;
}

/** Labels and annotations with which tools mark the objects that they apply. */
const MANAGERS = {
  'kustomize.toolkit.fluxcd.io/name': 'Flux',
  'argocd.argoproj.io/tracking-id': 'Argo CD',
  'meta.helm.sh/release-name': 'Helm',
};

/** The tool or object that manages a Secret, and would undo a change; undefined if there is no sign of one. */
export function managerOf({
  ownerReferences = [],
  labels,
  annotations,
}: Stored<Secret>['metadata']): string | undefined {
  const owner = ownerReferences.find(({ kind }) => kind !== 'OpenBaoCluster');
  const marks = { ...labels, ...annotations };
  return owner ? `${owner.kind} ${owner.name}` : Object.entries(MANAGERS).find(([mark]) => mark in marks)?.[1];
}

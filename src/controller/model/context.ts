import type { DiskCheck } from '../../api/cluster/disk-check.ts';
import { initFromSchema } from '../../api/cluster/init-from.ts';
import { type OpenBaoCluster, specOf } from '../../api/cluster/resource.ts';
import type { ClusterSpec } from '../../api/cluster/spec.ts';
import { keyOf, type Stored } from '../../kube/object.ts';
import { versionOf } from '../../model/image-version.ts';
import { type ClusterNames, memberAddresses, namesOf } from '../../model/names.ts';
import { rollBackIn, rollBackRef } from '../../model/roll-back.ts';
import { imageIn } from '../../model/server-pod.ts';
import { withBackupLogin } from './default-logins.ts';
import { findMemberSets, type MemberSets } from './member-sets.ts';
import type { OpenBao, OpenBaoReader } from './openbao.ts';
import type { Operator, ReadOperator } from './operator.ts';
import { withPodIds } from './pod-ids.ts';
import { withSafeDefaults } from './safe-defaults.ts';
import { SecretCache } from './secret-cache.ts';
import { withPullSecrets } from './settings.ts';

/**
 * The context of steps that observe, plan or report: it cannot write to Kubernetes or OpenBao. With `spec.external`
 * there are no members, regardless of `names` and `spec.replicas`.
 */
export interface ReadContext {
  readonly operator: ReadOperator;
  readonly cluster: Stored<OpenBaoCluster>;
  /** Names of the active set of members. */
  readonly names: ClusterNames;
  readonly sets: MemberSets;
  readonly spec: ClusterSpec;
  /** `status.diskCheck`, as this reconcile will store it. */
  readonly diskCheck?: DiskCheck | undefined;
  readonly secrets: Pick<SecretCache, 'get' | 'reload'>;
  readonly openbao: OpenBaoReader;
  readonly signal: AbortSignal;
}

/** The context of steps that act. */
export interface ClusterContext extends ReadContext {
  readonly operator: Operator;
  readonly secrets: SecretCache;
  readonly openbao: OpenBao;
}

interface ContextOptions {
  /** Whether to keep the current number of members, regardless of the spec. */
  readonly keepsSize?: boolean;
  /** Secrets that this reconcile has already read. */
  readonly secrets?: SecretCache;
}

/**
 * The context for a reconcile of a cluster.
 * @throws {Failure} `config` for a spec that an older CRD let in and this version cannot take
 */
export function contextOf(
  operator: Operator,
  cluster: Stored<OpenBaoCluster>,
  signal: AbortSignal,
  {
    keepsSize = false,
    secrets = new SecretCache(operator.client, cluster.metadata.namespace, signal),
  }: ContextOptions = {},
): ClusterContext {
  const sets = findMemberSets(operator, cluster);
  const version = lastVersion(cluster, sets) ?? operator.settings.openbaoVersion;
  const given = withPullSecrets(withSafeDefaults(specOf(cluster, version), cluster), operator.settings);
  const wanted = withPodIds(withBackupLogin(given, cluster), cluster, operator.settings);
  const size = (keepsSize && sets.active?.spec?.replicas) || wanted.replicas;
  const spec = { ...wanted, replicas: size as typeof wanted.replicas, ...startOfRollBack(operator, cluster) };
  const names = namesOf(cluster, sets.name);
  const addresses = allAddresses({ cluster, names, sets, spec });
  const openbao = operator.connect({ cluster, names, spec, addresses, secrets, signal });
  return {
    operator,
    cluster,
    names,
    sets,
    spec,
    secrets,
    openbao,
    signal,
    diskCheck: cluster.status?.diskCheck,
  };
}

/**
 * The `initFrom` of a cluster that a roll-back has created, until it has its data. It is not in the spec, where a sync
 * from Git could remove it. The annotation of the cluster names the backup.
 */
function startOfRollBack(
  { configMaps }: Operator,
  { metadata, status }: Stored<OpenBaoCluster>,
): Partial<Pick<ClusterSpec, 'initFrom'>> {
  if (status?.initialized === true) return {};
  const { successor } = rollBackIn(configMaps.get(keyOf(rollBackRef(metadata)))) ?? {};
  return successor === metadata.uid ? { initFrom: initFromSchema.parse({}) } : {};
}

/**
 * The version that a cluster runs, or last ran. The API server gives a version to every cluster with a spec; a cluster
 * without a spec keeps this version when the default changes.
 */
function lastVersion({ status }: OpenBaoCluster, sets: ClusterContext['sets']): string | undefined {
  return versionOf(imageIn(sets.active) ?? '') ?? status?.version;
}

/** The addresses of all servers, including members that are being added or removed. */
function allAddresses({
  cluster,
  names,
  sets,
  spec,
}: Pick<ClusterContext, 'cluster' | 'names' | 'sets' | 'spec'>): readonly string[] {
  if (spec.external !== undefined) return spec.external.addresses;
  const { other } = sets;
  const others = other && memberAddresses(namesOf(cluster, other.metadata.name), other.spec?.replicas ?? 0);
  return [...memberAddresses(names, sizeOf({ sets, spec })), ...(others ?? [])];
}

/** The current or the desired number of members, whichever is larger. */
export function sizeOf({ sets, spec }: Pick<ClusterContext, 'sets' | 'spec'>): number {
  return Math.max(spec.replicas, sets.active?.spec?.replicas ?? 0);
}

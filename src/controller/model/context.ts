import { specOf, type OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { ClusterSpec } from '../../api/cluster/spec.ts';
import type { Stored } from '../../kube/object.ts';
import { versionOf } from './image-version.ts';
import { findMemberSets, type MemberSets } from './member-sets.ts';
import { memberAddresses, namesOf, type ClusterNames } from '../../model/names.ts';
import type { OpenBao } from './openbao.ts';
import type { Operator } from './operator.ts';
import { imageIn } from '../../model/server-pod.ts';
import { withPullSecrets } from './settings.ts';

/**
 * What a reconcile of a cluster works with: what is wanted, and what it takes to get there. With `spec.external` there are no
 * members, whatever `names` and `spec.replicas` say.
 */
export interface ClusterContext {
  readonly operator: Operator;
  readonly cluster: Stored<OpenBaoCluster>;
  /** Those of the members that serve. */
  readonly names: ClusterNames;
  readonly sets: MemberSets;
  readonly spec: ClusterSpec;
  readonly openbao: OpenBao;
  readonly signal: AbortSignal;
}

/**
 * The context for a reconcile of a cluster.
 * @param keepsSize whether there are to be as many members as there are now, whatever the spec says
 * @throws {Failure} `config` for a spec that an older CRD let in and this version cannot take
 */
export function contextOf(
  operator: Operator,
  cluster: Stored<OpenBaoCluster>,
  signal: AbortSignal,
  { keepsSize = false }: { readonly keepsSize?: boolean } = {},
): ClusterContext {
  const sets = findMemberSets(operator, cluster);
  // The API server gives a version to every cluster with a spec. One without any keeps what it runs when the default changes.
  const version = versionOf(imageIn(sets.active) ?? '') ?? operator.settings.openbaoVersion;
  const wanted = withPullSecrets(specOf(cluster, version), operator.settings);
  const size = (keepsSize && sets.active?.spec?.replicas) || wanted.replicas;
  const spec = { ...wanted, replicas: size as typeof wanted.replicas };
  const names = namesOf(cluster, sets.name);
  const addresses = allAddresses({ cluster, names, sets, spec });
  const openbao = operator.connect({ cluster, names, spec, addresses, signal });
  return { operator, cluster, names, sets, spec, openbao, signal };
}

/** Where the servers of a cluster are reached, members included that come or go. */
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

/** How many members there are, or are to be if that is more: those that go are members until they are gone. */
export function sizeOf({ sets, spec }: Pick<ClusterContext, 'sets' | 'spec'>): number {
  return Math.max(spec.replicas, sets.active?.spec?.replicas ?? 0);
}

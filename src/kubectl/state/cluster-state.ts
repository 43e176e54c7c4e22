import type { ObservedCluster } from '../../advice/subject.ts';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { clusterSpecSchema } from '../../api/cluster/spec.ts';
import { Pod } from '../../kube/kinds.ts';
import type { KubeObject, Stored } from '../../kube/object.ts';
import { namesOf } from '../../model/names.ts';
import { OpenBaoRestores } from '../../model/restores.ts';
import { shownSpecOf } from '../../model/shown-spec.ts';
import { sealKeysOf } from '../../seal-keys/keys.ts';
import { keysOfBackups } from '../../seal-keys/state.ts';
import { type Access, flagsTo, type ReadOnlyClient } from '../connection/access.ts';
import { readDisks } from './disks.ts';
import { listIfAllowed, readSecretIfAllowed } from './if-allowed.ts';
import { type OperatorState, readOperatorStates } from './operator.ts';

/** A cluster and its related objects, with the state of its operator. */
export interface ClusterState extends ObservedCluster {
  readonly operator: OperatorState;
  /** Flags for the suggested commands. */
  readonly typed: readonly string[];
}

/** Where and when the state is read. */
export interface StateScope {
  /** Namespace of the clusters; undefined for all namespaces. */
  readonly namespace: string | undefined;
  readonly operatorNamespace: string;
  readonly now: Date;
}

/** Label selector for the pods of members. */
export const MEMBER_PODS = 'app.kubernetes.io/component=server';

/** Reads the state of several clusters, with one list request for each kind. */
export async function readClusterStates(
  { client, typed }: Pick<Access<ReadOnlyClient>, 'client' | 'typed'>,
  clusters: readonly Stored<OpenBaoCluster>[],
  { namespace, operatorNamespace, now }: StateScope,
): Promise<ClusterState[]> {
  const unseen: string[] = [];
  const [pods, restores, operatorFor, sealKeys, lacksAdminSecret, disksFor] = await Promise.all([
    listIfAllowed({ client, namespace }, Pod, unseen, MEMBER_PODS),
    listIfAllowed({ client, namespace }, OpenBaoRestores, unseen),
    readOperatorStates(client, [operatorNamespace, namespace ?? operatorNamespace]),
    Promise.all(clusters.map((cluster) => readSealKeys(client, cluster))),
    Promise.all(clusters.map((cluster) => isAdminSecretGone(client, cluster))),
    readDisks(client, clusters, now),
  ]);
  return clusters.map((cluster, index) => {
    const isInNamespace = ({ metadata }: Stored<KubeObject>): boolean =>
      metadata.namespace === cluster.metadata.namespace;
    const ownPods = pods.filter(isInNamespace);
    const podNames = ownPods.map(({ metadata }) => metadata.name);
    return {
      cluster,
      pods: ownPods,
      disks: disksFor(cluster, podNames),
      restores: restores.filter(isInNamespace),
      sealKeys: sealKeys[index],
      lacksAdminSecret: lacksAdminSecret[index],
      operator: operatorFor(cluster.metadata.namespace),
      unseen,
      now,
      typed: namespace === undefined ? flagsTo(cluster.metadata.namespace, typed) : typed,
    };
  });
}

/** Reads the state of one cluster. */
export async function readClusterState(
  access: Pick<Access<ReadOnlyClient>, 'client' | 'typed'>,
  cluster: Stored<OpenBaoCluster>,
  scope: Omit<StateScope, 'namespace'>,
): Promise<ClusterState> {
  const [state] = await readClusterStates(access, [cluster], {
    ...scope,
    namespace: cluster.metadata.namespace,
  });
  return state as ClusterState;
}

/**
 * Reads the keys of a static seal from their Secret. The operator does not watch Secrets, so its conditions lag behind
 * a deleted key.
 */
async function readSealKeys(
  client: ReadOnlyClient,
  cluster: Stored<OpenBaoCluster>,
): Promise<ClusterState['sealKeys']> {
  const { data: spec } = clusterSpecSchema.safeParse(cluster.spec);
  const isStatic = spec?.unseal.type === 'static' && spec.external === undefined;
  if (!isStatic || cluster.status?.initialized !== true) return undefined;
  const { namespace, unsealKey: name } = namesOf(cluster);
  const secret = await readSecretIfAllowed(client, { namespace, name });
  if (secret === undefined) return 'forbidden';
  return sealKeysOf(spec, secret ?? undefined, keysOfBackups({ cluster }));
}

async function isAdminSecretGone(client: ReadOnlyClient, cluster: Stored<OpenBaoCluster>): Promise<boolean> {
  const { external, selfInit } = shownSpecOf(cluster);
  const hasOwnLogins = external !== undefined || Boolean(selfInit?.requests?.length);
  if (cluster.status?.initialized !== true || hasOwnLogins) return false;
  const { namespace, admin: name } = namesOf(cluster);
  return (await readSecretIfAllowed(client, { namespace, name })) === null;
}

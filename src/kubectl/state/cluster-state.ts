import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { clusterSpecSchema } from '../../api/cluster/spec.ts';
import type { OpenBaoRestore } from '../../api/restore.ts';
import { namesOf } from '../../model/names.ts';
import { OpenBaoRestores } from '../../model/restores.ts';
import { sealKeysOf, type SealKeys, digestOf, keyIn } from '../../model/seal-keys.ts';
import { isRefusal } from '../../kube/failure.ts';
import { Pod, Secret } from '../../kube/kinds.ts';
import type { KubeObject, Stored } from '../../kube/object.ts';
import { listIfAllowed, type Access, type Reader } from '../connection/access.ts';

/** What there is to see of a cluster. */
export interface ClusterState {
  readonly cluster: Stored<OpenBaoCluster>;
  readonly pods: readonly Stored<Pod>[];
  readonly restores: readonly Stored<OpenBaoRestore>[];
  /** IDs of the keys in the Secret of a static seal; undefined with another seal, or if we may not read it. */
  readonly sealKeys?: SealKeys | undefined;
  /** Kinds that we may not read. */
  readonly unseen: readonly string[];
  readonly now: Date;
  /** Flags for the commands that are advised. */
  readonly typed: readonly string[];
}

/** The fields of a spec that are shown. */
export interface ShownSpec {
  readonly replicas: number;
  readonly unseal: { readonly type: string };
  readonly external?: {
    readonly addresses?: readonly string[];
    readonly caSecretRef?: { readonly name: string };
  };
  readonly backup?: {
    readonly schedule?: string;
    readonly suspend?: boolean;
    readonly rehearsal?: object;
    readonly authPath?: string;
    readonly jwtAuthRole?: string;
    readonly tokenSecretRef?: { readonly name: string };
    readonly appRoleSecretRef?: { readonly name: string };
    readonly target?: { readonly provider?: string };
  };
}

/** The spec of a cluster as far as it is shown. The API server has filled in its defaults, unless an older CRD let it in. */
export function shownSpecOf({ spec }: Pick<OpenBaoCluster, 'spec'>): ShownSpec {
  return { replicas: 3, unseal: { type: 'static' }, ...(spec as Partial<ShownSpec> | undefined) };
}

/** Flags for a command in another namespace than the one that was chosen. */
export function flagsTo(namespace: string, typed: readonly string[]): string[] {
  return [...typed.filter((flag) => !flag.startsWith('--namespace=')), `--namespace=${namespace}`];
}

/**
 * Reads what there is to see of clusters, and changes nothing.
 * @param namespace that all of them are in; undefined where they are in several
 */
export async function readClusterStates(
  { client, typed }: Pick<Access<Reader>, 'client' | 'typed'>,
  clusters: readonly Stored<OpenBaoCluster>[],
  { namespace, now }: { readonly namespace: string | undefined; readonly now: Date },
): Promise<ClusterState[]> {
  const unseen: string[] = [];
  const [pods, restores] = await Promise.all([
    listIfAllowed({ client, namespace }, Pod, unseen, 'app.kubernetes.io/component=server'),
    listIfAllowed({ client, namespace }, OpenBaoRestores, unseen),
  ]);
  const sealKeys = await Promise.all(clusters.map((cluster) => sealKeysIfAllowed(client, cluster)));
  return clusters.map((cluster, index) => {
    const isThere = ({ metadata }: Stored<KubeObject>): boolean =>
      metadata.namespace === cluster.metadata.namespace;
    return {
      cluster,
      pods: pods.filter(isThere),
      restores: restores.filter(isThere),
      sealKeys: sealKeys[index],
      unseen,
      now,
      typed: namespace === undefined ? flagsTo(cluster.metadata.namespace, typed) : typed,
    };
  });
}

/** The operator does not watch Secrets, so its status may be ten minutes behind. */
async function sealKeysIfAllowed(
  client: Reader,
  cluster: Stored<OpenBaoCluster>,
): Promise<SealKeys | undefined> {
  const { data: spec } = clusterSpecSchema.safeParse(cluster.spec);
  const isStatic = spec?.unseal.type === 'static' && spec.external === undefined;
  if (!isStatic || cluster.status?.initialized !== true) return undefined;
  const { namespace, unsealKey: name } = namesOf(cluster);
  try {
    const secret = await client.get(Secret, { namespace, name });
    const key = secret && keyIn(secret);
    return sealKeysOf(spec, key && digestOf(key));
  } catch (error) {
    if (!isRefusal(error, 'Forbidden')) throw error;
    return undefined;
  }
}

/** The same for one cluster. */
export async function readClusterState(
  access: Pick<Access<Reader>, 'client' | 'typed'>,
  cluster: Stored<OpenBaoCluster>,
  now: Date,
): Promise<ClusterState> {
  const [scene] = await readClusterStates(access, [cluster], { namespace: cluster.metadata.namespace, now });
  return scene as ClusterState;
}

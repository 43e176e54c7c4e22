import type { OpenBaoCluster } from '../api/cluster/resource.ts';
import type { ClusterSpec } from '../api/cluster/spec.ts';
import type { KubeObject } from '../kube/object.ts';

/** Names and labels of everything that belongs to one cluster. */
export interface ClusterNames {
  readonly namespace: string;
  /** The Service of the active member and the ServiceAccount are named like the cluster. */
  readonly cluster: string;
  /** The StatefulSet of the members, which are named after it: one of {@link memberSets}. */
  readonly members: string;
  /** Headless Service: a DNS name for each member, ready or not. */
  readonly internal: string;
  /** Configuration of these members. */
  readonly config: string;
  /** What OpenBao is set up with; exists only until it is. */
  readonly bootstrap: string;
  readonly authority: string;
  readonly certificate: string;
  readonly unsealKey: string;
  /** The Secret with the password of the first administrator. */
  readonly admin: string;
  /** The CronJob and all that backups need. */
  readonly backup: string;
  /** The Job that makes the snapshot before an upgrade. */
  readonly preUpgrade: string;
  /** The Job that opens the snapshot from before an upgrade with both versions. */
  readonly upgradeRehearsal: string;
  /** The Job that runs the user's own check before new members take over. */
  readonly verification: string;
  /** The Job that lists the backups in the target. */
  readonly inventory: string;
  /** The Job that looks for the backup of `spec.initFrom`. */
  readonly search: string;
  /** The CronJob that rehearses restores. */
  readonly rehearsal: string;
  /** The CronJob that `recover` and `compare` take their pod from if there are no rehearsals. It never runs. */
  readonly reader: string;
  readonly isolated: string;
  /** The ServiceAccount of backups. The contract names it, and roles in OpenBao are bound to it. */
  readonly backupAccount: string;
  /** The ServiceAccount of rehearsals, which exists only if the spec asks for it. */
  readonly rehearsalAccount: string;
}

/** The names that lead a command to a cluster. */
export type ClusterPlace = Pick<ClusterNames, 'namespace' | 'cluster'>;

/** Port of the API. */
export const API_PORT = 8200;
/** Port on which members talk Raft to each other. */
export const RAFT_PORT = 8201;

/**
 * Names that the StatefulSet of a cluster may have. It has the first one, until a blue/green upgrade puts another set
 * in its place; the next such upgrade leads back.
 */
export function memberSets(cluster: string): readonly [string, string] {
  return [cluster, `${cluster}-green`];
}

/**
 * The names that belong to a cluster.
 * @param members the StatefulSet that is meant, if it is not the first one
 */
export function namesOf({ metadata }: Pick<OpenBaoCluster, 'metadata'>, members = metadata.name): ClusterNames {
  const { name, namespace } = metadata;
  return {
    namespace,
    cluster: name,
    members,
    internal: `${name}-internal`,
    config: `${members}-config`,
    bootstrap: `${name}-bootstrap`,
    authority: `${name}-ca`,
    certificate: `${name}-tls`,
    unsealKey: `${name}-unseal-key`,
    admin: `${name}-admin`,
    backup: `${name}-backup`,
    preUpgrade: `${name}-pre-upgrade`,
    upgradeRehearsal: `${name}-upgrade-rehearsal`,
    verification: `${name}-verification`,
    search: `${name}-find`,
    inventory: `${name}-inventory`,
    // The name of a CronJob has at most 52 characters.
    rehearsal: `${name}-rehearsal`.slice(0, 52),
    reader: `${name}-reader`,
    isolated: `${name}-isolated`,
    backupAccount: `${name}-backup-serviceaccount`,
    rehearsalAccount: `${name}-rehearsal-serviceaccount`,
  };
}

/**
 * The Secret with the certificate of the members and its CA: ours, or with mode External one that the user provides.
 */
export function certificateOf({ certificate }: ClusterNames, { tls }: ClusterSpec): string {
  return tls.mode === 'External' && tls.secretRef !== undefined ? tls.secretRef.name : certificate;
}

/**
 * The Secret with the CA of the servers under the key ca.crt; undefined where they have certificates of public ones.
 */
export function caSecretOf(names: ClusterNames, spec: ClusterSpec): string | undefined {
  return spec.external === undefined ? certificateOf(names, spec) : spec.external.caSecretRef?.name;
}

/**
 * Like {@link caSecretOf}, but the one that members have now: they keep their Secret while the operator refuses that of
 * the spec.
 */
export function servedCaSecretOf(
  cluster: Pick<OpenBaoCluster, 'metadata' | 'status'>,
  spec: ClusterSpec,
): string | undefined {
  const served = spec.external === undefined ? cluster.status?.certificate?.secretName : undefined;
  return served ?? caSecretOf(namesOf(cluster), spec);
}

/**
 * The part that an object plays in its cluster. Services and budgets select by it, so that no Job's pod is taken for a
 * server.
 */
export type Component =
  | 'server'
  | 'backup'
  | 'inventory'
  | 'verification'
  | 'restore'
  | 'partial-restore'
  | 'rehearsal'
  | 'upgrade-rehearsal'
  | 'isolation'
  | 'copy';

/** The label with the name of the cluster that an object belongs to. */
export const INSTANCE = 'app.kubernetes.io/instance';

/** Labels that select the objects of one part of a cluster. They never change. */
export function selectorOf(cluster: string, component: Component): Record<string, string> {
  return {
    'app.kubernetes.io/name': 'openbao',
    [INSTANCE]: cluster,
    'app.kubernetes.io/component': component,
  };
}

/**
 * Whether an object is labelled as part of the cluster with this name. Its own name does not show that: clusters may be
 * named alike.
 */
export function isPartOf(cluster: string, object: Pick<KubeObject, 'metadata'> | undefined): boolean {
  return object?.metadata?.labels?.[INSTANCE] === cluster;
}

/** Label of objects that the operator manages. */
export const MANAGED_BY = { 'app.kubernetes.io/managed-by': 'openbao-operator' } as const;

/**
 * Annotations of what holds data or keys, and outlives its cluster. Argo CD may take the label with the name of the
 * cluster for that of an application of its own, and would delete what is not in Git.
 */
export const KEPT = {
  'argocd.argoproj.io/compare-options': 'IgnoreExtraneous',
  'argocd.argoproj.io/sync-options': 'Prune=false,Delete=false',
} as const;

/** Labels of an object. */
export function labelsOf(cluster: string, component: Component): Record<string, string> {
  return { ...selectorOf(cluster, component), ...MANAGED_BY };
}

/** The most members that a set may have had. */
const MOST_MEMBERS = 5;

/** The pods of a StatefulSet of members: the first `replicas`, or all that it may ever have had. */
export function memberNames(set: string, replicas = MOST_MEMBERS): string[] {
  return Array.from({ length: replicas }, (_none, ordinal) => `${set}-${ordinal}`);
}

/** The claim of a member's volume. */
export function volumeOf(member: string): string {
  return `data-${member}`;
}

/** The addresses of a cluster's members, or of its external servers. */
export function serverAddresses(names: ClusterNames, spec: ClusterSpec): readonly string[] {
  return spec.external?.addresses ?? memberAddresses(names, spec.replicas);
}

/** Where members are reached, each by its own name. */
export function memberAddresses(names: ClusterNames, replicas: number): string[] {
  return memberNames(names.members, replicas).map((member) => addressOf(names, member));
}

/** Where one member is reached. */
export function addressOf(names: ClusterNames, member: string): string {
  return `https://${memberHost(names, member)}:${API_PORT}`;
}

/** DNS name of a member inside the cluster. */
export function memberHost({ internal, namespace }: ClusterNames, member: string): string {
  return `${member}.${internal}.${namespace}.svc`;
}

/** The label of a node with its zone. */
export const ZONE = 'topology.kubernetes.io/zone';

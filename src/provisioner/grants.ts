import type { OpenBaoTenant } from '../api/tenant.ts';
import { matches } from '../kube/apply.ts';
import type { KubeClient } from '../kube/client.ts';
import { isRefusal } from '../kube/failure.ts';
import { Informer } from '../kube/informer.ts';
import { ClusterRole, ResourceQuota, RoleBinding } from '../kube/kinds.ts';
import type { Kind, KubeManifest, KubeObject, Stored } from '../kube/object.ts';
import type { Logger } from '../telemetry/log.ts';

const MANAGED_BY = 'app.kubernetes.io/managed-by';
const PROVISIONER = 'openbao-provisioner';
/** The labels of the objects that the provisioner has made. It never changes or deletes another object. */
const MANAGED_LABELS = { [MANAGED_BY]: PROVISIONER } as const;
/** The selector for the provisioner's objects, as for `kubectl -l`. */
const MANAGED_SELECTOR = `${MANAGED_BY}=${PROVISIONER}`;

/** The account that gets permissions, and the role that has them. */
export interface Grantee {
  /** ClusterRole with all that the controller needs in a namespace. */
  readonly role: string;
  /** ServiceAccount of the controller. */
  readonly account: string;
  /** The namespace of that ServiceAccount. */
  readonly operatorNamespace: string;
}

/** Informers for the objects that {@link Grants} creates. The caller runs them. */
export function watchGrants(client: KubeClient, log: Logger): Informer<KubeObject>[] {
  const kinds: readonly Kind<KubeObject>[] = [RoleBinding, ResourceQuota];
  return kinds.map((kind) => new Informer(client, kind, { log, labels: MANAGED_SELECTOR }));
}

/** Grants and revokes the controller's permissions in the namespaces that it manages. */
export class Grants {
  readonly #client: KubeClient;
  readonly #grantee: Grantee;

  constructor(client: KubeClient, grantee: Grantee) {
    this.#client = client;
    this.#grantee = grantee;
  }

  /** Creates or deletes the controller's RoleBinding in a namespace. */
  async reconcileRoleBinding(namespace: string, isServed: boolean, signal: AbortSignal): Promise<void> {
    const { role, account, operatorNamespace } = this.#grantee;
    const existing = await this.#client.get(RoleBinding, { namespace, name: role }, signal);
    if (!isServed) {
      if (existing === undefined || !matches(existing.metadata.labels, MANAGED_LABELS)) return;
      await this.#client.delete(RoleBinding, existing.metadata, { uid: existing.metadata.uid }, signal);
      return;
    }
    const owner = await this.#client.get(ClusterRole, { name: role }, signal);
    const { apiVersion, kind } = ClusterRole;
    const binding: KubeManifest<RoleBinding> = {
      metadata: {
        namespace,
        name: role,
        labels: MANAGED_LABELS,
        // Owned by the role, so it is deleted when the chart is uninstalled.
        ownerReferences: [{ apiVersion, kind, name: role, uid: owner?.metadata.uid ?? '' }],
      },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind, name: role },
      subjects: [{ kind: 'ServiceAccount', name: account, namespace: operatorNamespace }],
    };
    if (!matches(existing, binding)) await this.#client.apply(RoleBinding, binding, signal);
  }

  /**
   * Applies one ResourceQuota per tenant in the namespace, and deletes those of removed tenants.
   * @returns why the quota of a tenant was refused
   */
  async limit(
    namespace: string,
    tenants: readonly Stored<OpenBaoTenant>[],
    signal: AbortSignal,
  ): Promise<ReadonlyMap<Stored<OpenBaoTenant>, string>> {
    const refused = new Map<Stored<OpenBaoTenant>, string>();
    const wanted = new Set<string>();
    for (const tenant of this.#inOrder(tenants)) {
      const quota = this.#quotaOf(namespace, tenant);
      if (quota === undefined) continue;
      wanted.add(quota.metadata.name);
      // Apply even if all limits match: a removed limit must be deleted.
      const refusal = await refusalOf(this.#client.apply(ResourceQuota, quota, signal));
      if (refusal !== undefined) refused.set(tenant, refusal);
    }
    const ours = { namespace, labels: MANAGED_SELECTOR };
    for (const { metadata } of await this.#client.list(ResourceQuota, ours, signal)) {
      if (wanted.has(metadata.name)) continue;
      await this.#client.delete(ResourceQuota, metadata, { uid: metadata.uid }, signal);
    }
    return refused;
  }

  /** Sorts the operator's tenants first, so that their quotas are set even if others fail. */
  #inOrder(tenants: readonly Stored<OpenBaoTenant>[]): Stored<OpenBaoTenant>[] {
    const isOurs = ({ metadata }: OpenBaoTenant): boolean => metadata.namespace === this.#grantee.operatorNamespace;
    return [...tenants.filter(isOurs), ...tenants.filter((tenant) => !isOurs(tenant))];
  }

  /**
   * The ResourceQuota of a tenant, if it has one. The name depends on the tenant's namespace, because the owners of a
   * namespace may choose the name of one of the operator's tenants.
   */
  #quotaOf(namespace: string, { metadata, spec }: OpenBaoTenant): KubeManifest<ResourceQuota> | undefined {
    if (spec?.quota === undefined) return undefined;
    const prefix = metadata.namespace === this.#grantee.operatorNamespace ? 'openbao' : 'own-openbao';
    return {
      metadata: { namespace, name: `${prefix}-${metadata.name}`, labels: MANAGED_LABELS },
      spec: { hard: spec.quota },
    };
  }
}

/**
 * Why the API server refused something that only a user can fix: a missing or terminating namespace, or an invalid
 * quota.
 */
export async function refusalOf(work: Promise<unknown>): Promise<string | undefined> {
  try {
    await work;
    return undefined;
  } catch (error) {
    if (isRefusal(error, 'NotFound', 'Forbidden', 'Invalid', 'BadRequest')) return error.message;
    throw error;
  }
}

import { API_VERSION } from '../api/cluster/resource.ts';
import type { OpenBaoTenant, TenantFinding, TenantStatus } from '../api/tenant.ts';
import { mergeConditions } from '../kube/conditions.ts';
import type { Kind, KubeObject, Stored } from '../kube/object.ts';

/** How OpenBaoTenants are found in the API. */
export const OpenBaoTenants: Kind<OpenBaoTenant> = {
  apiVersion: API_VERSION,
  kind: 'OpenBaoTenant',
  plural: 'openbaotenants',
  namespaced: true,
};

/** OpenBaoClusters, of which only the namespace matters here. */
export const ClustersByNamespace: Kind<KubeObject> = {
  apiVersion: API_VERSION,
  kind: 'OpenBaoCluster',
  plural: 'openbaoclusters',
  namespaced: true,
};

/** The provisioner's settings for reconciling a tenant. */
export interface TenantContext {
  /** The operator's namespace. Tenants in it were created by its administrators. */
  readonly operatorNamespace: string;
  /** Audience of the tokens that backups log in with. */
  readonly audience: string;
  readonly now: Date;
}

/** The namespace that a tenant asks for. */
export function targetNamespaceOf({ metadata, spec }: OpenBaoTenant): string {
  return spec?.targetNamespace ?? metadata.namespace;
}

/** Whether a tenant may have the namespace that it asks for. */
export function isAllowed(tenant: OpenBaoTenant, operatorNamespace: string): boolean {
  const { namespace } = tenant.metadata;
  return namespace === operatorNamespace || namespace === targetNamespaceOf(tenant);
}

/**
 * The status of a tenant: whether it is served, and what its roles in OpenBao have to bind.
 * @param problem why its namespace could not be made ready
 */
export function tenantStatus(
  tenant: Stored<OpenBaoTenant>,
  { operatorNamespace, audience, now }: TenantContext,
  problem?: string,
): TenantStatus {
  const { generation } = tenant.metadata;
  const isServed = isAllowed(tenant, operatorNamespace) && problem === undefined;
  const findings = isServed ? served(tenant) : refused(tenant, problem);
  return {
    observedGeneration: generation,
    conditions: mergeConditions(tenant.status?.conditions ?? [], findings, { now, generation }),
    ...(isServed && { audience }),
  };
}

function served(tenant: OpenBaoTenant): TenantFinding[] {
  const message = `OpenBaoClusters in ${targetNamespaceOf(tenant)} are served`;
  return [
    { type: 'Ready', status: 'True', reason: 'Served', message },
    { type: 'Stalled', status: 'False', reason: 'Served', message },
  ];
}

function refused(tenant: OpenBaoTenant, problem: string | undefined): TenantFinding[] {
  const foreign =
    `spec.targetNamespace: ${targetNamespaceOf(tenant)} is not the namespace of this OpenBaoTenant: ` +
    `leave it out to get ${tenant.metadata.namespace}`;
  const reason = problem === undefined ? 'ForeignNamespace' : 'NamespaceNotReady';
  const finding = { reason, message: problem ?? foreign } as const;
  return [
    { type: 'Ready', status: 'False', ...finding },
    { type: 'Stalled', status: 'True', ...finding },
  ];
}

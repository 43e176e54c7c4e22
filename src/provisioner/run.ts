import { audienceIn } from '../api/audience.ts';
import type { OpenBaoTenant } from '../api/tenant.ts';
import { requireVariable } from '../base/environment.ts';
import { matches } from '../kube/apply.ts';
import { KubeClient } from '../kube/client.ts';
import { connectToKubernetes } from '../kube/connect.ts';
import { type Result, runController, watches, type WatchSource } from '../kube/controller.ts';
import { Informer } from '../kube/informer.ts';
import type { KubeObject, Stored } from '../kube/object.ts';
import type { Logger } from '../telemetry/log.ts';
import { createMetrics } from '../telemetry/metrics.ts';
import { serveTelemetry, telemetryPort } from '../telemetry/server.ts';
import { Grants, refusalOf, watchGrants } from './grants.ts';
import { ClustersByNamespace, isAllowed, OpenBaoTenants, targetNamespaceOf, tenantStatus } from './tenant.ts';

/** Namespaces reconciled at the same time. */
const WORKERS = 2;
/**
 * Milliseconds after which a namespace is reconciled although nothing changed: its RoleBinding may have been edited.
 */
const PERIOD_MS = 5 * 60_000;
/** Milliseconds after which a namespace that is missing or not ready is reconciled again. */
const RETRY_INTERVAL_MS = 30_000;

/**
 * Runs the provisioner until `signal` is aborted. It grants the controller its permissions in the namespaces of
 * OpenBaoTenants and, unless OPERATOR_TENANTS is Required, of OpenBaoClusters. It also writes the status of each
 * tenant. It needs no lease, since replicas write the same objects.
 */
export async function runProvisioner(env: NodeJS.ProcessEnv, log: Logger, signal: AbortSignal): Promise<void> {
  const need = (name: string): string => requireVariable(env, name);
  const operatorNamespace = need('POD_NAMESPACE');
  const grantee = {
    operatorNamespace,
    role: need('OPERATOR_TENANT_ROLE'),
    account: need('OPERATOR_ACCOUNT'),
  };
  const audience = audienceIn(env);
  const metrics = createMetrics();
  const client = new KubeClient(await connectToKubernetes(env), { agent: 'openbao-provisioner', metrics });
  const grants = new Grants(client, grantee);
  const tenants = new Informer(client, OpenBaoTenants, { log });
  const isRequired = env.OPERATOR_TENANTS === 'Required';
  const clusters = new Informer(client, ClustersByNamespace, { log, ...(isRequired && { namespaces: [] }) });
  // Their tenants may have been deleted while the provisioner was not running.
  const given = watchGrants(client, log);
  const informers = [tenants, clusters, ...given];
  let synced = false;
  void Promise.all(informers.map((informer) => informer.synced)).then(() => (synced = true));
  const server = await serveTelemetry({
    port: telemetryPort(env),
    metrics,
    missing: () => (synced ? undefined : 'the first list of tenants, clusters and what they were given'),
  });

  const reconcile = async (namespace: string, stopped: AbortSignal): Promise<Result> => {
    const asking = tenants.list().filter((tenant) => targetNamespaceOf(tenant) === namespace && !isGoing(tenant));
    const allowed = asking.filter((tenant) => isAllowed(tenant, operatorNamespace));
    const isServed = allowed.length > 0 || clusters.list(namespace).length > 0;
    const problem = await refusalOf(grants.reconcileRoleBinding(namespace, isServed, stopped));
    const refused = await grants.limit(namespace, allowed, stopped);
    for (const tenant of asking) {
      const refusal = isAllowed(tenant, operatorNamespace) ? (problem ?? refused.get(tenant)) : undefined;
      const status = tenantStatus(tenant, { operatorNamespace, audience, now: new Date() }, refusal);
      if (!matches(tenant.status, status)) {
        await client.applyStatus(OpenBaoTenants, tenant.metadata, status, stopped);
      }
    }
    return { requeueAfter: problem === undefined && refused.size === 0 ? PERIOD_MS : RETRY_INTERVAL_MS };
  };
  const sources = [
    watches(tenants, (tenant) => [targetNamespaceOf(tenant)]),
    ...[clusters, ...given].map(createdOrDeleted),
  ];
  const options = { name: 'tenant', workers: WORKERS, sources, reconcile, log, metrics };
  try {
    await Promise.all([...informers.map((informer) => informer.run(signal)), runController(options, signal)]);
  } finally {
    server.close();
    client.close();
  }
}

/** The namespaces in which objects are created or deleted. Updates are ignored: clusters and quotas have many. */
function createdOrDeleted(informer: Informer<KubeObject>): WatchSource {
  const namespaceOf = ({ metadata }: KubeObject): string => metadata?.namespace ?? '';
  return {
    synced: informer.synced,
    feed(add) {
      for (const object of informer.list()) add(namespaceOf(object));
      return informer.onChange((now, before) => {
        const object = now === undefined ? before : before === undefined ? now : undefined;
        if (object !== undefined) add(namespaceOf(object));
      });
    },
  };
}

function isGoing({ metadata }: Stored<OpenBaoTenant>): boolean {
  return metadata.deletionTimestamp !== undefined;
}

import { randomUUID } from 'node:crypto';
import { Applier, ownerCheck } from '../../kube/apply.ts';
import { KubeClient } from '../../kube/client.ts';
import { connectToKubernetes } from '../../kube/connect.ts';
import { runController } from '../../kube/controller.ts';
import { EventRecorder } from '../../kube/events.ts';
import { Informer } from '../../kube/informer.ts';
import {
  ConfigMap,
  CronJob,
  Job,
  NetworkPolicy,
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
  Role,
  RoleBinding,
  Service,
  ServiceAccount,
  StatefulSet,
} from '../../kube/kinds.ts';
import { whileLeading } from '../../kube/leader-election.ts';
import type { Kind, KubeObject } from '../../kube/object.ts';
import { WatchedNamespaces } from '../../kube/watched-namespaces.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { OpenBaoRestores } from '../../model/restores.ts';
import type { Logger } from '../../telemetry/log.ts';
import { createMetrics } from '../../telemetry/metrics.ts';
import { serveTelemetry, telemetryPort } from '../../telemetry/server.ts';
import { resumeAll } from '../cluster/backup/resume.ts';
import { rememberOrphaning } from '../cluster/deletion.ts';
import { reconcileCluster } from '../cluster/reconcile.ts';
import { MaintenanceSchedule } from '../model/maintenance-schedule.ts';
import type { Operator } from '../model/operator.ts';
import { ProgressDeadline } from '../model/progress-deadline.ts';
import { LEASE, operatorSettings, watchedNamespaces } from '../model/settings.ts';
import { TokenIssuerReader } from '../model/token-issuer.ts';
import { OpenBaoClient } from '../openbao/client.ts';
import { reconcileRestore } from '../restore/reconcile.ts';
import { registerClusterMetrics } from './metrics.ts';
import { slowWhenQuiet } from './quiet.ts';
import { clusterSource, restoreSources } from './sources.ts';

const OURS = 'app.kubernetes.io/managed-by=openbao-operator';
/** What clusters are made of besides StatefulSets and CronJobs. */
const APPLIED: readonly Kind<KubeObject>[] = [
  ServiceAccount,
  Role,
  RoleBinding,
  Service,
  ConfigMap,
  PodDisruptionBudget,
  NetworkPolicy,
];
/** Clusters reconciled at the same time. */
const WORKERS = 4;

/** Runs the controller until `signal` is aborted. */
export async function runOperator(env: NodeJS.ProcessEnv, log: Logger, signal: AbortSignal): Promise<void> {
  const settings = operatorSettings(env);
  const namespaces = watchedNamespaces(env);
  const instance = env.POD_NAME ?? 'openbao-operator';
  const metrics = createMetrics();
  const client = new KubeClient(await connectToKubernetes(env), { agent: 'openbao-operator', metrics });
  const watch = <T extends KubeObject>(kind: Kind<T>, labels: string): Informer<T> =>
    new Informer(client, kind, { namespaces: [], log, labels });

  const clusters = new Informer(client, OpenBaoClusters, { namespaces, log });
  const restores = new Informer(client, OpenBaoRestores, { namespaces, log });
  const statefulSets = watch(StatefulSet, OURS);
  const pods = watch(Pod, 'app.kubernetes.io/name=openbao');
  const claims = watch(PersistentVolumeClaim, 'app.kubernetes.io/name=openbao');
  const jobs = watch(Job, OURS);
  const cronJobs = watch(CronJob, OURS);
  const owned = [...APPLIED.map((kind) => watch(kind, OURS)), cronJobs as unknown as Informer<KubeObject>];
  const applied: Informer<KubeObject>[] = [...owned, statefulSets];
  const events = new EventRecorder({ client, controller: 'openbao.org/operator', instance, log });
  const applier = new Applier({
    client,
    name: 'cluster',
    annotation: 'openbao.org/applied',
    informers: applied,
    confirmOwner: ownerCheck(client, OpenBaoClusters),
  });
  // The informers are needed until the last backup is resumed.
  const ended = new AbortController();
  const watched = new WatchedNamespaces({
    client,
    informers: [pods, claims, jobs, ...applied],
    signal: ended.signal,
  });
  const operator: Operator = {
    settings,
    client,
    applier,
    namespaces: watched,
    clusters,
    restores,
    statefulSets,
    pods,
    claims,
    jobs,
    cronJobs,
    events,
    log,
    maintenanceSchedule: new MaintenanceSchedule(),
    progressDeadline: new ProgressDeadline(),
    disowned: new Set(),
    orphaning: new Set(),
    connect: (target) => new OpenBaoClient(operator, target),
    tokenIssuer: new TokenIssuerReader(client, () => new Date()),
    now: () => new Date(),
    started: new Date(),
  };
  clusters.onChange(rememberOrphaning(operator));
  registerClusterMetrics(metrics.registry, () => clusters.list(), operator.now);
  let synced = false;
  const server = await serveTelemetry({
    port: telemetryPort(env),
    metrics,
    missing: () => (synced ? undefined : 'the first list of all OpenBaoClusters and OpenBaoRestores'),
  });
  const running = Promise.all([clusters.run(ended.signal), restores.run(ended.signal)]);
  void Promise.all([clusters.synced, restores.synced]).then(() => (synced = true));
  const lease = { namespace: settings.namespace, name: LEASE };
  try {
    await whileLeading(
      { client, lease, identity: `${instance}_${randomUUID()}`, log, metrics },
      async (leading, lost) => {
        const common = { workers: WORKERS, log, metrics };
        // A standby may have started long before the leader went away.
        const leader = { ...operator, started: new Date() };
        await Promise.all([
          runController(
            {
              name: 'cluster',
              ...common,
              sources: [clusterSource(operator, owned)],
              reconcile: slowWhenQuiet(leader, (key, stopped) => reconcileCluster(leader, key, stopped)),
            },
            leading,
          ),
          runController(
            {
              name: 'restore',
              ...common,
              sources: restoreSources(operator),
              reconcile: (key, stopped) => reconcileRestore(leader, key, stopped),
            },
            leading,
          ),
        ]);
        await resumeAll(operator, lost);
      },
      signal,
    );
    await events.flush();
  } finally {
    // The informers would keep the process alive.
    ended.abort();
    await running;
    server.close();
    client.close();
  }
}

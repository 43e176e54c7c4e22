import { randomUUID } from 'node:crypto';
import { Applier, ownerCheck } from '../../kube/apply.ts';
import { KubeClient } from '../../kube/client.ts';
import { connectToKubernetes } from '../../kube/connect.ts';
import { type KubeConnection } from '../../kube/connection.ts';
import { type ControllerOptions, runController } from '../../kube/controller.ts';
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
import { type Term, wheneverLeading } from '../../kube/leader-election.ts';
import type { Kind, KubeObject } from '../../kube/object.ts';
import { WatchedNamespaces } from '../../kube/watched-namespaces.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { OpenBaoRestores } from '../../model/restores.ts';
import type { Logger } from '../../telemetry/log.ts';
import { createMetrics, type Metrics } from '../../telemetry/metrics.ts';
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
/** What clusters are made of besides StatefulSets, ConfigMaps, CronJobs and Services. */
const APPLIED: readonly Kind<KubeObject>[] = [ServiceAccount, Role, RoleBinding, PodDisruptionBudget, NetworkPolicy];
/** Clusters reconciled at the same time. */
const WORKERS = 4;

const AGENT = 'openbao-operator';

/** The parts of the operator that outlast a term as the leader. */
type Lasting = Omit<
  Operator,
  'client' | 'applier' | 'connect' | 'maintenanceSchedule' | 'progressDeadline' | 'failingSince' | 'started'
>;

/** What each term starts with. */
interface Standby {
  readonly lasting: Lasting;
  readonly connection: KubeConnection;
  readonly metrics: Metrics;
  /** Informers for the objects that clusters own, except StatefulSets. */
  readonly owned: readonly Informer<KubeObject>[];
}

/** Runs the controller until `signal` is aborted. */
export async function runOperator(env: NodeJS.ProcessEnv, log: Logger, signal: AbortSignal): Promise<void> {
  const settings = operatorSettings(env);
  const namespaces = watchedNamespaces(env);
  const instance = env.POD_NAME ?? 'openbao-operator';
  const metrics = createMetrics();
  const connection = await connectToKubernetes(env);
  const client = new KubeClient(connection, { agent: AGENT, metrics });
  const watch = <T extends KubeObject>(kind: Kind<T>, labels: string): Informer<T> =>
    new Informer(client, kind, { namespaces: [], log, labels });

  const clusters = new Informer(client, OpenBaoClusters, { namespaces, log });
  const restores = new Informer(client, OpenBaoRestores, { namespaces, log });
  const statefulSets = watch(StatefulSet, OURS);
  const pods = watch(Pod, 'app.kubernetes.io/name=openbao');
  const claims = watch(PersistentVolumeClaim, 'app.kubernetes.io/name=openbao');
  const jobs = watch(Job, OURS);
  const cronJobs = watch(CronJob, OURS);
  const configMaps = watch(ConfigMap, OURS);
  const services = watch(Service, OURS);
  const owned = [
    ...APPLIED.map((kind) => watch(kind, OURS)),
    ...([services, configMaps, cronJobs] as unknown as Informer<KubeObject>[]),
  ];
  const events = new EventRecorder({ client, controller: 'openbao.org/operator', instance, log });
  // The informers are needed until the last backup is resumed.
  const ended = new AbortController();
  const informers = [pods, claims, jobs, ...owned, statefulSets];
  const lasting: Lasting = {
    settings,
    namespaces: new WatchedNamespaces({ client, informers, signal: ended.signal }),
    clusters,
    restores,
    statefulSets,
    pods,
    claims,
    jobs,
    cronJobs,
    configMaps,
    services,
    events,
    log,
    orphaning: new Set(),
    tokenIssuer: new TokenIssuerReader(client, () => new Date()),
    now: () => new Date(),
  };
  clusters.onChange(rememberOrphaning(lasting));
  registerClusterMetrics(metrics.registry, () => clusters.list(), lasting.now);
  let isSynced = false;
  let isVacant = false;
  const server = await serveTelemetry({
    port: telemetryPort(env),
    metrics,
    missing() {
      if (!isSynced) return 'the first list of all OpenBaoClusters and OpenBaoRestores';
      // A pod that is not ready shows the plugin that the status is stale.
      return isVacant ? 'the lease, which this pod has lost' : undefined;
    },
  });
  const running = Promise.all([clusters.run(ended.signal), restores.run(ended.signal)]);
  void Promise.all([clusters.synced, restores.synced]).then(() => (isSynced = true));
  const lease = { namespace: settings.namespace, name: LEASE };
  try {
    await wheneverLeading(
      { client, lease, identity: `${instance}_${randomUUID()}`, log, metrics, onVacancy: (now) => (isVacant = now) },
      (term) => lead({ lasting, connection, metrics, owned }, term),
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

/** Reconciles for one term. Another process may have led since the last one, so no progress is remembered. */
async function lead({ lasting, connection, metrics, owned }: Standby, term: Term): Promise<void> {
  const client = new KubeClient(connection, { agent: AGENT, metrics, beforeWrite: term.requireLease });
  const operator: Operator = {
    ...lasting,
    client,
    applier: new Applier({
      client,
      name: 'cluster',
      annotation: 'openbao.org/applied',
      informers: [...owned, lasting.statefulSets],
      confirmOwner: ownerCheck(client, OpenBaoClusters),
    }),
    connect: (target) => new OpenBaoClient(operator, target),
    maintenanceSchedule: new MaintenanceSchedule(),
    progressDeadline: new ProgressDeadline(),
    failingSince: new Map(),
    started: new Date(),
  };
  const common = { workers: WORKERS, log: operator.log, metrics };
  const ofClusters: ControllerOptions = {
    name: 'cluster',
    ...common,
    sources: [clusterSource(operator, owned)],
    reconcile: slowWhenQuiet(operator, (key, stopped) => reconcileCluster(operator, key, stopped)),
  };
  const ofRestores: ControllerOptions = {
    name: 'restore',
    ...common,
    sources: restoreSources(operator),
    reconcile: (key, stopped) => reconcileRestore(operator, key, stopped),
  };
  try {
    await Promise.all([runController(ofClusters, term.leading), runController(ofRestores, term.leading)]);
    await resumeAll(operator, term.lost);
  } finally {
    client.close();
  }
}

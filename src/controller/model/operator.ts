import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { OpenBaoRestore } from '../../api/restore.ts';
import type { Applier } from '../../kube/apply.ts';
import type { KubeClient } from '../../kube/client.ts';
import type { EventRecorder } from '../../kube/events.ts';
import type { Informer } from '../../kube/informer.ts';
import type { ConfigMap, CronJob, Job, PersistentVolumeClaim, Pod, Service, StatefulSet } from '../../kube/kinds.ts';
import type { Key, KubeObject } from '../../kube/object.ts';
import type { WatchedNamespaces } from '../../kube/watched-namespaces.ts';
import type { Logger } from '../../telemetry/log.ts';
import type { MaintenanceSchedule } from './maintenance-schedule.ts';
import type { OpenBao, OpenBaoTarget } from './openbao.ts';
import type { ProgressDeadline } from './progress-deadline.ts';
import type { OperatorSettings } from './settings.ts';
import type { TokenIssuerReader } from './token-issuer.ts';

/** The objects that an informer knows. */
type Cache<T extends KubeObject> = Pick<Informer<T>, 'get' | 'list'>;

/** The part of the operator that cannot write: no applier, no events, and a client that only reads. */
export interface ReadOperator extends Pick<Operator, 'settings' | 'log' | 'now' | 'started'> {
  readonly client: Pick<KubeClient, 'get' | 'list'>;
  readonly clusters: Cache<OpenBaoCluster>;
  readonly restores: Cache<OpenBaoRestore>;
  readonly statefulSets: Cache<StatefulSet>;
  readonly pods: Cache<Pod>;
  readonly claims: Cache<PersistentVolumeClaim>;
  readonly jobs: Cache<Job>;
  readonly cronJobs: Cache<CronJob>;
  readonly services: Cache<Service>;
}

/** Everything a reconcile works with. */
export interface Operator {
  readonly settings: OperatorSettings;
  readonly client: KubeClient;
  readonly applier: Applier;
  readonly namespaces: WatchedNamespaces;
  readonly clusters: Informer<OpenBaoCluster>;
  readonly restores: Informer<OpenBaoRestore>;
  readonly statefulSets: Informer<StatefulSet>;
  readonly pods: Informer<Pod>;
  readonly claims: Informer<PersistentVolumeClaim>;
  readonly jobs: Informer<Job>;
  readonly cronJobs: Informer<CronJob>;
  readonly configMaps: Informer<ConfigMap>;
  readonly services: Informer<Service>;
  readonly events: EventRecorder;
  /** Creates the client for the OpenBao of a cluster. */
  readonly connect: (target: OpenBaoTarget) => OpenBao;
  readonly maintenanceSchedule: MaintenanceSchedule;
  readonly progressDeadline: ProgressDeadline;
  /** Since when each reconcile of a cluster has failed, in milliseconds since 1970. */
  readonly failingSince: Map<Key, number>;
  /** UIDs of the clusters that this process has seen being deleted with `--cascade=orphan`. */
  readonly orphaning: Set<string>;
  readonly tokenIssuer: TokenIssuerReader;
  readonly log: Logger;
  readonly now: () => Date;
  /** When this process became the leader. */
  readonly started: Date;
}

import pino from 'pino';
import { ApiFixture } from '../../../simulation/kubernetes/api-fixture.ts';
import { isSelected } from '../../../simulation/kubernetes/selectors.ts';
import { SimulatedClock } from '../../../simulation/machine/clock.ts';
import { claimsSignedBy } from '../../../simulation/machine/jwt.ts';
import { OpenBao } from '../../../simulation/openbao/openbao.ts';
import { API_VERSION, type OpenBaoCluster } from '../../api/cluster/resource.ts';
import { DEFAULT_OPENBAO_VERSION } from '../../api/cluster/spec.ts';
import { OWN_VERSION } from '../../api/same-version.ts';
import { Random } from '../../base/testing/oracle.ts';
import { Applier, ownerCheck } from '../../kube/apply.ts';
import type { EventDetails } from '../../kube/events.ts';
import {
  ConfigMap,
  CronJob,
  Job,
  Namespace,
  NetworkPolicy,
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
  Role,
  RoleBinding,
  Secret,
  Service,
  ServiceAccount,
  StatefulSet,
} from '../../kube/kinds.ts';
import { type Kind, type KubeObject, refOf, type Stored } from '../../kube/object.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { isReady } from '../../model/members.ts';
import { labelsOf, volumeOf } from '../../model/names.ts';
import { OpenBaoRestores } from '../../model/restores.ts';
import { reconcileCluster } from '../cluster/reconcile.ts';
import { MaintenanceSchedule } from '../model/maintenance-schedule.ts';
import type { OpenBaoTarget } from '../model/openbao.ts';
import type { Operator } from '../model/operator.ts';
import { ProgressDeadline } from '../model/progress-deadline.ts';
import { readTokenIssuer, TokenIssuerReader } from '../model/token-issuer.ts';
import { OpenBaoClient } from '../openbao/client.ts';
import { OpenBaoFixture } from './openbao-fixture.ts';
import { LOGIN_ACCOUNT } from './origin.ts';

const NOW = new Date('2026-12-18T10:00:00Z');
const EARLIER = '2026-12-18T09:00:00Z';
/** What the operator's applier has in its caches besides StatefulSets. */
const APPLIED = [ServiceAccount, Role, RoleBinding, Service, ConfigMap, PodDisruptionBudget, NetworkPolicy, CronJob];
const OURS = 'app.kubernetes.io/managed-by=openbao-operator';
/** All API servers of tests sign with the same keys. */
const { keys: TOKEN_KEYS } = await readTokenIssuer(new ApiFixture().client, 'team', new AbortController().signal);

/**
 * An operator at the simulated API server and the simulated OpenBao, to show what a reconcile leaves behind, even an
 * interrupted one. Its caches are never late, and what it writes to a StatefulSet is observed at once. Every cluster
 * counts as just maintained, so OpenBao gets only the requests that cannot wait.
 */
export class OperatorFixture extends ApiFixture {
  /** The events that the operator has recorded. */
  readonly events: EventDetails[] = [];
  readonly operator: Operator;
  /** The OpenBao of the cluster. Its members do not respond unless a test adds them. */
  readonly openbao: OpenBaoFixture;

  constructor(clock = new SimulatedClock(NOW.getTime()), openbao = new OpenBao(clock, new Random(1))) {
    super();
    const { api, client } = this;
    this.openbao = new OpenBaoFixture(openbao, clock);
    openbao.reviewToken = (token) => claimsSignedBy(token, TOKEN_KEYS);
    const { namespace, name: loginAccount } = LOGIN_ACCOUNT;
    api.create(Namespace, { metadata: { name: namespace } });
    api.create(ServiceAccount, { metadata: { namespace, name: loginAccount } });
    const informer = (kind: Kind<KubeObject>, labels?: string) => ({
      kind,
      get: (key: string) => [api.get(kind, refOf(key))].find((one) => one && isSelected(one, { labels })),
      list: (inside?: string) => api.list(kind, { namespace: inside, labels }),
      learn: () => undefined,
    });
    const statefulSets = informer(StatefulSet) as unknown as Operator['statefulSets'];
    const informers = [
      statefulSets,
      ...APPLIED.map((kind) => informer(kind, OURS)),
    ] as unknown as ConstructorParameters<typeof Applier>[0]['informers'];
    this.operator = {
      client,
      statefulSets,
      settings: {
        namespace,
        loginAccount,
        executorImage: 'executor',
        openbaoImage: 'openbao',
        openbaoVersion: DEFAULT_OPENBAO_VERSION,
        openbaoDigests: {},
        imagePullSecrets: [],
      },
      applier: new Applier({
        client,
        name: 'cluster',
        annotation: 'openbao.org/applied',
        informers,
        confirmOwner: ownerCheck(client, OpenBaoClusters),
      }),
      namespaces: {
        watch: () => Promise.resolve(true),
        hasAccess: () => Promise.resolve(true),
        unwatch: () => undefined,
      },
      clusters: informer(OpenBaoClusters),
      pods: informer(Pod),
      claims: informer(PersistentVolumeClaim),
      restores: informer(OpenBaoRestores),
      jobs: informer(Job),
      cronJobs: informer(CronJob, OURS),
      configMaps: informer(ConfigMap, OURS),
      services: informer(Service, OURS),
      events: {
        record: (_object: unknown, event: EventDetails) => this.events.push(event),
        write: (_object: unknown, event: EventDetails) => {
          this.countWrite();
          return Promise.resolve(this.events.push(event));
        },
      },
      connect: (target: OpenBaoTarget) => new OpenBaoClient(this.operator, target, this.openbao.standIn),
      maintenanceSchedule: new MaintenanceSchedule(),
      progressDeadline: new ProgressDeadline(),
      failingSince: new Map(),
      orphaning: new Set(),
      log: pino({ level: 'silent' }),
      tokenIssuer: new TokenIssuerReader(client, () => NOW),
      now: () => new Date(clock.now()),
      started: new Date(0),
    } as unknown as Operator;
    this.now = () => this.operator.now();
    this.afterWrite = ({ kind, name }) => {
      const metadata = kind === StatefulSet.kind ? this.get(StatefulSet, name)?.metadata : undefined;
      if (metadata) api.patchStatus(StatefulSet, metadata, { observedGeneration: metadata.generation });
    };
  }

  /** Lets the only member of a cluster start and lead, with the reconciles before and after that. */
  async serveAlone(cluster: string): Promise<void> {
    const member = `${cluster}-0`;
    this.putVolume(cluster, member);
    this.openbao.serve([member]);
    await this.reconcile(cluster);
    this.putMember(cluster, member, { ready: true, labels: { 'openbao-active': 'true' } });
    await this.reconcile(cluster);
  }

  /** Reconciles a cluster once, and returns the milliseconds until the next reconcile. */
  async reconcile(name: string): Promise<number | undefined> {
    const outcome = await reconcileCluster(this.operator, `team/${name}`, new AbortController().signal);
    return outcome?.requeueAfter;
  }

  /** Stores an OpenBaoCluster. By default it has external certificates, since generating them is slow. */
  putCluster(name: string, spec: object, status: OpenBaoCluster['status'] = {}): Stored<OpenBaoCluster> {
    const metadata = { name, namespace: 'team', uid: `cluster-${name}`, generation: 1 };
    const tls = { mode: 'External', secretRef: { name: 'tls' } };
    this.put(Secret, {
      metadata: { name: 'tls' },
      data: { 'tls.crt': 'Y3J0', 'tls.key': 'a2V5', 'ca.crt': 'Y2E=' },
    });
    const kind = 'OpenBaoCluster';
    const object = {
      apiVersion: API_VERSION,
      kind,
      metadata,
      spec: { tls, ...spec },
      status: { operatorVersion: OWN_VERSION, ...status },
    } as const;
    const cluster = this.put(OpenBaoClusters, object);
    this.operator.maintenanceSchedule.record(cluster.metadata, this.operator.now(), 3_600_000);
    return cluster;
  }

  /** Moves the operator's clock forward. Nothing else happens in that time. */
  later(minutes: number): void {
    const now = new Date(this.operator.now().getTime() + minutes * 60_000);
    Object.assign(this.operator, { now: () => now });
  }

  /** Stores the seal key of a cluster, as the operator creates it. */
  putSealKey(cluster: string, key = 'key'): Stored<Secret> {
    const data = { key: Buffer.from(key).toString('base64') };
    return this.put(Secret, { metadata: { name: `${cluster}-unseal-key` }, immutable: true, data });
  }

  /** Stores the volume of a member, with additional labels. */
  putVolume(cluster: string, member: string, labels: Readonly<Record<string, string>> = {}, more: object = {}): void {
    const metadata = {
      name: volumeOf(member),
      labels: { ...labelsOf(cluster, 'server'), ...labels },
      ...more,
    };
    this.put(PersistentVolumeClaim, { metadata });
  }

  /** Stores the pod of a member, with the annotations of its StatefulSet and the labels that OpenBao sets. */
  putMember(
    cluster: string,
    name: string,
    { ready, labels }: { readonly ready: boolean; readonly labels?: Readonly<Record<string, string>> },
  ): void {
    const conditions = [{ type: 'Ready', status: ready ? 'True' : 'False', lastTransitionTime: EARLIER }];
    const set = this.get(StatefulSet, name.replace(/-\d$/, ''));
    const { annotations } = set?.spec?.template.metadata ?? {};
    const metadata = { name, labels: { ...labelsOf(cluster, 'server'), ...labels }, annotations };
    this.put(Pod, { metadata, status: { conditions } });
  }

  /** Lets OpenBao in the pod of a member run since the pod was created. */
  startServer(name: string): void {
    const pod = this.get(Pod, name);
    if (pod === undefined) throw new Error(`there is no pod ${name}`);
    const server = { name: 'openbao', ready: isReady(pod), state: { running: { startedAt: EARLIER } } };
    this.put(Pod, { ...pod, status: { ...pod.status, containerStatuses: [server] } });
  }
}

/**
 * What `look` sees after a reconcile of the cluster `bao` was interrupted after no write, one write, and so on until it
 * completes.
 * @param prepare returns the same cluster each time
 */
export async function afterEachWrite<T>(
  prepare: () => Promise<OperatorFixture>,
  look: (kube: OperatorFixture) => T,
): Promise<T[]> {
  const scenes: T[] = [];
  for (let writes = 0; ; writes += 1) {
    const kube = await prepare();
    kube.writesLeft = writes;
    const isWhole = await kube.reconcile('bao').then(
      () => true,
      () => false,
    );
    scenes.push(look(kube));
    if (isWhole) return scenes;
  }
}

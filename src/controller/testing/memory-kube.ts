import pino from 'pino';
import { API_VERSION, type OpenBaoCluster } from '../../api/cluster/resource.ts';
import { DEFAULT_OPENBAO_VERSION } from '../../api/cluster/spec.ts';
import { Applier } from '../../kube/apply.ts';
import type { EventDetails } from '../../kube/events.ts';
import { KubeFailure } from '../../kube/failure.ts';
import { Job, PersistentVolumeClaim, Pod, Secret, StatefulSet } from '../../kube/kinds.ts';
import {
  keyOf,
  type Kind,
  type KubeObject,
  type KubeManifest,
  type Ref,
  type Stored,
} from '../../kube/object.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { reconcileCluster } from '../cluster/reconcile.ts';
import { MaintenanceSchedule } from '../model/maintenance-schedule.ts';
import { isReady } from '../../model/members.ts';
import { labelsOf, volumeOf } from '../../model/names.ts';
import type { OpenBaoTarget } from '../model/openbao.ts';
import type { Operator } from '../model/operator.ts';
import { OpenBaoRestores } from '../../model/restores.ts';
import { ProgressDeadline } from '../model/progress-deadline.ts';
import { TokenIssuerReader } from '../model/token-issuer.ts';
import { OpenBaoClient } from '../openbao/client.ts';
import { MemoryOpenBao } from './memory-openbao.ts';

const NOW = new Date('2026-12-18T10:00:00Z');
const EARLIER = '2026-12-18T09:00:00Z';

/**
 * An in-memory Kubernetes with an operator, to show what a reconcile leaves behind, even an interrupted one. Every cluster counts as just
 * maintained, so OpenBao gets only the requests that cannot wait.
 */
export class MemoryKube {
  /** Writes that succeed from now on; those after them are refused. */
  writesLeft = Infinity;
  /** The events that the operator has recorded. */
  readonly events: EventDetails[] = [];
  readonly operator: Operator;
  /** The OpenBao of the cluster. Its members do not respond unless a test adds them. */
  readonly openbao = new MemoryOpenBao();
  readonly #objects = new Map<string, Stored<KubeObject>>();

  constructor() {
    const client = this.#client() as unknown as Operator['client'];
    const informer = (kind: Kind<KubeObject>) => ({
      kind,
      get: (key: string) => this.#objects.get(`${kind.kind} ${key}`),
      list: () => [...this.#objects.values()].filter((object) => object.kind === kind.kind),
      learn: () => undefined,
    });
    const statefulSets = informer(StatefulSet) as unknown as Operator['statefulSets'];
    const informers = [statefulSets] as unknown as ConstructorParameters<typeof Applier>[0]['informers'];
    this.operator = {
      client,
      statefulSets,
      settings: {
        namespace: 'openbao-system',
        loginAccount: 'operator-login',
        openbaoImage: 'openbao',
        openbaoVersion: DEFAULT_OPENBAO_VERSION,
        openbaoDigests: {},
        imagePullSecrets: [],
      },
      applier: new Applier({ client, name: 'cluster', annotation: 'openbao.org/applied', informers }),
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
      events: {
        record: (_object: unknown, event: EventDetails) => this.events.push(event),
        write: (_object: unknown, event: EventDetails) => {
          this.#count();
          return Promise.resolve(this.events.push(event));
        },
      },
      connect: (target: OpenBaoTarget) => new OpenBaoClient(this.operator, target, this.openbao.standIn),
      maintenanceSchedule: new MaintenanceSchedule(),
      progressDeadline: new ProgressDeadline(),
      log: pino({ level: 'silent' }),
      tokenIssuer: new TokenIssuerReader(client, () => NOW),
      now: () => NOW,
    } as unknown as Operator;
  }

  /** Reconciles a cluster once, and returns the milliseconds until the next reconcile. */
  async reconcile(name: string): Promise<number | undefined> {
    const outcome = await reconcileCluster(this.operator, `team/${name}`, new AbortController().signal);
    return outcome?.requeueAfter;
  }

  /** An object as it is now. */
  get<T extends KubeObject>(kind: Kind<T>, name: string): Stored<T> | undefined {
    return this.#objects.get(`${kind.kind} team/${name}`) as Stored<T> | undefined;
  }

  /** All objects that are there, such as `Secret team/tls`, in order. */
  all(): string[] {
    return [...this.#objects.keys()].sort();
  }

  /** Stores an object. */
  put<T extends KubeObject>(kind: Kind<T>, object: KubeManifest<T>): Stored<T> {
    const key = keyOf({ namespace: 'team', ...object.metadata });
    const metadata = { namespace: 'team', uid: key, resourceVersion: '1', creationTimestamp: EARLIER };
    const { apiVersion, kind: name } = kind;
    const stored = merged({ apiVersion, kind: name, metadata }, withData(object)) as Stored<T>;
    this.#objects.set(`${name} ${key}`, stored);
    return stored;
  }

  /** Removes an object. */
  delete(kind: Kind<KubeObject>, name: string): void {
    this.#objects.delete(`${kind.kind} team/${name}`);
  }

  /** Stores an OpenBaoCluster. By default it has external certificates, since generating them is slow. */
  putCluster(name: string, spec: object, status: OpenBaoCluster['status'] = {}): Stored<OpenBaoCluster> {
    const metadata = { name, namespace: 'team', uid: `cluster ${name}`, generation: 1 };
    const tls = { mode: 'External', secretRef: { name: 'tls' } };
    this.put(Secret, {
      metadata: { name: 'tls' },
      data: { 'tls.crt': 'Y3J0', 'tls.key': 'a2V5', 'ca.crt': 'Y2E=' },
    });
    const kind = 'OpenBaoCluster';
    const object = { apiVersion: API_VERSION, kind, metadata, spec: { tls, ...spec }, status } as const;
    const cluster = this.put(OpenBaoClusters, object);
    this.operator.maintenanceSchedule.record(cluster.metadata, NOW, 3_600_000);
    return cluster;
  }

  /** Stores the seal key of a cluster, as the operator creates it. */
  putSealKey(cluster: string, key = 'key'): Stored<Secret> {
    const data = { key: Buffer.from(key).toString('base64') };
    return this.put(Secret, { metadata: { name: `${cluster}-unseal-key` }, immutable: true, data });
  }

  /** Stores the volume of a member, with additional labels. */
  putVolume(
    cluster: string,
    member: string,
    labels: Readonly<Record<string, string>> = {},
    more: object = {},
  ): void {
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
    this.put(Pod, { ...pod, status: { ...pod.status, containerStatuses: [server] } } as never);
  }

  #client() {
    const find = (kind: Kind<KubeObject>, ref: Ref) => this.#objects.get(`${kind.kind} ${keyOf(ref)}`);
    const write = (kind: Kind<KubeObject>, ref: Ref, fields: object) => {
      this.#count();
      const before = find(kind, ref) ?? { metadata: ref };
      return Promise.resolve(this.put(kind, merged(before, fields) as KubeManifest<KubeObject>));
    };
    const writeWhole = (kind: Kind<KubeObject>, object: KubeManifest<KubeObject>) =>
      write(kind, object.metadata, object);
    return {
      get: (kind: Kind<KubeObject>, ref: Ref) => Promise.resolve(find(kind, ref)),
      list: ({ kind }: Kind<KubeObject>) =>
        Promise.resolve([...this.#objects.values()].filter((object) => object.kind === kind)),
      create: writeWhole,
      apply: writeWhole,
      patch: write,
      applyFinalizers: (kind: Kind<KubeObject>, { metadata }: Stored<KubeObject>, finalizers: string[]) =>
        write(kind, metadata, { metadata: { finalizers } }),
      // An apply removes the fields that it leaves out.
      applyStatus: (kind: Kind<KubeObject>, ref: Ref, status: object) => {
        this.#count();
        return Promise.resolve(
          this.put(kind, { metadata: ref, ...find(kind, ref), status } as KubeManifest<KubeObject>),
        );
      },
      delete: (kind: Kind<KubeObject>, ref: Ref) => {
        this.#count();
        return Promise.resolve(this.#objects.delete(`${kind.kind} ${keyOf(ref)}`));
      },
      createToken: () => Promise.resolve('a.b.c'),
      read: () => Promise.resolve({ issuer: 'https://kubernetes.default.svc', keys: [] }),
    };
  }

  #count(): void {
    this.writesLeft -= 1;
    if (this.writesLeft < 0) throw KubeFailure.refused('write', { code: 422 });
  }
}

/**
 * What `look` sees after a reconcile of the cluster `bao` was interrupted after no write, one write, and so on until it completes.
 * @param prepare returns the same cluster each time
 */
export async function afterEachWrite<T>(
  prepare: () => Promise<MemoryKube>,
  look: (kube: MemoryKube) => T,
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

/** `base` after a merge patch: null removes a field, and a list takes the place of the one before. */
function merged(base: object, patch: object): object {
  const fields: Record<string, unknown> = { ...base };
  for (const [name, value] of Object.entries(patch) as [string, unknown][]) {
    if (value === null) Reflect.deleteProperty(fields, name);
    else if (isObject(value)) fields[name] = merged(isObject(fields[name]) ? fields[name] : {}, value);
    else if (value !== undefined) fields[name] = value;
  }
  return fields;
}

/** Converts `stringData` of a Secret to `data`, as the API server does. */
function withData(object: KubeObject): KubeObject {
  const { stringData, ...rest } = object as Secret;
  const texts = Object.entries(stringData ?? {});
  if (texts.length === 0) return object;
  const data = Object.fromEntries(texts.map(([key, text]) => [key, Buffer.from(text).toString('base64')]));
  return { ...rest, data: { ...rest.data, ...data } } as KubeObject;
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

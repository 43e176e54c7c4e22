import type { OpenBaoCluster } from '../../../../api/cluster/resource.ts';
import type { RotationStatus } from '../../../../api/cluster/unseal-rotation.ts';
import { ConfigMap, CronJob, Job, Pod, Secret, StatefulSet } from '../../../../kube/kinds.ts';
import type { Stored } from '../../../../kube/object.ts';
import { OpenBaoClusters } from '../../../../model/clusters.ts';
import { versionOf } from '../../../../model/image-version.ts';
import { memberNames } from '../../../../model/names.ts';
import { REQUESTED } from '../../../../model/seal-key-rotation.ts';
import { digestOf } from '../../../../model/seal-keys.ts';
import { imageIn } from '../../../../model/server-pod.ts';
import { endJob } from '../../../testing/end-job.ts';
import { OperatorFixture } from '../../../testing/operator-fixture.ts';
import type { MemoryRequest } from '../../../testing/memory-openbao.ts';

/** Seal keys in the order in which tests use them. */
export const KEYS = ['1', '2', '3'].map((digit) => Buffer.from(digit.repeat(32))) as [Buffer, Buffer, Buffer];
/** Their IDs. */
export const IDS = KEYS.map(digestOf) as [string, string, string];

/** Milliseconds for which OpenBao keeps `core/upgrade/`. */
const GRACE_PERIOD = 120_000;

const keySecretOf = ({ spec }: Stored<StatefulSet>): string =>
  spec?.template.spec?.volumes?.find(({ name }) => name === 'unseal')?.secret?.secretName ?? '';

/** A backup, by the keys that open it. */
export interface WorldBackup {
  readonly key: string;
  readonly sealKeyId: string;
  readonly root: string;
  readonly started: string;
  /** Whether the holder of the first key and the first backup can read what is written at this time. */
  readonly isExposed: boolean;
}

/**
 * A cluster `bao` with the kubelet and the part of OpenBao that keys depend on. As in reality, a restart re-encrypts nothing, a member
 * without the key of the root key stays sealed, and the kubelet caches an immutable Secret for as long as a pod mounts it.
 */
export class World {
  readonly kube = new OperatorFixture();
  readonly backups: WorldBackup[] = [];
  /** Members that were started, and could not unseal. */
  readonly sealed: string[] = [];
  /** Members that do not start. */
  readonly down = new Set<string>();
  /** IDs of the keys of each running member, the current one first. */
  readonly loaded = new Map<string, string[]>();
  /** ID of the seal key that encrypts the root key. */
  root = IDS[0];
  /** Changes the report of a Job. */
  report: (job: string, report: object) => object = (_, report) => report;
  /** Writes to Kubernetes and OpenBao so far. */
  writes = 0;
  #time = Date.parse('2026-12-18T10:00:00Z');
  #elected = this.#time;
  /** Until when the new encryption key is stored under the old one. */
  #linkedUntil = 0;
  #isKeyringKnown = true;
  #isRootKnown = true;
  #cached: Stored<Secret> | undefined;
  readonly #mounts = new Map<string, string>();
  readonly #members: string[];

  private constructor(replicas: number) {
    this.#members = memberNames('bao', replicas);
    Object.assign(this.kube.operator, { now: () => new Date(this.#time) });
    this.kube.openbao.intercept = (request) => this.#respond(request);
  }

  /** A cluster that serves with the first key. */
  static async start(
    spec: { readonly replicas?: number; readonly [field: string]: unknown } = {},
  ): Promise<World> {
    const { replicas = 1 } = spec;
    const world = new World(replicas);
    const { kube } = world;
    const backup = { tokenSecretRef: { name: 'token' }, target: { bucket: 'backups' } };
    kube.put(Secret, { metadata: { name: 'token' }, stringData: { token: 't' } });
    kube.putCluster('bao', { replicas, backup, ...spec }, { initialized: true });
    kube.putSealKey('bao', KEYS[0].toString());
    kube.openbao.logins.initialize(KEYS[0]);
    kube.openbao.serve(...world.#members);
    for (const member of world.#members) kube.putVolume('bao', member);
    await world.run(3);
    return world;
  }

  /** The cluster as it is stored now. */
  get cluster(): Stored<OpenBaoCluster> {
    const cluster = this.kube.get(OpenBaoClusters, 'bao');
    if (cluster === undefined) throw new Error('there is no cluster');
    return cluster;
  }

  /** The rotation in its status. */
  get rotation(): RotationStatus | undefined {
    return this.cluster.status?.sealKeyRotation;
  }

  /** Requests a rotation to one of {@link KEYS}, as the plugin does. */
  request(index = 1, name = 'bao-unseal-key-next'): void {
    const retired = KEYS.slice(0, index).map((key) => [`retired-${digestOf(key)}`, key.toString()] as const);
    const stringData = { key: String(KEYS[index]), ...Object.fromEntries(retired) };
    this.kube.put(Secret, { metadata: { name }, stringData });
    const { cluster } = this;
    this.kube.put(OpenBaoClusters, {
      ...cluster,
      metadata: { ...cluster.metadata, annotations: { [REQUESTED]: '' } },
    });
  }

  /** Changes fields of the spec. */
  change(spec: object): void {
    const { cluster } = this;
    this.kube.put(OpenBaoClusters, { ...cluster, spec: { ...(cluster.spec as object), ...spec } });
  }

  /**
   * Lets half a minute pass for each reconcile.
   * @param killAt the operator is killed instead of making this write, counted as {@link writes}
   */
  async run(times: number, killAt = Infinity): Promise<void> {
    for (let time = 0; time < times; time += 1) {
      const allowed = killAt > this.writes ? Math.min(killAt - this.writes - 1, 1_000) : 1_000;
      this.kube.writesLeft = allowed;
      await this.kube.reconcile('bao').catch((error: unknown) => {
        if (this.kube.writesLeft >= 0) throw error;
      });
      this.writes += allowed - Math.max(this.kube.writesLeft, -1);
      this.kube.writesLeft = Infinity;
      this.#time += 30_000;
      this.#startMembers();
      this.#runJobs();
    }
  }

  /** Lets time pass without a reconcile. */
  pass(milliseconds: number): void {
    this.#time += milliseconds;
  }

  /** Reconciles until the rotation is in a phase. */
  async until(phase: string, each: () => Promise<void> = () => this.run(1)): Promise<void> {
    for (let steps = 0; this.rotation?.phase !== phase; steps += 1) {
      if (steps > 60)
        throw new Error(
          `not ${phase}: ${JSON.stringify([this.rotation, this.cluster.status?.conditions?.filter(({ type }) => type === 'Stalled')])}`,
        );
      await each();
    }
  }

  /** Starts a backup as the schedule would. */
  schedule(): void {
    const { metadata, spec } = this.kube.get(CronJob, 'bao-backup')?.spec.jobTemplate ?? {};
    if (spec?.suspend !== false) return;
    this.#putJob({ metadata: { ...metadata, name: `scheduled-${this.#time}` }, spec } as Stored<Job>);
    this.#runJobs();
  }

  /** Replaces the data by that of a backup. */
  restore({ root }: WorldBackup): void {
    this.root = root;
    this.kube.openbao.logins.initialize(KEYS[IDS.indexOf(root)]);
  }

  /** Deletes and starts the pods of these members. */
  restart(members = this.#members): void {
    for (const member of members) this.kube.delete(Pod, member);
    this.#startMembers();
  }

  #respond({ server, method, path }: MemoryRequest) {
    if (path === 'sys/leader')
      return {
        body: {
          ha_enabled: true,
          is_self: true,
          raft_applied_index: 100,
          active_time: new Date(this.#elected).toISOString(),
        },
      };
    if (method === 'GET' || /login$|revoke-self$/.test(path)) return undefined;
    this.kube.writesLeft -= 1;
    if (this.kube.writesLeft < 0) throw new Error('the operator was killed');
    if (path === 'sys/rotate/keyring')
      [this.#isKeyringKnown, this.#linkedUntil] = [false, this.#time + GRACE_PERIOD];
    if (path === 'sys/rotate/root')
      [this.#isRootKnown, this.root] = [false, this.loaded.get(server)?.[0] ?? ''];
    return undefined;
  }

  #startMembers(): void {
    const set = this.kube.get(StatefulSet, 'bao');
    if (set === undefined) return;
    const revision = digestOf(JSON.stringify(set.spec?.template));
    this.kube.put(StatefulSet, { ...set, status: { replicas: 0, updateRevision: revision } });
    const missing = this.#members.filter((member) => this.kube.get(Pod, member) === undefined);
    for (const member of missing) this.#mounts.delete(member);
    for (const member of missing) this.#start(member, set, revision);
  }

  #start(member: string, set: Stored<StatefulSet>, revision: string): void {
    const { kube } = this;
    const keys = this.#loadKeys(this.#mount(member, keySecretOf(set)));
    if (!keys.includes(this.root)) this.sealed.push(member);
    const ready = keys.includes(this.root) && !this.down.has(member);
    const isLeader = kube.openbao.peers.some(({ node_id: id, leader }) => leader && id === member);
    const labels = {
      'openbao-initialized': 'true',
      'openbao-sealed': String(!ready),
      'openbao-active': String(isLeader),
      'openbao-version': versionOf(imageIn(set) ?? '') ?? '',
    };
    this.loaded.set(member, keys);
    kube.putMember('bao', member, { ready, labels: { ...labels, 'controller-revision-hash': revision } });
    kube.put(Pod, { ...kube.get(Pod, member), spec: set.spec?.template.spec } as Stored<Pod>);
    kube.startServer(member);
    if (!isLeader) return;
    this.#elected = this.#time;
    if (this.#linkedUntil > this.#time) this.#linkedUntil = this.#time + GRACE_PERIOD;
  }

  #mount(member: string, name: string): Stored<Secret> | undefined {
    const isCached = this.#cached?.metadata.name === name && [...this.#mounts.values()].includes(name);
    const secret = isCached ? this.#cached : this.kube.get(Secret, name);
    if (secret?.immutable === true) this.#cached = secret;
    else if (this.#cached?.metadata.name === name) this.#cached = undefined;
    this.#mounts.set(member, name);
    return secret;
  }

  /** None if a file is missing, or has another key than its ID names. */
  #loadKeys(secret: Stored<Secret> | undefined): string[] {
    const text = this.kube.get(ConfigMap, 'bao-config')?.data?.['server.json'] ?? '';
    const [{ static: seal }] = (JSON.parse(text) as { seal: [{ static: Record<string, string> }] }).seal;
    const names = ['current_key', 'previous_key'].filter((name) => name in seal);
    const ids = names.map((name) =>
      digestOf(Buffer.from(secret?.data?.[seal[name]?.split('/').at(-1) ?? ''] ?? '', 'base64')),
    );
    return names.every((name, index) => seal[`${name}_id`] === ids[index]) ? ids : [];
  }

  #putJob(job: Stored<Job>): void {
    const creationTimestamp = new Date(this.#time).toISOString();
    this.kube.put(Job, { ...job, metadata: { ...job.metadata, creationTimestamp } });
  }

  #runJobs(): void {
    for (const {
      metadata: { name, labels },
      spec,
      status,
    } of this.kube.operator.jobs.list('team')) {
      const component = labels?.['app.kubernetes.io/component'];
      if (status !== undefined || spec?.suspend === true) continue;
      if (component === 'backup') endJob(this.kube, name, this.report(name, this.#backUp(name)));
      if (component === 'rehearsal') endJob(this.kube, name, this.report(name, this.#rehearse()));
    }
  }

  #backUp(job: string): object {
    const { root } = this;
    const leader = this.kube.openbao.peers.find((peer) => peer.leader)?.node_id ?? '';
    const sealKeyId = this.loaded.get(leader)?.[0] ?? '';
    const isExposed = this.#isKeyringKnown || this.#isRootKnown || this.#linkedUntil > this.#time;
    // Each of both keys is stored under the other.
    if (isExposed) [this.#isKeyringKnown, this.#isRootKnown] = [true, true];
    const [key, started] = [`${job}.snap`, new Date(this.#time).toISOString()];
    this.backups.push({ key, sealKeyId, root, started, isExposed });
    const keys = { sealKeyId, rootKeyRead: true, ...(root !== sealKeyId && { rootSealKeyId: root }) };
    return {
      backup: {
        key,
        kind: 'manual',
        bytes: 1,
        sha256: '',
        provenBy: 'crc32',
        started,
        finished: started,
        ...keys,
      },
    };
  }

  #rehearse(): object {
    const { key, started: made } = this.backups.at(-1) ?? {};
    return { rehearsal: { key, made, finished: made, level: 3, seconds: 1 } };
  }
}

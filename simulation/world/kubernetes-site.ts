import type { OpenBaoCluster } from '../../src/api/cluster/resource.ts';
import { type Condition, findCondition } from '../../src/api/condition.ts';
import type { ConditionType } from '../../src/api/reasons.ts';
import { Deployment, Namespace, PersistentVolume, Secret, ServiceAccount, StorageClass } from '../../src/kube/kinds.ts';
import type { Stored } from '../../src/kube/object.ts';
import { OpenBaoClusters } from '../../src/model/clusters.ts';
import type { Container, ContainerStart } from '../kubernetes/kubelet/runtime.ts';
import { Kubernetes } from '../kubernetes/kubernetes.ts';
import { isReleased } from '../kubernetes/objects.ts';
import { filesWith } from '../machine/files.ts';
import { KILLED, type Launch, type SimulatedProcess } from '../machine/process.ts';
import type { Disk } from '../openbao/disk.ts';
import type { Server } from '../openbao/server.ts';
import type { Bucket } from '../store/bucket.ts';
import { startJob, startMember } from './containers.ts';
import { Access } from './kubernetes-access.ts';
import { clusterManifest, type ClusterSettings, SECRETS } from './manifest.ts';
import type { Run } from './observations.ts';
import { SealKeys } from './seal-keys.ts';
import { type BackupSettings, CLUSTER, NAMESPACE, type Site, storeVariables, type Trouble } from './site.ts';
import { MINUTE, type World } from './world.ts';

/** The host name of the Service for clients. */
export const SERVICE = `${CLUSTER}.${NAMESPACE}.svc`;
/** The OpenBaoCluster of production. */
export const PRODUCTION = { namespace: NAMESPACE, name: CLUSTER };

const OPERATOR = { namespace: 'openbao-system', name: 'openbao-operator' };
const OPERATOR_ENV = {
  KUBERNETES_SERVICE_HOST: 'kubernetes.invalid',
  LOG_LEVEL: 'warn',
  OPERATOR_EXECUTOR_IMAGE: 'localhost/backup-executor:checkout',
  OPERATOR_LOGIN_ACCOUNT: 'operator-login',
  POD_NAMESPACE: OPERATOR.namespace,
};
const ACCOUNT_FOLDER = '/var/run/secrets/kubernetes.io/serviceaccount';
/** Milliseconds until Kubernetes starts an operator again that has died. */
const RESTART_MS = 10_000;
/** Milliseconds without a write after which the programs count as finished. */
const QUIET_MS = 20_000;

/** Milliseconds within which the manual promises that the operator notices what others have done to the bucket. */
const LISTING_DELAY_MS = 70 * MINUTE;

/** Production in Kubernetes, run by the operator. */
export class KubernetesSite implements Site {
  settings: BackupSettings;
  cluster: ClusterSettings;
  nextTrouble: Trouble | undefined;
  readonly kubernetes: Kubernetes;
  readonly access: Access;
  /** The administrator's machine. */
  readonly workstation = filesWith();
  readonly keys: SealKeys;
  /**
   * Data that has outlived Kubernetes, by the names of claims. The storage gives each to the next claim of that name.
   */
  readonly folders = new Map<string, Disk>();
  /** Undefined while it is switched off. */
  operator: SimulatedProcess | undefined;
  readonly #world: World;
  /** The disks, by the names of their PersistentVolumes. */
  readonly #disks = new Map<string, Disk>();

  constructor(world: World, settings: BackupSettings, cluster: ClusterSettings) {
    this.#world = world;
    this.settings = settings;
    this.cluster = cluster;
    this.kubernetes = new Kubernetes(world.clock, world.random, (start) => this.#startContainer(start));
    // In a quick cluster the operator sees fewer states, and has less to do.
    this.kubernetes.reaction = world.random.pick([10, 10, 10, 400]);
    world.kubernetesAccess = this.access = new Access(world, this.kubernetes);
    world.openbao.reviewToken = (token) => this.kubernetes.tokens.review(token);
    const { api } = this.kubernetes;
    this.keys = new SealKeys(api, this.workstation);
    const annotations = { 'storageclass.kubernetes.io/is-default-class': 'true' };
    api.create(StorageClass, { metadata: { name: 'standard', annotations }, provisioner: 'simulation' });
    api.create(Namespace, { metadata: { name: OPERATOR.namespace } });
    api.create(ServiceAccount, { metadata: { ...OPERATOR, name: OPERATOR_ENV.OPERATOR_LOGIN_ACCOUNT } });
    const env = Object.entries(OPERATOR_ENV).map(([name, value]) => ({ name, value }));
    const labels = { 'app.kubernetes.io/component': 'controller' };
    api.create(Deployment, {
      metadata: { ...OPERATOR, labels },
      spec: { template: { spec: { containers: [{ env }] } } },
    });
    this.startOperator();
  }

  /** The OpenBaoCluster as it is stored. */
  get resource(): Stored<OpenBaoCluster> | undefined {
    return this.kubernetes.api.get(OpenBaoClusters, PRODUCTION);
  }

  /** Whether a rotation of the seal key is under way. */
  get isRotating(): boolean {
    const phase = this.resource?.status?.sealKeyRotation?.phase;
    return phase !== undefined && phase !== 'Completed' && phase !== 'Failed';
  }

  /** Whether a leader serves the clients of the Service. */
  get serves(): boolean {
    return this.leader()?.failsAudit === false;
  }

  /** A condition of the OpenBaoCluster. */
  condition<Type extends ConditionType>(type: Type): Condition<Type> | undefined {
    return findCondition(this.resource?.status?.conditions, type);
  }

  /**
   * Whether the operator has had the time that it may take to notice what others did to the bucket at `time`, in
   * milliseconds since the epoch.
   */
  hasListedSince(time: number): boolean {
    const isLate = this.#world.clock.now() - time > LISTING_DELAY_MS;
    return isLate && this.operator !== undefined && !this.bucket.isDown && this.#world.mayBackups('list', 'read');
  }

  /** Starts the operator. If it dies, Kubernetes starts it again. */
  startOperator(): void {
    const files = filesWith({ [`${ACCOUNT_FOLDER}/token`]: 'token', [`${ACCOUNT_FOLDER}/ca.crt`]: 'ca' });
    const launch = { owner: 'operator', args: ['controller'], env: OPERATOR_ENV, files, isDaemon: true };
    const operator = this.#world.start('operator', launch);
    this.operator = operator;
    this.kubernetes.api.patchStatus(Deployment, OPERATOR, { availableReplicas: 1 });
    operator.onEnd(() => {
      this.#world.clock.after(RESTART_MS, () => {
        if (this.operator === operator) this.startOperator();
      });
    });
  }

  /** Stops the operator until {@link startOperator}: by SIGTERM, or as a lost node does. */
  async stopOperator(isOrderly: boolean): Promise<void> {
    const { operator } = this;
    this.operator = undefined;
    this.kubernetes.api.patchStatus(Deployment, OPERATOR, { availableReplicas: 0 });
    if (isOrderly) operator?.signal('SIGTERM');
    await this.#world.clock.run(isOrderly ? 30_000 : 0, () => operator?.hasEnded !== false);
    operator?.end(KILLED);
  }

  /**
   * Applies the namespace, the Secrets and the OpenBaoCluster. A new cluster gets the last manifest that has worked.
   */
  apply(): void {
    const { api } = this.kubernetes;
    if (this.resource === undefined) this.cluster = { ...this.cluster, auditMistake: undefined };
    api.apply(Namespace, { metadata: { name: NAMESPACE } });
    for (const secret of SECRETS) api.apply(Secret, secret);
    api.apply(OpenBaoClusters, clusterManifest(this.cluster, this.settings));
  }

  /** Logs in as the first administrator. Until then the operator looks for that every minute. */
  logIn(): void {
    const secret = this.kubernetes.api.get(Secret, { namespace: NAMESPACE, name: `${CLUSTER}-admin` });
    const body = { password: Buffer.from(secret?.data?.password ?? '', 'base64').toString() };
    const leader = this.leader();
    if (leader) this.#world.openbao.respond(leader, { method: 'POST', path: 'auth/userpass/login/admin', body });
  }

  /** The disk of a PersistentVolume. */
  diskOf(volume: string): Disk {
    const known = this.#disks.get(volume);
    if (known !== undefined) return known;
    const claim = this.kubernetes.api.get(PersistentVolume, { name: volume })?.spec?.claimRef?.name ?? '';
    const disk = this.folders.get(claim) ?? {};
    this.folders.delete(claim);
    this.#disks.set(volume, disk);
    return disk;
  }

  /** The disks that members have, or get without the help of a person. */
  attachableDisks(): Disk[] {
    return this.#disksOf(this.kubernetes.api.list(PersistentVolume).filter((one) => !isReleased(one)));
  }

  /** Runs `kubectl openbao`. Its user confirms every question, and presses Ctrl-C after `patience` milliseconds. */
  plugin(args: readonly string[], launch: Partial<Launch> = {}, patience = MINUTE): Promise<Run> {
    return this.#world.finish(this.startPlugin(args, launch), patience);
  }

  /** Starts what {@link plugin} runs. */
  startPlugin(args: readonly string[], launch: Partial<Launch> = {}): SimulatedProcess {
    const given = {
      owner: 'person',
      args,
      env: this.#serverVariables(),
      files: this.workstation,
      answers: [CLUSTER],
    };
    return this.#world.start('plugin', { ...given, ...launch });
  }

  get bucket(): Bucket {
    return this.#world.bucketNamed(this.settings.bucket);
  }

  get awaitsFirstData(): boolean {
    return this.resource?.status?.initialized !== true;
  }

  isProduction({ settings }: Server): boolean {
    return settings.host.endsWith(`.${NAMESPACE}.svc`);
  }

  leader(): Server | undefined {
    return this.access.serverAt(SERVICE)?.leader;
  }

  disks(): Disk[] {
    return this.#disksOf(this.kubernetes.api.list(PersistentVolume));
  }

  configure(changes: Partial<BackupSettings>): void {
    this.settings = { ...this.settings, ...changes };
    this.apply();
  }

  backUp(): Promise<Run> {
    return this.plugin(['backup', '--wait']);
  }

  startExecutor(args: readonly string[], { env, ...launch }: Partial<Launch> = {}): SimulatedProcess {
    const variables = {
      ...storeVariables(this.settings, 'administrator'),
      ...this.#serverVariables(),
      ...env,
    };
    return this.#world.start('executor', {
      owner: 'person',
      args,
      env: variables,
      files: this.workstation,
      ...launch,
    });
  }

  async settle(): Promise<void> {
    const { clock } = this.#world;
    const end = clock.now() + 10 * MINUTE;
    for (let version = 0; version !== this.kubernetes.api.version && clock.now() < end;) {
      version = this.kubernetes.api.version;
      await clock.run(QUIET_MS);
    }
  }

  #disksOf(volumes: readonly Stored<PersistentVolume>[]): Disk[] {
    return [...volumes.map(({ metadata }) => this.diskOf(metadata.name)), ...this.folders.values()];
  }

  /** What `kubectl openbao login` would set. */
  #serverVariables(): Record<string, string> {
    const leader = this.leader();
    if (leader === undefined) return {};
    this.workstation.writeFileSync('/ca.crt', leader.settings.ca ?? '');
    return {
      BAO_ADDR: `https://${SERVICE}:8200`,
      BAO_CACERT: '/ca.crt',
      BAO_TOKEN: this.#world.openbao.rootToken(leader),
    };
  }

  #startContainer(start: ContainerStart): Container {
    if (start.volume !== undefined)
      return startMember(this.#world, this.kubernetes.api, start, this.diskOf(start.volume));
    const trouble = start.spec.args?.[0] === 'backup' ? this.nextTrouble : undefined;
    if (trouble !== undefined) this.nextTrouble = undefined;
    return startJob(this.#world, start, trouble ?? {});
  }
}

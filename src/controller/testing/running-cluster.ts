import { X509Certificate } from 'node:crypto';
import { rootCertificates } from 'node:tls';
import type { Kubelet } from '../../../simulation/kubernetes/kubelet/kubelet.ts';
import type { Container, ContainerStart } from '../../../simulation/kubernetes/kubelet/runtime.ts';
import type { Disk } from '../../../simulation/openbao/disk.ts';
import { bundleProgram } from '../../../simulation/programs/bundle.ts';
import { Program } from '../../../simulation/programs/program.ts';
import { startJob, startMember } from '../../../simulation/world/containers.ts';
import { World } from '../../../simulation/world/world.ts';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { OWN_VERSION } from '../../api/same-version.ts';
import { PersistentVolume, PersistentVolumeClaim, Pod, Secret } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { memberNames, volumeOf } from '../../model/names.ts';
import { runControllers } from './controllers.ts';
import { OperatorFixture } from './operator-fixture.ts';
import type { Origin } from './origin.ts';

/** The seal key that a {@link RunningCluster} begins with. */
export const SEAL_KEY = Buffer.from('1'.repeat(32));

/** Fields of the spec of an OpenBaoCluster. */
export interface SpecFields {
  readonly replicas?: number;
  readonly [field: string]: unknown;
}

const CA = new X509Certificate(rootCertificates[0] ?? '').toString();
const NOT_BUNDLED = new Program('not bundled', '');
/** The programs of the simulation. A test reconciles by itself, so only the executor runs as a process. */
const PROGRAMS = {
  executor: new Program('backup-executor', await bundleProgram('backup-executor')),
  operator: NOT_BUNDLED,
  plugin: NOT_BUNDLED,
  released: new Map(),
};

/**
 * A cluster `bao` with backups whose pods run while time passes: members as simulated servers, Jobs as the real
 * executor. The operator acts only when a test has it reconcile.
 */
export class RunningCluster extends OperatorFixture {
  readonly world: World;
  readonly kubelet: Kubelet;
  /** The disks of the members, by their names. */
  readonly disks = new Map<string, Disk>();
  /** Members whose servers hang when they start. */
  readonly down = new Set<string>();
  /** Members in the order in which their servers were started, after {@link start}. */
  readonly restarted: string[] = [];
  /** Members that were started, and could not unseal. */
  readonly sealed: string[] = [];
  /** If set, it replaces the report of each executor that ends. One with a `failure` fails its Job. */
  changeReport: ((report: Readonly<Record<string, object>>) => object) | undefined;

  constructor() {
    const world = new World(PROGRAMS, 1);
    super(world.clock, world.openbao);
    this.world = world;
    world.addBucket('backups');
    world.observe((observation) => {
      if (observation.type === 'crash') throw observation.error;
    });
    this.kubelet = runControllers(this.api, world.clock, (start) =>
      start.volume === undefined ? this.#startJob(start) : this.#startMember(start),
    );
  }

  /** The cluster as it is stored now. */
  get cluster(): Stored<OpenBaoCluster> {
    const cluster = this.get(OpenBaoClusters, 'bao');
    if (cluster === undefined) throw new Error('there is no cluster');
    return cluster;
  }

  /** Brings the cluster up on initialized disks, by default with one member, and with upgrades that begin at once. */
  async start({ replicas = 1, ...spec }: SpecFields = {}, origin: Origin = {}): Promise<this> {
    const { openbao } = this;
    const members = memberNames('bao', replicas);
    openbao.serve(members, { sealKey: SEAL_KEY, ...origin });
    openbao.putToken('s.backups', 'auth/token/create', 'openbao-operator-restore');
    for (const member of members) this.disks.set(member, openbao.server(member).disk);
    openbao.stop(...members);
    const stringData = { token: 's.backups', accessKeyId: 'backups', secretAccessKey: 'secret' };
    this.put(Secret, { metadata: { name: 'logins' }, stringData });
    const target = { bucket: 'backups', credentialsSecretRef: { name: 'logins' } };
    const backup = { tokenSecretRef: { name: 'logins' }, target };
    const upgrade = { preUpgradeSnapshot: false, rehearse: false, ...(spec.upgrade as object | undefined) };
    this.putCluster('bao', { replicas, backup, ...spec, upgrade }, { initialized: true });
    // The executor parses the CA, and the simulated network only compares it.
    this.api.patch(Secret, { namespace: this.namespace, name: 'tls' }, { data: { 'ca.crt': btoa(CA) } });
    this.putSealKey('bao', SEAL_KEY.toString());
    await this.run(3);
    this.restarted.length = 0;
    return this;
  }

  /** Gives a member a claim without labels for a volume that exists, as a person does who has kept a disk. */
  keepVolume(member: string): void {
    const volumeName = `kept-${member}`;
    this.api.create(PersistentVolume, {
      metadata: { name: volumeName },
      spec: { persistentVolumeReclaimPolicy: 'Retain' },
    });
    this.put(PersistentVolumeClaim, { metadata: { name: volumeOf(member) }, spec: { volumeName } });
  }

  /** Changes fields of the spec. */
  change(spec: SpecFields): void {
    this.api.patch(OpenBaoClusters, this.cluster.metadata, { spec });
  }

  /** Lets time pass without a reconcile. */
  async pass(milliseconds: number): Promise<void> {
    await this.world.clock.run(milliseconds);
  }

  /** Reconciles the cluster, and lets half a minute pass each time. */
  async run(times: number): Promise<void> {
    for (let time = 0; time < times; time += 1) {
      await this.reconcile('bao');
      await this.pass(30_000);
    }
  }

  /** Deletes the pods of these members, and gives them the time to come back. */
  async restart(members: Iterable<string> = this.disks.keys()): Promise<void> {
    for (const name of members) this.api.delete(Pod, { namespace: this.namespace, name });
    await this.pass(15_000);
  }

  #startMember(start: ContainerStart): Container {
    const { name } = start.pod.metadata;
    if (this.down.has(name)) {
      const stop = (): void => start.exited(0);
      return { start, terminate: stop, kill: stop, log: () => '' };
    }
    const disk = this.disks.get(name) ?? {};
    const container = startMember(this.world, this.api, start, disk);
    const server = this.world.openbao.raft.servers.find((one) => one.disk === disk);
    if (disk.replica !== undefined && server?.replica === undefined) this.sealed.push(name);
    this.disks.set(name, disk);
    this.restarted.push(name);
    return container;
  }

  #startJob(start: ContainerStart): Container {
    const path = '/dev/termination-log';
    const exited = (code: number): void => {
      const report = this.changeReport?.(JSON.parse(start.files.readFileSync(path).toString()) as never);
      if (report !== undefined)
        start.files.writeFileSync(path, JSON.stringify({ executorVersion: OWN_VERSION, ...report }));
      start.exited(report === undefined ? code : Number('failure' in report));
    };
    return startJob(this.world, { ...start, exited }, {});
  }
}

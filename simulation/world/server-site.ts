import { filesWith } from '../machine/files.ts';
import type { Launch, SimulatedProcess } from '../machine/process.ts';
import type { Disk } from '../openbao/disk.ts';
import { sealKeyOf } from '../openbao/seal.ts';
import { type Server, VERSION } from '../openbao/server.ts';
import type { Bucket } from '../store/bucket.ts';
import type { Run } from './observations.ts';
import {
  type BackupSettings,
  CLUSTER,
  COPY_BUCKET,
  COPY_RETENTION,
  MONITORING,
  NAMESPACE,
  type Retention,
  type Site,
  storeVariables,
  type Trouble,
} from './site.ts';
import { DAY, HOUR, type World } from './world.ts';

/** Servers that form one cluster, and the machine that backs them up. */
export interface Installation {
  readonly owner: 'production' | 'clone' | 'scratch';
  servers: Server[];
  origin?: string | undefined;
  /** Its own limits; undefined where it has those of production. */
  retention?: Retention | undefined;
  readonly files: Launch['files'];
}

/** The hour of the day at which the timer backs up. */
const BACKUP_HOUR = 3;

/** Production on servers of its own, with a nightly timer for `backup-executor`. */
export class ServerSite implements Site {
  settings: BackupSettings;
  readonly awaitsFirstData = false;
  nextTrouble: Trouble | undefined;
  readonly production: Installation;
  clone: Installation | undefined;
  /** The origin in the configuration on the administrator's machine, which may be outdated. */
  originOnWorkstation: string | undefined;
  /** The backup that the configuration accepts. */
  accepted: string | undefined;
  /** Whether the timer runs. */
  isTimerOn = true;
  #lastBackup: Run | undefined;
  readonly #world: World;
  readonly #key: Buffer;
  #hosts = 0;

  constructor(
    world: World,
    settings: BackupSettings,
    { members, origin }: { members: number; origin: string | undefined },
  ) {
    this.#world = world;
    this.#key = world.random.bytes(32);
    this.settings = settings;
    this.production = { ...this.install('production', members), origin };
    this.originOnWorkstation = origin;
    world.observe((observation) => {
      const run = observation.type === 'run' ? observation.run : undefined;
      if (run?.args[0] === 'backup' && run.process.launch.owner === 'production') this.#lastBackup = run;
    });
    this.#setTimer();
  }

  /** The backup that a person would accept to end the alarm of the last one; undefined if that cannot help. */
  get keyToAccept(): string | undefined {
    const { report = {}, notified } = this.#lastBackup ?? {};
    const key = (report.held ?? report.backup)?.key;
    return notified?.includes('failure') && report.failure === undefined && key !== this.accepted ? key : undefined;
  }

  /** Starts a new, empty cluster, at new hosts unless they are given. */
  install(owner: Installation['owner'], size: number, hosts: readonly string[] = []): Installation {
    const names = Array.from({ length: size }, (_, index) => hosts[index] ?? this.#newHost(owner));
    const servers = names.map((host, index) => this.#startServer(host, index === 0 ? undefined : names));
    this.#world.openbao.raft.settle();
    return { owner, servers, files: filesWith() };
  }

  /** Stops the servers of an installation. Their disks are gone. */
  destroy(installation: Installation): void {
    for (const server of installation.servers) this.#world.openbao.stop(server);
    installation.servers = [];
  }

  /**
   * Lets a server at a new host join restored ones. They restart first: until then they have their earlier TLS key of
   * Raft.
   */
  async grow(installation: Installation): Promise<void> {
    const { openbao, clock } = this.#world;
    for (const server of installation.servers) openbao.stop(server);
    const restarted = installation.servers.map(({ settings, disk }) => openbao.start(settings, disk));
    const hosts = restarted.map(({ settings }) => settings.host);
    installation.servers = [...restarted, this.#startServer(this.#newHost(installation.owner), hosts)];
    await clock.run(30_000);
  }

  /**
   * Replaces the oldest server of production by one at a new host. Returns false, and keeps it, if the new one gets no
   * vote.
   */
  async replaceServer(): Promise<boolean> {
    const { openbao, clock } = this.#world;
    const { servers } = this.production;
    const added = this.#startServer(
      this.#newHost('production'),
      servers.map(({ settings }) => settings.host),
    );
    await clock.run(15_000);
    const hasVote =
      added.leader?.replica?.peers.some(({ id, isVoter }) => isVoter && id === added.settings.id) === true;
    const [removed = added] = hasVote ? servers : [];
    this.production.servers = [...servers, added].filter((server) => server !== removed);
    if (removed.isLeader) openbao.raft.stepDown(removed);
    const leader = this.leader();
    if (leader) openbao.raft.changePeers(leader, (peers) => peers.filter(({ id }) => id !== removed.settings.id));
    openbao.stop(removed);
    return hasVote;
  }

  get bucket(): Bucket {
    return this.#world.bucketNamed(this.settings.bucket);
  }

  isProduction({ settings }: Server): boolean {
    return settings.host.startsWith('production');
  }

  leader(): Server | undefined {
    return this.production.servers.find((server) => server.isLeader);
  }

  disks(): Disk[] {
    return this.production.servers.map(({ disk }) => disk);
  }

  configure(changes: Partial<BackupSettings>): void {
    this.settings = { ...this.settings, ...changes };
  }

  backUp(): Promise<Run> {
    return this.#world.finish(this.startBackup(this.production));
  }

  /** Starts a backup of an installation, as its timer does. */
  startBackup(installation: Installation, trouble?: Trouble): SimulatedProcess {
    const own = installation === this.production ? this.nextTrouble : undefined;
    if (own !== undefined) this.nextTrouble = undefined;
    return this.startOn(installation, ['backup', '--kind=scheduled'], { ...own, ...trouble });
  }

  /** Starts the executor on the machine of an installation, with its configuration. */
  startOn(installation: Installation, args: readonly string[], launch: Partial<Launch> = {}): SimulatedProcess {
    const { owner, origin, retention = this.settings.retention, files } = installation;
    const env = {
      ...storeVariables(this.settings, 'backups'),
      ...this.serverVariables(installation),
      ...retentionVariables(retention),
      ...(this.settings.pinned && { BACKUP_RETENTION_PINNED: this.settings.pinned.join() }),
      ...MONITORING,
      ...(origin !== undefined && { BACKUP_ORIGIN: origin }),
      ...(this.accepted !== undefined && { BACKUP_ACCEPTED: this.accepted }),
    };
    return this.#world.start('executor', { owner, args, env, files, ...launch });
  }

  /** Starts a copy of production's backups. */
  startCopy(launch: Partial<Launch> = {}): SimulatedProcess {
    const { origin, files } = this.production;
    const names = { 'path-prefix': this.settings.prefix, namespace: NAMESPACE, cluster: CLUSTER, origin };
    const destination = {
      bucket: COPY_BUCKET,
      ...names,
      'max-count': COPY_RETENTION.maxCount,
      'credentials-dir': '/offsite',
    };
    files.mkdirSync('/offsite', { recursive: true });
    files.writeFileSync('/offsite/accessKeyId', 'administrator');
    files.writeFileSync('/offsite.json', JSON.stringify(destination));
    return this.startOn(this.production, ['copy', '--to=/offsite.json', '--scheduled'], launch);
  }

  startExecutor(args: readonly string[], { env, ...launch }: Partial<Launch> = {}): SimulatedProcess {
    const origin = this.originOnWorkstation;
    const seal = { static: { current_key_id: 'key-1', current_key: 'file:///seal.key' } };
    return this.#world.start('executor', {
      owner: 'person',
      args,
      files: filesWith({
        '/seal.key': this.#key,
        '/openbao.json': JSON.stringify({ seal: [seal] }),
        '/bin/bao': '',
      }),
      env: {
        ...storeVariables(this.settings, 'administrator'),
        ...this.serverVariables(this.production),
        ...(origin !== undefined && { BACKUP_ORIGIN: origin }),
        REHEARSAL_SEAL_FILE: '/openbao.json',
        ...env,
      },
      ...launch,
    });
  }

  /** The addresses of an installation, and a token of its present data. */
  serverVariables({ servers }: Installation): Record<string, string> {
    const leader = servers.find((server) => server.isLeader);
    return {
      BAO_ADDR: servers.map(({ address }) => address).join(),
      BAO_TOKEN: leader ? this.#world.openbao.rootToken(leader) : 's.unknown',
    };
  }

  async settle(): Promise<void> {
    const world = this.#world;
    await world.clock.run(2 * HOUR, () => world.isIdle);
    await world.clock.run(15_000);
    await world.clock.run(2 * HOUR, () => world.isIdle);
  }

  #setTimer(): void {
    const { clock } = this.#world;
    clock.after(DAY - ((clock.now() - BACKUP_HOUR * HOUR) % DAY), () => {
      this.#setTimer();
      if (!this.isTimerOn) return;
      this.startBackup(this.production).onEnd(() => {
        if (this.settings.hasCopy) clock.after(1_000, () => this.startCopy());
      });
    });
  }

  #newHost(owner: string): string {
    this.#hosts += 1;
    return `${owner}-${this.#hosts}`;
  }

  #startServer(host: string, joins: readonly string[] | undefined): Server {
    const start = joins === undefined ? { initialize: [] } : { joins };
    return this.#world.openbao.start(
      { id: host, host, version: VERSION, keys: [sealKeyOf('key-1', this.#key)], ...start },
      {},
    );
  }
}

function retentionVariables({
  maxCount,
  maxAgeDays,
  minAgeDays,
  monthly,
  keepLostForDays,
}: Retention): Record<string, string> {
  return {
    ...(maxCount !== undefined && { BACKUP_RETENTION_MAX_COUNT: String(maxCount) }),
    ...(maxAgeDays !== undefined && { BACKUP_RETENTION_MAX_AGE: `${maxAgeDays * 24}h` }),
    ...(minAgeDays !== undefined && { BACKUP_RETENTION_MIN_AGE: `${minAgeDays * 24}h` }),
    ...(monthly !== undefined && { BACKUP_RETENTION_KEEP_MONTHLY: String(monthly) }),
    ...(keepLostForDays !== undefined && { BACKUP_KEEP_LOST_FOR: `${keepLostForDays * 24}h` }),
  };
}

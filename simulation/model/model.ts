import { KILLED } from '../machine/process.ts';
import type { Disk } from '../openbao/disk.ts';
import { clusterIdIn } from '../openbao/first-data.ts';
import { secretsIn } from '../openbao/kv.ts';
import type { Observation, Observed, Run } from '../world/observations.ts';
import { folderOf, type Site } from '../world/site.ts';
import type { World } from '../world/world.ts';
import { type Backup, type Snapshot, Snapshots } from './backups.ts';
import { KeptLosses } from './kept-losses.ts';

/**
 * What the users of production believe about their data. Each write creates a secret with a new name, so a set of names
 * is a state. All times are in milliseconds since the epoch.
 */
export class Model {
  readonly snapshots = new Snapshots();
  /** The secrets that production has, or had before it lost all data, with the time since which it has them. */
  readonly live = new Map<string, number>();
  /** The secrets of engines that were disabled by mistake, until a person accepts or repairs that. */
  readonly lost = new Set<string>();
  readonly keptLosses = new KeptLosses();
  /** Whether an engine was removed on purpose, which only `keepLostFor` makes ordinary life. */
  hasRemovedEngine = false;
  /** Single secrets that were deleted by mistake. Retention may delete their last backup. */
  readonly deleted: string[] = [];
  /** Whether production has lost all its data, and no person has restored any or accepted that. */
  isDataGone = false;
  /** The backups, or `latest`, that a person has ordered restored into the present cluster. */
  orders: string[] = [];
  /** Whether a person has named the backup that `initFrom` restores. */
  hasChosenFirstData = false;
  /** Whether a person has chosen kept disks although a backup is ahead of them. */
  acceptsOldDisk = false;
  /** Whether the ordered restore reads the copy. The first store cannot know of that. */
  isOrderFromCopy = false;
  /** Whether the ordered restore is a script's. Nobody can then agree to a restore without an undo. */
  isOrderUnattended = false;
  /** When data was last restored into production, which secrets, and whether its store could have learned of that. */
  lastRestore:
    { readonly time: number; readonly secrets: ReadonlySet<string>; readonly isRecordable: boolean } | undefined;
  /** When a person last accepted the present state. */
  acceptedAt = 0;
  /** Whether disks have outlived their namespace. */
  hasKeptDisks = false;
  /** Whether the present step is a mistake that the operator has to keep from the clients. */
  mustKeepServing = false;
  /** Whether nothing but ordinary life has happened. */
  isOrdinary = true;
  /** Whether a backup was made with a wrong clock. */
  hasWrongDates = false;
  /** Snapshots that were damaged, by their keys, and whether a verification has read them since. */
  readonly damaged = new Map<string, { isFound: boolean }>();
  /** When a person last stated that the servers of a restore take over. */
  takenOverAt: number | undefined;
  /** Keys of the backups whose run has reported that the store does not list them. */
  readonly unlisted = new Set<string>();
  /** The IDs of seal keys that were replaced because they had leaked. */
  readonly leakedKeys = new Set<string>();
  /** When a bucket last changed without a report to the operator. */
  changedOutsideAt = 0;
  /** The Raft log that last had the live data. */
  #liveLog: string | undefined;
  /** The cluster ID that OpenBao had when it last had the live data. A restore keeps it, but begins another log. */
  #liveClusterId: string | undefined;
  /** The Raft log that a person has given up in favour of kept disks. */
  #givenUpLog: string | undefined;
  readonly #world: World;
  readonly #site: Site;
  /** When each secret was written, by any cluster. */
  readonly #since = new Map<string, number>();
  readonly #removedInPlace = new Set<string>();
  /** Recovered secrets whose backups an acceptance has given up, until a new snapshot has them. */
  #givenUp = new Set<string>();

  constructor(world: World, site: Site) {
    this.#world = world;
    this.#site = site;
  }

  /** How many snapshots are damaged without any program being able to know. */
  get unnoticedDamage(): number {
    return [...this.damaged.values()].filter(({ isFound }) => !isFound).length;
  }

  /**
   * Whether a person has named the backup of a restore that happens now. Their own restores wait for that of
   * `initFrom`.
   */
  get isRestoreOrdered(): boolean {
    return this.#site.awaitsFirstData ? this.hasChosenFirstData : this.orders.length > 0;
  }

  /** The backups in production's folder that could be restored, in order of their keys. */
  backups(bucket = this.#site.settings.bucket): Backup[] {
    return this.snapshots.backupsIn(this.#world.buckets.get(bucket), folderOf(this.#site.settings));
  }

  /** The backup in production's folder that was truly made last. */
  newestBackup(): Backup | undefined {
    return this.backups()
      .sort((a, b) => a.snapshot.taken - b.snapshot.taken)
      .at(-1);
  }

  /** The backups in all buckets and folders that could be restored. */
  allBackups(): Backup[] {
    return [...this.#world.buckets.values()].flatMap((bucket) => this.snapshots.backupsIn(bucket));
  }

  /** The snapshot of the last backup that production has made of itself. */
  lastOfProduction(): Snapshot | undefined {
    return this.backups()
      .map(({ snapshot }) => snapshot)
      .sort((a, b) => a.taken - b.taken)
      .findLast(({ isOfProduction }) => isOfProduction);
  }

  /** The lost secrets whose last copy has to stay. */
  protectedLosses(): string[] {
    return [...this.lost.difference(this.#givenUp)].filter(
      (secret) => !this.keptLosses.hasExpired(secret, this.#world.clock.now()),
    );
  }

  /** The lost secrets that have to raise an alarm. */
  alarmingLosses(): string[] {
    return [...this.lost.difference(this.#givenUp)].filter((secret) => !this.keptLosses.covers(secret));
  }

  /** The live secrets of the engine at a path. */
  liveIn(engine: string): string[] {
    return [...this.live.keys()].filter((secret) => secret.startsWith(`${engine}/`));
  }

  /**
   * The backups that the executor must compare a snapshot of production with, oldest first: the earlier ones
   * since the last acceptance or restore. There are none once dates are wrong or snapshots are damaged.
   */
  comparableWith({ taken, clusterId, origin }: Snapshot, backups = this.backups()): Backup[] {
    if (this.hasWrongDates || this.damaged.size > 0) return [];
    const since = Math.max(this.acceptedAt, this.lastRestore?.time ?? 0, this.takenOverAt ?? 0);
    return backups
      .filter(({ key, snapshot }) => snapshot.taken > since && snapshot.taken < taken && !key.includes('-pre-restore-'))
      .filter(({ snapshot }) => snapshot.clusterId === clusterId && snapshot.origin === origin)
      .filter(({ snapshot }) => snapshot.isOfProduction);
  }

  /** A name that no secret has had. */
  newSecret(engine: string): string {
    const name = `${engine}/w${this.#since.size + 1}`;
    this.#since.set(name, this.#world.clock.now());
    return name;
  }

  /** Notes secrets that production has acknowledged. */
  acknowledge(secrets: Iterable<string>): void {
    for (const secret of secrets) {
      this.live.set(secret, this.#world.clock.now());
      this.lost.delete(secret);
    }
  }

  /** Notes secrets that were deleted in production. */
  remove(secrets: readonly string[]): void {
    for (const secret of secrets) {
      this.live.delete(secret);
      this.#removedInPlace.add(secret);
    }
  }

  /** Whether a secret is gone by a deletion, not by a restore. A backup from before that is old, but not wrong. */
  wasRemovedInPlace(secret: string): boolean {
    return this.#removedInPlace.has(secret);
  }

  /**
   * Notes that a person declares the present data right, also if it is empty. Without a leader, lost data stays lost.
   */
  accept(): void {
    const entries = this.#site.leader()?.replica?.entries;
    if (this.isDataGone && entries !== undefined) this.#setLive(secretsIn(entries));
    this.isDataGone &&= entries === undefined;
    this.lost.clear();
    const accepted = this.lastOfProduction()?.secrets ?? new Set();
    const backedUp = new Set(this.backups().flatMap(({ snapshot }) => [...snapshot.secrets]));
    this.#givenUp = backedUp.difference(accepted).intersection(this.live);
    this.acceptedAt = this.#world.clock.now();
  }

  /** Notes that a person prefers the data of kept disks to what is served. */
  giveUpServedData({ replica }: Disk): void {
    this.#givenUpLog = replica?.log;
    this.isDataGone = true;
  }

  /** Whether a disk has all the live data. */
  isOn({ replica }: Disk): boolean {
    const secrets = secretsIn(replica?.entries ?? new Map());
    return replica !== undefined && this.live.keys().every((secret) => secrets.has(secret));
  }

  /** Notes that the OpenBaoCluster is gone, with all that people had ordered or chosen for it. */
  forgetDecisions(): void {
    this.orders = [];
    this.hasChosenFirstData = false;
    this.acceptsOldDisk = false;
  }

  /** Whether a disk has an earlier state of the lost data. */
  isOld(disk: Disk): boolean {
    const { entries } = disk.replica ?? {};
    if (!this.isDataGone || entries === undefined) return false;
    return clusterIdIn(entries) === this.#liveClusterId && !this.isOn(disk);
  }

  /** The live secrets that the newest backup has, and a disk lacks. */
  missedBy({ replica }: Disk): string[] {
    const missed = this.newestBackup()?.snapshot.secrets.difference(secretsIn(replica?.entries ?? new Map()));
    return [...(missed ?? [])].filter((secret) => this.live.has(secret));
  }

  /** Notes if kept disks have brought the live data back, or other data has taken its place. */
  noteReturnedData(): void {
    const { disk } = this.#site.leader() ?? {};
    if (disk?.replica === undefined) return;
    const { log, entries } = disk.replica;
    if (this.#isChosen(disk)) this.#takeKeptData(disk);
    // Without any secret, only the log distinguishes them from an empty successor.
    else if ((this.live.size > 0 || log === this.#liveLog) && this.isOn(disk)) this.isDataGone = false;
    if (!this.isDataGone) {
      this.#liveLog = log;
      this.#liveClusterId = clusterIdIn(entries);
    }
  }

  /**
   * Whether a disk counts as a person's choice of data. Nothing shows a program that a person has freed older disks by
   * mistake, unless a backup is ahead of them.
   */
  #isChosen(disk: Disk): boolean {
    if (this.#givenUpLog !== undefined) return true;
    return this.isOld(disk) && (this.acceptsOldDisk || this.missedBy(disk).length === 0);
  }

  #takeKeptData({ replica }: Disk): void {
    if (replica === undefined || replica.log === this.#givenUpLog) return;
    this.#setLive(secretsIn(replica.entries));
    this.#givenUpLog = undefined;
    this.#liveLog = replica.log;
    this.isDataGone = false;
  }

  /** Learns from what happens. The checkers see it first. */
  observe(observation: Observation): void {
    const now = this.#world.clock.now();
    this.keptLosses.noteSetting(this.#site.settings.retention.keepLostForDays);
    if (observation.type === 'snapshot') {
      this.#noteSnapshot(observation);
    } else if (observation.type === 'restore' && this.#site.isProduction(observation.restore.leader)) {
      const secrets = secretsIn(observation.restore.now);
      if (observation.isPartial) this.#bringBack(secrets.difference(this.live));
      else this.#replaceData(secrets);
    } else if (observation.type === 'run') {
      this.#noteRun(observation.run);
      // Also if it was killed: its record may have been written.
      if (observation.run.process.launch.env.BACKUP_TAKE_OVER !== undefined) this.takenOverAt = now;
    }
    if (isUnreported(observation)) this.changedOutsideAt = now;
  }

  #noteSnapshot({ archive, server, by }: Observed<'snapshot'>): void {
    const origin = by.launch.env.BACKUP_ORIGIN;
    const isOfProduction = this.#site.isProduction(server);
    if (isOfProduction && !this.isDataGone) this.#liveLog = server.disk.replica?.log;
    this.snapshots.add(archive, {
      taken: this.#world.clock.now(),
      origin,
      isOfProduction,
      isOfEmptySuccessor: this.isDataGone,
    });
    const snapshot = this.snapshots.in(archive);
    if (!isOfProduction || snapshot === undefined) return;
    this.keptLosses.noteSnapshot(this.lost, snapshot, this.lastOfProduction());
    this.#givenUp = this.#givenUp.difference(snapshot.secrets);
  }

  #bringBack(secrets: ReadonlySet<string>): void {
    this.acknowledge(secrets);
    const engines = new Set([...secrets].map((secret) => secret.split('/')[0]));
    this.keptLosses.noteLeftOut([...this.lost].filter((secret) => engines.has(secret.split('/')[0])));
  }

  #noteRun({ args, report }: Run): void {
    if (args[0] === 'backup' && report?.held !== undefined) this.keptLosses.noteAlarm(this.lost);
    // Credentials that may not delete cannot replace the note of an earlier run.
    if (report?.backup && report.failure?.code === 'backup-unusable' && this.#world.mayBackups('delete'))
      this.unlisted.add(report.backup.key);
  }

  #setLive(secrets: ReadonlySet<string>): void {
    this.live.clear();
    for (const secret of secrets) {
      this.live.set(secret, this.#since.get(secret) ?? 0);
      this.lost.delete(secret);
      this.#removedInPlace.delete(secret);
    }
  }

  #replaceData(secrets: ReadonlySet<string>): void {
    this.#setLive(secrets);
    // Lost secrets stay wanted, unless a person has named the backup.
    if (this.isRestoreOrdered) this.lost.clear();
    const order = this.#site.awaitsFirstData ? undefined : this.orders.shift();
    this.isDataGone = false;
    this.hasChosenFirstData = false;
    const isRecordable = this.#isStoreWritable() && (order === undefined || !this.isOrderFromCopy);
    this.lastRestore = { time: this.#world.clock.now(), secrets, isRecordable };
  }

  #isStoreWritable(): boolean {
    const { bucket } = this.#site;
    return !bucket.isDown && !bucket.isFull && this.#world.mayBackups('write', 'list');
  }
}

/** Whether a bucket may have changed without a report to the operator. */
function isUnreported(observation: Observation): boolean {
  if (observation.type === 'run') return observation.run.program === 'executor' && observation.run.exitCode === KILLED;
  return observation.type === 'object' && observation.by?.launch.owner !== 'production';
}

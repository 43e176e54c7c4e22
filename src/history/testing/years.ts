/** Generates years of backups for the test of retention over long periods. */
import { type BackupKind, objectKey } from '../../archive/keys.ts';
import { aManifest } from '../../archive/testing/manifest.ts';
import type { Random } from '../../base/testing/oracle.ts';
import { type RetentionPlan, type RetentionPolicy } from '../retention.ts';
import { contentsWith, DAY_MS } from './days.ts';
import { type MarkedBackup, planWithMarks } from './past.ts';

/** The length of an hour. */
export const HOUR_MS = DAY_MS / 24;
const YEAR_MS = 365 * DAY_MS;
const LOCATION = { pathPrefix: '', namespace: 'default', cluster: 'bao', clusterId: aManifest().cluster.id };

/** A generated backup, with its real time in milliseconds since 1970 and the time by the store's clock. */
export interface Simulated {
  manifest: MarkedBackup;
  readonly time: number;
  readonly stored: Date;
  readonly entries: number;
}

/** Whether retention has to be held after a backup. */
type Hold = 'none' | 'possible' | 'due';

/** A history of several years with gaps, clock faults, losses and restores. Retention runs after each backup. */
export class Years {
  /** Every backup that was ever made. */
  readonly all: Simulated[] = [];
  /** The backups that retention has left. */
  kept: Simulated[] = [];
  accepted: string | undefined;
  readonly events = { gaps: 0, faults: 0, restores: 0, losses: 0 };
  readonly #random: Random;
  readonly #policy: RetentionPolicy;
  /** The milliseconds between two backups. */
  readonly #step: number;
  /** The clock that is sometimes wrong. */
  readonly #faulty: 'executor' | 'store';
  #time = Date.UTC(2021, 11, 1);
  #skew = 0;
  #entries = 100;

  constructor(random: Random, policy: RetentionPolicy, step: number) {
    this.#random = random;
    this.#policy = policy;
    this.#step = step;
    this.#faulty = random.pick(['executor', 'store']);
  }

  /**
   * Makes backups for a number of years.
   * @throws Error if retention is held without a loss, or is not held after one
   */
  run(years: number): void {
    const random = this.#random;
    const end = this.#time + years * YEAR_MS;
    const perYear = (count: number): boolean => random.chance((count * this.#step) / YEAR_MS);
    const events = [
      [3, () => this.#pause()],
      [2, () => this.#jump()],
      [2, () => this.#restore(random.pick(this.#regular))],
      [2, () => this.#lose()],
    ] as const;
    while (this.#time < end) {
      this.#backUp(perYear(4) ? 'pre-upgrade' : 'scheduled');
      events.find(([count]) => perYear(count))?.[1]();
    }
    // The history ends with backups by a correct clock, from which the limits count.
    for (let runs = 0; runs < 30; runs += 1) this.#backUp('scheduled');
  }

  /** Returns the plan for some of the backups, as the last run would make it. */
  planFor(backups: readonly Simulated[]): RetentionPlan {
    const manifests = backups.map(({ manifest }) => manifest);
    const modified = new Map(backups.map(({ manifest, stored }) => [manifest.key, stored]));
    const verified = manifests.at(-1);
    const lastModified = backups.reduce((last, { stored }) => Math.max(last, stored.getTime()), 0);
    const now = new Date(Math.min(lastModified, verified?.finished.getTime() ?? 0));
    return planWithMarks(
      { verified, manifests, modified, withoutObject: [], accepted: this.accepted },
      this.#policy,
      now,
    );
  }

  get #regular(): Simulated[] {
    return this.kept.filter(
      ({ manifest, time }) => manifest.kind === 'scheduled' && manifest.started.getTime() === time,
    );
  }

  #pause(): void {
    this.events.gaps += 1;
    this.#time += this.#random.pick([1, 3, 20, 70]) * DAY_MS;
  }

  #jump(): void {
    this.events.faults += 1;
    this.#skew = this.#random.pick([-YEAR_MS, -3 * DAY_MS, 3 * DAY_MS, YEAR_MS]) + this.#random.int(1, 999);
    for (let runs = this.#random.int(1, 30); runs > 0; runs -= 1)
      this.#backUp('scheduled', this.#skew < 0 ? 'possible' : 'none');
    const wasBehind = this.#skew < 0;
    this.#skew = 0;
    // A clock that was behind looks like a Raft log that went back in a bucket that was then moved, so a person has to
    // accept the next backup.
    const { manifest } = this.#backUp('scheduled', wasBehind ? 'possible' : 'none');
    if (wasBehind) this.accepted = manifest.key;
  }

  /** Lets an engine lose most of its entries. A few backups later, the loss is accepted or undone by a restore. */
  #lose(): void {
    const good = this.#backUp('scheduled');
    this.events.losses += 1;
    this.#entries = Math.floor(good.entries / 3);
    for (let runs = this.#random.int(1, 4); runs > 0; runs -= 1) this.#backUp('scheduled', 'due');
    if (!this.kept.includes(good)) throw new Error(`deleted ${good.manifest.key}, the last one before a loss`);
    if (this.#random.chance()) this.#restore(good, 'due');
    else this.accepted = this.all.at(-1)?.manifest.key;
  }

  #restore({ manifest: { key, raft, cluster }, entries }: Simulated, hold: Hold = 'none'): void {
    this.events.restores += 1;
    const saved = this.#backUp('pre-restore', hold);
    const replacedBy = { key, raftIndex: raft.index, clusterId: cluster.id, addresses: [], proven: true };
    saved.manifest = { ...saved.manifest, replacedBy };
    this.#entries = entries;
    this.#backUp('scheduled');
  }

  #backUp(kind: BackupKind, hold: Hold = 'none'): Simulated {
    const time = (this.#time += this.#step);
    if (hold !== 'due') this.#entries += (200 * this.#step) / YEAR_MS;
    const clockOf = (clock: string): Date => new Date(time + (clock === this.#faulty ? this.#skew : 0));
    const started = clockOf('executor');
    const manifest = aManifest({
      key: objectKey({ ...LOCATION, kind, time: started }),
      kind,
      started,
      finished: started,
      raft: { index: this.all.length + 1, term: 1 },
      contents: contentsWith(`a:${Math.floor(this.#entries)} b:5000`),
    });
    const made = { manifest, time, stored: clockOf('store'), entries: this.#entries };
    this.all.push(made);
    this.kept.push(made);
    const plan = this.planFor(this.kept);
    if (hold !== 'possible' && (plan.held !== undefined) !== (hold === 'due'))
      throw new Error(`after ${manifest.key}: ${plan.held?.message ?? 'no hold'}`);
    // As in a real run, a pre-restore backup deletes nothing, since the backup to be restored may exceed the limits.
    const deleted = new Set(kind === 'pre-restore' ? [] : plan.delete.map(({ key }) => key));
    this.kept = this.kept.filter((each) => !deleted.has(each.manifest.key));
    return made;
  }
}

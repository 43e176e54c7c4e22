import { expect, test } from '@jest/globals';
import { type BackupKind, objectKey } from '../archive/keys.ts';
import type { BackupManifest } from '../archive/manifest.ts';
import { aManifest } from '../archive/testing/manifest.ts';
import { forAll, oracleTimeout, type Random } from '../base/testing/oracle.ts';
import type { BreakMark } from './history.ts';
import { type RetentionPlan, type RetentionPolicy } from './retention.ts';
import { contentsWith } from './testing/days.ts';
import { type MarkedBackup, marksAfter, planWithMarks, type ReplacedMark } from './testing/past.ts';

const DAY = 24 * 3_600_000;

const LOCATION = { pathPrefix: '', namespace: 'ns', cluster: 'bao', clusterId: aManifest().cluster.id };
const SCRATCH = { id: 'ffffffff', name: '' };

function recordOf({ key, cluster }: BackupManifest): ReplacedMark {
  return { key, clusterId: cluster.id, addresses: [], proven: true };
}

/** A backup with what really happened. */
interface Made {
  manifest: MarkedBackup;
  readonly engines: ReadonlyMap<string, number>;
  readonly stored: Date;
}

/** A cluster, its bucket, and a model of what must not be lost. */
class World {
  backups: Made[] = [];
  /** Keys of the last backups before an engine lost most of its data, until a person accepts or restores. */
  readonly precious = new Set<string>();
  /** Start times of the pre-restore backups with data that a restore has replaced, by key. */
  readonly #replaced = new Map<string, number>();
  readonly policy: RetentionPolicy;
  readonly #random: Random;
  #engines = new Map([['e0', 50]]);
  #time = Date.UTC(2027, 0, 1);
  #index = 1;
  #accepted: string | undefined;
  #marks: BreakMark[] = [];
  #last: Made | undefined;
  #lastPlan: RetentionPlan | undefined;

  constructor(random: Random) {
    this.#random = random;
    const maxCount = random.int(1, 6);
    const maxAge = random.int(1, 30) * DAY;
    this.policy = { abandonedAfter: DAY, ...random.pick([{ maxCount }, { maxAge }, { maxCount, maxAge }]) };
  }

  /** Engines come and grow; with `losses` they also shrink and go. */
  change(losses: boolean): void {
    const random = this.#random;
    if (random.chance(0.1) && this.#engines.size < 6) this.#engines.set(`e${this.#index}`, random.int(1, 300));
    for (const [id, count] of this.#engines) {
      const factor = losses && random.chance(0.08) ? random.pick([0, 0.3, 0.6, 0.95]) : random.pick([1, 1, 1.02, 1.5]);
      this.#engines.set(id, Math.min(Math.floor(count * factor), 10_000));
      if (factor === 0 && random.chance()) this.#engines.delete(id);
      if (count === 0 && random.chance()) this.#engines.set(id, random.int(1, 300));
    }
  }

  /** @param skew milliseconds by which the executor's clock is wrong */
  backUp(kind: BackupKind, skew = 0): void {
    this.#time += this.#random.pick([0.1, 1, 1, 1, 7, 60]) * DAY;
    this.#index += this.#random.int(1, 9);
    const engines = new Map([...this.#engines].filter(([, count]) => count > 0));
    const started = new Date(this.#time + skew);
    const verified = aManifest({
      key: objectKey({ ...LOCATION, kind, time: started }),
      kind,
      started,
      finished: started,
      raft: { index: this.#index, term: 1 },
      contents: contentsWith([...engines].map(([id, count]) => `${id}:${count}`).join(' '), 4),
    });
    const last = this.#last;
    if (last?.engines.entries().some(([id, count]) => (engines.get(id) ?? 0) < count / 2))
      this.precious.add(last.manifest.key);
    this.#last = { manifest: verified, engines, stored: new Date(this.#time) };
    this.backups.push(this.#last);
    this.#retain(verified);
  }

  #retain(verified: BackupManifest): void {
    const manifests = this.backups.map(({ manifest }) => manifest);
    const modified = new Map(this.backups.map(({ manifest, stored }) => [manifest.key, stored]));
    const stored = {
      verified,
      manifests,
      modified,
      withoutObject: [],
      accepted: this.#accepted,
      marks: this.#marks,
    };
    const plan = planWithMarks(stored, this.policy, new Date(Math.min(this.#time, verified.started.getTime())));
    const kept = new Set(plan.keep.map(({ key }) => key));
    this.backups = this.backups.filter(({ manifest }) => kept.has(manifest.key));
    this.#lastPlan = plan;
    this.#marks = marksAfter(plan, this.#marks);
    const { maxAge = Infinity } = this.policy;
    const undo = [...this.#replaced].filter(([, time]) => this.#time - time <= maxAge).map(([key]) => key);
    const lost = [verified.key, ...this.precious, ...undo].filter((key) => !kept.has(key));
    if (lost.length > 0) throw new Error(`deleted ${lost.join()} after ${verified.key}`);
    if (this.precious.size > 0 && plan.held === undefined) throw new Error(`no hold after ${verified.key}`);
  }

  get held(): RetentionPlan['held'] {
    return this.#lastPlan?.held;
  }

  accept(): void {
    if (this.held === undefined) return;
    this.#accepted = this.held.key;
    this.precious.clear();
  }

  /** A restore that is refused after its pre-restore backup was made. */
  failToRestore(): void {
    this.backUp('pre-restore');
  }

  /** Restores a kept backup into scratch servers, whose pre-restore backup lands in this bucket. */
  restoreElsewhere(): void {
    const { manifest } = this.#random.pick(this.#own);
    this.#time += 1_000;
    const started = new Date(this.#time);
    const kind = 'pre-restore' as const;
    const key = objectKey({ ...LOCATION, clusterId: SCRATCH.id, kind, time: started });
    const contents = contentsWith('', 4);
    const made = aManifest({ key, kind, started, finished: started, cluster: SCRATCH, contents });
    this.backups.push({
      manifest: { ...made, replacedBy: { ...recordOf(manifest), proven: false } },
      engines: new Map(),
      stored: started,
    });
  }

  /** A restore whose record is missing or misleading. It replaces writes that no count shows. */
  restoreUnclearly(): void {
    this.backUp('pre-restore');
    const saved = this.#last;
    if (saved === undefined) return;
    const random = this.#random;
    const proven = random.chance();
    const addresses = [random.pick(['here', 'alias'])];
    if (random.chance(0.7))
      saved.manifest = {
        ...saved.manifest,
        replacedBy: { ...recordOf(saved.manifest), proven, addresses },
      };
    this.#replaced.set(saved.manifest.key, this.#time);
  }

  /** Copies the bucket in a random order, so that the store's times are meaningless. */
  copy(): void {
    this.backups = this.backups.map((each) => ({
      ...each,
      stored: new Date(this.#time + this.#random.int(1, 999)),
    }));
  }

  /** Restores a backup into new servers, whose log is behind that of the last backup. */
  rewind(): void {
    const { manifest } = this.#last ?? this.#random.pick(this.#own);
    this.precious.add(manifest.key);
    this.#index = manifest.raft.index - 20;
  }

  get #own(): Made[] {
    return this.backups.filter(({ manifest }) => manifest.cluster.id !== SCRATCH.id);
  }

  /** Restores a kept backup. That settles the losses that it brings back, and what it replaces. */
  restore(): void {
    const { engines, manifest: restored } = this.#random.pick(this.#own);
    this.backUp('pre-restore');
    const saved = this.backups.find(({ manifest }) => manifest.key === this.#last?.manifest.key);
    if (saved) saved.manifest = { ...saved.manifest, replacedBy: recordOf(restored) };
    if (saved) this.#replaced.set(saved.manifest.key, this.#time);
    this.#engines = new Map(engines);
    for (const { manifest, engines: had } of this.backups) {
      if (manifest.raft.index < restored.raft.index) continue;
      if (had.entries().some(([id, count]) => (engines.get(id) ?? 0) >= count * 0.9))
        this.precious.delete(manifest.key);
    }
    this.#last = undefined;
    this.backUp('scheduled');
  }
}

test(
  'data whose loss was not accepted is always in a kept backup',
  async () => {
    await forAll(12, (random) => {
      const world = new World(random);
      for (let step = 0; step < 100; step += 1) {
        world.change(true);
        const skew = random.chance(0.05) ? random.pick([-400, -3, 3, 400]) * DAY + step + 1 : 0;
        world.backUp(random.chance(0.05) ? 'pre-upgrade' : 'scheduled', skew);
        if (random.chance(0.15)) world.accept();
        else if (random.chance(0.04)) world.restore();
        else if (random.chance(0.08)) world.failToRestore();
        else if (random.chance(0.05)) world.restoreElsewhere();
      }
      expect(world.backups.length).toBeGreaterThan(0);
    });
  },
  oracleTimeout(),
);

test(
  'data that a restore has replaced stays until it is too old, whatever was recorded',
  async () => {
    await forAll(12, (random) => {
      const world = new World(random);
      for (let step = 0; step < 40; step += 1) {
        world.change(false);
        if (random.chance(0.4)) world.backUp('scheduled');
        else if (random.chance(0.2)) world.failToRestore();
        else world.restoreUnclearly();
      }
      expect(world.backups.length).toBeGreaterThan(0);
    });
  },
  oracleTimeout(),
);

test(
  'the last backup before the log went back is kept in every copy of the bucket',
  async () => {
    await forAll(12, (random) => {
      const world = new World(random);
      for (let step = 0; step < 40; step += 1) {
        world.change(false);
        if (step === 10) world.rewind();
        world.backUp('scheduled');
        if (random.chance(0.3)) world.copy();
      }
      expect(world.held).toBeDefined();
    });
  },
  oracleTimeout(),
);

test(
  'restores that fail or go into other servers start no hold',
  async () => {
    await forAll(6, (random) => {
      const world = new World(random);
      for (let step = 0; step < 40; step += 1) {
        world.change(false);
        world.backUp('scheduled');
        expect(world.held).toBeUndefined();
        if (random.chance(0.2)) world.failToRestore();
        if (random.chance(0.2)) world.restoreElsewhere();
      }
    });
  },
  oracleTimeout(),
);

test(
  'without losses, exactly the backups within the limits are kept',
  async () => {
    await forAll(6, (random) => {
      const world = new World(random);
      const { maxCount = Infinity, maxAge = Infinity } = world.policy;
      const times: number[] = [];
      for (let step = 0; step < 100; step += 1) {
        world.change(false);
        world.backUp(random.pick(['scheduled', 'manual']));
        const now = world.backups.at(-1)?.stored.getTime() ?? 0;
        times.push(now);
        const expected = times.slice(-maxCount).filter((time) => now - time <= maxAge);
        expect([world.held, world.backups.map(({ stored }) => stored.getTime())]).toEqual([undefined, expected]);
      }
    });
  },
  oracleTimeout(),
);

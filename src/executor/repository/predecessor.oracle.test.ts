import { expect, test } from '@jest/globals';
import { forAll, oracleTimeout, type Random } from '../../base/testing/oracle.ts';
import { objectKey, type BackupKind } from '../../snapshot/keys.ts';
import { aManifest } from '../../snapshot/testing/manifest.ts';
import { ago, LOCATION, NOW } from '../testing/backups.ts';
import type { ListedBackup } from '../../history/backup.ts';
import { latestBackup } from '../../history/latest.ts';
import { doubtsAbout, findPredecessor } from './predecessor.ts';

/** One cluster name over time. It knows what the bucket does not: which data a person wants. */
class Life {
  readonly backups: ListedBackup[] = [];
  readonly #random: Random;
  readonly #origins: 'none' | 'same' | 'new';
  #clock = 0;
  #generation = 1;
  id = '1'.repeat(8);
  /** The data that was first there, or that a person has chosen since. */
  wanted = this.id;
  /** Whether the bucket or the settings show that choice. */
  isEvident = true;
  accepted: string | undefined;

  constructor(random: Random) {
    this.#random = random;
    this.#origins = random.pick(['none', 'same', 'new'] as const);
    this.backUp();
  }

  get origin(): string | undefined {
    return { none: undefined, same: 'prod', new: `uid-${this.#generation}` }[this.#origins];
  }

  backUp(kind: BackupKind = 'scheduled'): ListedBackup {
    const time = ago((1_000 - ++this.#clock) * 60_000);
    const key = objectKey({ ...LOCATION, time, kind, clusterId: this.id });
    const [cluster, raft] = [
      { id: this.id, name: '' },
      { index: this.#clock, term: 1 },
    ];
    const made = aManifest({ key, kind, cluster, raft, origin: this.origin, started: time, finished: time });
    this.backups.push(made);
    return made;
  }

  rebuild(): void {
    this.id = (++this.#generation).toString(16).padStart(8, '0');
    this.isEvident = false;
  }

  /** Keeps the present data, as the message of `latest` or of retention advises. */
  accept(): void {
    this.accepted = this.backUp().key;
    [this.wanted, this.isEvident] = [this.id, true];
  }

  /** Restores another cluster's data, with or without a pre-restore backup and a record, and backs it up. */
  restore(): void {
    const others = this.backups.filter(({ cluster, kind }) => cluster.id !== this.id && kind === 'scheduled');
    if (others.length === 0) return;
    const { key, cluster } = this.#random.pick(others);
    if (this.#random.chance()) this.backUp('pre-restore');
    const last = this.backups.at(-1);
    if (last?.cluster.id === this.id && this.#random.chance()) {
      const replacedBy = { key, raftIndex: 1, clusterId: cluster.id, addresses: [], proven: true };
      this.backups.splice(-1, 1, { ...last, replacedBy });
    }
    this.isEvident = last?.cluster.id !== cluster.id;
    this.id = this.wanted = cluster.id;
    this.backUp();
  }
}

test(
  'latest never selects the data of a rebuilt cluster without a decision, and the status agrees with it',
  async () => {
    await forAll(300, (random) => {
      const life = new Life(random);
      for (let step = 0; step < 12; step++) {
        life[random.pick(['backUp', 'backUp', 'rebuild', 'rebuild', 'accept', 'restore'] as const)]();
        const { backups, origin, accepted } = life;
        const latest = latestBackup(backups, NOW, { origin }) as ListedBackup;
        const { predecessors, isDiscarded } = doubtsAbout(latest, backups, { accepted });
        const isRefused = isDiscarded || predecessors.length > 0;
        if (latest.cluster.id !== life.wanted)
          expect(predecessors.map(({ cluster }) => cluster.id)).toContain(life.wanted);
        if (life.isEvident) expect(isRefused).toBe(false);
        if (latest.cluster.id !== life.id) continue;
        const reported = findPredecessor(backups, { now: NOW, origin, accepted, clusterId: life.id });
        expect(reported !== undefined).toBe(isRefused);
      }
    });
  },
  oracleTimeout(),
);

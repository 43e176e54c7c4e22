import { expect, test } from '@jest/globals';
import { type BackupKind, objectKey } from '../archive/keys.ts';
import { aManifest } from '../archive/testing/manifest.ts';
import { forAll, oracleTimeout, type Random } from '../base/testing/oracle.ts';
import type { ListedBackup } from './backup.ts';
import type { Restore } from './history.ts';
import { historyWithMarks } from './testing/past.ts';
import { evaluateLatest } from './verdict.ts';

const NOW = new Date('2026-12-18T03:00:00Z');
const LOCATION = { pathPrefix: '', namespace: 'security', cluster: 'prod' };

/** One cluster name over time. It knows what the bucket does not: which data a person wants. */
class Life {
  readonly backups: ListedBackup[] = [];
  readonly restores: Restore[] = [];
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
    const time = this.#tick();
    const key = objectKey({ ...LOCATION, time, kind, clusterId: this.id });
    const cluster = { id: this.id, name: '' };
    const raft = { index: this.#clock, term: 1 };
    const made = aManifest({ key, kind, cluster, raft, origin: this.origin, started: time, finished: time });
    this.backups.push(made);
    return made;
  }

  #tick(): Date {
    return new Date(NOW.getTime() - (1_000 - ++this.#clock) * 60_000);
  }

  rebuild(): void {
    this.id = (++this.#generation).toString(16).padStart(8, '0');
    this.isEvident = false;
  }

  /** Keeps the present data, as the message of `latest` or of retention advises. */
  accept(): void {
    this.accepted = this.backUp().key;
    this.wanted = this.id;
    this.isEvident = true;
  }

  /** Restores another cluster's data, with or without a pre-restore backup and a take-over, and backs it up. */
  restore(): void {
    const others = this.backups.filter(({ cluster, kind }) => cluster.id !== this.id && kind === 'scheduled');
    if (others.length === 0) return;
    const { key, cluster } = this.#random.pick(others);
    if (this.#random.chance()) this.backUp('pre-restore');
    const time = this.#tick();
    const takesOver = this.#random.chance();
    this.restores.push({
      record: '',
      restored: key,
      time,
      received: time,
      origin: this.origin,
      takesOver,
      clusterId: cluster.id,
    });
    this.isEvident = takesOver;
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
        const { backups, restores, origin, accepted } = life;
        const { latest, doubts, predecessors } = evaluateLatest(historyWithMarks(backups, { restores }), {
          now: NOW,
          origin,
          accepted,
        });
        if (latest?.cluster.id !== life.wanted)
          expect(predecessors.map(({ cluster }) => cluster.id)).toContain(life.wanted);
        if (life.isEvident) expect(doubts).toEqual([]);
        // The status reports the predecessors.
        expect(predecessors.length > 0).toBe(doubts.some(({ reason }) => reason === 'OtherCluster'));
      }
    });
  },
  oracleTimeout(),
);

/** A simulated cluster with a store and its copy. It knows what the stores do not: which backups the live data descends from. */
import { hash } from 'node:crypto';
import { posix } from 'node:path';
import type { Random } from '../../base/testing/oracle.ts';
import type { BackupKind } from '../../snapshot/keys.ts';
import type { RetentionPolicy } from '../../snapshot/retention.ts';
import { runMaintenance } from '../maintenance/maintenance.ts';
import { copyBackups } from '../operations/copy.ts';
import { prune } from '../operations/prune.ts';
import { recordRestore, type Recorded } from '../operations/record-restore.ts';
import { addBackup, ago, emptyStore, NOW, repositoryIn, snapshotsIn } from './backups.ts';
import { HOUR, signal } from './copies.ts';

const ADDRESS = 'https://bao:8200';
const POLICIES = [{}, { maxCount: 1 }, { maxCount: 2 }, { maxAge: 3 * HOUR }, { keep: { daily: 2 } }];

/** One end of the copy. */
export type Side = 'source' | 'copy';

/** What is true of a backup. */
export interface Truth {
  /** A, B, C and so on; in lower case for a pre-restore backup. */
  readonly label: string;
  readonly name: string;
  readonly clusterId: string;
  readonly index: number;
  /** The writes that its data consists of. */
  readonly writes: string;
}

/** Its steps run the real code, an hour apart. */
export class ClusterLife {
  readonly stores = { source: emptyStore(() => this.now), copy: emptyStore(() => this.now) };
  readonly backups = new Map<string, Truth>();
  readonly steps: string[] = [];
  /** The backup that was last made or restored. Undefined in a rebuilt cluster without either. */
  live: Truth | undefined;
  /** The same, but a rebuilt cluster's backups do not count until a person has restored one. */
  wanted: Truth | undefined;
  now = ago(100 * HOUR);
  readonly #random: Random;
  readonly #policies: Record<Side, RetentionPolicy>;
  #cluster = { clusterId: '1'.repeat(8), index: 30, writes: '0,' };
  #isRebuilt = false;

  constructor(random: Random) {
    this.#random = random;
    this.#policies = { source: this.pickPolicy(), copy: this.pickPolicy() };
    this.steps.push(JSON.stringify(this.#policies));
  }

  /** A random one of several kinds. */
  pickPolicy(): RetentionPolicy {
    return { abandonedAfter: 24 * HOUR, ...this.#random.pick(POLICIES) };
  }

  /** The backups in a store, oldest first. */
  async backupsIn(side: Side): Promise<Truth[]> {
    return (await snapshotsIn(this.stores[side])).flatMap(
      (key) => this.backups.get(posix.basename(key)) ?? [],
    );
  }

  /** Changes the data, and advances the Raft log by little or much. */
  write(): void {
    this.#cluster.index += this.#random.pick([1, 2, 50]);
    this.#cluster.writes += `${this.steps.push('write')},`;
  }

  /** With the retention that follows it. */
  async backUp(): Promise<void> {
    const key = await this.#store('source', 'scheduled');
    const repository = repositoryIn(this.stores.source);
    const made = await repository.readManifest(key, signal);
    if (made === undefined) throw new Error(`${key} has no manifest`);
    const policy = this.#policies.source;
    const { failure } = await runMaintenance({ repository, policy, made, now: this.now, signal });
    if (failure !== undefined) throw failure;
  }

  /** Replaces the cluster with an empty one that has a new ID. */
  rebuild(): void {
    const number = this.steps.push('rebuild');
    this.#cluster = { clusterId: String(number).padStart(8, '0'), index: 30, writes: `${number},` };
    [this.live, this.#isRebuilt] = [undefined, true];
  }

  /** Restores from a store, which gets the record and any pre-restore backup. */
  async restore(side: Side, backup: Truth, withBackup: boolean): Promise<Recorded> {
    if (withBackup) await this.#store(side, 'pre-restore');
    this.#tick(`restore ${backup.label} from the ${side}`);
    const before = this.#cluster;
    const { name, clusterId, index, writes } = backup;
    // Raft continues after the higher of the two indexes.
    this.#cluster = { clusterId, index: Math.max(before.index, index) + 2, writes };
    [this.live, this.wanted, this.#isRebuilt] = [backup, backup, false];
    const repository = repositoryIn(this.stores[side]);
    return recordRestore(
      repository,
      { origin: undefined, clusterId: before.clusterId, time: this.now },
      { key: repository.prefix + name, raftIndex: index, clusterId, addresses: [ADDRESS], proven: true },
      signal,
    );
  }

  /** @returns the keys that two runs in a row have deleted */
  async pruneTwice(side: Side, policy: RetentionPolicy): Promise<string[][]> {
    this.#tick(`prune the ${side} ${JSON.stringify(policy)}`);
    const run = async (): Promise<string[]> => {
      const repository = repositoryIn(this.stores[side]);
      const plan = await prune({ repository, policy, now: this.now, dryRun: false, signal });
      return plan.delete.map(({ key }) => key);
    };
    return [await run(), await run()];
  }

  /** Copies with the copy's own retention. */
  async copy(): Promise<void> {
    this.#tick('copy');
    const { failure, skipped } = await copyBackups({
      source: repositoryIn(this.stores.source),
      destination: repositoryIn(this.stores.copy),
      policy: this.#policies.copy,
      now: this.now,
      dryRun: false,
      log: () => undefined,
      progress: () => undefined,
      signal,
    });
    const [problem = failure] = skipped.values();
    if (problem !== undefined) throw problem;
  }

  #tick(step: string): void {
    this.steps.push(step);
    this.now = new Date(this.now.getTime() + HOUR);
  }

  async #store(side: Side, kind: BackupKind): Promise<string> {
    const label = String.fromCodePoint((kind === 'pre-restore' ? 97 : 65) + this.backups.size);
    const { clusterId, index, writes } = this.#cluster;
    const sha256 = hash('sha256', writes);
    this.#tick(`${kind} ${label} (${index})`);
    const key = await addBackup(this.stores[side], NOW.getTime() - this.now.getTime(), index, {
      kind,
      entries: [{ name: 'state.bin', bytes: 64, sha256 }],
      cluster: { id: clusterId, name: '' },
      source: { role: 'leader', address: ADDRESS },
    });
    this.live = { ...this.#cluster, label, name: posix.basename(key) };
    this.backups.set(this.live.name, this.live);
    if (!this.#isRebuilt) this.wanted = this.live;
    return key;
  }
}

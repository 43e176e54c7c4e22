/**
 * Reads two snapshots in step, to compare them. A server encrypts with a new nonce at each write, so equal bytes are an
 * unchanged entry.
 */
import type { VerifiedArchive } from '../archive/archive.ts';
import { withKey } from '../archive/backup-names.ts';
import { asFailure, Failure } from '../base/failure.ts';
import { Collector, type Engine } from './collector.ts';
import type { MergeSide } from './entry-merge.ts';
import { UnknownLayout, WrongKey } from './failures.ts';
import { readInStep, type SteppedSnapshot } from './in-step.ts';
import { VersionedEngine } from './kv/versioned-engine.ts';
import { OtherEngine } from './other-engine.ts';
import { type ReadBackup, resultOf, type SnapshotToRead } from './read-backup.ts';

type Pair<T> = readonly [T, T];

/**
 * Verifies two snapshots, and keeps their policies and roles, and the latest KV secrets and entries of other engines
 * that may differ. Both results lack the others, so memory grows only with the difference.
 * @throws {Failure} as `readBackup`. Damage names the key of its snapshot.
 */
export async function readPair(one: SnapshotToRead, other: SnapshotToRead): Promise<[ReadBackup, ReadBackup]> {
  const { pair, unfinished } = await readPairOnce(one, other);
  // The key of a version does not show its secret, and by then the unchanged secrets have passed.
  return unfinished.size === 0 ? pair : new PairReading([one, other], unfinished).run();
}

/**
 * As {@link readPair}, for a snapshot that can be read only once.
 * @returns also the UUIDs of the engines that would need the second pass: a secret that is left out there may be
 * unreadable on one side
 */
export async function readPairOnce(
  one: SnapshotToRead,
  other: SnapshotToRead,
): Promise<{ readonly pair: [ReadBackup, ReadBackup]; readonly unfinished: ReadonlySet<string> }> {
  const reading = new PairReading([one, other], new Set());
  return { pair: await reading.run(), unfinished: reading.withStrays };
}

class PairReading {
  /**
   * The UUIDs of the engines in which a version has changed although its metadata has not, as after a deletion that was
   * cut short.
   */
  readonly withStrays = new Set<string>();
  readonly #inputs: Pair<SnapshotToRead>;
  readonly #times: Pair<Date>;
  readonly #collectors: Pair<Collector>;
  readonly #keptWhole: ReadonlySet<string>;

  /** @param keptWhole the engines of which no secret is left out, by their UUIDs */
  constructor(inputs: Pair<SnapshotToRead>, keptWhole: ReadonlySet<string>) {
    const collectorOf = ({ keys }: SnapshotToRead): Collector => new Collector({ kind: 'latest' }, keys);
    this.#inputs = inputs;
    this.#times = [inputs[0].time, inputs[1].time];
    this.#collectors = [collectorOf(inputs[0]), collectorOf(inputs[1])];
    this.#keptWhole = keptWhole;
  }

  async run(): Promise<[ReadBackup, ReadBackup]> {
    const ends: (VerifiedArchive | UnknownLayout | undefined)[] = [];
    const snapshot = (side: MergeSide): SteppedSnapshot => ({
      chunks: () => this.#inputs[side].chunks(),
      onEnd: (archive) => (ends[side] = archive),
      // An unknown layout waits for the end of the other snapshot, which may be damaged.
      onFailure: (error) => {
        if (!(error instanceof UnknownLayout)) throw this.#named(side, error);
        ends[side] = error;
      },
    });
    await readInStep([snapshot(0), snapshot(1)], {
      shared: (key, value) => this.#addShared(key, value),
      own: (side, key, value) => this.#addOwn(side, key, value),
    });
    return [this.#result(0, ends[0]), this.#result(1, ends[1])];
  }

  #result(side: MergeSide, end: VerifiedArchive | UnknownLayout | undefined): ReadBackup {
    if (end === undefined) throw new Failure('internal', 'a snapshot has not ended');
    if (end instanceof UnknownLayout) throw end;
    try {
      return resultOf(this.#collectors[side], end, this.#inputs[side]);
    } catch (error) {
      throw this.#named(side, error);
    }
  }

  #named(side: MergeSide, error: unknown): Failure {
    const failure = asFailure(error);
    const isKnownByClass = failure instanceof UnknownLayout || failure instanceof WrongKey;
    return isKnownByClass || failure.code === 'interrupted' ? failure : withKey(this.#inputs[side].key, failure);
  }

  #addShared(key: string, value: Buffer): void {
    const [one, other] = this.#collectors;
    if (this.#isUnchanged(one.engineAt(key), other.engineAt(key), key, value)) return;
    one.add(key, value);
    other.add(key, value);
  }

  /**
   * Whether an entry that both snapshots share can be left out of the comparison. Equal bytes are not enough: the
   * secrets of an engine that was moved have other paths, and a secret that expired between the snapshots is gone from
   * the later.
   */
  #isUnchanged(one: Engine | undefined, other: Engine | undefined, key: string, value: Buffer): boolean {
    if (one === undefined || one.constructor !== other?.constructor) return false;
    if (one.input.mount.path !== other.input.mount.path || this.#keptWhole.has(one.input.mount.uuid)) return false;
    if (one instanceof OtherEngine) return !one.isReferredTo(key);
    if (!(one instanceof VersionedEngine)) return true;
    return this.#collectors[0].guarded(one, () => one.isSameAt(key, value, this.#times)) === true;
  }

  #addOwn(side: MergeSide, key: string, value: Buffer): void {
    const collector = this.#collectors[side];
    const engine = collector.engineAt(key);
    if (engine instanceof VersionedEngine && engine.isStrayVersion(key)) this.withStrays.add(engine.input.mount.uuid);
    collector.add(key, value);
  }
}

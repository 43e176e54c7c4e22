import { Failure } from '../base/failure.ts';
import { EntryStream } from '../reader/entry-stream.ts';
import type { MergeSides, SnapshotInventory } from './inventory.ts';

/** Reads the bytes of each snapshot from its start. Each chunk is done with before the next is requested. */
export type MergeSources = MergeSides<() => AsyncIterable<Buffer>>;

/** What was made of an entry. */
export interface PickedEntry {
  readonly key: string;
  readonly bytes: Buffer;
}

/** Reads chosen entries of a snapshot that was surveyed before. It holds those of one chunk at a time. */
export class SortedEntries implements AsyncDisposable {
  readonly #stream: EntryStream;
  readonly #sha256: string;
  #waiting: PickedEntry[] = [];
  #next = 0;
  #hasEnded = false;

  /** @param pick returns bytes that stay valid, or undefined to skip the entry */
  constructor(
    { survey }: SnapshotInventory,
    chunks: AsyncIterable<Buffer>,
    pick: (key: string, value: Buffer) => Buffer | undefined,
  ) {
    this.#sha256 = survey.archive.sha256;
    this.#stream = new EntryStream(chunks, (key, value) => {
      const bytes = pick(key, value);
      if (bytes !== undefined) this.#waiting.push({ key, bytes });
    });
  }

  /** The next entry. Unless {@link needsFill} is set, undefined means that the snapshot has ended and is verified. */
  get head(): PickedEntry | undefined {
    return this.#waiting[this.#next];
  }

  /** Whether {@link fill} has to come first. Awaiting it for each entry would double the time. */
  get needsFill(): boolean {
    return this.#next === this.#waiting.length && !this.#hasEnded;
  }

  /** Removes the next entry if it has this key, and returns its bytes. */
  take(key: string): Buffer | undefined {
    return this.head?.key === key ? this.#waiting[this.#next++]?.bytes : undefined;
  }

  /**
   * Reads until there is an entry, or the snapshot has ended.
   * @throws {Failure} `snapshot-unproven`, or that of `pick`
   */
  async fill(): Promise<void> {
    while (this.needsFill) {
      [this.#waiting, this.#next] = [[], 0];
      const archive = await this.#stream.advance();
      this.#hasEnded = archive !== undefined;
      if (archive !== undefined && archive.sha256 !== this.#sha256)
        throw new Failure('snapshot-unproven', 'the snapshot has changed since the plan was made');
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stream[Symbol.asyncDispose]();
  }
}

/** The key that sorts first among some entries; undefined if there is none. */
export function firstKeyOf(...heads: readonly (PickedEntry | undefined)[]): string | undefined {
  let first: string | undefined;
  for (const head of heads) if (head !== undefined && (first === undefined || head.key < first)) first = head.key;
  return first;
}

import { UnknownLayout } from './failures.ts';

/** One of two snapshots. */
export type MergeSide = 0 | 1;

/** Gets the entries of two snapshots in the order of their keys. A value is valid only until the call returns. */
export interface MergeListener {
  /** Both have this entry, with the same bytes. */
  shared(key: string, value: Buffer): void;
  /** The other snapshot lacks this entry, or has other bytes in it. */
  own(side: MergeSide, key: string, value: Buffer): void;
}

/** The most that may wait for the other snapshot. One chunk of a snapshot unpacks to a few MiB. */
const MAX_WAITING_MIB = 128;

/** Matches the entries of two sorted snapshots. Those of the one that is ahead wait for the other. */
export class EntryMerge {
  readonly #listener: MergeListener;
  readonly #hasEnded = [false, false];
  #ahead: MergeSide = 0;
  #waiting: { readonly key: string; readonly value: Buffer }[] = [];
  #waitingBytes = 0;
  /** Index of the first entry that still waits. */
  #first = 0;

  constructor(listener: MergeListener) {
    this.#listener = listener;
  }

  /** The snapshot to read on in; undefined once both have ended. */
  get next(): MergeSide | undefined {
    return [otherThan(this.#ahead), this.#ahead].find((side) => !this.#hasEnded[side]);
  }

  /** Takes the next entry of a snapshot. */
  add(side: MergeSide, key: string, value: Buffer): void {
    const twin = side === this.#ahead ? undefined : this.#passUntil(key);
    if (twin === undefined && !this.#hasEnded[otherThan(side)]) this.#wait(side, key, value);
    else if (twin?.key === key && twin.value.equals(value)) {
      this.#first += 1;
      this.#listener.shared(key, value);
    } else this.#listener.own(side, key, value);
  }

  /** Call it after the last entry of a snapshot. */
  end(side: MergeSide): void {
    this.#hasEnded[side] = true;
    if (this.#hasEnded[otherThan(this.#ahead)]) this.#passUntil(undefined);
  }

  /** Passes on the waiting entries that sort before a key, or all. Returns the next that waits. */
  #passUntil(key: string | undefined): { readonly key: string; readonly value: Buffer } | undefined {
    for (let entry = this.#waiting[this.#first]; entry !== undefined; entry = this.#waiting[++this.#first]) {
      if (key !== undefined && entry.key >= key) return entry;
      this.#listener.own(this.#ahead, entry.key, entry.value);
    }
    this.#waiting = [];
    this.#waitingBytes = 0;
    this.#first = 0;
    return undefined;
  }

  #wait(side: MergeSide, key: string, value: Buffer): void {
    this.#ahead = side;
    this.#waitingBytes += key.length + value.length;
    if (this.#waitingBytes > MAX_WAITING_MIB * 2 ** 20)
      throw new UnknownLayout(`has a part that unpacks to more than ${MAX_WAITING_MIB} MiB`);
    this.#waiting.push({ key, value: Buffer.from(value) });
  }
}

function otherThan(side: MergeSide): MergeSide {
  return side === 0 ? 1 : 0;
}

import { parseFields, varintAt } from '../archive/protobuf.ts';
import { entryAt, VALUE_TAG } from '../archive/state.ts';
import type { Failure } from '../base/failure.ts';
import { malformedSnapshot, UnknownLayout } from './failures.ts';

/**
 * Gets the entries of a snapshot, in the order of their keys.
 * @param key has one character for each byte
 * @param value is valid only until the call returns
 */
export type OnEntry = (key: string, value: Buffer) => void;

/** Twice the largest request that a server takes by default. */
const MAX_ENTRY_MIB = 64;
const EMPTY = Buffer.alloc(0);

/** Splits `state.bin` into its entries. It copies only those that span two pieces. */
export class EntrySplitter {
  readonly #onEntry: OnEntry;
  /** Bytes of the file that belong to no complete entry yet. */
  #left: number;
  #lastKey: string | undefined;
  /** The beginning of an entry, and how many bytes it lacks at least. */
  #begun: Buffer[] = [];
  #missing = 0;

  /** @param bytes the size of the file, with which its last entry must end */
  constructor(bytes: number, onEntry: OnEntry) {
    this.#left = bytes;
    this.#onEntry = onEntry;
  }

  /**
   * Takes the next bytes.
   * @throws {Failure} `snapshot-unproven`, or {@link UnknownLayout}
   */
  write(bytes: Buffer): void {
    let rest = bytes;
    while (this.#missing > 0 && rest.length > 0) {
      const piece = rest.subarray(0, this.#missing);
      rest = rest.subarray(piece.length);
      this.#begun.push(Buffer.from(piece));
      this.#missing -= piece.length;
      if (this.#missing === 0) this.#split(Buffer.concat(this.#begun.splice(0)));
    }
    this.#split(rest);
  }

  #split(bytes: Buffer): void {
    for (let at = 0; at < bytes.length;) {
      const entry = entryAt(bytes, at);
      if (entry === 'unknown') throw this.#unparsable();
      if (entry === undefined || entry.end > bytes.length) {
        this.#keep(bytes.subarray(at));
        return;
      }
      const key = entry.key.toString('latin1');
      if (this.#lastKey !== undefined && key <= this.#lastKey)
        throw malformedSnapshot('has entries that are out of order');
      this.#lastKey = key;
      this.#left -= entry.end - at;
      this.#onEntry(key, valueIn(bytes, entry.keyEnd, entry.end));
      at = entry.end;
    }
  }

  #keep(beginning: Buffer): void {
    const length = varintAt(beginning, 0);
    const size = length === undefined ? beginning.length + 1 : length.end + length.value;
    if (size <= beginning.length) throw this.#unparsable();
    if (size > this.#left) throw malformedSnapshot('has an entry whose length reaches past the end of state.bin');
    if (size > MAX_ENTRY_MIB * 2 ** 20) throw malformedSnapshot(`has an entry of more than ${MAX_ENTRY_MIB} MiB`);
    this.#begun = [Buffer.from(beginning)];
    this.#missing = size - beginning.length;
  }

  #unparsable(): Failure {
    return this.#lastKey === undefined ? new UnknownLayout('has a state.bin of an unknown format') : wrongLength();
  }
}

/** The value of an entry, which is all that may follow its key. */
function valueIn(bytes: Buffer, keyEnd: number, end: number): Buffer {
  if (keyEnd === end) return EMPTY;
  const length = bytes[keyEnd] === VALUE_TAG ? varintAt(bytes, keyEnd + 1) : undefined;
  if (length !== undefined && length.end + length.value === end) return bytes.subarray(length.end, end);
  const hasNewField = parseFields(bytes.subarray(keyEnd, end))?.some(({ number }) => number > 2) === true;
  throw hasNewField ? new UnknownLayout('has entries with an unknown field') : wrongLength();
}

function wrongLength(): Failure {
  return malformedSnapshot('has an entry whose lengths do not fit its contents');
}

/**
 * Keeps the memory of a sandbox from growing with its backup.
 *
 * A server stores a snapshot in transactions of 50,000 entries, and holds each in memory several times over. With large
 * secrets, that is the whole backup. So a sandbox gets 50,000 empty entries after every `TRANSACTION_BYTES`, which ends
 * the transaction. They all have one key, which no server reads.
 */
import { encodeEntry, type StateReader } from '../archive/state.ts';

const ENTRIES_PER_TRANSACTION = 50_000;
/** The most bytes of a backup in one transaction, besides the rest of one entry. */
export const TRANSACTION_BYTES = 16 * 2 ** 20;
const FILLER = encodeEntry('~', Buffer.alloc(0));
const BREAK_BYTES = ENTRIES_PER_TRANSACTION * FILLER.length;

/** The bytes that the breaks add to a `state.bin` of this size. */
export function bytesOfBreaks(stateBytes: number): number {
  return Math.floor(stateBytes / TRANSACTION_BYTES) * BREAK_BYTES;
}

/** Passes `state.bin` through a reader, and puts the breaks between its entries. */
export class TransactionBreaks {
  readonly #reader: StateReader;
  readonly #break = Buffer.alloc(BREAK_BYTES, FILLER);
  #bytesRead = 0;
  #bytesAdded = 0;

  constructor(reader: StateReader) {
    this.#reader = reader;
  }

  /** Takes the next bytes, and returns those to send. */
  write(bytes: Buffer): Buffer[] {
    this.#bytesRead += bytes.length;
    const { restOfEntry } = this.#reader;
    if (!this.#isDue || restOfEntry > bytes.length) return [this.#reader.write(bytes)];
    const before = this.#reader.write(bytes.subarray(0, restOfEntry));
    return [before, ...this.takeDue(), this.#reader.write(bytes.subarray(restOfEntry))];
  }

  /** Returns the breaks that are due. Call it after the last entry too. */
  takeDue(): Buffer[] {
    const breaks: Buffer[] = [];
    for (; this.#isDue; this.#bytesAdded += BREAK_BYTES) breaks.push(this.#break);
    return breaks;
  }

  get #isDue(): boolean {
    return this.#bytesAdded < bytesOfBreaks(this.#bytesRead);
  }
}

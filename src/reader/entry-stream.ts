import { ArchiveVerifier, type ExpectedSize, type VerifiedArchive } from '../archive/archive.ts';
import { borrow } from '../base/borrow.ts';
import { asFailure, type Failure } from '../base/failure.ts';
import { EntrySplitter, type OnEntry } from './entry-splitter.ts';

/**
 * Verifies a snapshot, and passes on its entries meanwhile. They prove nothing before {@link advance} has returned the
 * archive.
 */
export class EntryStream implements AsyncDisposable {
  readonly #chunks: AsyncIterator<Buffer>;
  readonly #verifier: ArchiveVerifier;
  #file = '';
  #splitter: EntrySplitter | undefined;
  /**
   * The first failure of splitting or of `onEntry`. It waits for the end, so that a damaged snapshot is called damaged,
   * whatever the damage looked like.
   */
  #failure: Failure | undefined;

  constructor(chunks: AsyncIterable<Buffer>, onEntry: OnEntry) {
    this.#chunks = borrow(chunks)[Symbol.asyncIterator]();
    const begin = (name: string, bytes: number): void => {
      this.#file = name;
      if (name === 'state.bin') this.#splitter = new EntrySplitter(bytes, onEntry);
    };
    // A backup with a manifest is compared with that afterwards, to the byte.
    this.#verifier = new ArchiveVerifier(
      { begin, data: (bytes) => this.#take(bytes), end: () => undefined },
      { isSavedFile: true },
    );
  }

  /** See {@link ArchiveVerifier.expectedSize}. */
  get expectedSize(): ExpectedSize | undefined {
    return this.#verifier.expectedSize;
  }

  /**
   * Reads one chunk.
   * @returns undefined until the snapshot has ended
   * @throws {Failure} `snapshot-unproven`, that of the chunks, or at the end the first one of splitting and of
   * `onEntry`
   */
  async advance(): Promise<VerifiedArchive | undefined> {
    const next = await this.#chunks.next();
    if (next.done !== true) {
      await this.#verifier.write(next.value);
      return undefined;
    }
    const archive = await this.#verifier.end();
    if (this.#failure !== undefined) throw this.#failure;
    return archive;
  }

  /** Ends the reading. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#verifier.destroy();
    await this.#chunks.return?.();
  }

  #take(bytes: Buffer): void {
    if (this.#file !== 'state.bin') return;
    try {
      this.#splitter?.write(bytes);
    } catch (error) {
      this.#failure = asFailure(error);
      this.#splitter = undefined;
    }
  }
}

import { createHash } from 'node:crypto';
import { asFailure, type Failure } from '../base/failure.ts';
import { ContentsVerifier, type VerifiedContents } from './contents.ts';
import { GzipReader } from './gzip.ts';
import { invalidSnapshot } from './invalid-snapshot.ts';
import { type TarListener, TarReader } from './tar.ts';

const TRUNCATED_HINT =
  'OpenBao ends its response like this, without an error, if its disk or seal fails meanwhile. Check the OpenBao log.';

/** A snapshot that is completely verified. */
export interface VerifiedArchive extends VerifiedContents {
  /** Length of the whole object, as stored: compressed. */
  readonly bytes: number;
  /** SHA-256 of the whole object, in hex. */
  readonly sha256: string;
  /**
   * Of a saved file: what a fresh snapshot would be refused for, and a server takes. Each follows the words "the
   * snapshot".
   */
  readonly tolerated?: readonly string[];
}

/** The bytes that a snapshot will have. */
export interface ExpectedSize {
  readonly least: number;
  readonly likely: number;
}

/** How strictly a snapshot is verified. Its checksums always count. */
export interface Strictness {
  /** Also take bytes after its end, and what `tar` and `gzip` add when they pack its files again. */
  readonly isSavedFile?: boolean | undefined;
}

/** The warning for a saved file that is not as OpenBao wrote it. */
export function toleratedWarning({ tolerated }: VerifiedArchive): string | undefined {
  return tolerated && `the snapshot ${tolerated.join(' and ')}. Its checksums match, and a server takes that form`;
}

/**
 * Verifies a snapshot while it streams: {@link write} each chunk, then {@link end}.
 *
 * Memory use does not depend on the size. An error in the snapshot fails {@link write}, or at the latest {@link end},
 * with `snapshot-unproven` and what is wrong; every later call fails with the same.
 */
export class ArchiveVerifier {
  readonly #hash = createHash('sha256');
  readonly #contents = new ContentsVerifier();
  readonly #gzip: GzipReader;
  readonly #tolerated = new Set<string>();
  #bytes = 0;
  #failure: Failure | undefined;

  /**
   * @param listener gets the files as well, each piece after it was verified as far as that can be done by then. It
   * must not change them.
   */
  constructor(listener?: TarListener, { isSavedFile }: Strictness = {}) {
    const tolerate = isSavedFile ? (description: string) => void this.#tolerated.add(description) : undefined;
    const tar = new TarReader(listener === undefined ? this.#contents : both(this.#contents, listener), tolerate);
    this.#gzip = new GzipReader((bytes) => tar.write(bytes), { tolerate });
  }

  /** The size that the whole snapshot will have, by the size of its data; undefined before that begins. */
  get expectedSize(): ExpectedSize | undefined {
    const { bytes = 0, read = 0 } = this.#contents.state ?? {};
    if (read === 0) return undefined;
    return {
      least: this.#gzip.isCompressed ? this.#bytes : bytes,
      likely: this.#bytes + (bytes - read) * Math.min(1, this.#bytes / read),
    };
  }

  /** Takes the next bytes; resolves when the chunk may be reused and the next one can follow. */
  write(chunk: Uint8Array): Promise<void> {
    const bytes = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength);
    return this.#unlessFailed(async () => {
      this.#bytes += bytes.length;
      this.#hash.update(bytes);
      await this.#gzip.write(bytes);
    });
  }

  /** Call it once, after the last byte. Resolves with what the snapshot contains, if it is complete and undamaged. */
  end(): Promise<VerifiedArchive> {
    return this.#unlessFailed(async () => {
      if (this.#bytes === 0) throw invalidSnapshot('is empty', TRUNCATED_HINT);
      const isWhole = await this.#gzip.end();
      const { verified: proven, position } = this.#contents;
      if (!isWhole) throw invalidSnapshot(`is cut off after ${this.#bytes} bytes, ${position}`, TRUNCATED_HINT);
      if (!proven) throw invalidSnapshot(`contains an archive that ends ${position}`);
      const tolerated = this.#tolerated.size > 0 && { tolerated: [...this.#tolerated] };
      return { bytes: this.#bytes, sha256: this.#hash.digest('hex'), ...proven, ...tolerated };
    });
  }

  /** Aborts and frees the memory. May be called at any time, and after {@link end}. */
  destroy(): void {
    this.#gzip.close();
  }

  async #unlessFailed<T>(work: () => Promise<T>): Promise<T> {
    if (this.#failure) throw this.#failure;
    try {
      return await work();
    } catch (error) {
      this.#failure = asFailure(error);
      throw this.#failure;
    }
  }
}

/** A listener for `state.bin` alone. Its buffer is reused after each call. */
export function stateListener(onBytes: (bytes: Buffer) => void): TarListener {
  let isState = false;
  return {
    begin: (name) => (isState = name === 'state.bin'),
    data: (bytes) => {
      if (isState) onBytes(bytes);
    },
    end: () => undefined,
  };
}

function both(first: TarListener, second: TarListener): TarListener {
  return {
    begin: (name, bytes) => {
      first.begin(name, bytes);
      second.begin(name, bytes);
    },
    data: (bytes) => {
      first.data(bytes);
      second.data(bytes);
    },
    end: () => {
      first.end();
      second.end();
    },
  };
}

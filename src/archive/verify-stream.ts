import { borrow } from '../base/borrow.ts';
import { ArchiveVerifier, type Strictness, type VerifiedArchive } from './archive.ts';

/** Receives a stream. A chunk is valid only until `write` resolves. */
export interface ChunkSink {
  write(chunk: Uint8Array): Promise<void>;
}

/**
 * Verifies a snapshot while it streams, and passes it on to `sink`.
 * @param progress called with the number of bytes read so far
 * @throws {Failure} `snapshot-unproven`, or that of `chunks` or `sink`
 */
export async function verifyStream(
  chunks: AsyncIterable<Buffer>,
  progress?: (bytes: number) => void,
  sink?: ChunkSink,
  strictness?: Strictness,
): Promise<VerifiedArchive> {
  const verifier = new ArchiveVerifier(undefined, strictness);
  let bytes = 0;
  try {
    for await (const chunk of borrow(chunks)) {
      await Promise.all([verifier.write(chunk), sink?.write(chunk)]);
      bytes += chunk.length;
      progress?.(bytes);
    }
    return await verifier.end();
  } finally {
    verifier.destroy();
  }
}

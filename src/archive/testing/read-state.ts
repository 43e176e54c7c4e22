import { ArchiveVerifier, stateListener, type VerifiedArchive } from '../archive.ts';

/** Verifies a small snapshot, and returns its `state.bin`. */
export async function readState(
  chunks: AsyncIterable<Buffer> | Iterable<Buffer>,
): Promise<{ readonly archive: VerifiedArchive; readonly state: Buffer }> {
  const pieces: Buffer[] = [];
  const verifier = new ArchiveVerifier(stateListener((bytes) => pieces.push(Buffer.from(bytes))));
  try {
    for await (const chunk of chunks) await verifier.write(chunk);
    return { archive: await verifier.end(), state: Buffer.concat(pieces) };
  } finally {
    verifier.destroy();
  }
}

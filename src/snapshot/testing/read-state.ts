import { ArchiveVerifier, stateListener, type VerifiedArchive } from '../archive.ts';

/** Verifies a small snapshot, and gives its `state.bin`. */
export async function readState(
  chunks: AsyncIterable<Buffer> | Iterable<Buffer>,
): Promise<{ readonly archive: VerifiedArchive; readonly state: Buffer }> {
  const pieces: Buffer[] = [];
  const proof = new ArchiveVerifier(stateListener((bytes) => pieces.push(Buffer.from(bytes))));
  try {
    for await (const chunk of chunks) await proof.write(chunk);
    return { archive: await proof.end(), state: Buffer.concat(pieces) };
  } finally {
    proof.destroy();
  }
}

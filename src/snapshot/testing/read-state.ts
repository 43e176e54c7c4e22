import { ArchiveProof, type ProvenArchive } from '../archive.ts';

/** Verifies a small snapshot, and gives its `state.bin`. */
export async function readState(
  chunks: AsyncIterable<Buffer> | Iterable<Buffer>,
): Promise<{ readonly archive: ProvenArchive; readonly state: Buffer }> {
  const pieces: Buffer[] = [];
  let isState = false;
  const proof = new ArchiveProof({
    begin: (name) => (isState = name === 'state.bin'),
    data: (bytes) => {
      if (isState) pieces.push(Buffer.from(bytes));
    },
    end: () => undefined,
  });
  try {
    for await (const chunk of chunks) await proof.write(chunk);
    return { archive: await proof.end(), state: Buffer.concat(pieces) };
  } finally {
    proof.destroy();
  }
}

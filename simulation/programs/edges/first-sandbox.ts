import * as archives from '../../../src/archive/archive.ts';
import type { Sandbox, SandboxInput } from '../../../src/sandbox/sandbox.ts';
import { readWhole, serve } from './sandbox-server.ts';

/** What 0.1.0 passes to its sandbox. */
interface CopyInput extends Pick<SandboxInput, 'chunks' | 'seal'> {
  readonly reached: (stage: 'proven' | 'taken') => void;
}

/** The module as 0.1.0 has it. */
const { ArchiveProof } = archives as unknown as { ArchiveProof: typeof archives.ArchiveVerifier };

/** Takes the place of the sandbox of 0.1.0, which has other names for the same things. */
export async function openCopy(input: CopyInput): Promise<Pick<Sandbox, 'archive' | 'node' | 'open' | 'close'>> {
  const snapshot = await readWhole(input);
  const proof = new ArchiveProof();
  try {
    await proof.write(snapshot);
    const archive = await proof.end();
    input.reached('proven');
    input.reached('taken');
    return { archive, ...(await serve(snapshot, input)) };
  } finally {
    proof.destroy();
  }
}

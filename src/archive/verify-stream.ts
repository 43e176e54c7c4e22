import { createHash } from 'node:crypto';
import { borrow } from '../base/borrow.ts';
import { Failure } from '../base/failure.ts';
import type { OnBytes } from '../base/long-step.ts';
import { ArchiveVerifier, type ExpectedSize, type Strictness, type VerifiedArchive } from './archive.ts';
import { about } from './backup-names.ts';

/** Receives a stream. A chunk is valid only until `write` resolves. */
export interface ChunkSink {
  write(chunk: Uint8Array): Promise<void>;
  /** Is told the size once, as soon as the beginning of the stream shows it. */
  expect?(size: ExpectedSize): Promise<void>;
}

/**
 * Verifies a snapshot while it streams, and passes it on to `sink`.
 * @param progress called with the number of bytes read so far, and the likely total
 * @throws {Failure} `snapshot-unproven`, or that of `chunks` or `sink`
 */
export async function verifyStream(
  chunks: AsyncIterable<Buffer>,
  progress?: OnBytes,
  sink?: ChunkSink,
  strictness?: Strictness,
): Promise<VerifiedArchive> {
  const verifier = new ArchiveVerifier(undefined, strictness);
  let bytes = 0;
  let size: ExpectedSize | undefined;
  try {
    for await (const chunk of borrow(chunks)) {
      await Promise.all([verifier.write(chunk), sink?.write(chunk)]);
      bytes += chunk.length;
      const wasKnown = size !== undefined;
      size = verifier.expectedSize;
      if (!wasKnown && size !== undefined) await sink?.expect?.(size);
      progress?.(bytes, size?.likely);
    }
    return await verifier.end();
  } finally {
    verifier.destroy();
  }
}

/**
 * Passes on a snapshot that is read a second time. Its last chunk follows only if all bytes are those that were
 * verified. Each chunk is valid only until the next one is requested.
 * @throws {Failure} `snapshot-unproven`
 */
export async function* verifiedBytes(
  chunks: AsyncIterable<Buffer>,
  { bytes, sha256 }: Pick<VerifiedArchive, 'bytes' | 'sha256'>,
  key: string,
): AsyncGenerator<Buffer> {
  const hash = createHash('sha256');
  let read = 0;
  let last: Buffer | undefined;
  for await (const chunk of borrow(chunks)) {
    hash.update(chunk);
    read += chunk.length;
    if (read < bytes) yield chunk;
    else last ??= Buffer.from(chunk);
  }
  if (hash.digest('hex') !== sha256) {
    throw new Failure(
      'snapshot-unproven',
      about(key, 'changed while it was being read; the server did not get a complete snapshot'),
    );
  }
  if (last !== undefined) yield last;
}

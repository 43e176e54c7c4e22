import { createHash } from 'node:crypto';
import { borrow } from '../base/borrow.ts';
import { Failure } from '../base/failure.ts';
import type { VerifiedArchive } from './archive.ts';
import { about } from './backup-names.ts';

/**
 * Passes on a snapshot that is read a second time. Its last chunk follows only if all bytes are those that were verified.
 * Each chunk is valid only until the next one is requested.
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

import { Readable } from 'node:stream';
import { ArchiveVerifier, type VerifiedArchive } from '../archive/archive.ts';
import type { TarListener } from '../archive/tar.ts';

/** The start of a file, its next bytes, or the end of a backup that is valid. */
export type BackupPiece =
  | { readonly name: string; readonly size: number }
  | { readonly bytes: Buffer }
  | { readonly verified: VerifiedArchive };

/** The files of a backup, in their order. Disposing ends the reading. */
export interface UnpackedBackup extends AsyncIterable<BackupPiece>, Disposable {}

/**
 * Pieces that are read ahead, of a MiB at most. That is the work of the one or two seconds in which an empty server
 * elects itself.
 */
const PIECES_AHEAD = 48;

/** Begins at once to verify and unpack a backup. A failure is thrown by the iteration. */
export function unpackBackup(chunks: AsyncIterable<Buffer> | Promise<AsyncIterable<Buffer>>): UnpackedBackup {
  const stream = Readable.from(piecesOf(chunks), { highWaterMark: PIECES_AHEAD }).on('error', () => undefined);
  stream.read(0);
  return {
    [Symbol.asyncIterator]: () => stream[Symbol.asyncIterator](),
    [Symbol.dispose]: () => void stream.destroy(),
  };
}

async function* piecesOf(chunks: AsyncIterable<Buffer> | Promise<AsyncIterable<Buffer>>): AsyncGenerator<BackupPiece> {
  const pieces: BackupPiece[] = [];
  const listener: TarListener = {
    begin: (name, size) => pieces.push({ name, size }),
    // The verifier reuses its buffer.
    data: (bytes) => pieces.push({ bytes: Buffer.from(bytes) }),
    end: () => undefined,
  };
  // A backup with a manifest is compared with that afterwards, to the byte.
  const verifier = new ArchiveVerifier(listener, { isSavedFile: true });
  try {
    for await (const chunk of await chunks) {
      await verifier.write(chunk);
      yield* pieces.splice(0);
    }
    const verified = await verifier.end();
    yield* [...pieces, { verified }];
  } finally {
    verifier.destroy();
  }
}

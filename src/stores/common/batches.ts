import { IncomingMessage } from 'node:http';
import { finished, Readable } from 'node:stream';

/** Bytes after which a response is paused until its reader has caught up. */
const BATCH_BYTES = 2 ** 19;

/**
 * The body of a response in large chunks, each valid only until the next one is requested. What arrived before an error
 * is passed on first. Leaving the loop early ends the request.
 *
 * Iterating over the response itself leaves garbage of twice its size, and collecting that costs more than TLS does.
 */
export function batchesOf(body: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
  return body instanceof Readable ? readBatches(body) : body;
}

async function* readBatches(body: Readable): AsyncGenerator<Buffer> {
  const pieces: Buffer<ArrayBuffer>[] = [];
  let bytes = 0;
  let batch = Buffer.alloc(0);
  let end: { readonly error: Error | null | undefined } | undefined;
  let wake = (): void => undefined;
  finished(body, (error) => {
    end = { error };
    wake();
  });
  body.on('data', (piece: Buffer<ArrayBuffer>) => {
    // Let the rest arrive that the socket has.
    if (pieces.length === 0) setImmediate(() => wake());
    pieces.push(piece);
    bytes += piece.length;
    if (bytes >= BATCH_BYTES) body.pause();
  });
  try {
    while (end === undefined || pieces.length > 0) {
      body.resume();
      if (pieces.length === 0) await new Promise<void>((resolve) => (wake = resolve));
      if (batch.length < bytes) batch = Buffer.allocUnsafeSlow(2 * bytes);
      const filled = moveInto(batch, pieces.splice(0), body instanceof IncomingMessage);
      bytes = 0;
      if (filled.length > 0) yield filled;
    }
    if (end.error) throw end.error;
  } finally {
    body.destroy();
  }
}

/** @param areOwned whether nothing else refers to the pieces, so that their memory can be freed at once */
function moveInto(batch: Buffer, pieces: readonly Buffer<ArrayBuffer>[], areOwned: boolean): Buffer {
  let filled = 0;
  for (const piece of pieces) {
    filled += piece.copy(batch, filled);
    if (areOwned && piece.length === piece.buffer.byteLength) piece.buffer.transfer(0);
  }
  return batch.subarray(0, filled);
}

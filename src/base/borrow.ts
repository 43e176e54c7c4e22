/** Chunks that can also be read in a faster way. Only one of both ways may be used. */
export interface LendingChunks extends AsyncIterable<Buffer> {
  /** The same bytes in memory that is reused: each chunk is valid only until the next one is requested. */
  lend(): AsyncIterable<Buffer>;
}

/** The fastest way to read chunks, for a reader that is done with each before it requests the next. */
export function borrow(chunks: AsyncIterable<Buffer> | LendingChunks): AsyncIterable<Buffer> {
  return 'lend' in chunks ? chunks.lend() : chunks;
}

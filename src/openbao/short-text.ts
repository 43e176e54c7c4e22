/** Bytes of a response beyond which it is not one of OpenBao: lists of thousands of mounts are shorter. */
const LIMIT = 4 * 2 ** 20;

/** The limit for `sys/health`, `sys/leader` and `sys/seal-status`, whose real responses are below 1 kB. */
export const STATE_LIMIT = 8_192;

/**
 * The text of a response that is kept in memory.
 * @throws {Error} when it is too long: a server must not be able to fill the memory of this process
 */
export async function shortText(body: AsyncIterable<Buffer>, limit = LIMIT): Promise<string> {
  const parts: Buffer[] = [];
  let bytes = 0;
  for await (const part of body) {
    bytes += part.length;
    if (bytes > limit) throw new Error(`its response is longer than ${limit} bytes`);
    parts.push(Buffer.from(part));
  }
  return Buffer.concat(parts).toString();
}

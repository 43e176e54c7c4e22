import { createHash } from 'node:crypto';

/** A short digest of a text. That of a static seal key is its ID. */
export function digestOf(text: string | Buffer): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 8);
}

import { createHash } from 'node:crypto';
import { digestOf } from '../../base/digest.ts';

/** A static seal key with its ID, the same for the same seed. */
export function aSealKey(seed: string): { readonly key: Buffer; readonly id: string } {
  const key = createHash('sha256').update(seed).digest();
  return { key, id: digestOf(key) };
}

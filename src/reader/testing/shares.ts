import type { Random } from '../../base/testing/oracle.ts';
import { NONCE_BYTES, sealBlob } from './ciphers.ts';

/** A Shamir seal as `init` or a rekey makes it. */
export interface ShamirSeal {
  readonly sealKey: Buffer;
  /** In hex. */
  readonly shares: readonly string[];
  /** A root key under the seal key, as a snapshot stores it. */
  readonly stored: Buffer;
}

/** Makes a seal from a seed, which the library that combines shares cannot. */
export function shamirSeal(random: Random, threshold: number, count: number): ShamirSeal {
  const sealKey = random.bytes(32);
  const rootKeys = Buffer.from(JSON.stringify([random.bytes(32).toString('base64')]));
  const stored = sealBlob({ key: sealKey }, random.bytes(NONCE_BYTES), rootKeys);
  if (threshold === 1) return { sealKey, shares: [sealKey.toString('hex')], stored };
  const polynomials = [...sealKey].map((byte) => [...random.bytes(threshold - 1), byte]);
  const indexes = new Set<number>();
  while (indexes.size < count) indexes.add(random.int(1, 255));
  const shares = [...indexes].map((x) => {
    const values = polynomials.map((factors) => factors.reduce((sum, factor) => times(sum, x) ^ factor));
    return Buffer.from([...values, x]).toString('hex');
  });
  return { sealKey, shares, stored };
}

/** Multiplies in the field of AES. */
function times(one: number, other: number): number {
  let product = 0;
  for (let bit = 7; bit >= 0; bit--) product = (product << 1) ^ ((product >> 7) * 0x11b) ^ (((other >> bit) & 1) * one);
  return product;
}

import { setImmediate } from 'node:timers/promises';
import { combine } from 'shamir-secret-sharing';
import type { UnsealKeys } from '../api/unseal-keys.ts';
import { subsets } from '../base/subsets.ts';
import { decryptRootKey } from './keys.ts';

/** Unseal keys that open a snapshot. */
export interface CombinedShares {
  /** As many as the threshold, in hex. */
  readonly shares: readonly string[];
  readonly sealKey: Buffer;
}

/**
 * Finds those of the unseal keys that open a snapshot. A share does not show what it belongs to, so sets of them are tried.
 * @param stored the value of `STORED_ROOT_KEY`
 * @returns undefined if no set does
 */
export async function combineShares(
  { keys, threshold }: UnsealKeys,
  stored: Buffer,
  signal: AbortSignal,
): Promise<CombinedShares | undefined> {
  for (const shares of subsets(keys, threshold)) {
    await setImmediate(undefined, { signal });
    const sealKey = await sealKeyOf(shares);
    if (sealKey !== undefined && decryptRootKey(stored, sealKey) !== undefined) return { shares, sealKey };
  }
  return undefined;
}

/** With a threshold of one, the key is not split. Shares of two seals may have the same index, and cannot be combined. */
async function sealKeyOf(shares: readonly string[]): Promise<Buffer | undefined> {
  const parts = shares.map((hex) => Uint8Array.from(Buffer.from(hex, 'hex')));
  const whole = parts.length === 1 ? parts[0] : await combine(parts).catch(() => undefined);
  return whole && Buffer.from(whole);
}

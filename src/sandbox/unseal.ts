import { fittingKeys, keysDoNotOpen, type UnsealKeys } from '../api/unseal-keys.ts';
import { describeMisfit } from '../archive/describe-fit.ts';
import { asFailure, Failure } from '../base/failure.ts';
import type { OpenBaoNode, ServerHealth } from '../openbao/node.ts';
import { combineShares, keySets } from '../reader/shamir.ts';
import { requireSignedSums, type SignedArchive } from '../reader/signed-sums.ts';

/** Sets of keys that are tried on a server at most. This covers 4 of 17 keys, or 5 of 15. */
const MAX_SETS = 3_500;

/** The backup that a sealed server has. */
interface BackupToUnseal {
  /** Its stored root key. The data of an old Vault has none. */
  readonly stored: Buffer | undefined;
  readonly archive: SignedArchive;
}

/**
 * Unseals a server. It cannot tell which key is wrong, so the right set is searched without it where that is possible.
 * @returns the keys that did it
 * @throws {Failure} `config` if none did, or the search was cut short; `snapshot-unproven` if they show a change
 */
export async function unsealWith(
  node: Pick<OpenBaoNode, 'request'>,
  given: UnsealKeys,
  backup: BackupToUnseal,
  signal: AbortSignal,
): Promise<readonly string[]> {
  for (const set of await setsToTry(given, backup, signal)) {
    try {
      for (const key of set) await node.request('PUT', 'sys/unseal', { body: { key }, signal });
      return set;
    } catch (error) {
      if (!isWrongKey(error)) throw error;
      await node.request('PUT', 'sys/unseal', { body: { reset: true }, signal });
    }
  }
  throw keysDoNotOpen(given);
}

/**
 * Refuses a backup without a stored root key, unless the server is Vault. OpenBao would call the right keys of such a
 * backup wrong.
 * @param stored as in {@link BackupToUnseal}
 * @throws {Failure} `rehearsal-failed`
 */
export function requireKnownSeal({ product }: Pick<ServerHealth, 'product'>, stored: Buffer | undefined): void {
  if (stored !== undefined || product === 'vault') return;
  const { message, hint } = describeMisfit('LegacySeal', { backup: {}, servers: {}, force: '' });
  throw new Failure('rehearsal-failed', message, { hint: `A sandbox of Vault opens it. ${hint}` });
}

async function setsToTry(
  given: UnsealKeys,
  { stored, archive }: BackupToUnseal,
  signal: AbortSignal,
): Promise<Iterable<readonly string[]>> {
  const all = keySets(given, MAX_SETS);
  if (stored === undefined) return all;
  const combined = await combineShares(given, stored, signal);
  if (combined !== undefined) requireSignedSums(archive, { sealKeys: [combined.sealKey] });
  // A server may store its root key in a way that the reader does not know, so it still gets the keys that stand
  // together.
  return combined ? [combined.shares] : all.take(fittingKeys(given).length - given.threshold + 1);
}

function isWrongKey(error: unknown): boolean {
  return /invalid key|message authentication failed|failed to (decrypt|compute)/i.test(asFailure(error).message);
}

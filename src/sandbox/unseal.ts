import { keysDoNotOpen, type UnsealKeys } from '../api/unseal-keys.ts';
import { asFailure } from '../base/failure.ts';
import { subsets } from '../base/subsets.ts';
import type { OpenBaoNode } from '../openbao/node.ts';

/** Sets of keys that are tried. This covers five of ten. */
const MAX_TRIES = 300;

/**
 * Unseals a server. OpenBao cannot tell which key is wrong, so if there are more than it needs, other sets are tried too.
 * @returns the keys that did it
 * @throws {Failure} `config` if none did
 */
export async function unsealWith(
  node: Pick<OpenBaoNode, 'request'>,
  { keys, threshold }: UnsealKeys,
  signal: AbortSignal,
): Promise<readonly string[]> {
  for (const some of subsets(keys, threshold).take(MAX_TRIES)) {
    try {
      for (const key of some) await node.request('PUT', 'sys/unseal', { body: { key }, signal });
      return some;
    } catch (error) {
      if (!isWrongKey(error)) throw error;
      await node.request('PUT', 'sys/unseal', { body: { reset: true }, signal });
    }
  }
  throw keysDoNotOpen({ keys, threshold });
}

function isWrongKey(error: unknown): boolean {
  return /invalid key|message authentication failed|failed to (decrypt|compute)/i.test(
    asFailure(error).message,
  );
}

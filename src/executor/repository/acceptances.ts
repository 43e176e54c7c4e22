import { acceptedKey } from '../../archive/keys.ts';
import type { Acceptance } from '../../history/history.ts';
import type { Repository } from './repository.ts';
import { ignoreRefusal } from './small-objects.ts';

/**
 * Records that a person has accepted a backup, unless the credentials may not write. With this record, the acceptance
 * outlasts the setting.
 */
export function storeAcceptance(
  repository: Repository,
  { key, origin }: Acceptance,
  signal: AbortSignal,
): Promise<void> {
  return repository.add(acceptedKey(key), JSON.stringify({ origin }), signal).catch(ignoreRefusal);
}

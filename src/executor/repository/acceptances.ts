import { acceptedKey } from '../../archive/keys.ts';
import { asFailure } from '../../base/failure.ts';
import { type Words, words } from '../../base/words.ts';
import type { Acceptance } from '../../history/history.ts';
import type { Repository } from './repository.ts';

/**
 * Records that a person has accepted a backup. With this record, the acceptance outlasts the setting.
 * @returns a note if the credentials may not write the record
 * @throws {Failure} any other failure of the store
 */
export async function storeAcceptance(
  repository: Repository,
  acceptance: Acceptance,
  signal: AbortSignal,
): Promise<Words | undefined> {
  const { key, origin } = acceptance;
  try {
    await repository.add(acceptedKey(key), JSON.stringify({ origin }), signal);
  } catch (error) {
    const { code } = asFailure(error);
    if (code === 'store-forbidden') return unstoredAcceptanceNote(acceptance, error);
    if (code !== 'object-exists') throw error;
  }
  return undefined;
}

/** Says that an acceptance has no record, and so depends on the setting, where only a name keeps its meaning. */
export function unstoredAcceptanceNote({ key }: Acceptance, error: unknown): Words {
  const fix =
    `Keep accepting the name ${key}, not its ID, until a run may write ${acceptedKey(key)}: ` +
    'an ID accepts nothing once its backup is deleted';
  return words`the acceptance was not stored (${asFailure(error).words}). ${fix}`;
}

/** What is said of a static seal that does not open a backup, in a sandbox or without one. */
import { WRONG_KEYS } from '../api/unseal-keys.ts';
import { Failure } from '../base/failure.ts';
import { byPlace, flag, words } from '../base/words.ts';

/** The IDs of the seal keys of a backup: that of its checksums, and that of its root key. */
interface KeyIds {
  readonly sealKeyId?: string | undefined;
  readonly rootKeyId?: string | undefined;
}

const WHERE = byPlace({ machine: words` in ${flag('seal-file')}` });

/** The advice if a backup does not name its seal key. */
export const ANY_KEY_HINT = 'The backup needs the seal key under which it was made.';

/** Names the static key that a backup needs. After a change of keys, that can still be the earlier one. */
export function keyHint({ sealKeyId, rootKeyId = sealKeyId }: KeyIds): string | undefined {
  if (rootKeyId === undefined) return undefined;
  return rootKeyId === sealKeyId
    ? `The backup needs seal key ${rootKeyId}.`
    : `Its root key is still encrypted with the earlier seal key ${rootKeyId}: ` +
        'give that as previous_key_id and previous_key of the seal.';
}

/** The failure for a seal that has a key with the ID that the backup names, and other bytes. */
export function otherKeyBytes(id: string): Failure {
  return new Failure(
    'rehearsal-failed',
    words`the seal key${WHERE} has the ID ${id}, but does not decrypt this backup`,
    { hint: 'Two seal keys have that ID. Use the one of the servers that made the backup.', reason: WRONG_KEYS },
  );
}

/**
 * None of the keys of a static seal decrypts a backup.
 * @param ids of those keys
 */
export function wrongStaticKey(archive: KeyIds, ids: readonly string[]): Failure {
  const needed = archive.rootKeyId ?? archive.sealKeyId;
  if (needed !== undefined && ids.includes(needed)) return otherKeyBytes(needed);
  return new Failure('rehearsal-failed', words`no seal key${WHERE} decrypts this backup`, {
    hint: keyHint(archive) ?? ANY_KEY_HINT,
    reason: WRONG_KEYS,
  });
}

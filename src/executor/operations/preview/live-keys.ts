/** Finds the keys of the live data, without asking for any: its snapshot is already on its way. */
import type { SnapshotFacts } from '../../../archive/facts.ts';
import { asFailure, Failure } from '../../../base/failure.ts';
import { byPlace, flag, type Words, words } from '../../../base/words.ts';
import { Keyring, type Keys } from '../../../reader/keys.ts';
import { rootKeyCopiesIn } from '../../inspect/snapshot-facts.ts';
import type { BackupOpener, ProvenBackup } from '../open-backup.ts';
import type { LiveData } from './live-data.ts';

/**
 * Tries the keyring of the backup, and then the unseal keys or the seal that were given.
 * @throws {Failure} `config` if none opens the live data
 */
export async function findLiveKeys(live: LiveData, { keyring }: ProvenBackup, opener: BackupOpener): Promise<Keys> {
  const opens = (keys: Keys): boolean => Keyring.open(live.stored, keys) !== undefined;
  const known = { rootKeys: keyring.rootKeysWith(rootKeyCopiesIn(live.stored)) };
  if (opens(known)) return known;
  const given = await opener.keysAtHand(live).catch((error: unknown) => {
    const failure = asFailure(error);
    throw ['config', 'rehearsal-failed'].includes(failure.code) ? notOpened(live, failure) : error;
  });
  if (given !== undefined && opens(given)) return given;
  throw notOpened(live);
}

/**
 * The failure for live data that no given key opens. `cause` is worded for a backup, so it is quoted only for what a
 * key service has said.
 */
function notOpened({ facts }: LiveData, cause?: Failure): Failure {
  const { type } = facts.seal;
  const isAsked = cause !== undefined && !['shamir', 'static'].includes(type);
  const more = isAsked ? words`, and its ${type} seal was tried in vain: ${cause.words}` : '';
  const message = words`the live data cannot be opened: it has other keys than the backup${more}`;
  const hint = words`If the servers were just initialized, there is nothing to compare. Otherwise ${missingIn(facts)}.`;
  return new Failure('config', message, { hint, cause });
}

function missingIn({ seal: { type, rootKeyId }, shares }: SnapshotFacts): Words {
  if (shares !== undefined)
    return words`add ${Number.parseInt(shares)} of the current unseal keys to ${flag('unseal-keys-file')}`;
  const where = byPlace({ kubernetes: 'the pod of rehearsals', machine: flag('seal-file') });
  const key = rootKeyId === undefined ? '' : `, with the seal key ${JSON.stringify(rootKeyId)}`;
  return words`${where} also needs the current ${type} seal of the servers${key}`;
}

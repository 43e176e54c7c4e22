/** Finds the keys of both sides. The current keys of the servers are enough: their keyring has all earlier keys. */
import { about } from '../../../archive/backup-names.ts';
import type { BackupFacts } from '../../../archive/facts.ts';
import { asFailure, Failure } from '../../../base/failure.ts';
import { words } from '../../../base/words.ts';
import { SnapshotInventory } from '../../../merge/inventory.ts';
import { Keyring, type Keys, unseal, UNSEAL_KEY } from '../../../reader/keys.ts';
import { requireSignedSums } from '../../../reader/signed-sums.ts';
import { rootKeyCopiesIn } from '../../inspect/snapshot-facts.ts';
import { KeyFinder } from '../backup-keys.ts';
import { requireSealOrKeys } from '../open-sandbox.ts';
import type { PartialInput } from './input.ts';
import type { SpooledSnapshot } from './spool.ts';

/** A snapshot of the live data, with its keys. */
export interface UnlockedLive {
  readonly inventory: SnapshotInventory;
  readonly keys: Keys;
  /** The key that signs snapshots. A key service never gives it away. */
  readonly sealKey: Buffer | undefined;
}

/**
 * Opens a snapshot of the live data.
 * @param known the keys of an earlier one, which save asking a seal again
 * @throws {Failure} `config` or `rehearsal-failed` for missing and wrong keys
 */
export async function unlockLive(
  input: PartialInput,
  snapshot: SpooledSnapshot,
  facts: BackupFacts,
  known: Keys = {},
): Promise<UnlockedLive> {
  const { survey } = snapshot;
  const opened = Keyring.open(survey.held, known);
  const { keys, keyring } = opened ? { keys: known, keyring: opened } : await prove(input, snapshot, facts);
  const sealKey = keys.sealKeys?.find((key) => unseal(survey.archive.sealedSums, key) !== undefined);
  return { inventory: new SnapshotInventory(survey, keyring), keys, sealKey };
}

/**
 * Opens the backup.
 * @throws {Failure} `restore-refused` if no key opens it; `snapshot-unproven` if it is not what its seal has signed
 */
export async function unlockBackup(
  input: PartialInput,
  snapshot: SpooledSnapshot,
  live: UnlockedLive,
): Promise<SnapshotInventory> {
  const { facts, stored } = input;
  const { survey } = snapshot;
  const known = { ...live.keys, rootKeys: live.inventory.keyring.rootKeysWith(rootKeyCopiesIn(stored)) };
  const opened = Keyring.open(survey.held, known);
  const { keys, keyring } = opened
    ? { keys: known, keyring: opened }
    : await prove(input, snapshot, facts).catch(withOtherKeys(facts));
  // A backup from before a rekey was signed with the unseal key that it stores.
  const unsealKey = keyring.decrypt(UNSEAL_KEY, stored.get(UNSEAL_KEY) ?? Buffer.alloc(0));
  requireSignedSums(survey.archive, { sealKeys: [keys.sealKeys ?? [], unsealKey ?? []].flat() });
  return new SnapshotInventory(survey, keyring);
}

async function prove(
  { settingsFor, signal }: PartialInput,
  { reader }: SpooledSnapshot,
  facts: BackupFacts,
): Promise<{ readonly keys: Keys; readonly keyring: Keyring }> {
  const settings = await settingsFor(facts, reader);
  requireSealOrKeys(facts, settings);
  const finder = new KeyFinder({ sandboxFor: (_facts, seal) => ({ ...settings, ...seal }), signal });
  return finder.prove({ facts, reader }, settings);
}

function withOtherKeys({ key }: BackupFacts): (error: unknown) => never {
  return (error) => {
    const cause = asFailure(error);
    if (!['config', 'rehearsal-failed'].includes(cause.code)) throw error;
    throw new Failure('restore-refused', about(key, words`has keys that these servers do not have: ${cause.words}`), {
      hint: 'It may be of another cluster. If a whole restore has discarded its keys, give those as well.',
      cause,
    });
  };
}

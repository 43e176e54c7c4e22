/** Takes the place of the search for keys before a merge: the fake does not encrypt. The merge itself is real. */
import { SnapshotInventory } from '../../../src/merge/inventory.ts';
import type { SnapshotSurvey } from '../../../src/merge/survey.ts';
import type { Keyring, Keys } from '../../../src/reader/keys.ts';

interface Surveyed {
  readonly survey: SnapshotSurvey;
}

/**
 * A keyring that does not encrypt. It has every public method, so the type checker notices a new one although the
 * private fields need a cast.
 */
const UNENCRYPTED: Pick<Keyring, keyof Keyring> = {
  decrypt: (_key, value) => value,
  encrypt: (_key, plaintext) => plaintext,
  // The fake's keyring has no counts of encryptions.
  digestWithoutCounts: (value) => value,
  includes: () => true,
  rootKeysWith: () => [],
};

/** Opens a backup. */
export function unlockBackup(_input: unknown, { survey }: Surveyed): Promise<SnapshotInventory> {
  return Promise.try(() => new SnapshotInventory(survey, UNENCRYPTED as Keyring));
}

/** Opens the live data. Wrong keys are refused later, by the sandbox. */
export async function unlockLive(
  input: unknown,
  live: Surveyed,
): Promise<{ inventory: SnapshotInventory; keys: Keys }> {
  return { inventory: await unlockBackup(input, live), keys: {} };
}

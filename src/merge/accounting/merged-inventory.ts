import { SnapshotInventory } from '../inventory.ts';
import { partOf } from '../parts.ts';
import type { MergePlan } from '../plan.ts';

/** What a cluster has after a merge without obstacles. Only the entries that a plan reads are merged for it. */
export function inventoryAfter({ sides: { backup, live }, changes }: MergePlan): SnapshotInventory {
  const { keyring, survey } = live;
  const held = new Map(survey.held.entries().filter(([key]) => !changes.dropped.has(partOf(key))));
  for (const key of backup.survey.held.keys().filter((each) => changes.taken.has(partOf(each))))
    if (!changes.withheld.has(key)) held.set(key, keyring.encrypt(key, backup.plaintext(key)));
  for (const [key, plaintext] of changes.written) held.set(key, keyring.encrypt(key, plaintext));
  return new SnapshotInventory({ ...survey, held }, keyring);
}

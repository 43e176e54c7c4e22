import { Readable } from 'node:stream';
import type { PartialSelection } from '../../api/partial-restore.ts';
import { Keyring } from '../../reader/keys.ts';
import { Namespace, type TableForm } from '../../reader/testing/namespace.ts';
import { Storage } from '../../reader/testing/storage.ts';
import type { MergeRequest } from '../draft.ts';
import { SnapshotInventory } from '../inventory.ts';
import { type MergedSnapshot, mergeSnapshots } from '../merged-snapshot.ts';
import { type MergePlan, planMerge } from '../plan.ts';
import { surveySnapshot } from '../survey.ts';

/** The root namespace of a new cluster. */
export function clusterToMerge(form: TableForm = 'openbao', seed = 'merge'): Namespace {
  return Namespace.initialize(Storage.create(seed, form === 'vault' ? 'shamir' : 'static'), form);
}

/** A copy of a storage without the entries that have one of these texts in their keys. */
export function storageWithout(storage: Storage, ...texts: readonly string[]): Storage {
  const copy = storage.clone();
  for (const path of copy.paths()) if (texts.some((text) => path.includes(text))) copy.entries.delete(path);
  return copy;
}

/** A plan, and the ways to its result. */
export interface TestMerge extends MergePlan {
  readonly snapshot: () => MergedSnapshot;
  readonly result: () => Promise<Storage>;
}

/** Plans the merge of two storages. @param split cuts a snapshot into chunks */
export async function mergeOf(
  backup: Storage,
  live: Storage,
  { restoredAt, ...selection }: Partial<PartialSelection> & Pick<MergeRequest, 'restoredAt'> = { onlyMissing: true },
  split = (snapshot: Buffer): Buffer[] => [snapshot],
): Promise<TestMerge> {
  const open = async (storage: Storage, level: number) => {
    const bytes = storage.snapshot(undefined, level);
    const chunks = (): AsyncIterable<Buffer> => Readable.from(split(bytes));
    const survey = await surveySnapshot(chunks());
    const keyring = Keyring.open(survey.held, { sealKeys: [storage.sealKey] });
    if (keyring === undefined) throw new Error('The seal key does not open the storage');
    return { chunks, side: new SnapshotInventory(survey, keyring) };
  };
  const old = await open(backup, 1);
  const fresh = await open(live, 0);
  const sides = { backup: old.side, live: fresh.side } as const;
  const sources = { backup: old.chunks, live: fresh.chunks } as const;
  const wanted = { only: [], except: [], onlyMissing: false, ...selection };
  const plan = await planMerge(sides, { selection: wanted, restoredAt, now: new Date('2027-01-01') }, sources);
  const snapshot = (): MergedSnapshot => mergeSnapshots(plan, sources, { sealKey: live.sealKey });
  return { ...plan, snapshot, result: () => Storage.open(snapshot().chunks(), live.sealKey) };
}
